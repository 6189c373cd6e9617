//go:build unix

package runner

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/taskclient"
	"lanjobs/task/system/systemtest/tier"
)

// spareOf returns an attempt that was short enough to leave a spare. On a busy machine not every one is.
func (b *testRunner) spareOf(spec *task.Spec) task.ExecutionID {
	for range 1000 {
		if x, exit := b.run(spec); exit.Outcome.RunMillis < spareWithin {
			return x
		}
	}
	b.tb.Skip("this machine is too busy to run a short task")
	return ""
}

func TestAShortTaskPassesItsDirectoryAndSocketOn(t *testing.T) {
	tier.Medium(t)
	b := newTestRunner(t)
	first := b.r.cfg.paths(b.spareOf(command("true")))
	dir, _ := os.Stat(first.Dir)
	socket, _ := os.Stat(first.Socket)
	x := b.start(command("sleep", "1000"), far())
	next := b.r.cfg.paths(x)
	for old, paths := range map[os.FileInfo][2]string{dir: {first.Dir, next.Dir}, socket: {first.Socket, next.Socket}} {
		now, err := os.Stat(paths[1])
		if _, gone := os.Stat(paths[0]); err != nil || !os.SameFile(old, now) || gone == nil {
			t.Errorf("%s has not become %s: %v", paths[0], paths[1], err)
		}
	}
	if got := ask(t, next.Socket); got != x {
		t.Errorf("the socket answers for %q", got)
	}
	b.r.Stop(x, task.StopCancel, 0)
	b.exit(x)
}

func TestAShortTaskWithFilesPassesOnlyItsSocketOn(t *testing.T) {
	tier.Medium(t)
	b := newTestRunner(t, func(c *Config) { c.Carrier = &carrier{} })
	first := b.r.cfg.paths(b.spareOf(leaving("out", "echo >out")))
	x := b.start(leaving("out", "sleep 1000"), far())
	next := b.r.cfg.paths(x)
	b.untilHanded(x)
	if exists(first.Socket) || ask(t, next.Socket) != x {
		t.Errorf("%s has not become %s", first.Socket, next.Socket)
	}
	if !exists(first.Dir+"/out") || exists(next.Dir+"/out") {
		t.Error("the result has left the directory of its task")
	}
	b.r.Stop(x, task.StopCancel, 0)
	b.exit(x)
}

// A connection that a process of the earlier task has opened must not be answered under the fence of the next.
func TestASocketWithACallerIsNotPassedOn(t *testing.T) {
	tier.Medium(t)
	b := newTestRunner(t)
	stale, err := net.Dial("unix", b.r.cfg.paths(b.spareOf(command("true"))).Socket)
	if err != nil {
		t.Fatal(err)
	}
	defer stale.Close()
	x := b.start(command("sleep", "1000"), far())
	if got, err := askOn(stale); err == nil {
		t.Errorf("the old connection is answered for %s", got)
	}
	if got := ask(t, b.r.cfg.paths(x).Socket); got != x {
		t.Errorf("the socket answers for %q", got)
	}
	b.r.Stop(x, task.StopCancel, 0)
	b.exit(x)
}

func TestOnlyAnUntouchedDirectoryIsPassedOn(t *testing.T) {
	for name, change := range map[string]func(dir string) error{
		"":       func(string) error { return nil },
		"a file": func(dir string) error { return os.WriteFile(dir+"/.left", nil, 0o600) },
		"shared": func(dir string) error { return os.Chmod(dir, 0o777) },
		"a link": func(dir string) error { _ = os.Rename(dir, dir+"2"); return os.Symlink(dir+"2", dir) },
	} {
		rec := &record{}
		rec.Info.Dir = t.TempDir() + "/x"
		if err := errors.Join(os.Mkdir(rec.Info.Dir, 0o700), change(rec.Info.Dir)); err != nil {
			t.Fatal(err)
		}
		if got := rec.leavesEmptyDir(); got != (name == "") {
			t.Errorf("%q: passed on: %v", name, got)
		}
	}
}

func TestASpareStaysInItsJobAndGoesWithItsAttempt(t *testing.T) {
	tier.Medium(t)
	b := newTestRunner(t)
	x := b.spareOf(command("true"))
	first, other := b.r.cfg.paths(x), b.assignment()
	other.Job = "j000002"
	b.exit(b.startAs(other, command("true"), far()))
	if _, err := os.Stat(first.Dir); err != nil {
		t.Errorf("another job has taken the directory: %v", err)
	}
	b.r.Forget(x)
	b.until("the spare is gone", func() bool {
		_, dir := os.Stat(first.Dir)
		_, socket := os.Stat(first.Socket)
		return dir != nil && socket != nil
	})
}

// ask returns the attempt for which a socket answers.
func ask(t *testing.T, socket string) task.ExecutionID {
	conn, err := net.Dial("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	x, err := askOn(conn)
	if err != nil {
		t.Fatal(err)
	}
	return x
}

func askOn(conn net.Conn) (task.ExecutionID, error) {
	if _, err := io.WriteString(conn, "GET /v1/task HTTP/1.0\r\n\r\n"); err != nil {
		return "", err
	}
	reply, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return "", err
	}
	var info taskclient.TaskInfo
	err = json.NewDecoder(reply.Body).Decode(&info)
	return info.ExecutionID, err
}
