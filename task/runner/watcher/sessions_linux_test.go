package watcher

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"lanjobs/task/system/systemtest/tier"
)

func TestSessionListIsReadBackAfterItHasShrunk(t *testing.T) {
	file, err := os.CreateTemp(t.TempDir(), "sessions")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	ofGuard := newSessionList(file)
	ofGuard.Add("MARK=running", 10)
	ofGuard.Add("MARK=ended", 20)
	ofGuard.Remove("MARK=ended")

	ofWatcher := newSessionList(file)
	ofWatcher.load()
	if len(ofWatcher.tasks) != 1 || ofWatcher.tasks["MARK=running"] == nil {
		t.Errorf("the watcher has read %v", ofWatcher.tasks)
	}
}

// The session list is for macOS, but works on Linux too.
func TestSessionListFindsOrphansWithoutTheirEnvironment(t *testing.T) {
	tier.Medium(t)
	if _, err := exec.LookPath("setsid"); err != nil {
		t.Skip(err)
	}
	fd, err := namelessFile(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	file := os.NewFile(uintptr(fd), "sessions")
	defer file.Close()
	out, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	cmd := exec.Command("sh", "-c", `setsid sh -c 'echo; exec sleep 300' & sleep 300 | cat`)
	cmd.Stdout, cmd.SysProcAttr = in, &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_, _ = in.Close(), out.SetReadDeadline(time.Now().Add(time.Minute))
	ofGuard := newSessionList(file)
	ofGuard.Add("MARK=hidden", cmd.Process.Pid)
	ofGuard.Add("MARK=ended", 1<<30)
	_, _ = bufio.NewReader(out).ReadString('\n')
	ofGuard.Follow()
	ofGuard.Remove("MARK=ended")
	_, _ = cmd.Process.Kill(), cmd.Wait()

	ofWatcher := newSessionList(file)
	for ofWatcher.load(); ofWatcher.killAll(); {
	}
	if _, err := io.ReadAll(out); err != nil {
		t.Errorf("a process still has the pipe: %v", err)
	}
}
