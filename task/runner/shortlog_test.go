//go:build unix

package runner

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/output"
	"lanjobs/task/system/systemtest/tier"
)

// packedRun runs a command until one of its attempts has no log file of its own. On a busy machine not every one is short enough.
func (b *testRunner) packedRun(spec *task.Spec) *task.Assignment {
	for range 1000 {
		if x, exit := b.run(spec); b.logBytes(x) == 0 {
			return &exit.Assignment
		}
	}
	b.tb.Fatal("every log has a file of its own")
	return nil
}

func TestShortLogIsInAPackBeforeItsExitIsReported(t *testing.T) {
	tier.Medium(t)
	b := newTestRunner(t)
	x := b.packedRun(command("echo", "short")).Execution()
	if p, err := (&output.Folder{Dir: files.LogDir(b.cfg.Dir)}).Read(output.Query{Execution: x}); string(p.Data) != "short\n" || !p.Ended {
		t.Errorf("when the exit is reported, the disk has %+v, %v", p, err)
	}
}

// The journal of the guard keeps the short log of a task that ends while the node is down.
func TestShortLogOfATaskThatEndsWithoutTheNode(t *testing.T) {
	tier.Medium(t)
	b, gate := newTestRunner(t), filepath.Join(t.TempDir(), "gate")
	x := b.start(script("while [ ! -e "+gate+" ]; do sleep 0.01; done; echo last"), far())
	b.untilHanded(x)
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(gate, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	noGuards(t, b.cfg.Dir)
	b.open()
	if b.exit(x); b.log(x, "stdout") != "last\n" {
		t.Errorf("the output is %q", b.log(x, "stdout"))
	}
}

// A node that has lost its ledger counts fences from the beginning.
func TestOldShortLogDoesNotHideANewLog(t *testing.T) {
	tier.Medium(t)
	b := newTestRunner(t)
	a := b.packedRun(command("echo", "old"))
	b.r.Forget(a.Execution())
	b.until("its files are gone", func() bool { return len(b.attemptFiles(a.Execution())) == 0 })
	b.mu.Lock()
	delete(b.ended, a.Execution())
	b.mu.Unlock()
	x := b.startAs(a, command("seq", "5000"), far())
	if b.exit(x); !strings.HasSuffix(b.log(x, "stdout"), "\n5000\n") {
		t.Errorf("the output is %.20q", b.log(x, "stdout"))
	}
}

// A task may close its output, or be silent at first, and go on.
func TestOutputAroundTheFirstMoments(t *testing.T) {
	tier.Medium(t)
	b := newTestRunner(t)
	for text, want := range map[string][]string{
		"echo a; exec >&- 2>&-; sleep 0.1; exit 3":      {"a\n", ""},
		"exec >&-; sleep 0.1; echo b >&2; exit 3":       {"", "b\n"},
		"echo a; sleep 0.1; echo b; echo c >&2; exit 3": {"a\nb\n", "c\n"},
	} {
		x, e := b.run(script(text))
		if got := []string{b.log(x, "stdout"), b.log(x, "stderr")}; e.Outcome.ExitCode != 3 || !slices.Equal(got, want) {
			t.Errorf("%s: %+v, %q", text, e.Outcome, got)
		}
	}
}
