package web

import (
	"cmp"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
)

// action maps a form of the dashboard to a request to the API.
type action struct {
	path string       // the form's pattern for http.ServeMux
	send func(*visit) // sends the request
	done string       // the confirmation that the next page shows
}

// run sends the action's request to the API and redirects the browser back to the form's page.
func (a action) run(v *visit) {
	a.send(v)
	v.backWith(confirmation{Text: a.done, Item: v.item()})
}

// item returns the path of what a form acts on, such as /machines/n1 for /machines/n1/drain.
func (v *visit) item() string { return path.Dir(v.r.URL.EscapedPath()) }

// onItem returns a function that calls e for the item that {ref} in the form's path names.
func onItem[B, R any](e apitype.Endpoint[B, R]) func(*visit) {
	return func(v *visit) { v.send(e.At(v.r.PathValue("ref")), "") }
}

// onItemWith returns a function that calls e for the item that {ref} in the form's path names, with a body that is built from the form.
func onItemWith[B, R any](e apitype.Endpoint[B, R], body func(url.Values) B) func(*visit) {
	return func(v *visit) { onItem(e.With(body(v.r.Form)))(v) }
}

var actions = []action{
	{path: "/jobs/{ref}/cancel", send: onItem(apitype.CancelJob), done: "You cancelled the job."},
	{path: "/jobs/{ref}/pause", send: onItem(apitype.PauseJob), done: "You paused the job. While it is paused, no more of its tasks start."},
	{path: "/jobs/{ref}/resume", send: onItem(apitype.ResumeJob), done: "You resumed the job."},
	{path: "/jobs/{ref}/priority", send: onItemWith(apitype.SetJobPriority, priorityBody), done: "You changed the priority."},
	{path: "/jobs/{ref}/delete", send: onItem(apitype.DeleteJob), done: "The job is deleted with its output and files."},
	{path: "/schedules/{ref}/pause", send: onItem(apitype.PauseSchedule), done: "You paused the schedule."},
	{path: "/schedules/{ref}/resume", send: onItem(apitype.ResumeSchedule), done: "You resumed the schedule."},
	{path: "/schedules/{ref}/remove", send: onItem(apitype.DeleteSchedule), done: "You deleted the schedule, but not its jobs and files."},
	{path: "/queues/{ref}/pause", send: onItem(apitype.PauseQueue), done: "You paused the queue. While it is paused, no more of its tasks start."},
	{path: "/queues/{ref}/resume", send: onItem(apitype.ResumeQueue), done: "You resumed the queue."},
	{path: "/machines/{ref}/drain", send: onItemWith(apitype.DrainNode, drainBody), done: "You took the machine out of service, and gave its running tasks an hour to finish."},
	{path: "/machines/{ref}/label", send: onItemWith(apitype.LabelNode, labelBody), done: "You changed the label."},
	{path: "/queues/{ref}/limit", send: onItemWith(apitype.SetQueue, limitBody), done: "You set the limit."},
	{path: "/rules/{ref}", send: onItemWith(apitype.SetRule, ruleBody), done: "You changed the rule."},
	{path: "/machines/{ref}/resume", send: onItem(apitype.ResumeNode), done: "You resumed the machine."},
	{path: "/machines/{ref}/clear", send: onItem(apitype.ClearNode), done: "You reset the machine's crash count."},
	{path: "/pairings/{ref}/approve", send: onItemWith(apitype.ApprovePairing, decision), done: "The pairing request was approved."},
	{path: "/pairings/{ref}/refuse", send: onItem(apitype.RefusePairing), done: "The pairing request was refused."},
	{path: "/tokens/{ref}/remove", send: onItem(apitype.RevokeToken), done: "The token can no longer be used."},
	{path: "/clients/{ref}/remove", send: onItem(apitype.RemoveClient), done: "The client no longer has access."},
	{path: "/machines/{ref}/wake", send: onItem(apitype.WakeNode), done: "Wake-on-LAN packets were sent."},
	{path: "/alerts/{ref}/ack", send: onItem(apitype.AckAlert), done: "You acknowledged the alert, which ended its reminders."},
	{path: "/silences/{ref}/end", send: onItem(apitype.EndSilence), done: "You ended the silence."},
	{path: "/outage/dismiss", send: func(v *visit) { v.send(apitype.DismissOutage, "") }, done: "You dismissed the notice."},
	{path: "/channels/{ref}/remove", send: onItem(apitype.DeleteChannel), done: "You removed the channel."},
}

func priorityBody(form url.Values) apitype.PriorityBody {
	priority, err := strconv.Atoi(strings.TrimSpace(form.Get("priority")))
	if err != nil {
		return apitype.PriorityBody{} // the API then says which numbers it takes
	}
	return apitype.PriorityBody{Priority: &priority}
}

func drainBody(url.Values) apitype.DrainBody {
	return apitype.DrainBody{DeadlineSeconds: time.Hour.Seconds()}
}

func labelBody(form url.Values) apitype.LabelBody {
	name, value, _ := strings.Cut(form.Get("label"), "=")
	return apitype.LabelBody{Set: []task.KV{{Name: name, Value: value}}}
}

func limitBody(form url.Values) apitype.QueueBody {
	limit, err := strconv.Atoi(cmp.Or(form.Get("max"), "0"))
	if err != nil {
		limit = -1 // send an invalid limit, so that the API reports the error
	}
	return apitype.QueueBody{Max: &limit}
}

// ruleBody builds the request that changes an alert rule. It omits the fields that the user has left empty.
func ruleBody(form url.Values) apitype.RuleBody {
	var b apitype.RuleBody
	if s := form.Get("severity"); s != "" {
		b.Severity = new(task.Severity(s))
	}
	if after, err := duration.Parse(form.Get("after")); err == nil {
		b.AfterSeconds = new(after.Seconds())
	} else if form.Get("after") != "" {
		b.AfterSeconds = new(-1.0) // send an invalid duration, so that the API reports the error
	}
	return b
}

func decision(form url.Values) apitype.PairDecision {
	return apitype.PairDecision{Role: form.Get("role"), Worker: form.Has("worker")}
}

const allDone = "The action was applied to all jobs that match."

// bulkActions has the endpoints for {act} in the path of a list's form.
var bulkActions = map[string]apitype.Endpoint[apitype.None, apitype.ActReply]{
	"cancel": apitype.CancelJobs, "pause": apitype.PauseJobs, "resume": apitype.ResumeJobs,
}

// actOnAll applies a bulk action to all jobs of a list, batch by batch. The query has the filter and the number of jobs that the user saw.
func actOnAll(v *visit) {
	act, known := bulkActions[v.r.PathValue("act")]
	if !known {
		v.err = task.NewProblem(task.ErrNotFound, "There is no page "+v.r.URL.Path+".", "")
		return
	}
	v.sendToAll(act, v.bulkFilter())
}

// bulkFilter returns the query of a bulk action. v.query omits what it cannot read, and would then match more jobs.
func (v *visit) bulkFilter() url.Values {
	filter, err := url.ParseQuery(v.r.URL.RawQuery)
	if err != nil {
		v.err = task.NewProblem(task.ErrInvalid, "The filter cannot be read: "+err.Error()+".", "")
	}
	return filter
}

func (v *visit) sendToAll(act apitype.Endpoint[apitype.None, apitype.ActReply], filter url.Values) {
	reply := apitype.ActReply{Left: 1, Changed: 1}
	for batch := 0; reply.Left > 0 && reply.Changed > 0; batch++ {
		reply = v.send(act.Where(filter), "."+strconv.Itoa(batch))
	}
	if reply.Problem != nil {
		v.err = reply.Problem
	}
	v.back(allDone)
}

// back redirects the browser to the page that had the form, unless the request has failed.
func (v *visit) back(text string) { v.backWith(confirmation{Text: text}) }

func (v *visit) backWith(c confirmation) {
	if v.err != nil {
		return
	}
	if c.Text != "" {
		setCookie(v.w, doneCookie, url.Values{"text": {c.Text}, "item": {c.Item}, "run": {string(c.Run)}}.Encode(), 10*time.Second)
	}
	http.Redirect(v.w, v.r, v.formPage(), http.StatusSeeOther)
}

// formPage returns the address of the page that had the form. It is never on another site.
func (v *visit) formPage() string {
	to, err := url.Parse(v.r.PostForm.Get("back"))
	if err != nil || to.Host != "" || to.Scheme != "" || !strings.HasPrefix(to.Path, "/") || strings.HasPrefix(to.Path, "//") {
		to = &url.URL{Path: "/"}
	}
	return to.RequestURI()
}

// confirmation tells the user what an action has done. Its text must stay true when somebody undoes the action.
type confirmation struct {
	Text string
	Item string     // the path of what was changed; done.js removes the confirmation when the state of that changes
	Run  task.JobID // a job that the action has made
}

// doneCookie carries a confirmation to the next page.
const doneCookie = "lanjobs_done"

// otherConfirmations are those of the forms that have handlers of their own.
var otherConfirmations = []string{allDone, jobAgain, shardsAgain, taskAgain, taskStopped, taskSucceeded, taskHadEnded, timeChanged, channelWorks,
	runRequested, machineYielded, silenceSet, silenceExists}

// takeConfirmation returns the confirmation that the previous action stored in a cookie, and deletes the cookie. It accepts only known texts.
func (s *Site) takeConfirmation(w http.ResponseWriter, r *http.Request) *confirmation {
	c, err := r.Cookie(doneCookie)
	if err != nil {
		return nil
	}
	http.SetCookie(w, &http.Cookie{Name: doneCookie, Path: "/", MaxAge: -1})
	fields, err := url.ParseQuery(c.Value)
	text := fields.Get("text")
	isKnown := slices.Contains(otherConfirmations, text) || slices.ContainsFunc(actions, func(a action) bool { return a.done == text })
	if err == nil && (isKnown || s.lastTest.Load() == text) {
		return &confirmation{Text: text, Item: fields.Get("item"), Run: task.JobID(fields.Get("run"))}
	}
	return nil
}
