//go:build unix

package process

import (
	"testing"
	"time"
)

func TestAListeningProgramIsIdleUnlessItsOutputGrows(t *testing.T) {
	const session = 1
	for name, c := range map[string]struct {
		path     string
		growsFor int // seconds
		isPiped  bool
		want     role // after half a minute
	}{
		"it writes nothing":         {path: "/out.txt", want: bystander},
		"it writes data":            {path: "/out.txt", growsFor: 99, want: reading},
		"through another program":   {path: "/out.txt", growsFor: 99, isPiped: true, want: reading},
		"it has stopped":            {path: "/out.txt", growsFor: 10, want: bystander},
		"it writes a log":           {path: "/server.log", growsFor: 99, want: undecided},
		"it has logged its opening": {path: "/server.log", growsFor: 2, want: bystander},
	} {
		watch := newIdleWatch(30 * time.Second)
		var roles []role
		for second := range 30 {
			programs := []program{{tree: []Info{{PID: 2, SID: session}}, pipeUse: pipeUse{inputs: []pipeID{1}, onlyListens: true}}}
			if c.isPiped {
				programs[0].outputs = []pipeID{2}
				programs = append(programs, program{tree: []Info{{PID: 3, SID: session}}, pipeUse: pipeUse{inputs: []pipeID{2}}})
			}
			programs[len(programs)-1].stdouts = []stdoutFile{{c.path, int64(100 + min(second, c.growsFor)/2)}}
			watch.judge(programs)
			roles = rolesOf(programs, session, map[int]bool{2: true})
			watch.advance(programs, time.Second)
		}
		if roles[0] != c.want {
			t.Errorf("%s: its role is %d, want %d", name, roles[0], c.want)
		}
	}
}
