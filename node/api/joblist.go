package api

import (
	"context"
	"fmt"
	"iter"
	"reflect"
	"slices"
	"time"

	"golang.org/x/text/unicode/norm"

	"lanjobs/fsm"
	"lanjobs/node/api/folds"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/validate"
	"lanjobs/task/text/names"
)

// jobFilter selects the jobs of a list.
type jobFilter struct {
	states      []string
	queue, name string
	part        phrase     // the parameter q
	search      *jobSearch // nil if there is none
	labels      []task.Requirement
	dead        bool
	since       time.Time // only jobs submitted at or after this time match
	until       time.Time // only jobs submitted before this time match
}

// readJobFilter parses the filter of a request. The ledger must not be locked.
func (l ledgerAccess) readJobFilter(q *request) jobFilter {
	search := newJobSearch(q.query.Get("search"), q.view.Commands)
	if search != nil {
		search.readSpecs(l)
	}
	return jobFilter{
		queue: q.query.Get("queue"), name: names.Normal(q.query.Get("name")), part: phraseOf(q.query.Get("q")), search: search,
		states: q.list("state", task.Strings(task.JobStates)),
		labels: q.labels(), dead: q.flag("dead"), since: q.moment("since"), until: q.moment("until"),
	}
}

// labels parses the parameter "label", a comma-separated list of conditions such as team=media,os in (linux,darwin).
func (q *request) labels() (out []task.Requirement) {
	text := q.query.Get("label")
	if text == "" {
		return nil
	}
	depth, from := 0, 0
	for i, c := range text + "," {
		isInBrackets := depth > 0 && i < len(text)
		switch {
		case c == '(':
			depth++
		case c == ')':
			depth--
		case q.err != nil || c != ',' || isInBrackets:
		case len(out) == maxValues:
			q.fail(invalidf("label has more than %d conditions", maxValues))
		default:
			r, ok := validate.ParseRequirement(text[from:i])
			if !ok {
				q.fail(view.Invalid("label "+view.Quote(text[from:i])+" is not a condition", "write team=media, team!=media, team in (a,b), or team"))
			}
			r.Values = task.Map(r.Values, norm.NFC.String)
			out, from = append(out, r), i+1
		}
	}
	return out
}

// apply returns the jobs that match the filter.
func (f *jobFilter) apply(jobs iter.Seq[*fsm.Job]) iter.Seq[*fsm.Job] {
	return func(yield func(*fsm.Job) bool) {
		jobs(func(j *fsm.Job) bool { return !f.match(j) || yield(j) })
	}
}

// matchLabels reports whether a job's own labels meet all conditions, whose values are composed.
func matchLabels(rs []task.Requirement, labels []task.KV) bool {
	for _, r := range rs {
		i := slices.IndexFunc(labels, func(kv task.KV) bool { return kv.Name == r.Label })
		value := ""
		if i >= 0 {
			value = norm.NFC.String(labels[i].Value)
		}
		if !r.Accepts(value, i >= 0) {
			return false
		}
	}
	return true
}

// found reports whether a job has the texts of q and search.
func (f *jobFilter) found(j *fsm.Job) bool {
	hasPart := f.part == phrase{} || f.part.describes(j)
	return hasPart && (f.search == nil || f.search.finds(j))
}

func (f *jobFilter) match(j *fsm.Job) bool {
	hasState := len(f.states) == 0 || slices.Contains(f.states, string(j.State))
	hasQueue := f.queue == "" || f.queue == j.Spec.Queue
	hasName := f.name == "" || f.name == j.Spec.Name
	isTooOld := !f.since.IsZero() && j.Submitted < f.since.UnixMilli()
	isTooNew := !f.until.IsZero() && j.Submitted >= f.until.UnixMilli()
	if !hasState || !hasQueue || !hasName || isTooOld || isTooNew {
		return false
	}
	if f.dead && j.Retriable() == 0 {
		return false
	}
	return matchLabels(f.labels, j.Spec.ShownLabels()) && f.found(j)
}

// isEmpty reports whether the filter has no condition.
func (f *jobFilter) isEmpty() bool { return reflect.ValueOf(*f).IsZero() }

// jobCursor names the last job of the previous page.
type jobCursor struct {
	isSet     bool
	submitted task.Millis
	id        task.JobID
}

func cursorAfter(j *fsm.Job) string { return fmt.Sprintf("%d-%s", j.SubmittedUptime, j.ID) }

func readJobCursor(q *request) (c jobCursor) {
	c.isSet = q.cursor("%d-%s", &c.submitted, &c.id)
	return c
}

// passed returns a test for the jobs of the previous pages. If the last of them has been deleted, its submit time marks the position.
func (c jobCursor) passed(jobs *fsm.Jobs) func(*fsm.Job) bool {
	if last := jobs.Get(c.id); last != nil {
		return func(j *fsm.Job) bool { return j.Seq >= last.Seq }
	}
	return func(j *fsm.Job) bool { return c.isSet && j.SubmittedUptime > c.submitted }
}

// list answers GET /v1/jobs, newest first. A page ends when it is full, when its jobs are large, or after maxScannedJobs jobs that do not match,
// so that a rare filter does not lock the ledger for long.
func (h *jobHandlers) list(_ context.Context, q *request) (*apitype.JobList, error) {
	f := h.readJobFilter(q)
	limit := q.page()
	counts := q.flag("counts")
	after := readJobCursor(q)
	return h.look(q, func(v *view.View) (*apitype.JobList, error) {
		out := apitype.JobList{List: newList[apitype.JobView](v, "JobList")}
		if counts {
			out.Counts, out.DeadShards = f.count(v.State)
		}
		if f.isEmpty() { // the page will be full, and a view is too large to be copied again and again
			out.Items = slices.Grow(out.Items, min(limit, v.Jobs.Len()))
		}
		wasListed := after.passed(&v.Jobs)
		var last *fsm.Job
		bytes := 0
		scanned := 0
		for j := range v.Jobs.NewestFirst {
			if wasListed(j) {
				continue
			}
			scanned++
			if scanned > maxScannedJobs || len(out.Items) == limit || bytes > pageBytes {
				out.Next = cursorAfter(last)
				break
			}
			last = j
			if f.match(j) {
				out.Items = append(out.Items, v.JobView(j))
				bytes += 600 + 250*len(j.Stages) // the approximate size of the job's JSON
			}
		}
		return &out, nil
	})
}

// count returns the number of matching jobs in each state, and of their failed shards. It ignores the filter's states, and checks only the
// newest maxScannedJobs jobs.
func (f jobFilter) count(s *fsm.State) (jobs map[task.JobState]int, dead int) {
	f.states, jobs = nil, map[task.JobState]int{}
	for j := range f.apply(view.NewestJobs(s, maxScannedJobs)) {
		jobs[j.State]++
		dead += j.Retriable()
	}
	return jobs, dead
}

// listDead answers GET /v1/dead: the failed shards, grouped by stage and error.
func (h *jobHandlers) listDead(_ context.Context, q *request) (*apitype.List[apitype.DeadGroup], error) {
	f, limit := h.readJobFilter(q), q.page()
	f.dead = true
	inTurns := q.flag("turns")
	return h.look(q, func(v *view.View) (*apitype.List[apitype.DeadGroup], error) {
		jobs := v.Jobs.NewestFirst
		if ref := q.query.Get("job"); ref != "" {
			only, err := findToRead(v.State, q, ref)
			if err != nil {
				return nil, err
			}
			jobs = slices.Values([]*fsm.Job{only})
		}
		if inTurns {
			jobs = slices.Values(folds.FewOfEach(slices.Collect(f.apply(jobs)), limit))
		}
		return &apitype.List[apitype.DeadGroup]{Kind: "DeadList", Index: v.Index, Items: v.DeadGroups(f.apply(jobs), limit)}, nil
	})
}
