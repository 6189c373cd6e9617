//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/cli/tests/harness"
)

const smallResultCount = 1000

// nodeWithSmallResults returns a node whose job "many" has the results out/N. Each has its number as its content.
func nodeWithSmallResults(t *testing.T) (*harness.Lab, *harness.Member) {
	l := harness.NewLab(t)
	l.Found("a")
	n := l.Nodes[0]
	script := fmt.Sprintf("mkdir -p out; for i in $(seq %d); do echo $i >out/$i; done", smallResultCount)
	l.Must(n, "run", "--detach", "--name", "many", "--results", "out/*", "--", "sh", "-c", script)
	l.Must(n, "wait", "many")
	return l, n
}

// countSmallResults counts the results and the hidden files in into/out. It fails the test for a result that is not whole.
func countSmallResults(t *testing.T, into string) (results, hidden int) {
	t.Helper()
	all, _ := filepath.Glob(filepath.Join(into, "out", "*"))
	for _, path := range all {
		if strings.HasPrefix(filepath.Base(path), ".") {
			hidden++
			continue
		}
		results++
		if got, err := os.ReadFile(path); string(got) != filepath.Base(path)+"\n" {
			t.Fatalf("%s has %q, want its number: %v", path, got, err)
		}
	}
	return results, hidden
}

func wantAllSmallResults(t *testing.T, into string) {
	t.Helper()
	if results, hidden := countSmallResults(t, into); results != smallResultCount || hidden > 0 {
		t.Errorf("%s has %d results and %d hidden files, want %d and none", into, results, hidden, smallResultCount)
	}
}

// stoppedGet starts a get, and stops its process at a moment at which it has drafts.
func stoppedGet(t *testing.T, n *harness.Member, into string) *exec.Cmd {
	get := exec.CommandContext(t.Context(), n.Lab.Exe, "get", "many", "-q", "--data-dir", n.Dir, "--into", into)
	get.Stderr = os.Stderr
	n.Check(get.Start())
	for {
		var status syscall.WaitStatus
		n.Check(get.Process.Signal(syscall.SIGSTOP))
		if _, err := syscall.Wait4(get.Process.Pid, &status, syscall.WUNTRACED, nil); err != nil || !status.Stopped() {
			t.Fatalf("get has ended before it was seen with drafts: %v", err)
		}
		if drafts, _ := filepath.Glob(filepath.Join(into, "out", ".*.part")); len(drafts) > 0 {
			return get
		}
		n.Check(get.Process.Signal(syscall.SIGCONT))
		harness.Pause(time.Millisecond)
	}
}

func TestProcNextGetRemovesOnlyTheDraftsOfAKilledGet(t *testing.T) {
	t.Parallel()
	l, n := nodeWithSmallResults(t)

	into := filepath.Join(l.Dir, "killed")
	killed := stoppedGet(t, n, into)
	n.Check(killed.Process.Kill())
	_ = killed.Wait()
	if _, hidden := countSmallResults(t, into); hidden > 200 {
		t.Errorf("a killed get has left %d hidden files, want at most 200", hidden)
	}
	l.Must(n, "get", "many", "--into", into)
	wantAllSmallResults(t, into)

	into = filepath.Join(l.Dir, "twice")
	first := stoppedGet(t, n, into)
	l.Must(n, "get", "many", "--into", into)
	n.Check(first.Process.Signal(syscall.SIGCONT), first.Wait())
	wantAllSmallResults(t, into)
}

// TestProcResultsSurviveAPowerCutAfterGet shuts a file system down without writing its cache or its journal.
func TestProcResultsSurviveAPowerCutAfterGet(t *testing.T) {
	t.Parallel()
	const shutdown, noLogFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH
	l, n := nodeWithSmallResults(t)
	disk := &harness.Member{Lab: l, Dir: filepath.Join(l.Dir, "disk")}
	disk.OwnDisk()
	l.Must(n, "get", "many", "--into", disk.Dir)
	unsynced := filepath.Join(disk.Dir, "unsynced")
	n.Check(os.WriteFile(unsynced, []byte("lost"), 0o600))

	top, err := os.Open(disk.Dir)
	n.Check(err)
	n.Check(unix.IoctlSetPointerInt(int(top.Fd()), shutdown, noLogFlush), top.Close(), syscall.Unmount(disk.Dir, syscall.MNT_DETACH))
	// The mount namespace of another test may still hold the dead file system, and mount would find it again by its image.
	for _, words := range [][]string{{"cp", disk.Dir + ".img", disk.Dir + ".after"}, {"mount", "-o", "loop", disk.Dir + ".after", disk.Dir}} {
		if out, code := l.Command(words...); code != 0 {
			t.Fatal(out)
		}
	}
	if text, _ := os.ReadFile(unsynced); string(text) == "lost" {
		t.Log("the cache was written just before the power cut, which therefore proves little")
	}
	wantAllSmallResults(t, disk.Dir)
}
