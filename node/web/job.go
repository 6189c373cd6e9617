package web

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/wording"
	"lanjobs/transport"
)

type jobData struct {
	Job      apitype.JobView
	Graph    graph
	Why      []reason
	Failures []apitype.DeadGroup
	// MoreFailed counts the failed tasks that Failures leaves out.
	MoreFailed int

	Written  *gallery   // what tasks without results have written
	Results  *gallery   // counts them, and shows none
	Film     *result    // the video that the page plays
	Table    *itemTable // nil if Withheld is set
	Withheld string     // why the user gets no output, or ""
	Timeline *picture

	IsExec     bool
	RepairedBy task.JobID // the later run that has succeeded at the same work

	Tab       string // which of the following is shown: "output", "events" or "file"
	Tabs      []tab
	Peek      *apitype.ShardView // the only shard of the table, whose last log lines are shown
	Output    *logPiece
	Beginning *outputBeginning // of a finished job, if Output has nothing
	Events    []namedEvent
	Source    string // the job file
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
	table, withheld := tableOrRefusal(v, &job)
	if v.err != nil {
		return nil
	}
	d := jobData{Job: job, Graph: graphOf(&job), Timeline: draw(&timeline), Table: table, Withheld: withheld, IsExec: v.isExec(&job)}
	if !job.State.Final() && job.Shards.Total <= maxExplained {
		d.Why = withoutAbsences(reasons(v, job.ID), job.Absent)
	}
	if job.Shards.Failed > 0 {
		d.Failures = v.get(apitype.ListDead.Where(url.Values{"job": {string(job.ID)}, "limit": {"3"}})).Items
		d.MoreFailed = countOthers(job.Shards.Failed, d.Failures)
	}
	if job.Written != nil {
		d.Written = someFiles(v, job.ID, apitype.WrittenFiles.Select(url.Values{}))
	}
	d.RepairedBy = v.repairs([]apitype.JobView{job})[job.ID]
	d.loadResults(v)
	d.loadTab(v)
	v.Title = job.Name
	return &d // through a pointer, the template can call the methods of the job
}

// countOthers returns how many of total failed tasks are in none of the groups.
func countOthers(total int, groups []apitype.DeadGroup) int {
	for _, g := range groups {
		total -= g.Count
	}
	return max(total, 0)
}

// tableOrRefusal loads the table of a job's page. If the API keeps the job's output from the user, it returns the reason instead.
func tableOrRefusal(v *visit, job *apitype.JobView) (table *itemTable, reason string) {
	if v.err != nil {
		return nil, ""
	}
	table = loadTable(v, job, v.tableStages(job))
	if !errors.Is(v.err, task.ErrNotAllowed) {
		return table, ""
	}
	reason = refusalText(v.err)
	v.err = nil
	return nil, reason
}

// refusalText says why the API has refused a request, and what to do.
func refusalText(err error) string {
	refusal := task.Explain(err)
	return strings.TrimSpace(refusal.Detail + " " + refusal.Hint)
}

// HasOneTask reports whether the job is a single command. Its page begins with the output.
func (d *jobData) HasOneTask() bool { return len(d.Job.Stages) == 1 && d.Job.Work().Total == 1 }

// TimeLink returns the URL that gives more time to the task which explains the job's failure, or "" if no time limit has stopped it.
func (d *jobData) TimeLink() string {
	e := d.Job.Error
	if e == nil || e.Job != d.Job.ID {
		return ""
	}
	shard := &apitype.ShardView{Stage: e.Attempt.Stage, Shard: e.Attempt.Shard, State: e.ShardState, History: []apitype.AttemptView{e.Attempt}}
	t := askedTask{d.Job, shard}
	if t.ExceededLimit() == "" || !t.CanGetTime() {
		return ""
	}
	return t.Link() + "/time"
}

// Faults returns the sentences about the machines that fail the job.
func (d *jobData) Faults() []string { return roster.Faults(d.Job.Faults) }

// Labels returns the labels of the job, without the one that lanjobs itself adds for a reader of the output.
func (d *jobData) Labels() []task.KV {
	_, own := partition(d.Job.Labels, func(label task.KV) bool { return label.Name == readerLabel })
	return own
}

// StageNotes says which tasks were too large for the limits of their stage, and which ran again after a success.
func (d *jobData) StageNotes() (notes []string) {
	for _, stage := range d.Job.Stages {
		if o := stage.MemoryOverrun; o != nil {
			name := nameOf(&apitype.ShardView{Stage: stage.Name, Shard: o.Shard, Item: o.Item})
			notes = append(notes, "Memory: "+name.String()+" was measured at "+o.Text()+".")
		}
		if stage.TimedOut > 0 {
			tasks := wording.Count(stage.TimedOut, "task")
			if len(d.Job.Stages) > 1 {
				tasks += " of " + stage.Name
			}
			notes = append(notes, tasks+" timed out.")
		}
		if stage.Rerun != nil {
			notes = append(notes, "Retried after a success: "+groupName(stage.Rerun)+".")
		}
	}
	return notes
}

// Shares returns the rows of the table of machines.
func (d *jobData) Shares() []apitype.ShareView { return roster.Shares(d.Job.Machines) }

// reason says why some shards wait.
type reason struct {
	apitype.WhyView
	Name string // of the shards
}

func reasons(v *visit, job task.JobID) []reason {
	all := slices.DeleteFunc(v.get(apitype.ExplainShards.At(job)).Items, func(w apitype.WhyView) bool {
		_, isDead := apitype.CutDead(w.Why)
		return isDead // such a task waits for nothing, and "What failed" has it
	})
	list := first(roster.Reasons(all, len(v.Status.Nodes)), 10)
	items := v.itemsOf(task.Map(list, func(w apitype.WhyView) shardSet { return shardSet{job, w.Stage, w.Shards} }))
	out := make([]reason, len(list))
	for i, w := range list {
		out[i] = reason{w, cmp.Or(items[i], taskNumbers(w.Stage, clip.End(w.Shards, 40)))}
	}
	return out
}

// withoutAbsences removes the reasons that only say that a machine which holds tasks is silent. The top of the page says that.
func withoutAbsences(all []reason, absent []apitype.Absence) []reason {
	return slices.DeleteFunc(all, func(r reason) bool {
		return slices.ContainsFunc(absent, func(a apitype.Absence) bool {
			state, _, _ := strings.Cut(a.Text, ";")
			return strings.HasPrefix(r.Why, state)
		})
	})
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
		d.loadOutput(v)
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

// loadOutput gets what the tab Output shows.
func (d *jobData) loadOutput(v *visit) {
	if d.Withheld != "" {
		return
	}
	ctx, cancel := transport.WithTimeout(v.r.Context(), v.clock, peekWait)
	defer cancel()
	d.peek(ctx, v)
	hasLines := d.Output != nil && d.Output.Lines != ""
	hasRun := d.Job.State.Final() && d.Job.Started != nil
	if hasRun && !hasLines && !d.HasOneTask() {
		d.Beginning = v.readBeginning(ctx, d.Job)
	}
}

// peek fetches the last log lines of a stage's only shard. A job with several tasks has those of a failed one under "What failed".
func (d *jobData) peek(ctx context.Context, v *visit) {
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
	d.Peek = s
	d.Output, _ = v.readLog(ctx, window)
}

// ShowsTail reports whether a failure needs the last lines that the ledger has, because the page lacks the output itself.
func (d *jobData) ShowsTail() bool {
	return !d.HasOneTask() || d.Output == nil || d.Output.Lines == "" || d.Output.Missing != ""
}

// shownFile returns the text of a job's file, or "" if it cannot be read. It leaves out the items of a job that has no job file. A page
// shows only the beginning of the text.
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
