//go:build unix

package process

import (
	"slices"
	"testing"
	"time"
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

func TestAServerThatStaysIdleIsNoReader(t *testing.T) {
	const session, pid = 1, 2
	inherited := pipeUse{inputs: []pipeID{1}, onlyListens: true}
	for name, c := range map[string]struct {
		use       pipeUse
		hasRested bool
		wasReader bool
		want      role
	}{
		"at first":               {inherited, false, false, undecided},
		"later":                  {inherited, true, false, bystander},
		"after a busy start":     {inherited, true, true, bystander},
		"between two uploads":    {inherited, false, true, reading},
		"with a new connection":  {pipeUse{inputs: []pipeID{1}}, true, false, reading},
		"with a named pipe":      {pipeUse{fifos: []pipeID{1}, onlyListens: true}, true, false, bystander},
		"with more data to come": {pipeUse{inputs: []pipeID{7}, onlyListens: true}, true, false, reading},
		"without a pipe":         {pipeUse{onlyListens: true}, false, false, bystander},
	} {
		programs := []program{
			{tree: []Info{{PID: pid, SID: session}}, pipeUse: c.use, hasRested: c.hasRested},
			{tree: []Info{{PID: pid + 1, SID: session}}, outputs: []pipeID{7}},
		}
		got := rolesOf(programs, session, map[int]bool{pid: c.wasReader})[0]
		if got != c.want {
			t.Errorf("%s: its role is %d, want %d", name, got, c.want)
		}
	}
}

func TestALongerGraceLetsAServerRestLonger(t *testing.T) {
	for grace, want := range map[time.Duration]time.Duration{4 * time.Second: 2 * time.Second, 30 * time.Second: 5 * time.Second, time.Hour: 10 * time.Minute} {
		if got := newIdleWatch(grace).idleTime; got != want {
			t.Errorf("with a grace of %v: %v, want %v", grace, got, want)
		}
	}
}
