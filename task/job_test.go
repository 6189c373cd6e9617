package task

import (
	"strings"
	"testing"
)

func TestUpdateNamesWhatItCannotChange(t *testing.T) {
	job := func() *Spec {
		return &Spec{Name: "x", Stages: []StageSpec{{Name: "a", Shards: 3, Items: []string{"1", "2", "3"}, Results: []string{"*"}}, {Name: "b", Needs: []string{"a"}}}}
	}
	for want, change := range map[string]func(*Spec, *StageSpec){
		"": func(s *Spec, st *StageSpec) {
			s.Deadline, s.Queue, s.Files, st.Run, st.Timeout, st.Results, st.Needs = Hour, DefaultQueue, []File{{Name: "w.py"}}, "new", Hour, []string{"out/*"}, []string{}
		},
		"name was x and is now y":                   func(s *Spec, _ *StageSpec) { s.Name = "y" },
		"idempotency_key was not set and is now k":  func(s *Spec, _ *StageSpec) { s.IdempotencyKey = "k" },
		"stages was [a b] and is now [a]":           func(s *Spec, _ *StageSpec) { s.Stages = s.Stages[:1] },
		"stage b: needs was [a] and is now []":      func(s *Spec, _ *StageSpec) { s.Stages[1].Needs = nil },
		"shards.size was 0 and is now 2":            func(_ *Spec, st *StageSpec) { st.Size = 2 },
		"results was removed":                       func(_ *Spec, st *StageSpec) { st.Results = nil },
		`item 2 was "2" and is now "two"`:           func(_ *Spec, st *StageSpec) { st.Items[1] = "two" },
		`the item "0" is not in the job`:            func(_ *Spec, st *StageSpec) { st.Items = []string{"0", "1", "2", "3"} },
		`the item "1" is not in the job`:            func(_ *Spec, st *StageSpec) { st.Items = []string{"1", "2", "3", "1"} },
		`the item "2" is gone`:                      func(_ *Spec, st *StageSpec) { st.Items = []string{"1", "3"} },
		`the item "3" is gone`:                      func(_ *Spec, st *StageSpec) { st.Items = []string{"1", "2"} },
		"the items have another order, from item 2": func(_ *Spec, st *StageSpec) { st.Items = []string{"1", "3", "2"} },
	} {
		to := job()
		change(to, &to.Stages[0])
		if got := job().CannotBecome(to); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
