package web

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
	"lanjobs/task/text/clip"
	"lanjobs/transport"
)

// jobsPerPage keeps a page small enough for a phone, even if no run is folded.
const jobsPerPage = 100

// button is a button that posts a form to Path.
type button struct{ Path, Label string }

type jobsData struct {
	Query, State string
	Kept         []task.KV // the current filters, which the search form sends again as hidden fields
	Tabs         []tab
	Acts         []button // the bulk actions for all jobs of the list
	Jobs         []*jobRow
	Failures     []errorGroup
	Older        string // link to the next page
}

// tab is a link that filters a list by state, with the number of matching items.
type tab struct {
	Name, Link string
	Count      int
	Here       bool
}

// jobTabs lists the tabs of the jobs page, and the job states that each tab shows.
var jobTabs = []struct{ name, states string }{
	{"all", ""}, {"running", "running"}, {"waiting", "pending"}, {"failed", "failed,partial"}, {"succeeded", "succeeded"}, {"cancelled", "cancelled,expired"},
}

// failedShardsState selects the tab that lists failed shards instead of jobs. The word is in saved links, so it stays.
const failedShardsState = "dead"

// jobActs lists the bulk actions, each with the job states to which it applies.
var jobActs = []struct{ act, states, label string }{
	{"retry", "failed,partial", "Run the failed tasks of %d jobs again"},
	{"pause", "running,pending", "Pause %d unfinished jobs"},
	{"resume", "running,pending", "Resume the paused ones of %d unfinished jobs"},
	{"cancel", "running,pending", "Cancel %d unfinished jobs"},
}

func jobList(v *visit) any {
	d, filter := jobsData{Query: v.query.Get("q"), State: v.query.Get("state")}, v.params("q", "name", "queue", "label", "since")
	for _, name := range slices.Sorted(maps.Keys(filter)) {
		if name != "q" {
			d.Kept = append(d.Kept, task.KV{Name: name, Value: filter.Get(name)})
		}
	}
	query := v.params("state", "after")
	maps.Copy(query, filter)
	query.Set("counts", "1")
	query.Set("limit", strconv.Itoa(jobsPerPage))
	if d.ShowsFailedShards() {
		query.Del("state")
	}
	jobs := v.get(apitype.ListJobs.Where(query))
	d.count(&jobs, filter)
	if d.ShowsFailedShards() {
		filter.Set("limit", "40")
		v.Title = "Failed tasks"
		d.Failures = groupByError(v.get(apitype.ListDead.Where(filter)).Items)
		markRepaired(d.Failures, v.repairs(jobs.Items))
		return d
	}
	d.Jobs = foldRuns(jobRows(jobs.Items, v.repairs(jobs.Items)), task.JobID(v.query.Get("open")))
	linkFolds(d.Jobs, v.query)
	if jobs.Next != "" {
		v.query.Del("open")
		v.query.Set("after", jobs.Next)
		d.Older = "/jobs?" + v.query.Encode()
	}
	return d
}

// linkFolds gives each fold the link to the same list with that fold opened or closed. The list keeps its filter, and so its bulk actions.
func linkFolds(rows []*jobRow, list url.Values) {
	for _, r := range rows {
		if r.Earlier == nil {
			continue
		}
		query := url.Values{}
		maps.Copy(query, list)
		query.Del("open")
		if !r.Earlier.IsOpen {
			query.Set("open", string(r.ID))
		}
		r.Earlier.Link = withQuery("/jobs", query) + "#" + string(r.ID)
	}
}

// ShowsFailedShards reports whether the page lists failed shards instead of jobs.
func (d jobsData) ShowsFailedShards() bool { return d.State == failedShardsState }

// count builds the tabs and the bulk action buttons. Each button sends the number of jobs shown, and the API refuses the action if clearly
// more match by then.
func (d *jobsData) count(jobs *apitype.JobList, filter url.Values) {
	link := func(path, state string) string {
		query := maps.Clone(filter)
		if state != "" {
			query.Set("state", state)
		}
		return withQuery(path, query)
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
	d.Tabs = append(d.Tabs, tab{"failed tasks", link("/jobs", failedShardsState), jobs.DeadShards, d.ShowsFailedShards()})
	d.Tabs = slices.DeleteFunc(d.Tabs, func(t tab) bool { return t.Count == 0 && !t.Here && t.Name != "all" })
	paused := slices.ContainsFunc(jobs.Items, func(j apitype.JobView) bool { return j.Paused })
	for _, a := range jobActs {
		if n := sum(a.states, d.State); n > 1 && (a.act != "resume" || paused) {
			states := slices.DeleteFunc(strings.Split(a.states, ","), func(state string) bool { return !has(d.State, state) })
			d.Acts = append(d.Acts, button{link("/jobs/"+a.act, strings.Join(states, ",")) + "&expect=" + strconv.Itoa(n), fmt.Sprintf(a.label, n)})
		}
	}
}

// has reports whether a list contains a state. An empty list matches every state.
func has(states, state string) bool {
	return states == "" || slices.Contains(strings.Split(states, ","), state)
}

// errorGroup has the failed shards of all jobs that failed with the same error.
type errorGroup struct {
	Error, Tail string
	Count       int
	Groups      []apitype.DeadGroup
	Retry       string // the URL that retries all these shards
	IsRepaired  bool   // later runs have repaired all these jobs
}

func markRepaired(groups []errorGroup, repairs map[task.JobID]task.JobID) {
	for i, e := range groups {
		groups[i].IsRepaired = !slices.ContainsFunc(e.Groups, func(g apitype.DeadGroup) bool { return repairs[g.Job] == "" })
	}
}

func groupByError(groups []apitype.DeadGroup) (out []errorGroup) {
	for _, g := range groups {
		i := slices.IndexFunc(out, func(e errorGroup) bool { return e.Error == g.Error })
		if i < 0 {
			i = len(out)
			out = append(out, errorGroup{Error: g.Error, Tail: g.Tail, Retry: "/dead/retry?"})
		}
		e := &out[i]
		e.Count += g.Count
		e.Groups = append(e.Groups, g)
		e.Retry += url.Values{"of": {g.Target()}}.Encode() + "&"
	}
	return out
}

type jobData struct {
	Job      apitype.JobView
	Graph    graph
	Why      []reason
	Failures []apitype.DeadGroup
	Results  *gallery // counts them, and shows none
	Film     *result  // the video that the page plays
	Table    *itemTable
	Timeline *picture

	RepairedBy task.JobID // the later run that has succeeded at the same work

	Tab    string // which of the following is shown: "output", "events" or "file"
	Tabs   []tab
	Peek   *apitype.ShardView // the only shard of the table, whose last log lines are shown
	Output *logPiece
	Events []namedEvent
	Source string // the job file
}

// maxExplained is the largest number of shards for which a job's page explains why they wait. Explaining more would lock the ledger for
// too long.
const maxExplained = 50_000

func oneJob(v *visit) any {
	job := v.askedJob()
	rows := maxStories
	if n := job.Shards; n.Total-n.Pending-n.Waiting <= apitype.MaxTimelineBars {
		rows = apitype.MaxTimelineBars
	}
	timeline := v.get(apitype.GetTimeline.At(job.ID).Set("rows", strconv.Itoa(rows)))
	table := loadTable(v, &job, v.tableStages(&job))
	if v.err != nil {
		return nil
	}
	d := jobData{Job: job, Graph: graphOf(&job), Timeline: draw(&timeline), Table: table}
	if !job.State.Final() && job.Shards.Total <= maxExplained {
		d.Why = reasons(v, job.ID)
	}
	if job.Shards.Failed > 0 {
		d.Failures = v.get(apitype.ListDead.Where(url.Values{"job": {string(job.ID)}, "limit": {"3"}})).Items
	}
	d.RepairedBy = v.repairs([]apitype.JobView{job})[job.ID]
	d.loadResults(v)
	d.loadTab(v)
	v.Title = job.Name
	return &d // through a pointer, the template can call the methods of the job
}

// HasOneTask reports whether the job is a single command. Its page begins with the output.
func (d *jobData) HasOneTask() bool { return len(d.Job.Stages) == 1 && d.Job.Work().Total == 1 }

// Faults returns the sentences about the machines that fail the job.
func (d *jobData) Faults() []string { return roster.Faults(d.Job.Faults) }

// Shares returns the rows of the table of machines.
func (d *jobData) Shares() []apitype.ShareView { return roster.Shares(d.Job.Machines) }

// reason says why some shards wait.
type reason struct {
	apitype.WhyView
	Name string // of the shards
}

func reasons(v *visit, job task.JobID) []reason {
	list := first(roster.Reasons(v.get(apitype.ExplainShards.At(job)).Items, len(v.Status.Nodes)), 10)
	items := v.itemsOf(task.Map(list, func(w apitype.WhyView) shardSet { return shardSet{job, w.Stage, w.Shards} }))
	out := make([]reason, len(list))
	for i, w := range list {
		w.Why, _ = apitype.CutDead(w.Why)
		out[i] = reason{w, cmp.Or(items[i], w.Stage+"/"+clip.End(w.Shards, 40))}
	}
	return out
}

// loadResults counts the results of the job, or of the stage that the user has chosen.
func (d *jobData) loadResults(v *visit) {
	if !d.Job.HasResults {
		return
	}
	query := v.params("stage")
	all := listResults(v, d.Job.ID, query)
	if len(all) == 0 && len(query) > 0 {
		query = nil
		all = listResults(v, d.Job.ID, nil)
	}
	if d.Job.State.Final() {
		d.Film = onlyFilm(all)
	}
	d.Results = galleryOf(v, all, nil, query)
}

// loadTab gets what the chosen tab at the end of the page shows.
func (d *jobData) loadTab(v *visit) {
	d.Tab = v.query.Get("tab")
	switch {
	case d.Tab == "events":
		query := url.Values{"job": {string(d.Job.ID)}, "tail": {"15"}}
		if d.Job.Ended != nil {
			query.Set("until", d.Job.Ended.Format(time.RFC3339Nano))
		}
		d.Events = v.events(query)
	case d.Tab == "file" && v.Operator():
		d.Source = shownFile(v, string(d.Job.ID))
	default:
		d.Tab = "output"
		d.peek(v)
	}
	query := v.params("stage", "state", "after", "skip")
	for _, t := range []struct{ key, name string }{{"output", "Output"}, {"events", "Events"}, {"file", "Job file"}} {
		query.Set("tab", t.key)
		if t.key != "file" || v.Operator() {
			d.Tabs = append(d.Tabs, tab{Name: t.name, Link: withQuery("/jobs/"+string(d.Job.ID), query) + "#more", Here: t.key == d.Tab})
		}
	}
}

// peekWait is how long a job's page waits for the last log lines of a shard. The machine with the log may be off.
const peekWait = 500 * time.Millisecond

// peek fetches the last log lines of a stage's only shard. A job with several tasks has those of a failed one under "What failed".
func (d *jobData) peek(v *visit) {
	if len(d.Table.Groups) != 1 {
		return
	}
	s := &d.Table.Groups[0].ShardView
	isOnlyShard := stageOf(&d.Job, s.Stage).Shards.Total == 1
	isShownAbove := s.State == task.ShardFailed.String() && !d.HasOneTask()
	if !isOnlyShard || s.Attempt == 0 || isShownAbove {
		return
	}
	window := logWindow{job: d.Job.ID, stage: s.Stage, shard: s.Shard, attempt: s.Attempt, tail: 10, limit: 1500}
	if d.HasOneTask() {
		window.tail = 30
		window.limit = 6000
	}
	ctx, cancel := transport.WithTimeout(v.r.Context(), v.clock, peekWait)
	defer cancel()
	d.Peek = s
	d.Output, _ = v.readLog(ctx, window)
}

// ShowsTail reports whether a failure needs the last lines that the ledger has, because the page lacks the output itself.
func (d *jobData) ShowsTail() bool {
	return !d.HasOneTask() || d.Output == nil || d.Output.Lines == "" || d.Output.Missing != ""
}

// shownFile is like jobFile, but leaves out the items of a job that has no job file. A page shows only the beginning of the text.
func shownFile(v *visit, job string) string {
	text, _, err := v.readText(v.r.Context(), apitype.GetJobFile.At(job).Set("no_items", "1").Request)
	if err != nil {
		return ""
	}
	return string(text)
}

// jobFile returns the text of a job's file, or "" if the user's role may not see it.
func jobFile(v *visit, job string) string {
	text, _, err := v.readText(v.r.Context(), apitype.GetJobFile.At(job).Request)
	if !errors.Is(err, task.ErrNotAllowed) {
		v.err = cmp.Or(v.err, err)
	}
	return string(text)
}
