package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/spec/shell"
)

// This file is the first step of placement: which machines may run a shard? It uses no estimate of speed.

// candidate is a machine that meets the requirements of a stage.
type candidate struct {
	*member
	prefers float64 // how many conditions of placement.prefer the machine meets
	last    bool    // the machine leads the cluster, and so comes after all equally good choices
	// onBattery means that it comes after the machines on mains (battery.go). It is false where each shard has a fixed machine.
	onBattery bool
}

// machineSet is the set of machines that meet a stage's requirements, whether or not they are busy, and what one attempt needs of them.
type machineSet struct {
	need       claim
	shell      string      // the shell for which the script was written
	candidates []candidate // the leader's machine is at the end
	// expected has the machines that meet the requirements too, but have not found a new leader yet. A shard may wait for them.
	expected []candidate
	// withFrozen is candidates before the frozen machines were taken out, or nil if none was (frozen.go).
	withFrozen      []candidate
	suitable        []*member // all that meet the requirements, even if they are away
	isExhausted     bool      // this call of Place has found that no machine has capacity for another attempt
	isFullyReserved bool      // this call has found nothing left to reserve either
}

// machinesForShard returns the machines that may run the current shard: the pinned one in a broadcast, a narrowed set for a retry, and else all
// eligible ones.
func (rs *readyStage) machinesForShard(now task.Instant) *machineSet {
	if rs.spec().Broadcast {
		return rs.eligible.excluding(func(node task.NodeID) bool { return node != rs.job.PinnedTo(rs.stage, rs.shard) })
	}
	if history := rs.history(); len(history) > 0 {
		return rs.narrowForRetry(rs.withBestFiles(rs.machinesForRetry()).afterMoves(history, now), history)
	}
	return rs.eligible
}

// requirementsKey is the key of placer.matchCache. Stages that ask for the same share one machineSet.
type requirementsKey struct {
	spec      *task.StageSpec // nil if the other fields say all that the stage asks for
	queue     string
	shell     string // the shell for which the script was written
	resources task.Resources
	require   string
}

// matchingMachines returns the machines that meet the requirements of a stage, without the restrictions of a particular job. The result is cached
// and shared.
func (p *placer) matchingMachines(queue string, spec *task.StageSpec) *machineSet {
	key := requirementsKey{spec: spec, queue: queue}
	if len(spec.Prefer) == 0 && len(spec.MachineNeeds()) == 0 && !spec.Broadcast {
		key = requirementsKey{queue: queue, shell: shell.WrittenFor(spec), resources: spec.Resources}
		for _, r := range spec.Require {
			key.require += r.String() + "\n"
		}
	}
	f := p.matchCache[key]
	if f == nil {
		f = p.newMachineSet(queue, spec, p.members)
		p.matchCache[key] = f
	}
	return f
}

// machinesFor returns the machines that can run a stage of a job now, with their restrictions (trackrecord.go).
func (p *placer) machinesFor(j *fsm.Job, stage int) *machineSet {
	var excluded []*member
	var lastChoice []*member      // those of excluded that the stage may ask in spite of a refusal
	var perMachine []machineLimit // by member.at; nil if no machine has a limit
	for _, m := range p.members {
		exclusion, learned := p.trackRecord(j, stage, m.id).restrictions()
		if exclusion.kind != "" {
			excluded = append(excluded, m)
			p.Memory.noteExclusion(exclusion.until, p.Now)
		}
		if exclusion.mayAsk {
			lastChoice = append(lastChoice, m)
		}
		if limit := m.limitFor(j, stage, &learned); limit != (machineLimit{}) {
			if perMachine == nil {
				perMachine = make([]machineLimit, len(p.State.Nodes.All()))
			}
			perMachine[m.index] = limit
		}
	}
	spec := &j.Spec.Stages[stage]
	f := p.matchingWithout(excluded, j.Queue(), spec)
	hasChoice := len(f.candidates)+len(f.expected) > 0 && !spec.Broadcast // in a broadcast, no machine can stand in for another
	if !hasChoice && len(lastChoice) > 0 {
		f = p.matchingWithout(except(excluded, lastChoice), j.Queue(), spec)
	}
	f = p.withShare(f, j)
	if perMachine == nil {
		return f
	}
	return f.withStageLimit(&stageLimit{stageKey{j.ID, stage}, perMachine})
}

// matchingWithout is like matchingMachines, but leaves out the excluded machines.
func (p *placer) matchingWithout(excluded []*member, queue string, spec *task.StageSpec) *machineSet {
	if len(excluded) == 0 {
		return p.matchingMachines(queue, spec)
	}
	return p.newMachineSet(queue, spec, except(p.members, excluded))
}

// except returns a copy of all without the machines in some.
func except(all, some []*member) []*member {
	return slices.DeleteFunc(slices.Clone(all), func(m *member) bool { return slices.Contains(some, m) })
}

// judgeStage returns why a machine cannot run any shard of a stage, or "" if it can.
func (v *View) judgeStage(queue string, spec *task.StageSpec, f *machineSet, m *member) Kind {
	switch {
	case len(spec.Require) > 0 && len(task.Unmatched(spec.Require, m.info)) > 0:
		return KindRequire
	case slices.Contains(m.info.Refuses, queue):
		return KindRefuses
	case spec.Resources.Cards() > 0 && !spec.Resources.Suits(m.info.Cards()):
		return KindNoGPU
	case (f.need.big > 0 || spec.Resources.Cards() > 0) && m.tooSmall(&f.need).Resource != "":
		return KindTooSmall
	case m.unavailable != "":
		return m.unavailable
	case spec.Image == "" && lacksShell(f.shell, m.info):
		return KindLacks
	}
	return ""
}

// newMachineSet returns the set of those members that can run a stage in a queue. With nil members, it only computes what an attempt needs.
func (v *View) newMachineSet(queue string, spec *task.StageSpec, members []*member) *machineSet {
	f := &machineSet{need: claimOf(spec), shell: shell.WrittenFor(spec), candidates: make([]candidate, 0, len(members))}
	f.suitable = make([]*member, 0, len(members))
	f.need.limits = v.limitsOf(queue, spec)
	f.need.mayTakeAllCores = v.exceedsUsableCPUs(queue, spec, f)
	q := v.State.Queues.Get(queue)
	fixedBalance := q != nil && q.Balance.Fixed()
	candidateOf := func(m *member) candidate {
		return candidate{member: m, prefers: prefers(spec, m), onBattery: m.load.Battery && !spec.Broadcast && !fixedBalance}
	}
	var leader candidate
	for _, m := range members {
		kind := v.judgeStage(queue, spec, f, m)
		if kind == m.unavailable {
			f.suitable = append(f.suitable, m)
		}
		switch {
		case kind == KindUnheard && !m.quiet:
			f.expected = append(f.expected, candidateOf(m))
		case kind != "":
		case m.id == v.Self:
			leader = candidateOf(m)
		default:
			f.candidates = append(f.candidates, candidateOf(m))
		}
	}
	if leader.member != nil {
		preferred := slices.ContainsFunc(f.candidates, func(m candidate) bool { return leader.prefers > m.prefers })
		leader.last = !spec.Broadcast && (!preferred || fixedBalance)
		f.candidates = append(f.candidates, leader)
	}
	if !spec.Broadcast {
		f.setFrozenAside()
	}
	return f
}

// prefers returns how many conditions of placement.prefer a machine meets.
func prefers(spec *task.StageSpec, m *member) float64 {
	return float64(len(spec.Prefer) - len(task.Unmatched(spec.Prefer, m.info)))
}

// excluding returns a new set without the machines for which excluded returns true.
func (f *machineSet) excluding(excluded func(task.NodeID) bool) *machineSet {
	keep := func(machines []candidate) []candidate {
		return slices.DeleteFunc(slices.Clone(machines), func(m candidate) bool { return excluded(m.id) })
	}
	return &machineSet{need: f.need, candidates: keep(f.candidates), expected: keep(f.expected)}
}

// has reports whether a machine is one of the set.
func (f *machineSet) has(m *member) bool {
	is := func(c candidate) bool { return c.member == m }
	return slices.ContainsFunc(f.candidates, is) || slices.ContainsFunc(f.expected, is)
}

// full reports whether no machine has the capacity for one more attempt. Machines that have stopped asking for work count as full.
func (f *machineSet) full() bool {
	return !slices.ContainsFunc(f.candidates, func(m candidate) bool { return m.asksSoon(&f.need) })
}

// asksSoon reports whether a machine has the capacity for one more attempt, and asks for work now or in a moment. A slot that is withheld for the
// next call does not count: it may go to other work, while a lower priority takes the slot that the attempt has left free.
func (m *member) asksSoon(need *claim) bool {
	isKept := !need.noSlot && m.slotsUsed+m.withheld >= m.info.Slots
	return !m.quiet && !isKept && !m.isFull(need) && m.hasResources(need)
}

// isKnownFull reports whether this call of Place has already found that no stage with these requirements can start. It is false while frozen
// machines are set aside, because one may still replace a machine that a job must avoid.
func (f *machineSet) isKnownFull() bool { return f.isExhausted && f.withFrozen == nil }

// anyCapacity reports whether some machine can take one more attempt now.
func (f *machineSet) anyCapacity() bool {
	return slices.ContainsFunc(f.candidates, func(m candidate) bool { return m.hasCapacity(&f.need) })
}
