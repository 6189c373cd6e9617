//go:build e2e && linux

package chaos

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"lanjobs/cli/tests/chaos/chaostest"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// earlyCommands are typed while a member runs the last release. Their job is that of earlyJobFile.
var earlyCommands = []struct {
	line  string
	needs task.Feature
}{
	{"cancel early/main/1", task.CancellingTasks},
	{"retry early/main/0,1 --all --yes", task.RerunByNumber},
	{"retry early --update early.yaml --set success.at_least=1", task.LowerAtLeast},
	{"exec early/main/1 -- true", task.Execs},
}

const earlyJobFile = "name: early\nshards: 2\ncommand: ['true']\n"

// playMixed plays the steps in which the machines leave the last release. The last machine stays there until earlyCommands have been
// refused: first among the faults, and then on that machine and on one with today's program.
func (r *chaosRun) playMixed() {
	var before apitype.ClusterView
	r.request("GET", "status", nil, &before)
	file := r.JobFile("early", earlyJobFile)
	r.await(func() string {
		_, said, code := r.CLI(r.door().Member, "", "submit", file)
		if code != 0 {
			return fmt.Sprintf("submit ends with exit code %d, and says: %s", code, said)
		}
		return ""
	})
	always := func() bool { return true }
	last := len(r.plan.Mixed) - 1

	var users sync.WaitGroup
	users.Go(func() { r.tryTooEarly(r.door, before.Level) })
	r.playFaults(r.plan.Mixed[:last], always)
	users.Wait()

	for _, program := range []string{r.programs.release, r.programs.today} {
		at := slices.IndexFunc(r.computers[:chaostest.OpenMachines], func(c *computer) bool { return c.Exe == program })
		if at >= 0 { // otherwise the run is stuck
			users.Go(func() { r.tryTooEarly(func() *computer { return r.computers[at] }, before.Level) })
		}
	}
	users.Wait()
	r.playFaults(r.plan.Mixed[last:], always)
}

// tryTooEarly types each command that is too new for a level until it is refused clearly, or succeeds.
func (r *chaosRun) tryTooEarly(via func() *computer, level int) {
	for _, command := range earlyCommands {
		if command.needs.Level <= level {
			continue
		}
		r.await(func() string {
			c := via()
			_, said, code := r.CLI(c.Member, "", strings.Fields(command.line)...)
			try := chaostest.NewEarlyTry(command.line+" on "+c.Name, command.needs, code, said)
			r.record(func(h *chaostest.History) { h.EarlyTries = append(h.EarlyTries, try) })
			if code != 0 && !try.IsClearlyRefused() {
				return fmt.Sprintf("%s gets no clear refusal, but exit code %d and: %s", try.Command, code, said)
			}
			return ""
		})
	}
}
