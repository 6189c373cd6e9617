package node

import (
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/runner/sent"
)

// jobsWithWorkdirs implements runner.Config.JobsWithWorkdirs. It finds none on a machine without a copy of the ledger.
func (m *machine) jobsWithWorkdirs() (all []sent.Jobs) {
	if core := m.built.Load(); core != nil {
		core.Ledger.Read(func(s *fsm.State) { all = startedWithWorkdirs(s) })
	}
	return all
}

func startedWithWorkdirs(s *fsm.State) (all []sent.Jobs) {
	place := map[*fsm.Spec]int{} // in all; the runs of a schedule share their spec
	s.Jobs.Each(func(j *fsm.Job) bool {
		if j.Started == 0 || !hasWorkdir(&j.Spec.Spec) {
			return true
		}
		span := sent.Span{From: time.UnixMilli(j.Submitted)}
		if j.Ended != 0 {
			span.Until = time.UnixMilli(j.Ended)
		}
		if i, isListed := place[j.Spec]; isListed {
			all[i].Span = all[i].Join(span)
			return true
		}
		place[j.Spec] = len(all)
		all = append(all, sent.Jobs{Spec: &j.Spec.Spec, Span: span})
		return true
	})
	return all
}

func hasWorkdir(spec *task.Spec) bool {
	for i := range spec.Stages {
		if spec.Stages[i].Workdir != "" {
			return true
		}
	}
	return false
}
