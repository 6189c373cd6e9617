package api

import (
	"net/url"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
)

func TestJobFiltersMatchBothSpellings(t *testing.T) {
	spellings := []string{"M\u00fcnchen", "Mu\u0308nchen"}
	for _, stored := range spellings {
		job := &fsm.Job{Spec: &fsm.Spec{}}
		job.Spec.Labels = []task.KV{{Name: "city", Value: stored}}
		for _, typed := range spellings {
			for _, c := range []struct {
				parameter, value string
				matches          bool
			}{
				{"q", typed, true}, {"q", "city=" + typed, true}, {"label", "city=" + typed, true}, {"label", "city!=" + typed, false}, {"q", "Munchen", false},
			} {
				q := &request{query: url.Values{c.parameter: {c.value}}}
				filter := ledgerAccess{}.readJobFilter(q)
				if q.err != nil || filter.match(job) != c.matches {
					t.Errorf("%s=%+q matches %+q: %t, %v", c.parameter, c.value, stored, !c.matches, q.err)
				}
			}
		}
	}
}
