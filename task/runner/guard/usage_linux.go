package guard

import (
	"slices"
	"sync/atomic"
	"syscall"

	"lanjobs/task/runner/cgroup"
	"lanjobs/task/runner/process"
)

// useOf returns what some processes use now.
func useOf(pids []int) process.Use { return process.UseOf(pids) }

// pids returns the processes that do the work of a running attempt. Without a control group, it misses those that have lost their parent.
func (a *attempt) pids() []int {
	switch {
	case a.launch.Container != nil:
		return process.Descendants(a.launch.Container.Pid)
	case a.group != nil:
		return a.group.Pids()
	}
	return append([]int{a.pid}, process.Descendants(a.pid)...)
}

// processGroups returns the groups that an attempt's pids have created. It leaves out that of a container's process 1, which may be the
// runtime's, and those of shared agents. ofAgents are the groups in which only such agents run.
func (a *attempt) processGroups(pids []int) (groups, ofAgents []int) {
	foreign := 0
	if c := a.launch.Container; c != nil {
		foreign, _ = syscall.Getpgid(c.Pid) // if it has ended, there are no other processes
	}
	for _, pid := range pids {
		group, err := syscall.Getpgid(pid)
		if err == nil && group != foreign && group != a.pid {
			groups = append(groups, group)
		}
	}
	if len(groups) == 0 { // the usual case, which needs no reading of the processes
		return nil, nil
	}
	own, agents := a.splitAgents(pids)
	groups = without(groups, groupsOf(agents))
	slices.Sort(groups)
	return slices.Compact(groups), without(groupsOf(agents), groupsOf(own))
}

// splitAgents parts the attempt's processes into its own and those that other tasks may be using. It returns none for a container.
func (a *attempt) splitAgents(pids []int) (own, agents []process.Info) {
	if a.launch.Container != nil {
		return nil, nil
	}
	return process.SplitAgents(readAll(pids), a.pid)
}

// readAll returns those of some processes that have not ended.
func readAll(pids []int) (procs []process.Info) {
	for _, pid := range pids {
		if p, runs := process.Read(pid); runs {
			procs = append(procs, p)
		}
	}
	return procs
}

// groupMembers returns the processes in the attempt's control group.
func (a *attempt) groupMembers() []int {
	if a.group == nil {
		return nil
	}
	return a.group.Pids()
}

// killGroup kills the processes in the attempt's control group, apart from shared agents.
func (a *attempt) killGroup() {
	if a.group == nil {
		return
	}
	_, agents := a.splitAgents(a.pids())
	for _, agent := range agents {
		cgroup.Evict(agent.PID)
	}
	a.group.Kill()
}

// totalUse returns what the system has counted for all processes of an ended attempt, and reports whether it has such a count.
func (a *attempt) totalUse() (process.Use, bool) {
	cpu, ok := a.group.TakeCPU()
	return process.Use{CPU: cpu}, ok
}

// inheritedPeak is the peak memory of the guard when it was last read, and some more, because the kernel's counts are approximate.
var inheritedPeak atomic.Int64

// peakOf returns the peak memory of an ended command in bytes, or 0 if it is unknown. A command shares the guard's memory until its exec,
// so Linux reports at least the guard's peak for it.
func peakOf(r *syscall.Rusage) int64 {
	peak := int64(r.Maxrss) << 10
	if peak > inheritedPeak.Load() {
		inheritedPeak.Store(process.OwnPeak() * 5 / 4)
	}
	if peak <= inheritedPeak.Load() {
		return 0
	}
	return peak
}
