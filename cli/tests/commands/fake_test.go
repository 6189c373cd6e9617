package commands

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
	"lanjobs/transport/apitest"
)

// fakeAPI is a cluster behind the fake API. Tests set its state. It schedules nothing.
type fakeAPI struct {
	apitest.Fake

	justStarted bool // the status is empty until a request waits for the leader

	process   apitype.ProcessView
	doctors   []*apitype.DoctorView
	t         *testing.T
	view      apitype.ClusterView
	jobs      []*fakeJob
	events    []task.Event
	tokens    []apitype.TokenView
	waiting   []apitype.PairingView
	approved  []apitype.PairDecision
	refused   int
	live      bool // event streams stay open and report each change of a job
	why       []apitype.WhyView
	schedules []apitype.ScheduleView
	specs     map[string]task.Spec // the spec of each schedule
	queues    []apitype.QueueView
	dead      []apitype.DeadGroup
	leases    []apitype.LeaseView
	facts     []apitype.LiveView
	note      string          // the note in responses to submits
	noChannel bool            // the response to the submit of a schedule says that the cluster has no channel
	leader    bool            // if false, all requests except status fail with no_leader
	refuse    *task.Problem   // if set, every write fails with this error
	outages   int             // the number of further requests that fail with no_leader
	onSubmit  func(*fakeJob)  // runs a submitted job in a new goroutine
	writes    map[string]bool // request ids seen
	afterInit func()          // sets the cluster's name after the response to init
	leaving   time.Duration   // how long a leave request takes
	gone      bool            // the node has left, so connections fail
}

// The answer of a member without a leader.
const (
	noQuorumText = "the cluster cannot take changes: 1 of 3 voters answers, 2 are needed (mini-2 silent 12m, asleep?; nas silent 3m)."
	noQuorumHint = "Running tasks go on until their leases end (longest: 4m10s). Wake one of the two missing voters. If that does not help, run on a member: lanjobs doctor"
)

type fakeJob struct {
	view    apitype.JobView
	spec    task.Spec
	shards  []apitype.ShardView
	logs    map[string]string // by stage/shard/attempt
	running map[string]bool   // the logs of attempts that still run
	fences  []string          // the logs in the order in which the stream has seen them
	copied  string            // the notice for a log that is read from another machine's copy
}

func newFakeAPI(t *testing.T) *fakeAPI {
	f := &fakeAPI{t: t, leader: true, writes: map[string]bool{}}
	f.view = apitype.ClusterView{Health: "healthy", Version: "1.4.0", Leader: "n1", LeaderName: "mini-1", Self: "n1", SelfName: "mini-1", Index: 18231,
		Nodes: []apitype.NodeView{{ID: "n1", Name: "mini-1", Role: "leader", State: "ready", OS: "linux", CPUs: 4, Slots: 4, Version: "1.4.0"}}}
	f.Refuse = f.refusal
	f.HandleRaw(apitype.CheckHealth.Request, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	f.Reply(apitype.GetStatus, f.status)
	f.Reply(apitype.WhoAmI, func(*http.Request) apitype.WhoView { return apitype.WhoView{By: "anna@mini-1", Role: "admin"} })
	f.HandleRaw(apitype.SubmitJob.Request, f.submit)
	f.Reply(apitype.ListJobs, f.listJobs)
	f.on(apitype.GetJob, f.findJob, func(j *fakeJob, _ *http.Request) apitype.JobView { return j.view })
	f.on(apitype.CancelJob, f.findJob, f.cancel)
	f.Reply(apitype.PreviewRetry, func(*http.Request) apitype.RetryPreview { return apitype.RetryPreview{} })
	f.on(apitype.RetryJob, f.findJob, func(j *fakeJob, _ *http.Request) apitype.JobView { j.view.State = task.JobRunning; return j.view })
	f.on(apitype.ListShards, f.findJob, f.listShards)
	f.on(apitype.ExplainShards, f.findJob, func(*fakeJob, *http.Request) apitype.List[apitype.WhyView] {
		return screen.List("WhyList", f.view.Index, f.why)
	})
	f.HandleRaw(apitype.GetLog.Request, f.log)
	f.HandleRaw(apitype.GetOutputPage.Request, f.stream)
	f.Reply(apitype.SearchOutput, func(r *http.Request) apitype.FoundOutput {
		found := apitype.FoundOutput{Note: "nas is silent."}
		for _, key := range slices.Sorted(maps.Keys(f.find(r.PathValue("ref")).logs)) {
			part := strings.Split(key, "/")
			for line := range strings.Lines(f.find(r.PathValue("ref")).logs[key]) {
				if strings.Contains(line, r.URL.Query().Get("q")) {
					found.Lines = append(found.Lines, apitype.OutputLine{Stage: part[0], Shard: atoi(part[1]), Attempt: atoi(part[2]), Text: strings.TrimSpace(line)})
				}
			}
		}
		return found
	})
	f.Reply(apitype.ListNodes, func(*http.Request) apitype.List[apitype.NodeView] {
		return screen.List("NodeList", f.view.Index, f.view.Nodes)
	})
	f.on(apitype.GetNode, f.findNode, func(n *apitype.NodeView, _ *http.Request) apitype.NodeView { return *n })
	f.on(apitype.ListLeases, f.findNode, func(n *apitype.NodeView, _ *http.Request) apitype.List[apitype.LeaseView] {
		isElsewhere := func(l apitype.LeaseView) bool { return l.Node != n.ID }
		return screen.List("LeaseList", f.view.Index, slices.DeleteFunc(slices.Clone(f.leases), isElsewhere))
	})
	f.Reply(apitype.ListAllLeases, func(*http.Request) apitype.List[apitype.LeaseView] {
		return screen.List("LeaseList", f.view.Index, f.leases)
	})
	f.on(apitype.RemoveNode, f.findNode, func(n *apitype.NodeView, _ *http.Request) apitype.NodeView { n.State = "left"; return *n })
	f.serveNodeActions()
	f.serveLive()
	f.HandleRaw(apitype.ListEvents.Request, f.listEvents)
	f.Reply(apitype.CreateToken, f.makeToken)
	f.Reply(apitype.ListTokens, func(*http.Request) apitype.List[apitype.TokenView] {
		return screen.List("TokenList", f.view.Index, f.tokens)
	})
	f.Reply(apitype.RevokeToken, func(*http.Request) apitype.None { return apitype.None{} })
	f.pairs()
	f.Reply(apitype.InitCluster, f.init)
	f.HandleRaw(apitype.LeaveCluster.Request, func(w http.ResponseWriter, r *http.Request) {
		var b apitype.LeaveBody
		if json.NewDecoder(r.Body).Decode(&b) != nil || b.DryRun {
			return
		}
		select {
		case <-time.After(f.leaving):
			f.change(func() { f.gone = true })
		case <-r.Context().Done():
		}
	})
	f.serveProcess()
	f.work()
	return f
}

// refusal fails a request if the test has switched the leader off, or refuses writes.
func (f *fakeAPI) refusal(r *http.Request) error {
	out := f.outages > 0 || !f.leader
	f.outages = max(f.outages-1, 0)
	switch {
	case out && r.URL.Path != apitype.GetStatus.Path:
		return task.NewProblem(task.ErrNoLeader, noQuorumText, noQuorumHint)
	case f.refuse != nil && r.Method != http.MethodGet:
		return f.refuse
	}
	return nil
}

// on sets the answer of an endpoint about one item, which find looks up by {ref}.
func (f *fakeAPI) on[T, B, R any](e apitype.Endpoint[B, R], find func(ref string) (*T, error), answer func(*T, *http.Request) R) {
	f.Handle(e, func(r *http.Request) (none R, _ error) {
		item, err := find(r.PathValue("ref"))
		if err != nil {
			return none, err
		}
		return answer(item, r), nil
	})
}

func reply(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v)
}

// change changes the cluster while commands use it.
func (f *fakeAPI) change(do func()) {
	f.Lock()
	defer f.Unlock()
	do()
}

func (f *fakeAPI) status(r *http.Request) apitype.ClusterView {
	v := f.view
	v.Jobs = nil
	for _, j := range f.jobs {
		v.Jobs = append(v.Jobs, j.view)
	}
	if !f.leader {
		v.Health, v.Leader, v.LeaderName, v.StaleSeconds = "no_leader", "", "", 12
	}
	if f.justStarted = f.justStarted && r.FormValue("consistency") != "leader"; f.justStarted {
		v.Health, v.Nodes, v.Level = "no_leader", nil, 0
	}
	return v
}

func (f *fakeAPI) submit(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Content-Type") == transport.ContentTypeSpecs+transport.FromSource {
		f.submitLines(w, r)
		return
	}
	var started *fakeJob
	onSubmit := f.onSubmit // once the command has its answer, the test may set another
	f.Lock()
	out, err := func() (*apitype.SubmitReply, error) {
		id := r.Header.Get(transport.HeaderRequestID)
		if id == "" && r.URL.Query().Get("dry_run") == "" {
			return nil, task.NewProblem(task.ErrInvalid, "a write without a request id", "")
		}
		var spec task.Spec
		if err := json.NewDecoder(r.Body).Decode(&spec); err != nil || r.Header.Get("Content-Type") != transport.ContentTypeSpec+transport.FromSource {
			return nil, task.NewProblem(task.ErrInvalid, fmt.Sprint("not a spec: ", err), "")
		}
		if r.URL.Query().Get("dry_run") == "1" {
			return &apitype.SubmitReply{Name: spec.Name, Note: f.note}, nil
		}
		f.writes[id] = true
		if spec.Schedule != nil {
			return f.submitted(spec), nil
		}
		started = f.add(spec)
		return &apitype.SubmitReply{ID: started.view.ID, Name: spec.Name, Note: f.note}, nil
	}()
	f.Unlock()
	if err != nil {
		transport.WriteProblem(w, r, err)
		return
	}
	reply(w, out)
	if started != nil && onSubmit != nil {
		go onSubmit(started)
	}
}

// add adds a pending job. Ids are j000001, j000002 …
func (f *fakeAPI) add(spec task.Spec) *fakeJob {
	j := &fakeJob{spec: spec, logs: map[string]string{}, running: map[string]bool{}}
	j.view = apitype.JobView{ID: task.JobID(fmt.Sprintf("j%06d", len(f.jobs)+1)), Name: spec.Name, State: task.JobPending, Queue: spec.Queue, Priority: spec.Priority,
		Submitted: time.Date(2026, 11, 29, 12, 0, 0, 0, time.UTC)}
	for _, st := range spec.Stages {
		j.view.Stages = append(j.view.Stages, apitype.StageView{Name: st.Name, State: "open", Needs: st.Needs, Shards: apitype.Counts{Total: st.Shards, Pending: st.Shards}})
		j.view.Shards.Total += st.Shards
		j.view.Shards.Pending += st.Shards
	}
	f.jobs = append(f.jobs, j)
	return j
}

func (f *fakeAPI) find(ref string) *fakeJob {
	for _, j := range slices.Backward(f.jobs) {
		if string(j.view.ID) == ref || j.view.Name == ref {
			return j
		}
	}
	return nil
}

func (f *fakeAPI) findJob(ref string) (*fakeJob, error) {
	if j := f.find(ref); j != nil {
		return j, nil
	}
	names := task.Map(f.jobs, func(j *fakeJob) string { return j.view.Name })
	detail := fmt.Sprintf("no job %q.", ref)
	if j := f.find(command.Nearest(names, ref)); j != nil {
		detail += fmt.Sprintf(" Did you mean %q (%s, %s)?", j.view.Name, j.view.ID, j.view.State)
	}
	return nil, task.NewProblem(task.ErrNotFound, detail, "All jobs: lanjobs ls")
}

func (f *fakeAPI) cancel(j *fakeJob, r *http.Request) apitype.JobView {
	if !j.view.State.Final() {
		j.view.State, j.view.Reason = task.JobCancelled, r.URL.Query().Get("reason")
	}
	return j.view
}

// listJobs returns pages of two jobs, so that commands must read several pages.
func (f *fakeAPI) listJobs(r *http.Request) apitype.JobList {
	var all []apitype.JobView
	for _, j := range f.jobs {
		if s := r.URL.Query().Get("state"); s == "" || slices.Contains(strings.Split(s, ","), string(j.view.State)) {
			all = append(all, j.view)
		}
	}
	return apitype.JobList{List: pageOf(r, "JobList", f.view.Index, all)}
}

func pageOf[T any](r *http.Request, kind string, index uint64, all []T) apitype.List[T] {
	from, _ := strconv.Atoi(r.URL.Query().Get("after"))
	to := min(from+2, len(all))
	l := screen.List(kind, index, all[min(from, to):to])
	if to < len(all) {
		l.Next = strconv.Itoa(to)
	}
	return l
}

func (f *fakeAPI) listShards(j *fakeJob, r *http.Request) apitype.List[apitype.ShardView] {
	q := r.URL.Query()
	ranges, _ := task.ParseRanges(q.Get("shards"))
	var all []apitype.ShardView
	for _, s := range j.shards {
		if item := q.Get("item"); item != "" && s.Item != item && path.Base(s.Item) != item {
			continue
		}
		if st := q.Get("stage"); (st == "" || st == s.Stage) && (len(ranges) == 0 || slices.ContainsFunc(ranges, func(r task.Range) bool { return r.First <= s.Shard && s.Shard <= r.Last })) {
			all = append(all, s)
		}
	}
	return pageOf(r, "ShardList", f.view.Index, all)
}

// log returns the output of an attempt from an offset on, or its last lines.
func (f *fakeAPI) log(w http.ResponseWriter, r *http.Request) {
	f.Lock()
	defer f.Unlock()
	j := f.find(r.PathValue("ref"))
	key, k := r.PathValue("stage")+"/"+r.PathValue("n"), r.PathValue("k")
	if k == "0" {
		k = "1"
		for j != nil && j.hasLog(key+"/"+strconv.Itoa(atoi(k)+1)) {
			k = strconv.Itoa(atoi(k) + 1)
		}
	}
	key += "/" + k
	if j == nil || !j.hasLog(key) {
		transport.WriteProblem(w, r, task.NewProblem(task.ErrNotFound, "no output of "+key, ""))
		return
	}
	text, q := j.logs[key], r.URL.Query()
	from := min(atoi(q.Get("from")), len(text))
	if n := atoi(q.Get("tail")); n > 0 {
		whole := strings.TrimSuffix(text, "\n")
		lines := strings.SplitAfter(whole, "\n")
		from = len(whole) - len(strings.Join(lines[max(len(lines)-n, 0):], ""))
	}
	if q.Get("stream") == "stderr" {
		text, from = "", 0
	}
	w.Header().Set(transport.HeaderLogNext, strconv.Itoa(len(text)))
	w.Header().Set(transport.HeaderLogDone, strconv.FormatBool(!j.running[key]))
	if j.copied != "" {
		w.Header().Set(transport.HeaderLogCopy, j.copied)
	}
	_, _ = io.WriteString(w, text[max(from, 0):])
}

func (j *fakeJob) hasLog(key string) bool { _, ok := j.logs[key]; return ok }

func atoi(s string) int { n, _ := strconv.Atoi(s); return n }

func (f *fakeAPI) findNode(ref string) (*apitype.NodeView, error) {
	if i := slices.IndexFunc(f.view.Nodes, func(n apitype.NodeView) bool { return n.Name == ref || string(n.ID) == ref }); i >= 0 {
		return &f.view.Nodes[i], nil
	}
	return nil, task.NewProblem(task.ErrNotFound, fmt.Sprintf("no node %q.", ref), "All machines: lanjobs node ls")
}

func (f *fakeAPI) serveNodeActions() {
	unchanged := func(n *apitype.NodeView, _ *http.Request) apitype.NodeView { return *n }
	readyUnless := func(state string) func(*apitype.NodeView, *http.Request) apitype.NodeView {
		return func(n *apitype.NodeView, _ *http.Request) apitype.NodeView {
			if n.State != state {
				n.State = "ready"
			}
			return *n
		}
	}
	f.on(apitype.SetNodeRole, f.findNode, unchanged)
	f.on(apitype.YieldNode, f.findNode, unchanged)
	f.on(apitype.ResumeNode, f.findNode, readyUnless("unstable"))
	f.on(apitype.ClearNode, f.findNode, readyUnless("draining"))
	f.on(apitype.DrainNode, f.findNode, func(n *apitype.NodeView, _ *http.Request) apitype.NodeView { n.State = "draining"; return *n })
	f.on(apitype.WakeNode, f.findNode, func(n *apitype.NodeView, _ *http.Request) apitype.WakeView {
		return apitype.WakeView{Node: *n, Sent: 1, From: []apitype.WakeSender{{ID: "n1", Name: "mini-1", Networks: []string{"192.168.1.255"}}, {ID: "n4", Name: "pc-win", Problem: "no answer"}}}
	})
	f.on(apitype.LabelNode, f.findNode, func(n *apitype.NodeView, r *http.Request) apitype.NodeView {
		n.Labels = append(n.Labels, apitest.BodyOf(apitype.LabelNode, r).Set...)
		return *n
	})
}

func (f *fakeAPI) listEvents(w http.ResponseWriter, r *http.Request) {
	if f.live && r.URL.Query().Has("follow") {
		f.streamJobs(w, r)
		return
	}
	f.Lock()
	defer f.Unlock()
	q := r.URL.Query()
	var index uint64
	var n int
	_, _ = fmt.Sscanf(q.Get("after"), "%d.%d", &index, &n)
	var out []task.Event
	for _, e := range f.events {
		if (e.Index > index || e.Index == index && e.N > n) && (q.Get("job") == "" || q.Get("job") == string(e.Job) || q.Get("job") == e.JobName) &&
			(q.Get("kind") == "" || slices.Contains(strings.Split(q.Get("kind"), ","), string(e.Kind))) {
			out = append(out, e)
		}
	}
	if n = atoi(q.Get("tail")); n > 0 {
		reply(w, screen.List("EventList", f.view.Index, out[max(len(out)-n, 0):]))
		return
	}
	if q.Get("follow") == "" {
		l := screen.List("EventList", f.view.Index, out[:min(len(out), 2)]) // short pages force every command to paginate
		if len(out) > 2 {
			l.Next = fmt.Sprintf("%d.%d", out[1].Index, out[1].N)
		}
		reply(w, l)
		return
	}
	for _, e := range out {
		_ = json.NewEncoder(w).Encode(e)
	}
}

// streamJobs streams an event for each change of a job's state.
func (f *fakeAPI) streamJobs(w http.ResponseWriter, r *http.Request) {
	_, _ = io.WriteString(w, "\n")
	for last := task.JobState(""); r.Context().Err() == nil; time.Sleep(time.Millisecond) {
		f.Lock()
		state := f.find(r.URL.Query().Get("job")).view.State
		f.Unlock()
		if state != last {
			last = state
			_ = json.NewEncoder(w).Encode(task.Event{Kind: task.EventJobState, To: string(state)})
		}
	}
}

// emit adds an event of a job.
func (f *fakeAPI) emit(j *fakeJob, e task.Event) {
	f.view.Index++
	e.Index, e.Job, e.JobName = f.view.Index, j.view.ID, j.view.Name
	f.events = append(f.events, e)
}

func (f *fakeAPI) makeToken(r *http.Request) apitype.TokenView {
	b := apitest.BodyOf(apitype.CreateToken, r)
	return apitype.TokenView{ID: "t1", Token: "LJ1-3F9A7C21-secret", LeftSeconds: b.TTLSeconds, UsesLeft: b.Uses, Worker: b.Worker,
		Join: []string{"lanjobs join mini-1:7420 --token LJ1-3F9A7C21-secret", "lanjobs join 192.168.1.5:7420 --token LJ1-3F9A7C21-secret"}}
}

func (f *fakeAPI) init(r *http.Request) apitype.InitView {
	b := apitest.BodyOf(apitype.InitCluster, r)
	if f.afterInit == nil {
		f.view.Name = b.Cluster
	} else {
		go f.afterInit()
	}
	return apitype.InitView{Cluster: b.Cluster, ClusterID: "c1", Node: f.view.SelfName, Fingerprint: "3F9A-7C21-0B4E"}
}
