//go:build linux

package harness

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Member is a node. Its agent is a child process of the test, in the foreground.
type Member struct {
	Lab    *Lab
	Name   string
	Dir    string
	Log    string
	Listen string
	Peer   string // the node's initial address
	Space  string // its network namespace
	Wrap   []string
	Exe    string   // another binary than the lab's
	Flags  []string // flags for lanjobs serve, used from the second start on

	Mu   sync.Mutex
	Cmd  *exec.Cmd
	Gone chan struct{} // closed when the agent has ended
}

// Spawn starts a command of the program that keeps running as the node.
func (n *Member) Spawn(args ...string) {
	n.Lab.T.Helper()
	log, err := os.OpenFile(n.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		n.Lab.T.Fatal(err)
	}
	defer log.Close()
	exe := n.Lab.Exe
	if n.Exe != "" {
		exe = n.Exe
	}
	words := slices.Concat(n.Wrap, []string{exe})
	words = append(words, args...)
	words = append(words, "--data-dir", n.Dir)
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.Dir = n.Lab.Dir
	if err := cmd.Start(); err != nil {
		n.Lab.T.Fatal(err)
	}
	gone := make(chan struct{})
	n.Mu.Lock()
	n.Cmd, n.Gone = cmd, gone
	n.Mu.Unlock()
	go func() {
		_ = cmd.Wait()
		close(gone)
	}()
}

// Restart starts the node with its data folder, as a service manager does.
func (n *Member) Restart() {
	n.Lab.T.Helper()
	n.Spawn(append([]string{"serve", "--listen", n.Listen}, n.Flags...)...)
}

func (n *Member) PID() int {
	n.Mu.Lock()
	defer n.Mu.Unlock()
	if n.Cmd == nil {
		return 0
	}
	return n.Cmd.Process.Pid
}

// Kill sends a signal to the agent alone. If the signal ends it, Kill waits for the end.
func (n *Member) Kill(sig syscall.Signal) {
	n.Mu.Lock()
	cmd := n.Cmd
	n.Mu.Unlock()
	if cmd == nil {
		return
	}
	_ = cmd.Process.Signal(sig)
	if sig == syscall.SIGKILL || sig == syscall.SIGTERM {
		n.Wait()
	}
}

// Wait waits until the agent has ended.
func (n *Member) Wait() {
	n.Mu.Lock()
	gone := n.Gone
	n.Mu.Unlock()
	select {
	case <-gone:
	case <-time.After(Patience):
		n.Lab.T.Errorf("%s does not end", n.Name)
	}
}

// Ended reports whether the command that was started last has ended, or none was started.
func (n *Member) Ended() bool {
	n.Mu.Lock()
	defer n.Mu.Unlock()
	select {
	case <-n.Gone:
		return true
	default:
		return n.Cmd == nil
	}
}

// Check fails the test if there is an error.
func (n *Member) Check(errs ...error) {
	n.Lab.T.Helper()
	if err := errors.Join(errs...); err != nil {
		n.Lab.T.Fatalf("%s: %v", n.Name, err)
	}
}

// Process is a process that belongs to a folder.
type Process struct {
	PID   int
	Words []string
}

// Processes returns the processes whose command line or environment names something in dir, by default the folder of the test.
func (l *Lab) Processes(dir string) (out []Process) {
	if dir == "" {
		dir = l.Dir
	}
	entries, _ := fs.Glob(os.DirFS("/proc"), "[0-9]*")
	for _, e := range entries {
		pid, _ := strconv.Atoi(e)
		line, err := os.ReadFile(filepath.Join("/proc", e, "cmdline"))
		if pid == os.Getpid() || err != nil || len(line) == 0 {
			continue // a zombie has no command line
		}
		env, _ := os.ReadFile(filepath.Join("/proc", e, "environ"))
		if bytes.Contains(line, []byte(dir+"/")) || bytes.Contains(env, []byte(dir+"/")) {
			out = append(out, Process{pid, strings.Split(strings.TrimRight(string(line), "\x00"), "\x00")})
		}
	}
	return out
}

// Guard returns the process id of a node's guard.
func (n *Member) Guard() int {
	n.Lab.T.Helper()
	for _, p := range n.Lab.Processes(n.Dir) {
		if len(p.Words) > 1 && p.Words[0] == n.Lab.Exe && p.Words[1] == "guard" {
			return p.PID
		}
	}
	n.Lab.T.Fatalf("%s has no guard", n.Name)
	return 0
}

// Tasks returns the processes of attempts on a node.
func (n *Member) Tasks() (pids []int) {
	for _, p := range n.Lab.Processes(filepath.Join(n.Dir, "runner", "attempt")) {
		pids = append(pids, p.PID)
	}
	return pids
}

// Signal sends a signal to single processes.
func (l *Lab) Signal(sig syscall.Signal, pids ...int) {
	l.T.Helper()
	for _, pid := range pids {
		if err := syscall.Kill(pid, sig); err != nil && err != syscall.ESRCH {
			l.T.Fatalf("signal %s to %d: %v", sig, pid, err)
		}
	}
}

// Freeze stops a node and all its processes, and Thaw lets them continue. The guard is stopped first, so that it does not see its children
// stop.
func (n *Member) Freeze() { n.Lab.Signal(syscall.SIGSTOP, n.all()...) }

func (n *Member) Thaw() { n.Lab.Signal(syscall.SIGCONT, n.all()...) }

// Poweroff kills a node and all its processes.
func (n *Member) Poweroff() {
	n.Lab.Signal(syscall.SIGKILL, n.all()...)
	n.Kill(syscall.SIGKILL)
}

func (n *Member) all() (pids []int) {
	pids = append(pids, n.PID())
	for _, p := range n.Lab.Processes(n.Dir) {
		if p.PID != n.PID() && len(p.Words) > 1 && p.Words[1] == "guard" {
			pids = append(pids, p.PID)
		}
	}
	for _, p := range n.Lab.Processes(n.Dir) {
		if p.PID != n.PID() {
			pids = append(pids, p.PID)
		}
	}
	return pids
}

// Logged reports whether a node's log contains some words.
func (n *Member) Logged(words string) bool {
	text, _ := os.ReadFile(n.Log)
	return strings.Contains(string(text), words)
}

// Text returns a node's log.
func (n *Member) Text() string {
	text, _ := os.ReadFile(n.Log)
	return string(text)
}
