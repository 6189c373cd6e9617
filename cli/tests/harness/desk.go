//go:build unix

package harness

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/task/text/paste"
)

// Desk is a user's machine on which one version of lanjobs works on one data folder.
type Desk struct {
	T            *testing.T
	exe          string
	Home, Listen string
	ByLogin      bool   // the user has no node
	Cwd          string // where commands run, if not in home
	// Behind is by how much the wall clock of today's program is behind the true time.
	Behind time.Duration
	// HideCPUSpeed keeps today's program from reporting the speed of the CPU that runs the test.
	HideCPUSpeed bool
}

func NewDesk(t *testing.T, exe string) *Desk {
	home, err := os.MkdirTemp("/tmp", "lj") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(home) })
	d := &Desk{T: t, exe: exe, Home: home, Listen: "127.0.0.1:" + strconv.Itoa(FreePort(t))}
	err = os.WriteFile(d.Path("passphrase"), []byte(CapturedPassphrase), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func (d *Desk) Path(name string) string { return filepath.Join(d.Home, name) }

func (d *Desk) command(args ...string) *exec.Cmd {
	cmd := exec.Command(d.exe, args...)
	cmd.Dir = d.Home
	if d.Cwd != "" {
		cmd.Dir = d.Cwd
	}
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + d.Home, "XDG_CONFIG_HOME=" + d.Path("config"), "TZ=UTC", "LANG=C.UTF-8",
		"LANJOBS_NODES_DIR=" + d.Home, "LANJOBS_MACHINE_ID=" + capturedMachine, behindVariable + "=" + d.Behind.String(),
		hideCPUVariable + "=" + strconv.FormatBool(d.HideCPUSpeed)}
	if !d.ByLogin {
		cmd.Env = append(cmd.Env, "LANJOBS_DATA_DIR="+d.Path("data"))
	}
	return cmd
}

// Try runs a command, and returns its output and exit code.
func (d *Desk) Try(args ...string) (stdout, stderr string, code int) {
	var out, diag bytes.Buffer
	cmd := d.command(args...)
	cmd.Stdout, cmd.Stderr = &out, &diag
	if err := cmd.Run(); cmd.ProcessState == nil {
		d.T.Fatal(err)
	}
	refuseMarks(d.T, out.String()+diag.String())
	return out.String(), diag.String(), cmd.ProcessState.ExitCode()
}

func (d *Desk) Must(args ...string) string {
	d.T.Helper()
	out, diag, code := d.Try(args...)
	if code != 0 {
		d.T.Fatalf("lanjobs %s: exit %d\n%s%s", strings.Join(args, " "), code, out, diag)
	}
	return out
}

// Await repeats a command until it succeeds and prints the words.
func (d *Desk) Await(words string, args ...string) {
	d.T.Helper()
	for end := time.Now().Add(2 * time.Minute); ; time.Sleep(50 * time.Millisecond) {
		out, diag, code := d.Try(args...)
		if code == 0 && strings.Contains(out, words) {
			return
		}
		if time.Now().After(end) {
			log, _ := os.ReadFile(d.Path("log"))
			d.T.Fatalf("lanjobs %s does not print %q: exit %d\n%s%s\nthe node's log:\n%s", strings.Join(args, " "), words, code, out, diag, log)
		}
	}
}

// Serve starts a command that goes on as the node, and waits until the node works. stop ends it in order.
func (d *Desk) Serve(args ...string) (stop func()) {
	d.T.Helper()
	log, err := os.OpenFile(d.Path("log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		d.T.Fatal(err)
	}
	defer log.Close()
	cmd := d.command(append(args, "--listen", d.Listen)...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		d.T.Fatal(err)
	}
	stop = func() {
		if cmd.Process.Signal(syscall.SIGTERM) == nil {
			_ = cmd.Wait()
		}
	}
	d.T.Cleanup(stop)
	d.Await(" ready ", "status")
	return stop
}

// refuseMarks fails a test in which lanjobs prints the marks of a command, which nobody may see.
func refuseMarks(t testing.TB, printed string) {
	for line := range strings.Lines(printed) {
		if line != paste.Plain(line) {
			t.Errorf("lanjobs prints the marks of a command: %+q", line)
		}
	}
}
