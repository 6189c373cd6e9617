package leader

import "lanjobs/fsm"

// recheckLacks follows each committed entry. It lets new jobs try the machines that have lacked something for earlier ones
// (plan/recheck.go).
func (t *term) recheckLacks(commands []fsm.Command, results []fsm.Result) {
	if len(t.lacks) == 0 {
		return
	}
	t.cfg.Log.Read(func(s *fsm.State) {
		v := t.view(s)
		t.mu.Lock()
		defer t.mu.Unlock()
		for i, c := range commands {
			if j := newJobOf(s, c, results[i]); j != nil {
				t.lacks.NoteNewJob(j)
			}
		}
		t.lacks.Recheck(v)
	})
}

// newJobOf returns the job that a command has submitted or retried, or nil.
func newJobOf(s *fsm.State, c fsm.Command, result fsm.Result) *fsm.Job {
	if result.Err != nil {
		return nil
	}
	switch c := c.(type) {
	case *fsm.SubmitJob:
		return s.Jobs.Get(result.Job)
	case *fsm.RetryJob:
		return s.Jobs.Get(c.Job)
	}
	return nil
}
