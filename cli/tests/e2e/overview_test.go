//go:build e2e && linux

package e2e

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// The pages about the cluster say what is true. The steps share one cluster and one browser.
func TestNetPagesAboutTheClusterAreTrue(t *testing.T) {
	l, w := harness.LAN(t)
	w.Cluster()
	b := openTab(l)
	b.startUI(l.Node("a"))
	for _, step := range []func(*tab){
		func(b *tab) { b.phoneLogsInAndIsRevoked(w) }, (*tab).confirmationGoes, (*tab).yieldAsks, (*tab).silenceShows,
		(*tab).drainedClusterSaysSo, (*tab).deadMachineIsNamed,
	} {
		step(b)
	}
}

func (b *tab) lacks(text string) {
	b.T.Helper()
	b.until(fmt.Sprintf("!document.body.innerText.includes(%q)", text))
}

func (b *tab) openMachine(name string) {
	b.T.Helper()
	b.open("/machines/" + string(b.NodeView(b.Node("a"), name).ID))
}

func (b *tab) phoneLogsInAndIsRevoked(w *harness.Network) {
	a, desktop := b.Node("a"), b.home
	link, err := url.Parse(regexp.MustCompile(`https://\S+`).FindString(b.Must(a, "ui", "--phone")))
	b.check(err)
	phone := "https://" + w.Forward(link.Host)
	visit := func(home, path string) {
		b.home = home
		b.do(chromedp.Navigate("about:blank")) // a link that differs only behind its # would load nothing
		b.open(path)
	}
	visit(phone, link.Path+"#"+link.Fragment)
	b.shows("Needs attention")
	visit(phone, link.Path+"#"+link.Fragment)
	b.shows("Get a new link on a member: lanjobs ui --phone")

	var clients apitype.List[apitype.ClientView]
	b.Ask(a, &clients, "client", "ls")
	visit(desktop, "/cluster")
	b.shows(clients.Items[0].ID)
	b.until(`document.querySelector('#clients [data-h="Last seen"] time')`)
	b.click("#clients .danger")
	b.shows("no longer has access")
	visit(phone, "/machines")
	b.shows("lanjobs ui --phone")
	b.lacks("Slots busy")
	visit(desktop, "/")
}

func (b *tab) confirmationGoes() {
	a := b.Node("a")
	b.Must(a, "node", "drain", "c")
	b.openMachine("c")
	b.click(`[action$="/resume"] button`)
	b.shows("You resumed the machine")
	b.Must(a, "node", "label", "c", "room=attic")
	b.shows("room=attic")
	b.shows("You resumed the machine") // a change of something else leaves it
	b.Must(a, "node", "drain", "c")
	b.shows("gets no new work")
	b.lacks("You resumed the machine")
	b.Must(a, "node", "resume", "c")
}

func (b *tab) yieldAsks() {
	a := b.Node("a")
	id := b.Submit(a, b.File("render", "", `until [ -e "$GATE" ]; do sleep 0.1; done`))
	b.WaitFor(0, "the task runs", func() bool { return b.Shards(a, id)[0].State == task.ShardRunning.String() })
	busy := b.Shards(a, id)[0].NodeName
	b.openMachine(busy)
	b.click(`[action$="/yield"] button`)
	b.shows("is stopped, and loses the work")
	if state := b.NodeView(a, busy).State; state != apitype.NodeReady {
		b.T.Errorf("%s is %s before the answer, want ready", busy, state)
	}
	b.click("button.danger")
	b.shows("left to its owner")
	b.Open("render")
	b.Ends(a, id, task.JobSucceeded, 0)
	b.Must(a, "node", "resume", busy)
	b.open("/")
	b.until(`/^Since .*Successful attempts\s+1\s/is.test(document.getElementById('day').innerText.trim())`)
}

func (b *tab) silenceShows() {
	a := b.Node("a")
	id := b.Submit(a, b.File("backup", "retry: {attempts: 1}", "exit 1"))
	b.Ends(a, id, task.JobFailed, 0)
	b.open("/alerts")
	b.click(`#open [action^="/silences"] button`)
	b.shows("silenced until")
	b.lacks("Silence 1 day")
	for typed, answer := range map[string]string{"backup": "silenced already", "node=nosuch": "There is no machine"} {
		b.open("/alerts")
		b.do(chromedp.SendKeys("[name=only]", typed+"\r"))
		b.shows(answer)
	}
	b.open("/alerts")
	b.until("document.querySelectorAll('#silences li').length === 1")
	b.click(`[action$="/ack"] button`)
	b.shows("You acknowledged")
}

func (b *tab) drainedClusterSaysSo() {
	a := b.Node("a")
	b.Must(a, "submit", b.JobFile("nightly", b.File("nightly", "schedule: {cron: '0 3 29 2 *', timezone: UTC}", "true")))
	for _, n := range b.Nodes {
		b.Must(a, "node", "drain", n.Name)
	}
	b.open("/schedules/nightly")
	b.click(`[action$="/pause"] button`)
	b.shows("You paused the schedule")
	began := time.Now()
	b.click(`[action$="/trigger"] button`)
	b.shows("A run was requested")
	b.click(".done a")
	b.until("location.pathname.startsWith('/jobs/')")
	id := strings.TrimPrefix(b.text("location.pathname"), "/jobs/")

	b.open("/")
	b.shows("0 of 3 machines ready. No machine takes work.")
	b.shows("1 task waits")
	b.shows("nightly, paused")
	b.picture("all-drained")
	b.Want(a, 0, "No machine takes work", "status")
	b.click(`#needs [action$="/resume"] button`)
	b.Ends(a, id, task.JobSucceeded, 0)
	var queues apitype.List[apitype.QueueView]
	b.Ask(a, &queues, "queue", "ls")
	if delay := queues.Items[0].StartDelay; delay != nil && delay.P99Seconds > time.Since(began).Seconds() {
		b.T.Errorf("tasks are said to wait for %v s, but none has waited for more than %s", delay.P99Seconds, time.Since(began))
	}
	for _, n := range b.Nodes {
		b.Must(a, "node", "resume", n.Name)
	}
}

// deadMachineIsNamed gives one machine the only vote, as the leader does a minute after the death of a voter.
func (b *tab) deadMachineIsNamed() {
	a := b.Node("a")
	b.Must(a, "node", "promote", "a", "--only")
	b.Node("c").Poweroff()
	b.open("/")
	b.shows("No answer from c. One more loss can stop the work: a must stay on.")
	b.picture("dead-machine")
	b.Want(a, 0, "No answer from c", "status")
}
