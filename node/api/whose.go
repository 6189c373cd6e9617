package api

import (
	"context"
	"net/http"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/names"
)

// This file keeps a name from reaching the job or the schedule of another account by accident.

// person returns the account of the caller.
func (c Caller) person() task.Person { return task.PersonOf(c.By) }

// checkJobName returns an error if a request must name its job by the id.
func checkJobName(s *fsm.State, q *request, j *fsm.Job) error {
	if q.http.Method == http.MethodGet || q.http.Method == http.MethodHead {
		return view.CheckRead(s, j, q.ref, q.person())
	}
	return view.CheckChange(j, q.ref, q.person())
}

// checkJobToDelete is checkJobName for a deletion. Everybody may cancel or retry the runs of a schedule, but their results are its owner's.
func checkJobToDelete(s *fsm.State, q *request, j *fsm.Job) error {
	sc := s.Schedules.Get(j.Schedule)
	if sc != nil && isColleagues(sc, q) && names.Normal(q.ref) == j.Spec.Name {
		return apitype.ColleaguesJob(j.Spec.Name, j.ID, sc.By, "")
	}
	return checkJobName(s, q, j)
}

// findToRead returns the job that a parameter of a request names.
func findToRead(s *fsm.State, q *request, ref string) (*fsm.Job, error) {
	j, err := view.FindJob(s, ref)
	if err != nil {
		return nil, err
	}
	return j, view.CheckRead(s, j, ref, q.person())
}

// isColleagues reports whether a schedule belongs to another account than the caller's.
func isColleagues(sc *fsm.Schedule, q *request) bool {
	return task.PersonOf(sc.By).IsColleagueOf(q.person())
}

// checkScheduleOwner returns an error if a request may not change or remove a schedule. sc may be nil.
func checkScheduleOwner(sc *fsm.Schedule, q *request) error {
	if q.flag("replace") || sc == nil || !isColleagues(sc, q) {
		return q.err
	}
	return apitype.ColleaguesSchedule(sc.Name, sc.By)
}

// lockSchedules lets one request at a time check the owner of a schedule and commit its change. Otherwise two accounts that submit a new name
// at the same moment would both pass the check.
func (l ledgerAccess) lockSchedules(ctx context.Context) (unlock func(), _ error) {
	if err := l.scheduleLock.Acquire(ctx, 1); err != nil {
		return nil, context.Cause(ctx)
	}
	return func() { l.scheduleLock.Release(1) }, nil
}

// lockToChange calls lockSchedules, unless the request may not change the schedule that it names.
func (l ledgerAccess) lockToChange(ctx context.Context, q *request) (unlock func(), err error) {
	if unlock, err = l.lockSchedules(ctx); err != nil {
		return nil, err
	}
	l.views.Ledger.Read(func(s *fsm.State) { err = checkScheduleOwner(s.Schedules.Get(names.Normal(q.ref)), q) })
	if err != nil {
		unlock()
		return nil, err
	}
	return unlock, nil
}

// lockIfScheduled calls lockSchedules if a submit has a schedule.
func (l ledgerAccess) lockIfScheduled(ctx context.Context, q *request) (unlock func(), _ error) {
	if !slices.ContainsFunc(q.lines, (*submission).isSchedule) {
		return func() {}, nil
	}
	return l.lockSchedules(ctx)
}

func (s *submission) isSchedule() bool { return s.spec != nil && s.spec.Schedule != nil }

// checkOwner returns an error if a submission may not replace the schedule of its name. One that would change nothing passes, and is marked as
// done, so that the schedule keeps its owner.
func (l ledgerAccess) checkOwner(q *request, s *submission) (err error) {
	if !s.isSchedule() {
		return nil
	}
	l.views.Ledger.Read(func(state *fsm.State) {
		sc := state.Schedules.Get(s.spec.Name)
		err = checkScheduleOwner(sc, q)
		if err != nil && q.err == nil && sc.Spec.Digest == string(s.sum) {
			s.result = fsm.Result{Schedule: sc.Name, Existed: true}
			s.done = true
			err = nil
		}
	})
	return err
}
