package process

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// This file does what LowerPriority cannot do at the start of a command.
//
// Many kernels give each session an autogroup, and share a CPU equally between autogroups. A process's nice value then counts only within
// its session, and each task has a session of its own. So the autogroup needs the nice value too. Unlike that of a process, every user may
// take it back (proc_sched_autogroup_set_nice in Linux's kernel/sched/autogroup.c).

// AutogroupPause is how long the kernel refuses to change any autogroup after it has changed one, except for root.
const AutogroupPause = 100 * time.Millisecond

// ErrTooSoon means that some autogroups are unchanged, and that the call should be repeated after AutogroupPause.
var ErrTooSoon = errors.New("the kernel has just changed another autogroup")

// LowerAutogroups gives the sessions of a task's processes the priority of tasks. It leaves out those that have chosen a priority.
func LowerAutogroups(procs []Info) error { return changeAutogroups(procs, 0, taskNice) }

// RestoreAutogroups undoes LowerAutogroups.
func RestoreAutogroups(procs []Info) error { return changeAutogroups(procs, taskNice, 0) }

// changeAutogroups returns nil or ErrTooSoon. It ignores other errors: a process may have ended, or belong to another user.
func changeAutogroups(procs []Info, from, to int) error {
	own, err := readAutogroup("/proc/self/autogroup")
	if err != nil { // the kernel has no autogroups
		return nil
	}
	for _, members := range ownSessions(procs) {
		for _, pid := range members { // any one will do, but a setuid program refuses
			err := changeAutogroup(pid, own, from, to)
			if errors.Is(err, unix.EAGAIN) {
				return ErrTooSoon
			}
			if err == nil {
				break
			}
		}
	}
	return nil
}

// ownSessions returns the pids of a task's processes by session. It leaves out a session that another process leads, such as a node, the
// shell of a terminal, or the runtime of a container.
func ownSessions(procs []Info) map[int][]int {
	sessions := map[int][]int{}
	for _, p := range procs {
		sessions[p.SID] = append(sessions[p.SID], p.PID)
	}
	for leader, members := range sessions {
		isHidden := leader == 0 // it is outside this namespace of pids
		if isHidden || !slices.Contains(members, leader) && !IsZombie(leader) {
			delete(sessions, leader)
		}
	}
	return sessions
}

// changeAutogroup changes the nice value of a process's autogroup, unless that is the caller's own.
func changeAutogroup(pid int, own autogroup, from, to int) error {
	file, err := os.OpenFile("/proc/"+strconv.Itoa(pid)+"/autogroup", os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	group, err := parseAutogroup(file)
	if err != nil {
		return err
	}
	if group.name == own.name || group.nice != from {
		return nil
	}
	_, err = unix.Write(int(file.Fd()), []byte(strconv.Itoa(to))) // file.Write would wait in vain after EAGAIN
	return err
}

type autogroup struct {
	name string
	nice int
}

func readAutogroup(path string) (autogroup, error) {
	file, err := os.Open(path)
	if err != nil {
		return autogroup{}, err
	}
	defer file.Close()
	return parseAutogroup(file)
}

// parseAutogroup reads a text such as "/autogroup-25 nice 0".
func parseAutogroup(r io.Reader) (group autogroup, err error) {
	text, err := io.ReadAll(r)
	if err != nil || len(text) == 0 { // a process in the first session of the machine has none
		return group, err
	}
	_, err = fmt.Sscanf(string(text), "%s nice %d", &group.name, &group.nice)
	return group, err
}

// LowerEscaped lowers the threads that LowerPriority has missed, because their process had already left the command's group, as timeout
// does. It reports whether there were any: they may have started others meanwhile. A process in that group was lowered with it, so a higher
// priority there is the choice of a task of root.
func LowerEscaped(procs []Info, group int) (found bool) {
	inherited, err := niceOf(0)
	if err != nil {
		return false
	}
	for _, p := range procs {
		if p.pgrp == group {
			continue
		}
		threads, _ := os.ReadDir("/proc/" + strconv.Itoa(p.PID) + "/task") // none if the process has ended
		for _, thread := range threads {
			id, _ := strconv.Atoi(thread.Name())
			nice, err := niceOf(id)
			hasEscaped := err == nil && inherited <= nice && nice < taskNice // a task of root may choose a lower value
			if hasEscaped && unix.Setpriority(unix.PRIO_PROCESS, id, taskNice) == nil {
				found = true
			}
		}
	}
	return found
}
