package task

import "testing"

func TestWhatCountsAsAnotherChangeOfAnUpdate(t *testing.T) {
	spec := func() *Spec {
		return &Spec{Name: "j", Source: "old", Schedule: &Schedule{}, Files: []File{{Name: "w.py", Data: []byte("a"), Modified: 1}},
			Stages: []StageSpec{{Name: "main", Run: "x", Timeout: Minute}}}
	}
	for name, c := range map[string]struct {
		change                  func(*Spec)
		onlyLimits, onlyAtLeast bool
	}{
		"timeout":         {func(s *Spec) { s.Stages[0].Timeout = 0 }, true, false},
		"stall_timeout":   {func(s *Spec) { s.Stages[0].StallTimeout = Hour }, true, false},
		"at_least":        {func(s *Spec) { s.Stages[0].Success.Count = 1 }, false, true},
		"fail_fast":       {func(s *Spec) { s.Stages[0].Success.FailFast = true }, false, false},
		"script":          {func(s *Spec) { s.Stages[0].Run = "y" }, false, false},
		"deadline":        {func(s *Spec) { s.Deadline = Hour }, false, false},
		"a file":          {func(s *Spec) { s.Files[0].Data = []byte("b") }, false, false},
		"a file's date":   {func(s *Spec) { s.Files[0].Modified = 2 }, true, true},
		"the job file":    {func(s *Spec) { s.Source = "new" }, true, true},
		"the schedule":    {func(s *Spec) { s.Schedule = nil }, true, true},
		"another machine": {func(s *Spec) { s.Home.Node = "b" }, true, true},
	} {
		to := spec()
		c.change(to)
		onlyLimits, onlyAtLeast := spec().DiffersOnlyInLimits(to), spec().DiffersOnlyInAtLeast(to)
		if onlyLimits != c.onlyLimits || onlyAtLeast != c.onlyAtLeast {
			t.Errorf("%s: only limits is %v, only at_least is %v", name, onlyLimits, onlyAtLeast)
		}
	}
}
