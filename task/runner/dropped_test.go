//go:build unix

package runner

import (
	"strings"
	"testing"

	"lanjobs/task"
)

func TestSuccessNamesAFileThatItDrops(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		script string
		change func(*task.Spec)
		want   string
	}{
		"nothing":            {script: "cat input.txt"},
		"the largest file":   {script: "mkdir b; echo 1 > a.log; echo 123 > b/docs.tgz", want: "b/docs.tgz"},
		"without inputs":     {script: "touch a", change: func(s *task.Spec) { s.Files = nil }, want: "a"},
		"an old date":        {script: "cp -p input.txt copy.txt", want: "copy.txt"},
		"a changed input":    {script: "echo more >> input.txt", want: "input.txt"},
		"an undated input":   {script: "true", change: func(s *task.Spec) { s.Files[0].Modified = 0 }},
		"a failure":          {script: "touch a; false"},
		"hidden and caches":  {script: "mkdir .c __pycache__ node_modules; touch .a .c/a __pycache__/a node_modules/a"},
		"checkout and venv":  {script: "mkdir -p r/.git v; touch r/a v/a v/pyvenv.cfg"},
		"folders and links":  {script: "mkdir a; ln -s / b"},
		"fetched":            {script: "echo 1 > rows.csv; task fetched rows.csv"},
		"fetched, then more": {script: "echo 1 > rows.csv; task fetched rows.csv; touch report", want: "report"},
		"results":            {script: "touch a b", change: func(s *task.Spec) { s.Stages[0].Results = []string{"a"} }},
		"a checkpoint's":     {script: "touch a", change: func(s *task.Spec) { s.Stages[0].CheckpointFiles = []string{"a"} }},
		"a workdir":          {script: "touch a", change: func(s *task.Spec) { s.Stages[0].Workdir = t.TempDir() }},
		"output in order":    {script: "touch a", change: func(s *task.Spec) { s.Reader = task.ReaderInOrder }},
		"scratch of output":  {script: "touch a; task output n 1"},
		"named by an output": {script: `mkdir b; touch b/x; echo 1 > a; echo "archive=./b/x" > "$LANJOBS_OUTPUT"`, want: "b/x"},
		"its folder's path":  {script: `mkdir b; touch b/x; task output to "$PWD/b"`, want: "b/x"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			spec := saving(t, c.script, nil, nil)
			if c.change != nil {
				c.change(spec)
			}
			b := newTestRunner(t, func(c *Config) { c.Carrier = &carrier{} })
			x, e := b.run(spec)
			hasFailed := e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0
			if e.Dropped.File != c.want || hasFailed != strings.HasSuffix(c.script, "false") {
				t.Errorf("dropped %q, want %q; the task: %+v %q", e.Dropped.File, c.want, e.Outcome, b.log(x, ""))
			}
		})
	}
}

func TestSuccessNamesAReplacedListOfShards(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{
		`task output clip 1; task output clip 10`:                     "clip",
		`printf 'clip=a\nclip=b\n' > "$LANJOBS_OUTPUT"`:               "clip",
		`task output clip a; echo clip=b > "$LANJOBS_OUTPUT"`:         "clip",
		`task output clip ""; task output clip a; task output clip a`: "",
		`task output clip b; task output clip "$(printf 'a\nb')"`:     "",
		`task output clip a; task output n 1; task output n 2`:        "",
	} {
		t.Run(script, func(t *testing.T) {
			t.Parallel()
			spec := saving(t, script, nil, nil)
			spec.Stages = append(spec.Stages, task.StageSpec{Name: "encode", ShardsFrom: spec.Stages[0].Name + ".clip"})
			_, e := newTestRunner(t, func(*Config) {}).run(spec)
			if e.Dropped.Output != want || e.Outcome.ExitCode != 0 {
				t.Errorf("replaced %q, want %q; the task: %+v", e.Dropped.Output, want, e.Outcome)
			}
		})
	}
}

func TestEachItemOfABatchHasItsOwnOutputs(t *testing.T) {
	a := &attempt{record: &record{ListOutputs: []string{"clip"}}}
	a.noteOutput(task.KV{Name: "clip", Value: "a"})
	a.outputs.nextItem()
	a.noteOutput(task.KV{Name: "clip", Value: "b"})
	if name := a.outputs.firstReplaced(); name != "" {
		t.Errorf("%s counts as replaced", name)
	}
}
