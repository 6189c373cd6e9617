package commands

import (
	"net/http"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task/format/apitype"
)

func TestSingleJobNamesTheSchedulesThatItConcerns(t *testing.T) {
	const follower, removal = "starts upload", "lanjobs schedule rm hello"
	for _, c := range []struct {
		line                        string
		scheduleStays               bool
		namesFollower, namesRemoval bool
	}{
		{"submit job.yaml", true, true, true},
		{"submit -n job.yaml", true, true, true},
		{"submit -q job.yaml", true, false, false},
		{"submit job.yaml", false, false, false}, // a script begins a chain
		{"run --detach job.yaml", true, true, false},
		{"run job.yaml", true, true, false},
	} {
		b := newAdviceMachine(t)
		b.api.onSubmit = b.api.play(-1)
		b.expect(exit.Done, "run", "job.yaml") // the replies below name this job
		b.api.Reply(apitype.SubmitJob, func(*http.Request) apitype.SubmitReply {
			return apitype.SubmitReply{ID: "j000001", Name: "hello", Followers: []string{"upload"}, ScheduleStays: c.scheduleStays}
		})
		b.expect(exit.Done, strings.Fields(c.line)...)
		said := b.err.String()
		if strings.Contains(said, follower) != c.namesFollower || strings.Contains(said, removal) != c.namesRemoval {
			t.Errorf("got %q, want %+v", said, c)
		}
	}
}
