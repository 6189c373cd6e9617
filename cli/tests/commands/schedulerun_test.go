package commands

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
)

// A schedule adds --on and a key of its own to a single command. They must suit every spelling of what the person has set.
func TestALineThatWorksWorksWithScheduleToo(t *testing.T) {
	for set, want := range map[string]struct {
		require  string
		programs int
		slot     bool
	}{
		"placement.programs=[sh]":                   {"node=mini-1", 1, false},
		"placement={programs: [sh]}":                {"node=mini-1", 1, false},
		"placement=programs=sh":                     {"node=mini-1", 1, false},
		"placement={}":                              {"node=mini-1", 0, false},
		"placement={require: [a=b], programs: [x]}": {"a=b", 1, false},
		"resources={cpu: 2}":                        {"node=mini-1", 0, false},
		"resources={slot: true}":                    {"node=mini-1", 0, true},
	} {
		for _, files := range [][]string{nil, {"--files", "job.sh"}} {
			b := newScheduleMachine(t)
			b.write("job.sh", "")
			b.expect(exit.Done, slices.Concat([]string{"run", "--name", "nightly", "--schedule", "1d", "--set", set}, files, []string{"--", "sh", "job.sh"})...)
			spec := b.api.specs["nightly"]
			if spec.IsLauncher() {
				b.expect(exit.Done, slices.Concat([]string{"run", "--detach"}, storedArguments(t, &spec))...)
				spec = *b.lastSpec()
			}
			st := spec.Stages[0]
			require := strings.Join(task.Map(st.Require, task.Requirement.String), ",")
			if files == nil { // it stays in its folder
				require = strings.TrimSuffix(require, ",node in (mini-1)")
			}
			if require != want.require || len(st.Programs) != want.programs || st.Resources.NoSlot == want.slot {
				t.Errorf("--set %s %q: require %q, programs %q, %+v", set, files, require, st.Programs, st.Resources)
			}
		}
	}
}

func TestAScheduleIsRefusedInTermsOfWhatWasTyped(t *testing.T) {
	for _, set := range []string{"placement=sh", "placement={programs: [sh}", "placement={program: [sh]}"} {
		b := newScheduleMachine(t)
		b.write("job.sh", "")
		b.expect(exit.BadUsage, "run", "--schedule", "1d", "--set", set, "--files", "job.sh", "--", "sh", "job.sh")
		if said := b.err.String(); !strings.Contains(said, "--set placement") || strings.Contains(said, "--on") {
			t.Errorf("--set %s: %s", set, said)
		}
	}
}

// newScheduleMachine returns a machine whose cluster knows --schedule.
func newScheduleMachine(t *testing.T) *fakeMachine {
	b := newFakeMachine(t)
	return b
}

// storedArguments returns the arguments with which a launcher calls lanjobs run.
func storedArguments(t *testing.T, launcher *task.Spec) (args []string) {
	t.Helper()
	text, _ := task.Lookup(launcher.Stages[0].Env)("SCHEDULED_LINE")
	if err := json.Unmarshal([]byte(text), &args); err != nil {
		t.Fatal(err)
	}
	return args
}

func TestLineThatSendsTheFilesOfItsItemsCanBeScheduled(t *testing.T) {
	lines := [][]string{
		{"--csv", "rows.csv", "--files", "{f}", "--", "cat", "{f}"},
		{"--csv", "rows.csv", "--set", "files=['{f}']", "--", "cat", "{f}"},
		{"--lines", "list", "--files", "{.}.yaml", "--", "cat", "{}"},
		{"--each", "*.txt", "--files", "{.}.yaml", "--", "cat", "{}"},
		{"job.yaml"},
		{"own.yaml"},
	}
	for _, hasItems := range []bool{true, false} {
		b := newFakeMachine(t)
		b.write("job.yaml", "name: j\nshards: {csv: rows.csv, header: true}\nreports: [out.xml]\nrun: date\n")
		b.write("rows.csv", "")
		b.write("own.yaml", "name: j\nshards: {csv: rows.csv}\nfiles: ['{f}']\nrun: date\n")
		b.write("list", "")
		if hasItems {
			b.write("list", "job.txt\n")
			b.write("rows.csv", "f\njob.txt\n")
			b.write("job.txt", "")
		}
		for _, line := range lines {
			b.expect(exit.Done, slices.Concat([]string{"run", "--schedule", "1h"}, line)...)
		}
		b.expect(exit.Done, "run", "--schedule", "1h", "--csv", "rows.csv", "--files", "job.{yaml,csv}", "--", "cat", "{f}")
	}
}

func TestLineThatIsTypedAgainWithAnotherOptionNamesItsRival(t *testing.T) {
	b := newScheduleMachine(t)
	b.write("a.txt", "text")
	namesOld := func(name, lines string) bool {
		b.expect(exit.Done, "run", "--name", name, "--schedule", "1h", "--sync", "--each", "*.txt", "--results", "{.}.out", "--", "head", "-n", lines, "{}")
		return strings.Contains(b.err.String(), "lanjobs schedule rm old\n")
	}
	namesOld("old", "1")
	if namesOld("same", "1") || !namesOld("new", "2") {
		t.Errorf("only other work is a rival: %s", b.err.String())
	}
	b.api.change(func() { b.api.schedules[0].Schedule.Paused = true })
	if !namesOld("newer", "3") {
		t.Errorf("the paused schedule is not named: %s", b.err.String())
	}
}

func TestJobFileKeepsNothingOfTheLineThatItReplaces(t *testing.T) {
	b := newScheduleMachine(t)
	b.write("a.txt", "x")
	b.expect(exit.Done, "run", "--name", "nightly", "--schedule", "1h", "--each", "*.txt", "--", "wc")
	b.write("job.yaml", "name: nightly\nschedule: {every: 1h}\nrun: date\n")
	b.expect(exit.Done, "submit", "--yes", "job.yaml")
	if env := b.api.specs["nightly"].Stages[0].Env; len(env) > 0 {
		t.Errorf("the new schedule has the variables %v", env)
	}
}

func TestAScheduleSaysThatItsPatternMatchesNothing(t *testing.T) {
	for _, line := range []string{"run --schedule 1d", "run --schedule 1d --sync --results {}.out"} {
		for pattern, isEmpty := range map[string]bool{"*.txt": false, "*.text": true} {
			b := newScheduleMachine(t)
			b.write("a.txt", "")
			b.expect(exit.Done, strings.Fields(line+" --each "+pattern+" -- cp {} {}.out")...)
			said := b.err.String()
			if strings.Contains(said, "has no item") != isEmpty {
				t.Errorf("%s --each %s: %s", line, pattern, said)
			}
		}
	}
}
