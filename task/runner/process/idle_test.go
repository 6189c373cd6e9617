//go:build unix

package process

import (
	"testing"
	"time"
)

func TestAListeningProgramIsIdleUnlessItsOutputGrows(t *testing.T) {
	const session = 1
	data := stdoutFile{path: "/out.txt", hasErrors: true, isOutside: true}
	for name, c := range map[string]struct {
		file     stdoutFile
		growsFor int // seconds
		isPiped  bool
		want     role // after half a minute
	}{
		"it writes nothing":         {file: data, want: bystander},
		"it writes data":            {file: data, growsFor: 99, want: reading},
		"through another program":   {file: data, growsFor: 99, isPiped: true, want: reading},
		"it has stopped":            {file: data, growsFor: 10, want: bystander},
		"a log with its errors":     {file: stdoutFile{path: "/nohup.out", hasErrors: true}, growsFor: 99, want: bystander},
		"a log elsewhere":           {file: stdoutFile{path: "/server.log", isOutside: true}, growsFor: 99, want: bystander},
		"a result named like a log": {file: stdoutFile{path: "/sorted.log"}, growsFor: 99, want: reading},
	} {
		watch := newIdleWatch(30 * time.Second)
		var roles []role
		for second := range 30 {
			programs := []program{{tree: []Info{{PID: 2, SID: session}}, inputs: []pipeID{1}, onlyListens: true}}
			if c.isPiped {
				programs[0].outputs = []pipeID{2}
				programs = append(programs, program{tree: []Info{{PID: 3, SID: session}}, inputs: []pipeID{2}})
			}
			c.file.size = int64(100 + min(second, c.growsFor)/2)
			programs[len(programs)-1].stdouts = []stdoutFile{c.file}
			watch.judge(programs)
			roles = rolesOf(programs, session, map[int]bool{2: true})
			watch.advance(programs, time.Second)
		}
		if roles[0] != c.want {
			t.Errorf("%s: its role is %d, want %d", name, roles[0], c.want)
		}
	}
}
