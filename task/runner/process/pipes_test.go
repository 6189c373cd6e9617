//go:build unix

package process

import (
	"slices"
	"testing"
)

// A program stays a reader once it was taken for one. Its writer would then be killed, and it would take that for the end of its input.
func TestTheEndOfAPipelineIsNoReaderWhileItsBeginningIsInDoubt(t *testing.T) {
	const session = 1
	for _, c := range []struct {
		isStarting bool
		want       []role
	}{
		{true, []role{undecided, undecided, undecided}},
		{false, []role{bystander, fed, fed}},
	} {
		pipeline := []program{
			{tree: []Info{{PID: 2, SID: session, Starting: c.isStarting}}, outputs: []pipeID{1}},
			{tree: []Info{{PID: 3, SID: session}}, inputs: []pipeID{1}, outputs: []pipeID{2}},
			{tree: []Info{{PID: 4, SID: session}}, inputs: []pipeID{2}},
		}
		got := rolesOf(pipeline, session, nil)
		if !slices.Equal(got, c.want) {
			t.Errorf("its first program is starting: %v: the roles are %v, want %v", c.isStarting, got, c.want)
		}
	}
}
