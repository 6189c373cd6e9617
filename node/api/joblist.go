package api

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/validate"
)

// jobFilter selects the jobs of a list.
type jobFilter struct {
	states      []string
	queue, name string
	part        string // lower-case text to find in the name, id, label values or submitter
	labels      []task.Requirement
	dead        bool
	since       time.Time // submitted at or after
	until       time.Time // submitted before
}

func readJobFilter(q *request) (f jobFilter, err error) {
	f.queue, f.name, f.part = q.query.Get("queue"), q.query.Get("name"), strings.ToLower(q.query.Get("q"))
	if f.states, err = q.list("state", jobStates); err != nil {
		return f, err
	}
	if f.labels, err = selector(q.query.Get("label")); err != nil {
		return f, err
	}
	if f.dead, err = q.flag("dead"); err != nil {
		return f, err
	}
	if f.since, err = q.moment("since"); err != nil {
		return f, err
	}
	f.until, err = q.moment("until")
	return f, err
}

var jobStates = []string{string(task.JobPending), string(task.JobRunning), string(task.JobSucceeded), string(task.JobPartial), string(task.JobFailed),
	string(task.JobCancelled), string(task.JobExpired)}

// selector reads conditions on labels, separated by commas: team=media,os in (linux,darwin).
func selector(text string) ([]task.Requirement, error) {
	var out []task.Requirement
	depth, from := 0, 0
	for i := 0; i <= len(text) && text != ""; i++ {
		if i < len(text) {
			switch text[i] {
			case '(':
				depth++
			case ')':
				depth--
			}
			if text[i] != ',' || depth > 0 {
				continue
			}
		}
		r, ok := validate.ParseRequirement(text[from:i])
		if len(out) == maxValues {
			return nil, view.Invalid(fmt.Sprintf("label has more than %d conditions", maxValues), "")
		}
		if !ok {
			return nil, view.Invalid("label "+view.Quote(text[from:i])+" is not a condition", "write team=media, team!=media, team in (a,b), or team")
		}
		out = append(out, r)
		from = i + 1
	}
	return out, nil
}

// labelled reports whether a job's own labels meet all conditions.
func labelled(rs []task.Requirement, labels []task.KV) bool {
	for _, r := range rs {
		i := slices.IndexFunc(labels, func(kv task.KV) bool { return kv.Name == r.Label })
		ok := i >= 0
		switch r.Op {
		case task.OpEqual, task.OpIn:
			ok = ok && slices.Contains(r.Values, labels[i].Value)
		case task.OpNotEqual:
			ok = !ok || !slices.Contains(r.Values, labels[i].Value)
		}
		if !ok {
			return false
		}
	}
	return true
}

// found reports whether the search text occurs in the job's name, id, label values or submitter.
func (f *jobFilter) found(j *fsm.Job) bool {
	has := func(text string) bool { return strings.Contains(strings.ToLower(text), f.part) }
	return f.part == "" || has(j.Spec.Name) || has(string(j.ID)) || has(j.By) || slices.ContainsFunc(j.Spec.Labels, func(kv task.KV) bool { return has(kv.Value) })
}

func (f *jobFilter) match(j *fsm.Job) bool {
	return (len(f.states) == 0 || slices.Contains(f.states, string(j.State))) &&
		(f.queue == "" || f.queue == j.Spec.Queue) && (f.name == "" || f.name == j.Spec.Name) &&
		(f.since.IsZero() || j.Submitted >= f.since.UnixMilli()) && (f.until.IsZero() || j.Submitted < f.until.UnixMilli()) && labelled(f.labels, j.Spec.Labels) &&
		(!f.dead || deadShards(j) > 0) && f.found(j)
}

func deadShards(j *fsm.Job) (n int) {
	for i := range j.Stages {
		n += int(j.Stages[i].Counts[task.ShardFailed])
	}
	return n
}

// list answers GET /v1/jobs, newest first. A page ends when it is full, when its jobs are large, or after maxWalk jobs that do not match,
// so that a rare filter does not lock the ledger for long.
func (h *jobHandlers) list(_ context.Context, q *request) (*reply, error) {
	f, err := readJobFilter(q)
	if err != nil {
		return nil, err
	}
	limit, err := q.page()
	if err != nil {
		return nil, err
	}
	counts, err := q.flag("counts")
	if err != nil {
		return nil, err
	}
	out := task.JobList{List: task.List[task.JobView]{Kind: "JobList", Items: []task.JobView{}}}
	h.ledger.look(q, func(v *view.View) {
		out.Index = v.Index
		if counts {
			out.Counts, out.DeadShards = f.count(v.State)
		}
		var before func(*fsm.Job) bool
		if before, err = jobsAfter(v.State, q.query.Get("after")); err != nil {
			return
		}
		var last *fsm.Job
		bytes, looks := 0, 0
		v.Jobs.NewestFirst(func(j *fsm.Job) bool {
			if !before(j) {
				return true
			}
			if looks++; looks > maxWalk || len(out.Items) == limit || bytes > pageBytes {
				out.Next = fmt.Sprintf("%d-%s", last.SubmittedLed, last.ID)
				return false
			}
			last = j
			if !f.match(j) {
				return true
			}
			out.Items = append(out.Items, v.JobView(j))
			bytes += 600 + 250*len(j.Stages) // roughly
			return true
		})
	})
	return ok(out, err)
}

// count returns how many jobs there are in each state, and dead shards, whatever states the filter asks for. It counts the newest maxWalk jobs.
func (f jobFilter) count(s *fsm.State) (jobs map[task.JobState]int, dead int) {
	f.states, jobs = nil, map[task.JobState]int{}
	looks := 0
	s.Jobs.NewestFirst(func(j *fsm.Job) bool {
		if f.match(j) {
			jobs[j.State]++
			dead += deadShards(j)
		}
		looks++
		return looks < maxWalk
	})
	return jobs, dead
}

// jobsAfter chooses the jobs of the next page. If the last job of the previous page has been deleted, its submit time marks the position.
func jobsAfter(s *fsm.State, text string) (func(*fsm.Job) bool, error) {
	if text == "" {
		return func(*fsm.Job) bool { return true }, nil
	}
	led, id, ok := strings.Cut(text, "-")
	at, err := strconv.ParseInt(led, 10, 64)
	if !ok || err != nil {
		return nil, view.Invalid("after "+view.Quote(text)+" is not the next value of a previous page", "")
	}
	if last := s.Jobs.Get(task.JobID(id)); last != nil {
		return func(j *fsm.Job) bool { return j.Seq < last.Seq }, nil
	}
	return func(j *fsm.Job) bool { return int64(j.SubmittedLed) <= at }, nil
}

// listDead answers GET /v1/dead: the dead shards, grouped by stage and error.
func (h *jobHandlers) listDead(_ context.Context, q *request) (*reply, error) {
	f, err := readJobFilter(q)
	if err != nil {
		return nil, err
	}
	f.dead = true
	limit, err := q.page()
	if err != nil {
		return nil, err
	}
	out := task.List[task.DeadGroup]{Kind: "DeadList", Items: []task.DeadGroup{}}
	h.ledger.look(q, func(v *view.View) {
		out.Index = v.Index
		jobs := v.Jobs.NewestFirst
		if ref := q.query.Get("job"); ref != "" {
			var only *fsm.Job
			if only, err = view.FindJob(v.State, ref); err != nil {
				return
			}
			jobs = func(yield func(*fsm.Job) bool) { yield(only) }
		}
		out.Items = view.DeadGroups(v.State, func(yield func(*fsm.Job) bool) {
			jobs(func(j *fsm.Job) bool { return !f.match(j) || yield(j) })
		}, limit)
	})
	return ok(out, err)
}
