//go:build unix

package runner

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/guard"
	"lanjobs/task/runner/preflight"
)

// endLenient lets an attempt end whose record 0.14.0 has written. fields continue the JSON of the record, and work is what the task has done.
func (b *testRunner) endLenient(fields string, exit guard.Exit, work func(*attempt)) Exit {
	b.tb.Helper()
	assignment := b.assignment()
	x := assignment.Execution()
	dir := b.r.cfg.paths(x).Dir
	if err := os.Mkdir(dir, 0o700); err != nil {
		b.tb.Fatal(err)
	}
	b.r.mu.Lock()
	a := b.r.restore(x, []byte(`{"Assignment":`+jsonOf(assignment)+`,"Info":`+jsonOf(map[string]string{"dir": dir, "workdir": dir})+`,`+fields+`}`))
	b.r.mu.Unlock()
	if work != nil {
		work(a)
	}
	exit.Began = true
	b.r.end(a, &exit)
	return b.exit(x)
}

func TestALenientAttemptKeepsItsDoubts(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	for want, e := range map[task.StopReason]Exit{
		task.StopDrain: b.endLenient(`"OnStop":"assume"`, guard.Exit{Reason: task.StopDrain}, nil),
		task.StopPipe:  b.endLenient(`"OnStop":"rerun"`, guard.Exit{CutPipe: true}, nil),
	} {
		if o := e.Outcome; o.End != task.EndExited || o.ExitCode != 0 || o.AfterStop != want {
			t.Errorf("got %+v, want a success in doubt after %s", o, want)
		}
	}
}

func TestALenientAttemptWarnsOfItsLosses(t *testing.T) {
	t.Parallel()
	e := newTestRunner(t).endLenient(`"ListOutputs":["clip"],"StoredInventory":{}`, guard.Exit{RunMillis: task.Hour}, func(a *attempt) {
		touch(t, filepath.Join(a.record.Info.Dir, "dump.sql"))
		a.noteOutput(task.KV{Name: "clip", Value: "a"})
		a.noteOutput(task.KV{Name: "clip", Value: "b"})
	})
	if want := (task.Dropped{File: "dump.sql", Output: "clip"}); !isPlainSuccess(e.Outcome) || e.Dropped != want {
		t.Errorf("got %+v and %+v, want a success and %+v", e.Outcome, e.Dropped, want)
	}
}

func TestNoCheckpointOfALenientAttemptIsRefusedForItsFiles(t *testing.T) {
	for text, want := range map[string]bool{`{`: false, `{"Strict":true,`: true} {
		var r record
		err := json.Unmarshal([]byte(text+`"Workspace":{"CheckpointFiles":["model"]}}`), &r)
		if got := r.refusesLeftFiles(); err != nil || got != want {
			t.Errorf("%s: refuses: %t, want %t (%v)", text, got, want, err)
		}
	}
}

func TestTheLastReleaseTakesNoNewAttemptForLenient(t *testing.T) {
	spec := script("true")
	rec, stage, err := newRecord(&task.Assignment{Job: "j000001", Fence: 1}, spec, "nas", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	written := jsonOf(rec) + jsonOf(launchOf(&preflight.Program{}, nil, rec.paths(&Config{}), stage, rec))
	for _, field := range []string{`"Strict":true`, `"SavesOutput":true`, `"strict":true`} {
		if !strings.Contains(written, field) {
			t.Errorf("record and launch lack %s: %s", field, written)
		}
	}
}
