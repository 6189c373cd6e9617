package web

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// jobsPerPage keeps a page small enough for a phone.
const jobsPerPage = 50

// button is an act that a page offers.
type button struct{ Path, Label string }

type jobsData struct {
	Query, State string
	Kept         []task.KV // filters that a new search keeps
	Tabs         []tab
	Acts         []button // on all jobs of the list
	Jobs         []task.JobView
	Dead         []deadError
	Older        string // link to the next page
}

// tab is a part of the list with the number of its jobs.
type tab struct {
	Name, Link string
	Count      int
	Here       bool
}

// jobTabs are the tabs with their states.
var jobTabs = []struct{ name, states string }{
	{"all", ""}, {"running", "running"}, {"waiting", "pending"}, {"failed", "failed,partial"}, {"succeeded", "succeeded"}, {"cancelled", "cancelled,expired"},
}

// jobActs lists the bulk actions, each with the job states to which it applies.
var jobActs = []struct{ act, states, label string }{
	{"retry", "failed,partial", "Run the failed shards of %s again"}, {"pause", "running,pending", "Pause %s"}, {"resume", "running,pending", "Resume %s"},
	{"cancel", "running,pending", "Cancel %s"},
}

func jobList(ctx context.Context, v *visit) (string, any, error) {
	asked, filter := v.r.URL.Query(), url.Values{}
	d := jobsData{Query: asked.Get("q"), State: asked.Get("state")}
	for _, name := range []string{"q", "name", "queue", "label", "since"} {
		if value := asked.Get(name); value != "" {
			filter.Set(name, value)
			if name != "q" {
				d.Kept = append(d.Kept, task.KV{Name: name, Value: value})
			}
		}
	}
	query := maps.Clone(filter)
	query.Set("counts", "1")
	query.Set("limit", strconv.Itoa(jobsPerPage))
	for _, name := range []string{"state", "after"} {
		if value := asked.Get(name); value != "" && value != "dead" {
			query.Set(name, value)
		}
	}
	jobs, err := get[task.JobList](ctx, v, "/v1/jobs", query)
	if err != nil {
		return "", nil, err
	}
	d.count(&jobs, filter)
	if d.State == "dead" {
		filter.Set("limit", "40")
		dead, err := get[task.List[task.DeadGroup]](ctx, v, "/v1/dead", filter)
		d.Dead = deadErrors(dead.Items)
		return "Dead shards", d, err
	}
	d.Jobs = jobs.Items
	if jobs.Next != "" {
		asked.Set("after", jobs.Next)
		d.Older = "/jobs?" + asked.Encode()
	}
	return "Jobs", d, nil
}

// count builds the tabs and the bulk action buttons. Each button sends the number of jobs shown, and the API refuses the action if clearly
// more match by then.
func (d *jobsData) count(jobs *task.JobList, filter url.Values) {
	link := func(path, state string) string {
		query := maps.Clone(filter)
		if state != "" {
			query.Set("state", state)
		}
		return strings.TrimSuffix(path+"?"+query.Encode(), "?")
	}
	sum := func(states string, of string) (n int) {
		for state, count := range jobs.Counts {
			if has(states, string(state)) && has(of, string(state)) {
				n += count
			}
		}
		return n
	}
	for _, t := range jobTabs {
		d.Tabs = append(d.Tabs, tab{t.name, link("/jobs", t.states), sum(t.states, ""), t.states == d.State})
	}
	d.Tabs = append(d.Tabs, tab{"dead shards", link("/jobs", "dead"), jobs.DeadShards, d.State == "dead"})
	paused := slices.ContainsFunc(jobs.Items, func(j task.JobView) bool { return j.Paused })
	for _, a := range jobActs {
		if n := sum(a.states, d.State); n > 1 && (a.act != "resume" || paused) {
			states := slices.DeleteFunc(strings.Split(a.states, ","), func(state string) bool { return !has(d.State, state) })
			d.Acts = append(d.Acts, button{link("/jobs/"+a.act, strings.Join(states, ",")) + "&expect=" + strconv.Itoa(n), fmt.Sprintf(a.label, task.Count(n, "job"))})
		}
	}
}

// has reports whether a list contains a state. An empty list matches every state.
func has(states, state string) bool {
	return states == "" || slices.Contains(strings.Split(states, ","), state)
}

// deadError groups the dead shards of all jobs that failed with the same error.
type deadError struct {
	Error, Tail string
	Count       int
	Groups      []task.DeadGroup
	Retry       string // where their button leads
}

func deadErrors(groups []task.DeadGroup) (out []deadError) {
	for _, g := range groups {
		i := slices.IndexFunc(out, func(e deadError) bool { return e.Error == g.Error })
		if i < 0 {
			i = len(out)
			out = append(out, deadError{Error: g.Error, Tail: g.Tail, Retry: "/dead/retry?"})
		}
		e := &out[i]
		e.Count += g.Count
		e.Groups = append(e.Groups, g)
		e.Retry += url.Values{"of": {strings.TrimPrefix(g.Retry, "lanjobs retry ")}}.Encode() + "&"
	}
	return out
}

type jobData struct {
	Job      task.JobView
	Graph    drawing
	Timeline *picture
	Stage    string // the stage whose shards are shown
	Shards   []task.ShardView
	Tabs     []tab
	More     string          // link to the next shards
	Peek     *task.ShardView // whose last lines are shown
	Output   outputPiece
	Why      []transport.WhyView
	Source   string // the job file; "" for viewers
	Events   []task.Event
}

// shardsPerPage bounds the shards of a job's page; there may be a million.
const shardsPerPage = 40

// mostExplained bounds the jobs whose page explains every shard, because the ledger waits meanwhile. Larger jobs show only their note.
const mostExplained = 50_000

func oneJob(ctx context.Context, v *visit) (string, any, error) {
	path := "/v1/jobs/" + url.PathEscape(v.r.PathValue("job"))
	job, err := get[task.JobView](ctx, v, path, nil)
	if err != nil {
		return "", nil, err
	}
	path = "/v1/jobs/" + string(job.ID)
	d := jobData{Job: job, Graph: graph(&job), Stage: openStage(&job)}
	if asked := v.r.URL.Query().Get("stage"); asked != "" {
		d.Stage = asked
	}
	timeline, err := get[task.Timeline](ctx, v, path+"/timeline", nil)
	if err != nil {
		return "", nil, err
	}
	d.Timeline = draw(&timeline)
	if err := d.listShards(ctx, v, path); err != nil {
		return "", nil, err
	}
	d.peek(ctx, v, path)
	if !job.State.Final() && job.Shards.Total <= mostExplained {
		why, err := get[task.List[transport.WhyView]](ctx, v, path+"/why", nil)
		if err != nil {
			return "", nil, err
		}
		d.Why = first(why.Items, 10)
	}
	if d.Source, err = jobFile(ctx, v, path+"/spec"); err != nil {
		return "", nil, err
	}
	query := url.Values{"job": {string(job.ID)}, "tail": {"10"}}
	if job.Ended != nil {
		query.Set("until", job.Ended.Format(time.RFC3339Nano))
	}
	d.Events, err = v.events(ctx, query)
	return job.Name, d, err
}

// listShards gets one page of the shards of a stage, and makes the tabs for their states.
func (d *jobData) listShards(ctx context.Context, v *visit, path string) error {
	query := v.asked("state", "after")
	link := func(state, after string) string {
		return "/jobs/" + string(d.Job.ID) + "?" + url.Values{"stage": {d.Stage}, "state": {state}, "after": {after}}.Encode() + "#shards"
	}
	add := func(name, states string, count int) {
		if here := states == query.Get("state"); here || count > 0 {
			d.Tabs = append(d.Tabs, tab{name, link(states, ""), count, here})
		}
	}
	for _, s := range d.Job.Stages {
		if n := s.Shards; s.Name == d.Stage {
			add("all", "", n.Total)
			add("running", "assigned,running", n.Assigned+n.Running)
			add("waiting", "pending,backoff,waiting", n.Pending+n.Waiting)
			add("failed", "failed", n.Failed)
			add("succeeded", "succeeded", n.Succeeded)
		}
	}
	query.Set("stage", d.Stage)
	query.Set("limit", strconv.Itoa(shardsPerPage))
	shards, err := get[task.List[task.ShardView]](ctx, v, path+"/shards", query)
	if d.Shards = shards.Items; shards.Next != "" {
		d.More = link(query.Get("state"), shards.Next)
	}
	return err
}

// peekWait is how long the page of a job waits for the last lines of a shard. Its machine may be off.
const peekWait = 500 * time.Millisecond

// peek gets the last lines of the listed shard that matters most. If that fails, the page only links to them.
func (d *jobData) peek(ctx context.Context, v *visit, path string) {
	ctx, cancel := transport.WithTimeout(ctx, v.clock, peekWait)
	defer cancel()
	for _, states := range []string{"failed", "running", ""} {
		if i := slices.IndexFunc(d.Shards, func(s task.ShardView) bool { return s.Attempt > 0 && has(states, s.State) }); i >= 0 {
			d.Peek = &d.Shards[i]
			d.Output, _ = readOutput(ctx, v.api, fmt.Sprintf("%s/shards/%s/%d", path, d.Peek.Stage, d.Peek.Shard), 0, url.Values{"tail": {"10"}, "limit": {"1500"}})
			return
		}
	}
}

// openStage is the first stage that runs or has failed, else the last one.
func openStage(j *task.JobView) string {
	for _, s := range j.Stages {
		if s.State == task.StageOpen.String() || s.State == task.StageFailed.String() {
			return s.Name
		}
	}
	return j.Stages[len(j.Stages)-1].Name
}

// jobFile returns the text of a job file, or "" for people who may not see it.
func jobFile(ctx context.Context, v *visit, path string) (string, error) {
	resp, err := v.api.Open(ctx, "GET", path, "", nil)
	if errors.Is(err, task.ErrNotAllowed) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	var text strings.Builder
	_, err = copyBounded(&text, resp.Body)
	return text.String(), err
}
