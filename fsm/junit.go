package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file stores the test reports (JUnit files) that tasks save with the job-file key `reports`. They have nothing to do with the command
// Report.

// putReports adds JUnit files to the reports of the running attempt. It returns an error if the stage has no `reports` or a limit is exceeded.
// Shards may use the same names, because no task gets a report as its input.
func (e shardEdit) putReports(files []task.File) *task.Problem {
	x := e.sh.extra()
	all := mergeFiles(x.Reports, files)
	added := len(all) - len(x.Reports)
	switch {
	case len(e.spec.Reports) == 0:
		return problemf(task.ErrInvalid, "", "stage %s cannot save reports: the job file does not set \"reports\" for it", e.spec.Name)
	case x.reportCount()+added > task.MaxResults || e.st.results.reports+added > task.MaxFiles:
		return problemf(task.ErrTooLarge, "", "a task may have %d reports, and a stage %d; %s", task.MaxResults, task.MaxFiles, task.UseAnArchive)
	}
	if problem := e.s.checkSpace(filesWeight(all) - filesWeight(x.Reports)); problem != nil {
		return problem
	}
	e.updateExtra(func(x *Extra) { x.Reports = all })
	return nil
}

// dropReports discards the JUnit files of the previous attempt. Otherwise a new attempt that writes none would seem to have written them.
func (e shardEdit) dropReports() {
	if e.sh.extra().Reports != nil {
		e.updateExtra(func(x *Extra) { x.Reports, x.Delivered = nil, nil })
	}
}

// reportCount returns how many JUnit files the attempt and its finished items have.
func (x *Extra) reportCount() int { return len(x.finishedItems().Reports) + len(x.Reports) }

// allReports returns the JUnit files of the attempt and of its finished items.
func (x *Extra) allReports() []task.File { return slices.Concat(x.finishedItems().Reports, x.Reports) }

// Reports returns the JUnit files of the shard's last attempt, sorted by name. It returns nil while another attempt may follow.
func (sh *Shard) Reports() []task.File {
	if !sh.State.Done() {
		return nil
	}
	return sh.extra().Reports
}

// Reports returns the JUnit files of all shards that have ended.
func (st *Stage) Reports() (all []task.File) {
	for k := range st.Len() {
		all = append(all, st.At(k).Reports()...)
	}
	return all
}
