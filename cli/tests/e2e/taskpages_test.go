//go:build e2e && linux

package e2e

import (
	"archive/zip"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// taskPages is a browser on the only machine of a cluster.
type taskPages struct {
	*tab
	node *harness.Member
}

// The pages of jobs and tasks say only what is true. All steps share one machine and one browser.
func TestProcPagesOfTasks(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	p := taskPages{openTab(l), l.Leader()}
	p.logIn(p.node, "operator")
	_, err := chromedp.CallBrowser(p.ctx(), browser.SetDownloadBehavior, browser.SetDownloadBehaviorParams{Behavior: "allow", DownloadPath: p.dir})
	p.check(err)
	p.reasonsOfFailures()
	p.moreTimeForARunningTask()
	p.moreTimeAfter("timeout")
	p.moreTimeAfter("stall_timeout")
	p.filesDuringARetry()
	p.versionsOfAResult()
	p.hitsInALog()
	p.writtenFiles()
	p.retryThatCannotHelp()
	p.outputWithSecrets()
}

// start submits a job whose tasks get one attempt.
func (p taskPages) start(name, keys, script string) string {
	p.T.Helper()
	return p.Submit(p.node, p.File(name, "retry: {attempts: 1}\n"+keys, script))
}

// finish is like start, and waits for the job's end.
func (p taskPages) finish(want task.JobState, name, keys, script string) string {
	p.T.Helper()
	id := p.start(name, keys, script)
	p.Ends(p.node, id, want, 0)
	return id
}

func (p taskPages) lacks(texts ...string) {
	p.T.Helper()
	page := p.text("document.body.innerText")
	for _, text := range texts {
		if page == "" || strings.Contains(page, text) {
			p.T.Errorf("%s must not show %q:\n%s", p.text("location"), text, page)
		}
	}
}

// saves clicks a link, and waits until the browser has saved a file of that name.
func (p taskPages) saves(link, name string) (path string) {
	p.T.Helper()
	path = filepath.Join(p.dir, name)
	p.click(link)
	p.WaitFor(harness.Patience, "the browser has saved "+name, func() bool {
		info, err := os.Stat(path)
		return err == nil && info.Size() > 0
	})
	return path
}

func (p taskPages) mustHold(folder fs.FS, name, want string) {
	p.T.Helper()
	if got, err := fs.ReadFile(folder, name); err != nil || string(got) != want {
		p.T.Errorf("%s has %q (%v), want %q", name, got, err, want)
	}
}

func (p taskPages) openZip(path string) fs.FS {
	p.T.Helper()
	archive, err := zip.OpenReader(path)
	p.check(err)
	p.T.Cleanup(func() { archive.Close() })
	return archive
}

func (p taskPages) reasonsOfFailures() {
	id := p.finish(task.JobFailed, "messages", "shards: {items: [a, b, c, d]}", `echo "cannot read $LANJOBS_ITEM" >&2; exit 1`)
	for _, path := range []string{"/jobs/" + id, "/jobs?state=dead"} {
		p.open(path)
		p.shows("a cannot read a\nb cannot read b\nc cannot read c\nand 1 more")
	}
	p.picture("messages")
	p.Want(p.node, 0, "main/1 | cannot read b", "show", id, "--dead")

	id = p.finish(task.JobFailed, "codes", "shards: 5", `exit $((LANJOBS_SHARD + 1))`)
	p.open("/jobs/" + id)
	p.shows("and 2 more failed tasks")
	p.click(`#failures a[href*="state=dead"]`)
	p.until("location.pathname === '/jobs'")
	p.shows("exit 5")
}

func (p taskPages) moreTimeForARunningTask() {
	id := p.start("limits", "timeout: 1h\nstall_timeout: 20m\ndeadline: 3h", `until [ -e "$GATE" ]; do sleep 0.1; done`)
	p.open("/jobs/" + id + "/main/0")
	p.click(`a[href$="/time"]`)
	p.shows("stops after 20m without output")
	p.shows("3h (deadline)")
	p.picture("more-time")
	p.click("button.main")
	p.shows("The timeout is now 2h")
	p.shows("stops after 20m without output")

	p.Must(p.node, "pause", id)
	for _, path := range []string{"/", "/jobs", "/jobs/" + id + "/cancel", "/jobs/" + id} {
		p.open(path)
		p.until("document.querySelector('.state.paused')")
	}
	p.shows("first started")
	p.Open("limits")
	p.Ends(p.node, id, task.JobSucceeded, 0)
}

func (p taskPages) moreTimeAfter(limit string) {
	name := strings.ReplaceAll(limit, "_", "-")
	id := p.finish(task.JobFailed, name, "shards: 2\n"+limit+": 1s", `until [ -e "$GATE" ]; do sleep 0.1; done`)
	p.Open(name)
	p.open("/jobs/" + id)
	p.click(`#job a[href$="/main/0/time"]`)
	p.shows("The " + limit + " is 1s")
	p.do(chromedp.SetValue("#timeout", "1h"))
	p.click("button.main")
	p.shows("The " + limit + " is now 1h for all tasks of this job. This task runs again.")
	p.open("/jobs/" + id + "/main/0")
	p.until("document.querySelector('#shard .succeeded')")
	p.open("/jobs/" + id + "/main/1")
	p.until(`document.querySelector('#shard .failed') && document.querySelector('a[href$="/time"]')`)
}

func (p taskPages) filesDuringARetry() {
	id := p.finish(task.JobFailed, "half", "results: [half.txt]", `
echo half > half.txt
[ -e "$GATE-again" ] || exit 1
until [ -e "$GATE" ]; do sleep 0.1; done`)
	p.Open("half-again")
	p.open("/jobs/" + id + "/main/0")
	p.shows("Files of the failed task")
	p.saves(`#results a[href*="half.txt"]`, "failed-half.txt")
	p.click("#shard button")
	p.shows("delete or replace what the earlier ones have left: 1 file")
	p.click("[value=repeat]")
	p.shows("Files of an earlier attempt")
	p.Open("half")
	p.Ends(p.node, id, task.JobSucceeded, 0)
}

func (p taskPages) versionsOfAResult() {
	id := p.finish(task.JobSucceeded, "versions", "results: [out.txt, same.txt]", `
echo x >> "$GATE"
printf 'version %s' $(wc -l < "$GATE") > out.txt
echo same > same.txt
sleep 1`)
	here := "/jobs/" + id + "/main/0"
	p.open("/jobs/" + id)
	p.shows("took ")
	p.open(here)
	p.click("#shard button")
	p.shows("This is what the retry would do")
	p.lacks("deletes", "may replace")
	p.click("[value=repeat]")
	p.shows("Results of attempt 2")
	p.shows("Results from before a retry: attempt 1")
	p.picture("versions")
	p.saves(`#results a[href$="download?name=out.txt"]`, "out.txt")
	p.mustHold(os.DirFS(p.dir), "out.txt", "version 2")

	p.open(here + "?attempt=1")
	p.lacks("Results of attempt 2")
	p.saves(`#results a[href*="out.txt"]`, "previous-out.txt")
	p.mustHold(os.DirFS(p.dir), "previous-out.txt", "version 1")
	archive := p.saves(`#results a[href*="results/download"]`, "versions-"+id+"-previous.zip")
	p.mustHold(p.openZip(archive), "versions-"+id+"/previous/main/0/out.txt", "version 1")

	p.open("/jobs/" + id)
	p.shows("after its first start")
	p.lacks("took ")
	p.open("/jobs/" + id + "/delete")
	p.shows("2 files from before a retry")
	p.picture("delete-versions")

	p.open(here)
	p.click("#shard button")
	p.shows("It deletes an earlier version of the results: 1 file of attempt 1.")
	p.picture("second-rerun")
	p.click("[value=repeat]")
	p.shows("Results of attempt 3")
	p.shows("Results from before a retry: an earlier version")
	p.open(here + "?attempt=1")
	p.lacks("out.txt")
}

func (p taskPages) hitsInALog() {
	id := p.finish(task.JobSucceeded, "long", "", "seq 500; echo needle; seq 501 1000")
	isInSight := func(line string) string {
		return fmt.Sprintf(`(line => line?.contains(document.elementFromPoint(line.getBoundingClientRect().x + 2, line.getBoundingClientRect().y + 8)))(%s)`, line)
	}
	p.open("/jobs/" + id + "/search?q=needle")
	p.click(".log a")
	p.until(isInSight("document.querySelector('#output mark')") + " && document.querySelector('#output mark').textContent === 'needle\\n'")
	p.picture("hit")
	p.click(`a[href$="from=0#output"]`)
	p.until(isInSight("document.querySelector('#output span')") + " && output.textContent.startsWith('1\\n2\\n')")
	p.open("/jobs/" + id + "/main/0")
	p.until("output.scrollTop > 0")
}

func (p taskPages) writtenFiles() {
	id := p.finish(task.JobSucceeded, "scratch", "", "printf made > made.txt; printf more > more.txt")
	p.open("/jobs/" + id)
	p.shows("Files that tasks have written")
	p.picture("written")
	archive := p.saves(`#written a[href*="results/download"]`, "scratch-"+id+"-written.zip")
	p.mustHold(p.openZip(archive), "scratch-"+id+"/written/main/0/more.txt", "more")
	p.open("/jobs/" + id + "/main/0")
	p.shows("Files that the task has written")
	p.saves(`#results a[href*="made.txt"]`, "made.txt")
	p.open("/jobs/" + id + "/delete")
	p.shows("2 files that tasks have written")
}

func (p taskPages) retryThatCannotHelp() {
	id := p.finish(task.JobFailed, "flood", "results: [out]", fmt.Sprintf("mkdir out; cd out; seq %d | xargs touch", task.MaxResults+1))
	p.WaitFor(harness.Patience, "the failure has an alert", func() bool { return strings.Contains(p.Must(p.node, "alerts"), "flood") })
	for _, path := range []string{"/alerts", "/jobs", "/jobs?state=dead", "/jobs/" + id, "/jobs/" + id + "/main/0"} {
		p.open(path)
		p.shows("flood")
		if got := p.text(fmt.Sprintf(`document.querySelectorAll('form[action*=retry][action*=%s]').length`, id)); got != "0" {
			p.T.Errorf("%s has %q retry buttons for a task with too many files, want none", path, got)
		}
	}
	p.open("/alerts")
	p.shows("Run again") // for the other failures
}

func (p taskPages) outputWithSecrets() {
	id := p.finish(task.JobSucceeded, "secret", "params: {api_token: {default: hunter2}}\nresults: [report.txt]", "echo hunter2; echo done > report.txt")
	p.logIn(p.node, "viewer")
	for _, path := range []string{"/jobs/" + id + "/main/0", "/jobs/" + id + "/main/0?q=hunter", "/jobs/" + id} {
		p.open(path)
		p.shows("has secrets, so a viewer does not get its output")
		p.lacks("hunter2", "Search")
	}
	p.picture("withheld")
	p.click(`#results a`)
	p.saves(`a[href*="report.txt"]`, "report.txt")
	p.open("/jobs/scratch")
	p.lacks("made.txt")
}
