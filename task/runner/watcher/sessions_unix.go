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

// SessionList records the sessions of running tasks on a system without subreapers. It finds their orphans even if the environment is
// hidden, as macOS does for its own programs. It misses a process that begins a session and loses its parent between two calls of Follow.
//
// A nil SessionList is valid, and records nothing.
type SessionList struct {
	writing sync.Mutex // locked before mu, which is never held during a write
	file    *os.File
	written string

	mu    sync.Mutex
	tasks map[string]process.Sessions // by the mark in the task's environment; a later release may read their JSON
}

func inheritedSessionList() *SessionList {
	fd, err := strconv.Atoi(os.Getenv(sessionsVar))
	if err != nil {
		return nil
	}
	unix.CloseOnExec(fd)
	return newSessionList(os.NewFile(uintptr(fd), "sessions"))
}

func newSessionList(file *os.File) *SessionList {
	return &SessionList{file: file, tasks: map[string]process.Sessions{}}
}

// Add records a command that has just started in a session of its own.
func (l *SessionList) Add(mark string, pid int) {
	l.change(func() { l.tasks[mark] = process.Sessions{pid: math.MaxUint64} })
}

// Remove forgets a task whose processes have ended.
func (l *SessionList) Remove(mark string) { l.change(func() { delete(l.tasks, mark) }) }

// Follow records the sessions that the tasks have begun.
func (l *SessionList) Follow() {
	l.change(func() {
		if procs, err := process.List(); err == nil {
			for mark, sessions := range l.tasks {
				l.tasks[mark], _ = sessions.Follow(procs)
			}
		}
	})
}

// Members returns those of the processes that are in the sessions of a task.
func (l *SessionList) Members(mark string, procs []process.Info) []process.Info {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	now, members := l.tasks[mark].Follow(procs)
	maps.Copy(l.tasks[mark], now) // the caller may kill the parents by which they were found
	return members
}

func (l *SessionList) change(apply func()) {
	if l == nil {
		return
	}
	l.writing.Lock()
	defer l.writing.Unlock()
	l.mu.Lock()
	apply()
	text, _ := json.Marshal(l.tasks) // cannot fail: it has only strings and numbers
	l.mu.Unlock()
	if string(text) == l.written {
		return
	}
	if _, err := l.file.WriteAt(text, 0); err == nil { // after an error, the next change tries again
		l.written = string(text)
	}
}

// load reads the first value in the file. The rest of an earlier, longer one may follow it.
func (l *SessionList) load() {
	_ = json.NewDecoder(io.NewSectionReader(l.file, 0, math.MaxInt64)).Decode(&l.tasks) // the file is empty if no task has run
}

// killAll kills the processes that have the session or the mark of a task, and reports whether there were any.
func (l *SessionList) killAll() (more bool) {
	procs, err := process.List()
	if err != nil {
		return true
	}
	var killed []int
	for mark := range l.tasks {
		killed = append(killed, process.KillAll(l.Members(mark, procs))...)
	}
	for mark := range l.tasks { // reading every environment is slow, so it comes last
		marked := slices.DeleteFunc(slices.Clone(procs), func(p process.Info) bool { return !process.HasMark(p.PID, mark) })
		killed = append(killed, process.KillAll(marked)...)
	}
	return len(killed) > 0
}
