//go:build unix

package runner

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
	"lanjobs/task/system/systemtest/tier"
)

// attemptFiles lists the files of one attempt, or of all attempts if x is "".
func (b *testRunner) attemptFiles(x task.ExecutionID) (out []string) {
	b.tb.Helper()
	entries, err := os.ReadDir(filepath.Join(b.cfg.Dir, "attempt"))
	if err != nil {
		b.tb.Fatal(err)
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), string(x)) {
			out = append(out, e.Name())
		}
	}
	return out
}

// All files of an attempt are removed, whichever shell ran its script.
func TestAllFilesOfAnAttemptAreRemoved(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "python3")
	t.Parallel()
	b := newTestRunner(t)
	spec := script("print('hi')")
	spec.Stages[0].Shell = "python3"
	x, e := b.run(spec)
	if e.Outcome.ExitCode != 0 {
		t.Fatalf("%+v %q", e.Outcome, b.log(x, ""))
	}
	if names := b.attemptFiles(x); len(names) < 2 { // expect at least the attempt's directory and its script
		t.Fatalf("the script is not where this test looks: %q", names)
	}
	b.r.Forget(x)
	b.until("attempt folder empty", func() bool {
		left := b.attemptFiles("")
		if len(left) > 0 {
			t.Log(left)
		}
		return len(left) == 0
	})
}

// A node or guard that is killed while it writes leaves an unfinished file. The next start keeps it if the attempt goes on.
func TestForgetRemovesTheUnfinishedFilesOfAnAttempt(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	x, _ := b.run(command("true"))
	for _, kind := range []string{"checkpoint", "seq", "range", "item", "output", "stop", "left", "script", "script.py"} {
		b.file("attempt/"+string(x)+"."+kind+files.Unfinished, "half")
	}
	ofAnother := b.file("attempt/"+string(x)+"0.item"+files.Unfinished, "half")
	b.r.Forget(x)
	<-b.r.cleaner.trash.Idle()
	left, _ := filepath.Glob(filepath.Join(b.cfg.Dir, "attempt", "*"))
	if !slices.Equal(left, []string{ofAnother}) {
		t.Errorf("the folder has %q, want only %s", left, ofAnother)
	}
}

// Files that a killed node left incomplete are removed at its next start.
func TestUnfinishedFilesAreRemovedAtTheNextStart(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	x, _ := b.run(command("true"))
	b.r.Forget(x)
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	noGuards(t, b.cfg.Dir)
	for _, name := range []string{"attempt/x1.seq.new", "attempt/x1.script.py", "guard/0000dead.journal.new", "guard/0000dead.log"} {
		b.file(name, "half")
	}
	b.open()
	b.until("all gone", func() bool {
		words, err := os.ReadDir(files.GuardDir(b.cfg.Dir))
		if err != nil {
			t.Fatal(err)
		}
		return len(b.attemptFiles(""))+len(words) == 0
	})
}

// A journal with only a truncated record is removed, so that it is not read again at every start.
func TestJournalWithATruncatedRecordIsRemoved(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	noGuards(t, b.cfg.Dir)
	path := files.JournalPath(b.cfg.Dir, "0000dead")
	j, err := guard.CreateJournal(path, &guard.Hello{ID: "0000dead"})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(j.Started("x5", []byte(`{"Assignm`)), j.Close()); err != nil {
		t.Fatal(err)
	}
	b.open()
	b.until("the background writer removes the journal", func() bool { _, err := os.Stat(path); return os.IsNotExist(err) })
}

// The attempts of a dead guard end even if its journal cannot be read. Otherwise their leases would be renewed forever.
func TestGuardDiesAndItsJournalCannotBeRead(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	x := b.start(script("sleep 600"), far())
	b.until("it runs", func() bool { return len(marked(b.cfg.Dir, x)) > 0 })
	guards := guardPids(b.cfg.Dir)
	journals, err := filepath.Glob(filepath.Join(files.GuardDir(b.cfg.Dir), "*.journal"))
	if err != nil || len(journals) != 1 || len(guards) != 1 {
		t.Fatal(journals, guards, err)
	}
	if err := errors.Join(os.Remove(journals[0]), os.Mkdir(journals[0], 0o700)); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(guards[0], syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if e := b.exit(x); e.Outcome.End != task.EndGuardDied {
		t.Errorf("%+v", e.Outcome)
	}
	b.nothingLeft(x)
}

// A task's background processes are killed when it ends. Its log mentions this only if there were any.
func TestProcessesLeftRunningAreNamed(t *testing.T) {
	tier.Medium(t)
	needSetsid(t)
	needPrograms(t, "ps")
	t.Parallel()
	const untilNamed = `until ps -o comm= -p $! | grep -q sleep; do sleep 0.01; done; `
	bothWays(t, func(t *testing.T, change func(*Config)) {
		b := newTestRunner(t, change)
		for text, want := range map[string]string{
			setsid + `sleep 777 & ` + untilNamed + `echo ok`: "sleep",
			`sleep 777 & ` + untilNamed + `printf ok`:        "sleep",
			`sleep 0.01 & wait; echo ok`:                     "",
		} {
			x, e := b.run(script(text))
			got := b.log(x, "stderr")
			if e.Outcome.ExitCode != 0 || strings.TrimSpace(b.log(x, "stdout")) != "ok" || (got == "") != (want == "") || !strings.Contains(got, want) {
				t.Errorf("%s: %+v, stderr %q", text, e.Outcome, got)
			}
			b.nothingLeft(x)
		}
	})
}
