//go:build unix

package runner

import (
	"os"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// feedingClips returns a job whose second stage makes its shards from the output clip.
func feedingClips(t *testing.T, text string) *task.Spec {
	spec := saving(t, text, nil, nil)
	spec.Stages[0].Shell = "sh"
	spec.Stages = append(spec.Stages, task.StageSpec{Name: "encode", ShardsFrom: spec.Stages[0].Name + ".clip"})
	return spec
}

const setTooLong = `task output n "$(seq 20000)" || :; `

func TestALostOutputFailsItsTask(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	for text, want := range map[string]string{
		setTooLong:                                                                          `"n" was refused`,
		setTooLong + `task output other 1`:                                                  `"n" was refused`,
		`task output n 1; ` + setTooLong:                                                    `"n" was refused`,
		`task output 'a b' 1 || :`:                                                          `"a b" was refused`,
		setTooLong + `task output n short`:                                                  "",
		setTooLong + `echo n=1 > "$LANJOBS_OUTPUT"`:                                         "",
		`for c in 1 2; do task output clip $c; done`:                                        "clip more than once",
		`printf 'clip=a\nclip=b\n' > "$LANJOBS_OUTPUT"`:                                     "clip more than once",
		`task output clip a; echo clip=b > "$LANJOBS_OUTPUT"`:                               "clip more than once",
		`task output clip ""; task output clip a; task output clip a`:                       "",
		`task output clip 1; task output clip "$(seq 2)"; task output n 1; task output n 2`: "",
	} {
		_, e := b.run(feedingClips(t, text))
		o := e.Outcome
		if hasFailed := o.ExitCode == task.DataError; hasFailed != (want != "") || !strings.Contains(o.Message, want) {
			t.Errorf("%s: %+v, want %q", text, o, want)
		}
	}
}

func TestAnOutputWithoutAnAnswerIsNoFaultOfTheTask(t *testing.T) {
	a := &attempt{record: &record{Strict: true}}
	watchedBackend{attempt: a}.OutputRefused("n", task.Explain(task.ErrNoLeader))
	if o := a.judgeOutputs(task.Outcome{End: task.EndExited}); o.End != task.EndLeaseLost {
		t.Errorf("%+v", o)
	}
}

func TestARefusedOutputFailsItsItem(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	x := b.startBatch(func(s *task.StageSpec) {
		s.Run = eachItem(`lanjobs ` + setTooLong + `:`)
	})
	o := b.exit(x).Outcome
	if o.ExitCode != task.DataError || !strings.Contains(o.Message, "was refused") || len(b.backend.steps) != 1 {
		t.Errorf("%+v, steps %q", o, b.backend.steps)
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

func touch(t *testing.T, path string) {
	t.Helper()
	if err := os.WriteFile(path, nil, 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestARestartedNodeKnowsOfLostOutputs(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	for _, c := range []struct {
		before, after string
		want          int
	}{
		{setTooLong, ":", task.DataError},
		{setTooLong, "task output n 1", 0},
		{"task output clip a; ", "task output clip b", task.DataError},
	} {
		dir := t.TempDir()
		spec := feedingClips(t, c.before+`: > "$OUT/up"; until [ -e "$OUT/go" ]; do sleep 0.01; done; `+c.after)
		spec.Stages[0].Env = []task.KV{{Name: "OUT", Value: dir}}
		x := b.start(spec, far())
		b.until("it runs", func() bool { return exists(dir + "/up") })
		if err := b.r.Close(); err != nil {
			t.Fatal(err)
		}
		touch(t, dir+"/go")
		b.open()
		if o := b.exit(x).Outcome; o.End != task.EndExited || o.ExitCode != c.want {
			t.Errorf("%+v: %+v", c, o)
		}
		b.r.Forget(x)
		b.until("its file is removed", func() bool { return !exists(b.r.cfg.paths(x).Watch()) })
	}
}
