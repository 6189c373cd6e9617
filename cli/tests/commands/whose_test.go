package commands

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

const colleague = "ben@pc (c1f3)"

// clashingMachine has two jobs called python3. It returns the newer one, which is a colleague's.
func clashingMachine(t *testing.T, state task.JobState) (*fakeMachine, *apitype.JobView) {
	b := newFakeMachine(t)
	spec := task.Spec{Name: "python3", Stages: []task.StageSpec{{Name: "main", Shards: 1}}}
	mine := &b.api.add(spec).view
	mine.By = "anna@mini-1"
	theirs := &b.api.add(spec).view
	theirs.By = colleague
	theirs.State = state
	b.api.on(apitype.GetJob, b.api.findJob, func(j *fakeJob, r *http.Request) apitype.JobView {
		v := j.view
		if r.PathValue("ref") == spec.Name {
			v.CallersJob = mine.ID
		}
		return v
	})
	return b, theirs
}

// machineWithScheduleOf has the schedule of night.yaml, with a password from --set.
func machineWithScheduleOf(t *testing.T, owner string) *fakeMachine {
	b := newFakeMachine(t)
	b.write("night.yaml", nightFile)
	b.expect(exit.Done, "submit", "night.yaml", "--set", "env.PASSWORD=kept")
	b.api.schedules[0].By = owner
	return b
}

func TestEveryCommandWarnsOfAColleaguesJobAndAsksAtMostOnce(t *testing.T) {
	for line, questions := range map[string]int{
		"show python3":                    0,
		"show python3 --file":             0,
		"logs python3":                    0,
		"events --job python3":            0,
		"events --who-had python3/main/0": 0,
		"pause python3":                   0,
		"resume python3":                  0,
		"priority python3 70":             0,
		"wait python3":                    0,
		"get -n python3":                  0,
		"cancel -q python3":               0,
		"get python3":                     0,
		"get python3 --yes":               0,
		"get python3 --checkpoint":        0,
		"get python3 --checkpoint --yes":  0,
		"cancel python3":                  1,
		"cancel python3 j000001":          1,
		"retry python3":                   1,
		"retry python3 --all":             1,
		"rm python3":                      1,
	} {
		b, theirs := clashingMachine(t, task.JobFailed)
		theirs.HasResults = true
		b.api.Reply(apitype.ListCheckpoints, func(*http.Request) apitype.List[apitype.CheckpointView] {
			return apitype.List[apitype.CheckpointView]{Items: []apitype.CheckpointView{{Stage: "main"}}}
		})
		b.w.Input.TTY = true
		b.w.Input.ErrTerminal = true
		b.w.Input.Stdin = strings.NewReader("y\ny\n")
		b.run(strings.Fields(line)...)
		warning, _, _ := strings.Cut(b.err.String(), "\n")
		for _, fact := range []string{"j000001", "j000002", colleague} {
			b.wants(line, warning, fact)
		}
		if got := strings.Count(b.err.String(), "[y/N]"); got != questions {
			t.Errorf("%s asks %d questions, want %d:\n%s", line, got, questions, b.err)
		}
	}
}

func TestOnlyATerminalGetsAColumnForSeveralOwners(t *testing.T) {
	for _, c := range []struct {
		by, startedBy         string
		atTerminal, hasColumn bool
	}{
		{colleague, "", true, true},
		{colleague, "", false, false},
		{"anna@laptop (c2a0)", "", true, false},
		{"browser-on-iphone (c2a0)", "", true, false},
		{"lanjobs@nas", "anna@mini-1", true, false},
	} {
		b, newer := clashingMachine(t, task.JobRunning)
		newer.By = c.by
		newer.For = c.startedBy
		b.w.Screen.OutTTY = c.atTerminal
		for _, command := range []string{"ls", "status"} {
			b.expect(exit.Done, command, "--color", "never")
			words := strings.Fields(b.out.String())
			if slices.Contains(words, "BY") != c.hasColumn || slices.Contains(words, "ben") != c.hasColumn {
				t.Errorf("%s with %+v:\n%s", command, c, b.out)
			}
		}
	}
}

func TestShowTellsATerminalWhoCancelled(t *testing.T) {
	b, j := clashingMachine(t, task.JobCancelled)
	j.CancelledBy = "carl@nas"
	for _, atTerminal := range []bool{true, false} {
		b.w.Screen.OutTTY = atTerminal
		b.expect(exit.Done, "show", string(j.ID))
		if strings.Contains(b.out.String(), j.CancelledBy) != atTerminal {
			t.Errorf("at a terminal: %t\n%s", atTerminal, b.out)
		}
	}
}

func TestAScriptReplacesAColleaguesScheduleWithItsPassword(t *testing.T) {
	b := machineWithScheduleOf(t, colleague)
	b.openTerminal("person")
	b.expect(exit.Done, "submit", "-q", "night.yaml", "--set", "priority=70")
	b.wants("stderr", b.err.String(), "ben@pc")
	if env := b.api.specs["night"].Stages[0].Env; !slices.Contains(env, task.KV{Name: "PASSWORD", Value: "kept"}) {
		t.Errorf("the schedule has %v", env)
	}
}

func TestAnUnchangedOrOwnScheduleBringsNoQuestion(t *testing.T) {
	for owner, line := range map[string]string{
		colleague:                  "submit night.yaml",
		"anna@laptop (c2a0)":       "submit night.yaml --set priority=70",
		"browser-on-iphone (c2a0)": "submit night.yaml --set priority=70",
	} {
		b := machineWithScheduleOf(t, owner)
		b.w.Input.TTY = true
		b.w.Input.ErrTerminal = true
		b.w.Input.Stdin = strings.NewReader("n\n")
		b.expect(exit.Done, strings.Fields(line)...)
	}
}
