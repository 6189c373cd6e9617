package transfer

import (
	"fmt"
	"slices"
	"sync"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/wording"
)

// maxPrintedReports is how many reports a warning names.
const maxPrintedReports = 10

// reportState is what Results knows about the reports of its job.
type reportState struct {
	clashes []nameClash // of the latest list

	mu      sync.Mutex
	refused []string // the reports that would have replaced a source
}

// nameClash is a report (other) that was not delivered, because a different file of the job (kept) has the same name.
type nameClash struct{ kept, other apitype.ResultView }

func (r *Results) hasReports() bool { return r.Sources != nil && r.Sources.spec.HasReports() }

// addRefused records a report that was not delivered because it would have replaced a source.
func (s *reportState) addRefused(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refused = append(s.refused, task.ShowFile(name))
}

// hasUndelivered reports whether some reports were not delivered, so that the cluster must keep them.
func (s *reportState) hasUndelivered() bool { return len(s.clashes)+len(s.refused) > 0 }

// splitReports splits a list into results and files that are only reports. Among files with the same name, a result wins, and then the
// report of a failed shard, which a passing shard must not hide. Losing reports with different content are recorded in r.reports.clashes.
func (r *Results) splitReports(list []apitype.ResultView) (results, reports []apitype.ResultView) {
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
			r.reports.clashes = append(r.reports.clashes, nameClash{kept, v})
		}
	}
	return results, reports
}

// checkReports warns of reports that were not delivered, and of stale reports in the folder. A name clash is returned as an error, unless
// the job has failed: then it is only a warning, so that the job's failure sets the exit code.
func (r *Results) checkReports(j *apitype.JobView, list []apitype.ResultView) error {
	warn := r.Call.Report.Warn
	if refused := sortedSet(r.reports.refused); len(refused) > 0 {
		warn("lanjobs: warning: a report never replaces the file of an item, one that --files names, or an edit that its task has not seen. These were kept: %s", wording.FirstFew(refused, maxPrintedReports, ", "))
	}
	if r.hasReports() && j.Ended != nil && len(r.Query) == 0 && r.Aside == "" {
		if old := r.staleReports(j, list); len(old) > 0 {
			warn("lanjobs: warning: old reports, which no task of this run has written: %s", wording.FirstFew(task.Map(old, task.ShowFile), maxPrintedReports, ", "))
		}
	}
	problem := r.clashProblem()
	switch {
	case problem == nil:
		return nil
	case j.State == task.JobFailed:
		warn("lanjobs: warning: %s %s", problem.Detail, problem.Hint)
		return nil
	}
	return problem
}

// clashProblem returns the error for the recorded name clashes, or nil if there are none.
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
		hint += " " + r.otherFolderHint(fmt.Sprintf("%s/%s/%d", r.Job, other.Stage, other.Shard)).String()
	}
	return task.NewProblem(task.ErrConflict, detail, hint)
}
