//go:build unix

package runner

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/warning"
	"lanjobs/task/system/systemtest/tier"
)

func TestCheckpointThatLeavesFilesBehindIsRefused(t *testing.T) {
	t.Parallel()
	texts := []string{"*.txt"}
	const others = "mkdir -p v/lib repo/.git __pycache__; touch v/pyvenv.cfg v/lib/a repo/b __pycache__/c; "
	for name, c := range map[string]struct {
		script       string
		results, key []string
		refused      string
	}{
		"unchanged inputs":              {script: "true"},
		"an input among the results":    {script: "true", results: texts},
		"an input behind a link":        {script: "ln -s . here", results: []string{"here/*.txt"}},
		"a result":                      {script: "echo 1 > rows.txt", results: texts, refused: "rows.txt"},
		"a log":                         {script: "mkdir logs; echo 1 > logs/a", refused: "logs/a"},
		"a log, after the upgrade step": {script: "mkdir logs; echo 1 > logs/a", key: []string{}},
		"a hidden file":                 {script: "touch .done", refused: ".done"},
		"a file like the text":          {script: "printf 1 > part", refused: "part"},
		"a changed input":               {script: "echo more >> input.txt", refused: "input.txt"},
		"a copy with an old date":       {script: "cp -p input.txt copy", refused: "copy"},
		"a fetched file":                {script: "echo 1 > got; task fetched got"},
		"a saved result":                {script: "echo 1 > rows.txt; task result rows.txt", results: texts},
		"changed after it is saved":     {script: "echo 1 > rows.txt; task result rows.txt; echo 2 >> rows.txt", results: texts, refused: "rows.txt"},
		"a log beside a saved result":   {script: "echo 1 | tee log > rows.txt; task result rows.txt", results: texts, refused: "log"},
		"a venv, a checkout, a cache":   {script: others + "true"},
		"a result in a checkout":        {script: others + "true", results: []string{"repo/b"}, refused: "repo/b"},
		"an empty list":                 {script: "echo 1 > rows.txt", results: texts, key: []string{}},
		"results come first":            {script: "touch a b c d e f rows.txt", results: texts, refused: "rows.txt, a, b, c, d and more"},
		"the key names the result":      {script: "echo 1 | tee log > rows.txt", results: texts, key: []string{"rows.txt", "later"}},
		"the key forgets the result":    {script: "echo 1 | tee model > rows.txt", results: texts, key: []string{"model"}, refused: "rows.txt"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newTestRunner(t, func(c *Config) { c.Carrier = &carrier{} })
			spec := saving(t, c.script+"; task save 1", c.results, c.key)
			spec.Files = append(spec.Files, task.File{Name: ".env", Data: []byte("without a date")})
			x, e := b.run(spec)
			said, saves := b.log(x, "stderr"), b.backend.saved()
			if c.refused == "" && len(saves) != 1 {
				t.Errorf("saved %+v, want one checkpoint; the task has said %q", saves, said)
			}
			namesBoth := strings.Contains(said, "written "+c.refused+",") && strings.Contains(said, "checkpoint_files")
			if c.refused != "" && (len(saves) != 0 || !namesBoth || e.Outcome.ExitCode == 0) {
				t.Errorf("saved %+v, said %q, and ended as %+v; want a refusal that names %s", saves, said, e.Outcome, c.refused)
			}
			if len(e.Warnings) > 0 {
				t.Errorf("got the warnings %v, want none", e.Warnings)
			}
		})
	}
}

func TestStageWithAWorkdirSavesItsPosition(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	spec := saving(t, `echo 1 | tee rows > "$LANJOBS_DIR/scratch"; task save 1`, nil, nil)
	spec.Files = nil
	spec.Stages[0].Workdir = t.TempDir()
	if x, _ := b.run(spec); len(b.backend.saved()) != 1 {
		t.Errorf("saved nothing: %q", b.log(x, "stderr"))
	}
}

func TestEachCheckpointHasTheOutputLines(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	b.run(saving(t, `echo a=1 >> "$LANJOBS_OUTPUT"; task save 1`, nil, nil))
	if saves := b.backend.saved(); len(saves) != 1 || string(saves[0].Output) != "a=1\n" || saves[0].Unsaved != (task.Unsaved{}) {
		t.Errorf("saved %+v, want the line a=1 and nothing unsaved", saves)
	}
}

func TestIgnoredRefusalBecomesAWarning(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	for text, want := range map[string][]task.Warning{
		"touch log; task save 1 || true":                      {{Kind: warning.FileLeftBehind, Name: "log"}},
		"touch log; task save 1 || true; rm log; task save 1": nil,
	} {
		if _, e := b.run(saving(t, text, nil, nil)); !slices.Equal(e.Warnings, want) || e.Outcome.ExitCode != 0 {
			t.Errorf("%s: got %v and %+v, want %v and a success", text, e.Warnings, e.Outcome, want)
		}
	}
}

// The scripts of stopCase. $TASK is the program of taskCommand.
const (
	killedStep = `sh -c 'echo > "$OUT/ready"; exec sleep 600' || :; `
	goesOn     = `trap : TERM; ` + killedStep + `"$TASK" task save 1 || :`
)

// stopCase is a script that saves a checkpoint after a drain.
type stopCase struct {
	script    string
	change    func(*task.StageSpec)
	isRefused bool
}

func (c stopCase) check(t *testing.T, p *place, spec *task.Spec, program string) {
	t.Helper()
	b := newTestRunner(t)
	st := &spec.Stages[0]
	st.Shell = "sh"
	st.Env = append(st.Env, task.KV{Name: "TASK", Value: program})
	st.Lease.StopGrace = task.Hour
	if c.change != nil {
		c.change(st)
	}
	x := b.start(spec, far())
	p.wait("ready")
	b.r.Stop(x, task.StopDrain, task.Hour)
	e := b.exit(x)
	said := b.log(x, "stderr")
	hasWarning := slices.Contains(e.Warnings, task.Warning{Kind: warning.StepLost})
	isSaved := len(b.backend.saved()) == 1
	if isSaved == c.isRefused || hasWarning != c.isRefused || strings.Contains(said, "--at-stop") != c.isRefused {
		t.Errorf("saved: %t, warnings %v, and the task has said %q; want refused: %t", isSaved, e.Warnings, said, c.isRefused)
	}
}

func TestShellCannotSaveAKilledStep(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	const awaitsStop = `sh -c 'echo > "$OUT/ready"; until [ -e "$LANJOBS_STOP" ]; do sleep 0.01; done'; `
	for name, c := range map[string]stopCase{
		"a trap that goes on":    {script: goesOn, isRefused: true},
		"a trap that saves":      {script: `trap '"$TASK" task save 1; exit' TERM; ` + killedStep, isRefused: true},
		"a script of the script": {script: "cat > \"$OUT/inner\" <<'END'\n" + goesOn + "\nEND\n" + `trap : TERM; sh "$OUT/inner"; exit`, isRefused: true},
		"on_stop: trust":         {script: goesOn, change: func(s *task.StageSpec) { s.OnStop = task.OnStopTrust }},
		"all ignore the signal":  {script: `trap '' TERM; ` + awaitsStop + `"$TASK" task save 1`},
		"a step saves in its handler": {script: `trap : TERM; ` +
			`sh -c 'trap "\"$TASK\" task save 1; exit" TERM; echo > "$OUT/ready"; while :; do :; done'; exit`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPlace(t)
			c.check(t, p, p.spec(c.script), self(t))
		})
	}
}

func TestTrapSavesAtStop(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	p := newPlace(t)
	stopCase{}.check(t, p, p.spec(`trap '"$TASK" task save-at-stop 1; exit' TERM; `+killedStep), self(t))
}

func TestLongerGraceImpliesNoTrust(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	for onStop, want := range map[task.OnStop]task.End{"": task.EndDrained, task.OnStopTrust: task.EndExited} {
		p, b := newPlace(t), newTestRunner(t)
		spec := p.spec(`trap 'exit 0' TERM; ` + killedStep)
		spec.Stages[0].Lease.StopGrace = task.Hour
		spec.Stages[0].OnStop = onStop
		x := b.start(spec, far())
		p.wait("ready")
		b.r.Stop(x, task.StopDrain, task.Hour)
		o := b.exit(x).Outcome
		if saysWhy := strings.Contains(o.Full(), "on_stop"); o.End != want || saysWhy != (want == task.EndDrained) {
			t.Errorf("on_stop %q: ended as %s (%s), want %s", onStop, o.End, o.Full(), want)
		}
	}
}
