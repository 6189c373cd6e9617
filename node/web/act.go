package web

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/duration"
	"lanjobs/transport"
)

// action is a form of the dashboard and the request of the API that it becomes.
type action struct {
	path   string // as in http.ServeMux; {ref} is taken over into api
	method string
	api    string
	body   func(url.Values) any // nil = none
	done   string               // what the next page says
}

var actions = []action{
	{path: "/jobs/{ref}/cancel", method: http.MethodDelete, api: "/v1/jobs/{ref}", done: "The job is being cancelled."},
	{path: "/jobs/{ref}/retry", method: http.MethodPost, api: "/v1/jobs/{ref}/retry", body: deadShards, done: "The failed shards run again."},
	{path: "/jobs/{ref}/pause", method: http.MethodPost, api: "/v1/jobs/{ref}/pause", done: "Nothing more of this job starts until you resume it."},
	{path: "/jobs/{ref}/resume", method: http.MethodPost, api: "/v1/jobs/{ref}/resume", done: "The job goes on."},
	{path: "/schedules/{ref}/trigger", method: http.MethodPost, api: "/v1/schedules/{ref}/trigger", done: "A run has started."},
	{path: "/schedules/{ref}/pause", method: http.MethodPost, api: "/v1/schedules/{ref}/pause", done: "The schedule is paused."},
	{path: "/schedules/{ref}/resume", method: http.MethodPost, api: "/v1/schedules/{ref}/resume", done: "The schedule is active again."},
	{path: "/queues/{ref}/pause", method: http.MethodPost, api: "/v1/queues/{ref}/pause", done: "Nothing more of this queue starts until you resume it."},
	{path: "/queues/{ref}/resume", method: http.MethodPost, api: "/v1/queues/{ref}/resume", done: "The queue goes on."},
	{path: "/machines/{ref}/drain", method: http.MethodPost, api: "/v1/nodes/{ref}/drain", body: drainBody, done: "The machine gets no new work. What runs there may finish within an hour; then it moves."},
	{path: "/machines/{ref}/label", method: http.MethodPost, api: "/v1/nodes/{ref}/label", body: labelBody, done: "The label is changed."},
	{path: "/queues/{ref}/limit", method: http.MethodPatch, api: "/v1/queues/{ref}", body: limitBody, done: "The limit is set."},
	{path: "/rules/{ref}", method: http.MethodPatch, api: "/v1/rules/{ref}", body: ruleBody, done: "The rule is changed."},
	{path: "/machines/{ref}/resume", method: http.MethodPost, api: "/v1/nodes/{ref}/resume", done: "The machine gets work again."},
	{path: "/machines/{ref}/clear", method: http.MethodPost, api: "/v1/nodes/{ref}/clear", done: "Its crashes are forgotten; the machine gets work again."},
	{path: "/pairings/{ref}/approve", method: http.MethodPost, api: "/v1/pairings/{ref}/approve", body: decision, done: "It was let in."},
	{path: "/pairings/{ref}/refuse", method: http.MethodDelete, api: "/v1/pairings/{ref}", done: "It was sent away."},
	{path: "/tokens/{ref}/remove", method: http.MethodDelete, api: "/v1/tokens/{ref}", done: "The token lets nobody in any more."},
	{path: "/clients/{ref}/remove", method: http.MethodDelete, api: "/v1/clients/{ref}", done: "The client no longer has access."},
	{path: "/machines/{ref}/wake", method: http.MethodPost, api: "/v1/nodes/{ref}/wake", done: "Wake-on-LAN packets were sent."},
	{path: "/alerts/{ref}/ack", method: http.MethodPost, api: "/v1/alerts/{ref}/ack", body: noFields, done: "The alert is acknowledged; no more reminders are sent."},
	{path: "/silences", method: http.MethodPost, api: "/v1/silences", body: newSilence, done: "No messages about it are sent for a while."},
	{path: "/silences/{ref}/end", method: http.MethodDelete, api: "/v1/silences/{ref}", done: "Messages about it are sent again."},
	{path: "/channels/{ref}/test", method: http.MethodPost, api: "/v1/channels/{ref}/test", body: noFields, done: channelWorks},
	{path: "/channels/{ref}/remove", method: http.MethodDelete, api: "/v1/channels/{ref}", done: "The channel is removed."},
}

func deadShards(url.Values) any { return transport.RetryBody{Dead: true} }
func noFields(url.Values) any   { return struct{}{} }

func drainBody(url.Values) any { return transport.DrainBody{DeadlineSeconds: time.Hour.Seconds()} }

func labelBody(form url.Values) any {
	name, value, _ := strings.Cut(form.Get("label"), "=")
	return transport.LabelBody{Set: []task.KV{{Name: name, Value: value}}}
}

func limitBody(form url.Values) any {
	limit, err := strconv.Atoi(cmp.Or(form.Get("max"), "0"))
	if err != nil {
		limit = -1 // the API refuses it
	}
	return transport.QueueBody{Max: &limit}
}

// ruleBody leaves out what the person has left empty.
func ruleBody(form url.Values) any {
	var b transport.RuleBody
	if s := form.Get("severity"); s != "" {
		b.Severity = new(task.Severity(s))
	}
	if after, err := duration.Parse(form.Get("after")); err == nil {
		b.AfterSeconds = new(after.Seconds())
	} else if form.Get("after") != "" {
		b.AfterSeconds = new(-1.0) // the API refuses it
	}
	return b
}

func decision(form url.Values) any {
	return transport.PairDecision{Role: form.Get("role"), Worker: form.Has("worker")}
}

const (
	allDone   = "This was done to all jobs of the list."
	deadAgain = "These shards run again."
)

// actOnAll acts on all jobs of a list, batch by batch. Its query has the filter and the number of jobs that the person saw.
func (s *Site) actOnAll(w http.ResponseWriter, r *http.Request) {
	if !s.readForm(w, r) {
		return
	}
	path := "/v1/jobs/" + url.PathEscape(r.PathValue("act")) + "?" + r.URL.RawQuery
	reply := transport.ActReply{Left: 1, Changed: 1}
	for batch := 0; reply.Left > 0 && reply.Changed > 0; batch++ {
		id := task.RequestID(fmt.Sprintf("%s.%d", r.PostForm.Get("request"), batch))
		reply = transport.ActReply{}
		if err := s.api.Post(r.Context(), path, id, nil, &reply); err != nil {
			s.fail(w, r, err)
			return
		}
	}
	if reply.Problem != nil {
		s.fail(w, r, reply.Problem)
		return
	}
	s.back(w, r, allDone)
}

// retryDead runs groups of dead shards again. Each is named as in: lanjobs retry JOB/STAGE/SHARDS
func (s *Site) retryDead(w http.ResponseWriter, r *http.Request) {
	if !s.readForm(w, r) {
		return
	}
	for _, of := range r.URL.Query()["of"] {
		parts := append(strings.SplitN(of, "/", 3), "", "")
		shards, err := task.ParseRanges(parts[2])
		if parts[2] != "" && err != nil {
			s.fail(w, r, task.NewProblem(task.ErrInvalid, err.Error(), ""))
			return
		}
		body := transport.RetryBody{Stage: parts[1], Shards: shards, Dead: true}
		if err := s.api.Post(r.Context(), "/v1/jobs/"+url.PathEscape(parts[0])+"/retry", task.RequestID(r.PostForm.Get("request")), body, nil); err != nil {
			s.fail(w, r, err)
			return
		}
	}
	s.back(w, r, deadAgain)
}

// readForm reads a small form. It writes the error response if that fails.
func (s *Site) readForm(w http.ResponseWriter, r *http.Request) bool {
	r.Body = http.MaxBytesReader(w, r.Body, 64<<10)
	err := r.ParseForm()
	if err != nil {
		s.fail(w, r, task.NewProblem(task.ErrInvalid, "This form could not be read: "+err.Error()+".", "Go back and try again."))
	}
	return err == nil
}

// act does what a form asks for and sends the browser back to where it was. The form has a request id: two clicks do it once.
func (s *Site) act(w http.ResponseWriter, r *http.Request, a action) {
	if !s.readForm(w, r) {
		return
	}
	var body any
	if a.body != nil {
		body = a.body(r.Form)
	}
	path := strings.Replace(a.api, "{ref}", url.PathEscape(r.PathValue("ref")), 1)
	resp, err := s.api.Open(r.Context(), a.method, path, task.RequestID(r.PostForm.Get("request")), body)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	resp.Body.Close()
	s.back(w, r, a.done)
}

// back sends the browser to the page on which the form was. Only a path of this site is taken.
func (s *Site) back(w http.ResponseWriter, r *http.Request, done string) {
	to, err := url.Parse(r.PostForm.Get("back"))
	if err != nil || to.Host != "" || to.Scheme != "" || !strings.HasPrefix(to.Path, "/") || strings.HasPrefix(to.Path, "//") {
		to = &url.URL{Path: "/"}
	}
	if done != "" {
		http.SetCookie(w, &http.Cookie{Name: doneCookie, Value: url.QueryEscape(done), Path: "/", MaxAge: 10, HttpOnly: true, SameSite: http.SameSiteStrictMode})
	}
	http.Redirect(w, r, to.RequestURI(), http.StatusSeeOther)
}

// doneCookie carries the confirmation of an action to the next page.
const doneCookie = "lanjobs_done"

// said returns the sentence that an action left for this page.
func said(w http.ResponseWriter, r *http.Request) string {
	c, err := r.Cookie(doneCookie)
	if err != nil {
		return ""
	}
	http.SetCookie(w, &http.Cookie{Name: doneCookie, Path: "/", MaxAge: -1})
	text, err := url.QueryUnescape(c.Value)
	if err == nil && (text == allDone || text == deadAgain || slices.ContainsFunc(actions, func(a action) bool { return a.done == text })) {
		return text
	}
	return ""
}

// newJobData is the data of the page for writing a new job.
type newJobData struct {
	Text    string
	Problem *task.Problem
	Checked bool
	Note    string
}

const firstJob = `name: hello
run: |
  echo "Hello from $LANJOBS_NODE"
`

// newJob shows the form, with the file of an earlier job if there is one to start from.
func newJob(ctx context.Context, v *visit) (string, any, error) {
	d := newJobData{Text: firstJob}
	if from := v.r.URL.Query().Get("from"); from != "" {
		text, err := jobFile(ctx, v, "/v1/jobs/"+url.PathEscape(from)+"/spec")
		if err != nil {
			return "", nil, err
		}
		d.Text = text
	}
	return "New job", d, nil
}

// submit checks or submits the job file of the form.
func (s *Site) submit(w http.ResponseWriter, r *http.Request) {
	v, err := s.visit(r) // first, so that a stranger's long form is never read
	if err != nil {
		s.fail(w, r, err)
		return
	}
	r.Body = http.MaxBytesReader(w, r.Body, 2*task.MaxJobFileBytes)
	if err := r.ParseForm(); err != nil {
		s.fail(w, r, task.NewProblem(task.ErrTooLarge, "This job file is too long for the page.", "Submit it with: lanjobs submit FILE"))
		return
	}
	d := newJobData{Text: strings.ReplaceAll(r.PostForm.Get("text"), "\r\n", "\n")}
	path := "/v1/jobs"
	if r.PostForm.Has("check") {
		path += "?dry_run=1"
	}
	var reply task.SubmitReply
	err = s.api.Post(r.Context(), path, task.RequestID(r.PostForm.Get("request")), transport.Typed{Type: "application/yaml", Text: []byte(d.Text)}, &reply)
	switch {
	case err == nil && !r.PostForm.Has("check"):
		to := "/jobs/" + string(reply.ID)
		if reply.ID == "" {
			to = "/schedules"
		}
		http.Redirect(w, r, to, http.StatusSeeOther)
		return
	case err == nil:
		d.Checked, d.Note = true, reply.Note
	case errors.Is(err, transport.ErrNoNode):
		s.fail(w, r, err)
		return
	default:
		d.Problem = task.Explain(err)
	}
	s.render(w, http.StatusOK, "new", &frame{Title: "New job", Menu: "New job", Status: &v.status, Who: v.who, Now: v.now, Theme: theme(r), Here: "/new", Data: d})
}
