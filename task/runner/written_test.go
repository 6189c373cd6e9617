//go:build unix

package runner

import (
	"context"
	"errors"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
)

// keeper is a workspace.Keeper that notes the names of the files, and returns err.
type keeper struct {
	names []string
	err   error
}

func (k *keeper) KeepWritten(_ context.Context, _ *workspace.Workspace, files []task.File) error {
	k.names = task.Map(files, func(f task.File) string { return f.Name })
	return k.err
}

func writing(t *testing.T, script string) *task.Spec {
	spec := saving(t, script, nil, nil)
	spec.Stages[0].KeepsWritten = true
	return spec
}

func TestAStageWithoutResultsKeepsWhatItWrote(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		script string
		change func(*task.Spec)
		want   string
	}{
		"nothing":          {script: "cat input.txt"},
		"a success":        {script: "mkdir b; touch a b/c .netrc", want: ".netrc a b/c"},
		"a failure":        {script: "touch a; false", want: "a"},
		"without inputs":   {script: "touch a", change: func(s *task.Spec) { s.Files = nil }, want: "a"},
		"a changed input":  {script: "echo more >> input.txt", want: "input.txt"},
		"a hidden input":   {script: "true", change: func(s *task.Spec) { s.Files[0].Name = ".git/config" }},
		"a checkout":       {script: "mkdir -p r/.git; touch r/a r/.git/HEAD", want: "r/.git/HEAD r/a"},
		"venvs and caches": {script: "mkdir v t .cache __pycache__; touch v/a v/pyvenv.cfg t/CACHEDIR.TAG .cache/a __pycache__/a"},
		"a venv in .":      {script: "touch pyvenv.cfg model", want: "model pyvenv.cfg"},
		"links and pipes":  {script: "ln -s / a; ln -s input.txt b; mkfifo c"},
		"with an output":   {script: "touch a; task output n 1", want: "a"},
		"fetched":          {script: "touch rows.csv; task fetched rows.csv"},
		"a checkpoint's":   {script: "true", change: func(s *task.Spec) { s.Stages[0].CheckpointFiles = []string{"input.txt"} }, want: "input.txt"},
		"beside a report":  {script: "touch a r.xml", change: func(s *task.Spec) { s.Stages[0].Reports = []string{"r.xml"} }, want: "a"},
		"results: []":      {script: "touch a", change: func(s *task.Spec) { s.Stages[0].KeepsWritten = false }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			spec := writing(t, c.script)
			if c.change != nil {
				c.change(spec)
			}
			k := &keeper{}
			b := newTestRunner(t, func(c *Config) { c.Carrier, c.Keeper = &carrier{}, k })
			x, e := b.run(spec)
			hasFailed := e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0
			if got := strings.Join(k.names, " "); got != c.want || hasFailed != strings.HasSuffix(c.script, "false") {
				t.Errorf("kept %q, want %q; the task: %+v %q", got, c.want, e.Outcome, b.log(x, ""))
			}
			if e.Dropped.File != "" || len(e.Warnings) > 0 {
				t.Errorf("got the dropped file %q and the warnings %v, want none", e.Dropped.File, e.Warnings)
			}
		})
	}
}

func TestFilesThatCannotBeKeptFailNoTask(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t, func(c *Config) { c.Keeper = &keeper{err: errors.New("no room")} })
	_, e := b.run(writing(t, "touch a"))
	want := task.Warning{Kind: task.WrittenNotKept, Name: "no room"}
	if e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 || e.Outcome.Message != "" || len(e.Warnings) != 1 || e.Warnings[0] != want {
		t.Errorf("got %+v with %v, want a plain success with %v", e.Outcome, e.Warnings, want)
	}
}

func TestATaskThatMisnamesItsResultKeepsWhatItWrote(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{"touch log modell.npy": "modell.npy", "touch log model.npy scratch": "", "touch scratch; false": ""} {
		spec := saving(t, script, []string{"model.npy", "log"}, nil)
		k := &keeper{}
		b := newTestRunner(t, func(c *Config) { c.Carrier, c.Keeper = &carrier{}, k })
		if _, e := b.run(spec); strings.Join(k.names, " ") != want {
			t.Errorf("%s: kept %q, want %q; the task: %+v", script, k.names, want, e.Outcome)
		}
	}
}
