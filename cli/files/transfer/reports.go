package transfer

import (
	"fmt"
	"slices"
	"sync"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/wording"
)

// shownReports is how many reports a closing line names.
const shownReports = 10

// reportState is what Results knows about the reports of its job.
type reportState struct {
	clashes []clash // of the latest list

	mu      sync.Mutex
	refused []string // the reports that would have replaced a source
}

// clash is a report that was not copied, because another file of the job has its name.
type clash struct{ kept, other apitype.ResultView }

func (r *Results) hasReports() bool { return r.Sources != nil && r.Sources.spec.HasReports() }

func (s *reportState) refuse(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refused = append(s.refused, task.ShowFile(name))
}

// leftSome reports whether the cluster must keep reports that are not in the folder.
func (s *reportState) leftSome() bool { return len(s.clashes)+len(s.refused) > 0 }

// takeReports divides a list into results and mere reports. Of several files with one name, a result comes first, and then the report of a
// failed shard, which a green one must not hide. The other reports of that name are left out.
func (r *Results) takeReports(list []apitype.ResultView) (results, reports []apitype.ResultView) {
	r.reports.clashes = nil
	var failed, passed []apitype.ResultView
	for _, v := range list {
		switch {
		case v.IsResult():
			results = append(results, v)
		case v.ShardFailed:
			failed = append(failed, v)
		default:
			passed = append(passed, v)
		}
	}
	if len(results) == len(list) {
		return results, nil
	}
	byName := map[string]apitype.ResultView{}
	for _, v := range results {
		byName[r.NameOf(v)] = v
	}
	for _, v := range slices.Concat(failed, passed) {
		kept, taken := byName[r.NameOf(v)]
		if !taken {
			byName[r.NameOf(v)] = v
			reports = append(reports, v)
		} else if kept.Sum != v.Sum {
			r.reports.clashes = append(r.reports.clashes, clash{kept, v})
		}
	}
	return results, reports
}

// closeReports says which reports of a job are missing from the folder, and which files there are older ones. It returns an error if two
// reports have one name, unless the job has failed: that is the news, and it sets the exit code.
func (r *Results) closeReports(j *apitype.JobView, list []apitype.ResultView) error {
	say := r.Call.Report.Warn
	if refused := slices.Compact(slices.Sorted(slices.Values(r.reports.refused))); len(refused) > 0 {
		say("lanjobs: warning: a report never replaces the file of an item, one that --files names, or an edit that its task has not seen. These were kept: %s", wording.FirstFew(refused, shownReports, ", "))
	}
	if r.hasReports() && j.Ended != nil && len(r.Query) == 0 && r.Aside == "" {
		if old := r.oldReports(j, list); len(old) > 0 {
			say("lanjobs: warning: old reports, which no task of this run has written: %s", wording.FirstFew(task.Map(old, task.ShowFile), shownReports, ", "))
		}
	}
	problem := r.clashProblem()
	switch {
	case problem == nil:
		return nil
	case j.State == task.JobFailed:
		say("lanjobs: warning: %s %s", problem.Detail, problem.Hint)
		return nil
	}
	return problem
}

func (r *Results) clashProblem() *task.Problem {
	if len(r.reports.clashes) == 0 {
		return nil
	}
	kept, other := r.reports.clashes[0].kept, r.reports.clashes[0].other
	detail := fmt.Sprintf("the tasks %s/%d and %s/%d wrote different reports named %s; the one here is that of %[1]s/%[2]d.",
		kept.Stage, kept.Shard, other.Stage, other.Shard, task.ShowFile(kept.Name))
	if lost := len(r.reports.clashes); lost > 1 {
		detail += fmt.Sprintf(" In all, %d reports were not fetched.", lost)
	}
	hint := "Put the item or the number of the task into the name."
	if r.Rescue == "" {
		hint += " " + r.elsewhere(fmt.Sprintf("%s/%s/%d", r.Job, other.Stage, other.Shard)).String()
	}
	return task.NewProblem(task.ErrConflict, detail, hint)
}
