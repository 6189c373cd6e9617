package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// A machine offers only a share of its cores, so a task that asks for all of them fits nowhere. If no machine offers enough, such a task
// takes all that a machine with enough cores offers. This does not apply where the owner has set --reserve.
// Such a task does not wait for other programs, because no machine is ever quite idle.

// exceedsUsableCPUs reports whether a stage asks for more CPUs than any suitable machine offers to jobs. A machine counts even while it is away. In
// a broadcast no machine can replace another, so the result is true for any request above the default, and givesAllCores judges each machine alone.
func (v *View) exceedsUsableCPUs(queue string, spec *task.StageSpec, f *machineSet) bool {
	if spec.Resources.MilliCPU <= task.DefaultMilliCPU {
		return false
	}
	couldRun := func(n *fsm.Node) bool {
		if n.Gone != "" || n.Info.CPUs*1000 < spec.Resources.MilliCPU {
			return false
		}
		var m member
		v.initMember(&m, n)
		m.unavailable = ""
		return v.judgeStage(queue, spec, f, &m) == "" && v.Lacks.of(spec, m.id) == nil
	}
	return spec.Broadcast || !slices.ContainsFunc(v.State.Nodes.All(), couldRun)
}

// givesAllCores reports whether an attempt takes all the CPUs that the machine offers, in place of those that it asks for.
func (m *member) givesAllCores(need *claim) bool {
	if !need.mayTakeAllCores || m.info.Reserve != 0 {
		return false
	}
	cores := m.size()[cpu]
	return need.amounts[cpu] >= m.usable(cpu, cores) && need.amounts[cpu] <= cores
}

// asked returns the amounts that must be free on the machine for an attempt.
func (m *member) asked(need *claim) amounts {
	asked := need.amounts
	if m.givesAllCores(need) {
		asked[cpu] = m.usable(cpu, m.size()[cpu])
	}
	return asked
}
