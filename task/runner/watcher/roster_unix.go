//go:build unix

package watcher

import (
	"encoding/json"
	"io"
	"maps"
	"math"
	"os"
	"slices"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"

	"lanjobs/task/runner/process"
)

// Roster records the sessions of running tasks on a system without subreapers. It finds their orphans even if the environment is hidden, as
// macOS does for its own programs. It misses a process that begins a session and loses its parent between two calls of Follow.
//
// A nil Roster is valid, and records nothing.
type Roster struct {
	writing sync.Mutex // locked before mu, which is never held during a write
	file    *os.File
	written string

	mu    sync.Mutex
	tasks map[string]process.Sessions // by the mark in the task's environment; a later release may read their JSON
}

func inheritedRoster() *Roster {
	fd, err := strconv.Atoi(os.Getenv(rosterVar))
	if err != nil {
		return nil
	}
	unix.CloseOnExec(fd)
	return newRoster(os.NewFile(uintptr(fd), "roster"))
}

func newRoster(file *os.File) *Roster {
	return &Roster{file: file, tasks: map[string]process.Sessions{}}
}

// Add records a command that has just started in a session of its own.
func (r *Roster) Add(mark string, pid int) {
	r.change(func() { r.tasks[mark] = process.Sessions{pid: math.MaxUint64} })
}

// Remove forgets a task whose processes have ended.
func (r *Roster) Remove(mark string) { r.change(func() { delete(r.tasks, mark) }) }

// Follow records the sessions that the tasks have begun.
func (r *Roster) Follow() {
	r.change(func() {
		if procs, err := process.List(); err == nil {
			for mark, sessions := range r.tasks {
				r.tasks[mark], _ = sessions.Follow(procs)
			}
		}
	})
}

// Members returns those of the processes that are in the sessions of a task.
func (r *Roster) Members(mark string, procs []process.Info) []process.Info {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	now, members := r.tasks[mark].Follow(procs)
	maps.Copy(r.tasks[mark], now) // the caller may kill the parents by which they were found
	return members
}

func (r *Roster) change(apply func()) {
	if r == nil {
		return
	}
	r.writing.Lock()
	defer r.writing.Unlock()
	r.mu.Lock()
	apply()
	text, _ := json.Marshal(r.tasks) // cannot fail: it has only strings and numbers
	r.mu.Unlock()
	if string(text) == r.written {
		return
	}
	if _, err := r.file.WriteAt(text, 0); err == nil { // after an error, the next change tries again
		r.written = string(text)
	}
}

// load reads the first value in the file. The rest of an earlier, longer one may follow it.
func (r *Roster) load() {
	_ = json.NewDecoder(io.NewSectionReader(r.file, 0, math.MaxInt64)).Decode(&r.tasks) // the file is empty if no task has run
}

// killAll kills the processes that have the session or the mark of a task, and reports whether there were any.
func (r *Roster) killAll() (more bool) {
	procs, err := process.List()
	if err != nil {
		return true
	}
	var killed []int
	for mark := range r.tasks {
		killed = append(killed, process.KillAll(r.Members(mark, procs))...)
	}
	for mark := range r.tasks { // reading every environment is slow, so it comes last
		marked := slices.DeleteFunc(slices.Clone(procs), func(p process.Info) bool { return !process.HasMark(p.PID, mark) })
		killed = append(killed, process.KillAll(marked)...)
	}
	return len(killed) > 0
}
