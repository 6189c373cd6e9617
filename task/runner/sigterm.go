package runner

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"lanjobs/task"
)

// HandlesSIGTERM reports whether the process of an attempt handles SIGTERM, so that it can save its work. Only Linux provides this
// information.
func (r *Runner) HandlesSIGTERM(x task.ExecutionID) bool {
	r.mu.Lock()
	pid := 0
	parent := 0
	script := "" // while its shell runs, the handler is ours, and saves nothing
	if a := r.attempts[x]; a != nil && !a.ended {
		pid = a.pid
		if pid != 0 {
			parent = a.record.InitPid
		}
		if a.record.HasStopHandler {
			script = a.record.paths(r.cfg).Script
		}
	}
	r.mu.Unlock()
	if pid == 0 {
		return false
	}
	if parent != 0 {
		pid = oldestChild(parent)
	}
	arguments, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // the process may have ended
	if script != "" && bytes.Contains(arguments, []byte(script)) {
		return false
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	return err == nil && catches(status, syscall.SIGTERM)
}

// Fetches reports whether an attempt is still downloading its files. It has no work to lose then, and cannot go on without the node.
func (r *Runner) Fetches(x task.ExecutionID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.attempts[x]
	if a == nil || a.ended {
		return false
	}
	return a.pid == 0 && a.link == nil && a.abort != nil
}

// oldestChild returns the child of a container's process 1 that has the lowest pid in the container, or 0 if it has none. The pids of the
// machine do not tell the order, because they begin again after the highest.
func oldestChild(parent int) (oldest int) {
	lowest := math.MaxInt
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", parent)) // fails only for an invalid pattern
	for _, list := range lists {
		text, _ := os.ReadFile(list) // the thread may have ended
		for word := range bytes.FieldsSeq(text) {
			pid, _ := strconv.Atoi(string(word))
			status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // the child may have ended
			inner := cmp.Or(innerPid(status), pid)
			if inner < lowest {
				oldest, lowest = pid, inner
			}
		}
	}
	return oldest
}

// innerPid returns the pid that a process has in its own namespace. status is the content of its /proc/PID/status, whose line NSpid ends
// with that pid (proc_pid_status(5)). It returns 0 before Linux 4.1, which lacks that line.
func innerPid(status []byte) int {
	for line := range bytes.Lines(status) {
		if bytes.HasPrefix(line, []byte("NSpid:")) {
			words := bytes.Fields(line)
			pid, _ := strconv.Atoi(string(words[len(words)-1]))
			return pid
		}
	}
	return 0
}

// catches reports whether a process has a handler for a signal. status is the content of its /proc/PID/status.
func catches(status []byte, s syscall.Signal) bool {
	for line := range bytes.Lines(status) {
		if mask, ok := bytes.CutPrefix(line, []byte("SigCgt:")); ok {
			bits, err := strconv.ParseUint(string(bytes.TrimSpace(mask)), 16, 64)
			return err == nil && bits>>(s-1)&1 != 0
		}
	}
	return false
}
