//go:build unix

package watcher

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/task"
	"lanjobs/task/runner/process"
	"lanjobs/task/system/async"
)

// The environment variables that the watcher sets.
const (
	roleVar     = "LANJOBS_WATCHER" // "guard" or "sweep"
	sessionsVar = "LANJOBS_ROSTER"  // the descriptor of the session list's file, if there is one
	groupVar    = "LANJOBS_GROUP"   // the guard's control group
)

// script is the watcher. It gets the guard's command line as variables, which need no quoting and which pkill -f does not see.
// It catches signals instead of ignoring them, because tasks would inherit that.
const script = `trap : HUP INT QUIT TERM; %s || { export "$ROLE=sweep"; exec "$SWEEPER" "$WORD1"; }`

// Ensure makes this process the watcher, which starts the same command line again as its child. It returns only in that child, or with an
// error. The session list is nil if none is needed. dir is a private folder, and group the control group that the guard may create.
func Ensure(dir, group string) (*SessionList, error) {
	if os.Getenv(roleVar) != "" {
		_, err := unix.Setsid() // a kill of the guard's process group must miss the watcher
		return inheritedSessionList(), err
	}
	process.EachInherited(unix.CloseOnExec)
	exe, err := os.Executable()
	if filepath.IsAbs(os.Args[0]) {
		exe, err = os.Args[0], nil
	}
	if err != nil {
		return nil, err
	}
	vars := map[string]string{"ROLE": roleVar, roleVar: "guard", groupVar: group, sessionsVar: "", "SWEEPER": keepProgram(exe)}
	if adoptOrphans() != nil {
		fd, err := namelessFile(dir)
		if err != nil {
			return nil, err
		}
		vars[sessionsVar] = strconv.Itoa(fd)
	}
	var words []string
	for i, word := range append([]string{exe}, os.Args[1:]...) {
		name := "WORD" + strconv.Itoa(i)
		vars[name] = word
		words = append(words, `"$`+name+`"`)
	}
	for name, value := range vars {
		err = errors.Join(err, os.Setenv(name, value))
	}
	if err := errors.Join(err, os.Chdir("/")); err != nil {
		return nil, err
	}
	return nil, syscall.Exec("/bin/sh", []string{"sh", "-c", fmt.Sprintf(script, strings.Join(words, " ")), "task-watcher"}, os.Environ())
}

// namelessFile returns the descriptor of a new file that other programs inherit, and that disappears with the last of them.
func namelessFile(dir string) (int, error) {
	f, err := os.CreateTemp(dir, "roster")
	if err != nil {
		return 0, err
	}
	defer f.Close()
	if err := os.Remove(f.Name()); err != nil {
		return 0, err
	}
	return unix.Dup(int(f.Fd()))
}

// MustSweep reports whether this process is a watcher whose guard has died.
func MustSweep() bool { return os.Getenv(roleVar) == "sweep" }

// Sweep kills the processes of the dead guard's tasks, until none is left.
func Sweep(clock task.Clock) {
	killSome := killDescendants
	if sessions := inheritedSessionList(); sessions != nil {
		sessions.load()
		killSome = sessions.killAll
	}
	killGroup(os.Getenv(groupVar))
	for wait := (async.Backoff{First: time.Millisecond, Limit: time.Second}); killSome(); {
		<-clock.After(wait.Next())
	}
}

// killDescendants kills all that descends from this process, and reports whether it still has children.
func killDescendants() (more bool) {
	procs, _ := process.List() // after an error, the next round tries again
	process.KillAll(process.Find(procs, process.Query{Guard: os.Getpid(), Marked: func(int) bool { return true }}))
	children, _ := process.Orphans()
	for _, pid := range children { // List leaves out a process whose first thread has ended
		_ = unix.Kill(pid, unix.SIGKILL)
	}
	for {
		if pid, err := unix.Wait4(-1, nil, unix.WNOHANG, nil); pid <= 0 {
			return !errors.Is(err, unix.ECHILD)
		}
	}
}
