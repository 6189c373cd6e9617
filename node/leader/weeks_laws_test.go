package leader

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// busyLaw is a rule about who goes next.
type busyLaw string

const (
	lawPriority      busyLaw = "a higher priority goes first"
	lawKeepsSlot     busyLaw = "an ending task gives its place to no lower priority"
	lawNoIdleSlot    busyLaw = "no slot stays free while a task fits"
	lawCleanupFirst  busyLaw = "a cleanup with undoes goes first"
	lawCleanupInLock busyLaw = "a cleanup passes no job that has begun in its lock"
	lawTurns         busyLaw = "people take turns"
	lawTurnsForGPUs  busyLaw = "people take turns for GPUs"
	lawTurnsByGPU    busyLaw = "people take turns if only one needs a GPU"
	lawTurnsByLock   busyLaw = "people take turns beside a lock"
	lawOldestFirst   busyLaw = "the oldest job of a person or of a lock goes first"
)

const cleanupRank = 101

// rank returns the priority that a stage can claim.
func (o *oracle) rank(s seenStage) int {
	if s.undoes() && !o.heldBack[s.job.ID] {
		return cleanupRank
	}
	return s.job.Priority
}

// noteHeldBack notes the backups whose cleanup keeps the priority of its job, because it could undo what another job relies on.
func (o *oracle) noteHeldBack() {
	var begun []*fsm.Job
	for j := range o.state.Jobs.Each {
		if j.State == task.JobRunning {
			begun = append(begun, j)
		}
	}
	for _, j := range begun {
		cleanup := seenStage{j, len(j.Stages) - 1}
		if cleanup.undoes() && slices.ContainsFunc(begun, cleanup.mayYieldTo) {
			o.heldBack[j.ID] = true
		}
	}
}

// mayYieldTo reports whether a begun job may be next in the lock of a cleanup, or has stopped the same machine and waits to copy.
func (s seenStage) mayYieldTo(j *fsm.Job) bool {
	if j.ID == s.job.ID || j.Priority < s.job.Priority {
		return false
	}
	alternates := j.Queue() == machineLock && s.job.Queue() == machineLock
	waitsToCopy := j.Spec.Stages[0].Name == "stop" && j.Grantable(0)+j.Grantable(1) > 0
	onSameMachine := j.Shard(0, 0).Node == s.job.Shard(0, 0).Node
	return s.isBehindInLock(j) || alternates || waitsToCopy && onSameMachine
}

func (s seenStage) isBehindInLock(j *fsm.Job) bool {
	isBehind := j.Priority > s.job.Priority || j.Priority == s.job.Priority && j.Seq < s.job.Seq
	return isBehind && s.inLock() && j.Queue() == s.job.Queue()
}

// lawAgainst returns the law by which a rival should have had the place of a grant, or "".
func (o *oracle) lawAgainst(g *seenGrant, rival seenStage, waiting []seenStage) busyLaw {
	hadRoom := g.entry.queueRoom[rival.job.Queue()] > 0 || g.sharesLimit(rival)
	wasReady := g.entry.startable[rival.id()] > 0 && hadRoom
	wasIdle := wasReady && g.entry.running[rival.job.ID] == 0 && rival.job.Active() == 0
	switch {
	case g.undoes():
		isInItsWork := rival.job.State == task.JobRunning && !rival.undoes()
		if wasIdle && isInItsWork && g.isBehindInLock(rival.job) {
			return lawCleanupInLock
		}
	case o.rank(rival) > g.job.Priority:
		return o.lawOfRank(g, rival, wasReady)
	case o.rank(rival) == g.job.Priority && wasIdle && g.wasIdle:
		law := o.lawOfTurns(g, rival, waiting)
		if law != "" && !o.isBehindGPUTask(g, rival, waiting) {
			return law
		}
	}
	return ""
}

// lawOfRank judges a grant whose rival has a higher rank.
func (o *oracle) lawOfRank(g *seenGrant, rival seenStage, wasReady bool) busyLaw {
	switch {
	case !wasReady && !o.tookPlaceOf(g, rival):
		return ""
	case o.rank(rival) == cleanupRank:
		return lawCleanupFirst
	case wasReady:
		return lawPriority
	}
	return lawKeepsSlot
}

// tookPlaceOf reports whether a grant has taken what a task of the rival's job or queue gave back in the same entry.
func (o *oracle) tookPlaceOf(g *seenGrant, rival seenStage) bool {
	cameLater := func(other *seenGrant) bool { return other.node == g.node && other.entry.index > g.entry.index }
	leftNoSlot := o.isFull(g.node) && !slices.ContainsFunc(o.grants, cameLater)
	hadPlaceInQueue := g.job.Queue() == queueOfTwo && g.entry.queueRoom[queueOfTwo] >= 0 // without the tasks that end
	owed := 0
	for _, t := range g.entry.ended {
		waitedInQueue := t.sharesLimit(rival) && g.entry.startable[rival.id()] > 0
		heldItUp := t.job.ID == rival.job.ID || waitedInQueue
		bothUseGPUs := t.milliGPU() > 0 && g.milliGPU() > 0
		isSamePlace := leftNoSlot || bothUseGPUs || g.sharesLimit(t.seenStage) && !hadPlaceInQueue
		if t.node == g.node && heldItUp && isSamePlace {
			owed++
		}
	}
	for _, other := range o.grants {
		if other.node == g.node && (other.undoes() || other.job.Priority >= o.rank(rival)) {
			owed--
		}
	}
	return owed > 0
}

// lawOfTurns judges a grant whose rival has the same priority, if neither job ran anything.
func (o *oracle) lawOfTurns(g *seenGrant, rival seenStage, waiting []seenStage) busyLaw {
	inSameLock := g.inLock() && g.sharesLimit(rival)
	anyGPU := g.milliGPU()+rival.milliGPU() > 0
	bothGPUs := g.milliGPU() > 0 && rival.milliGPU() > 0
	waitsForLock := slices.ContainsFunc(waiting, func(s seenStage) bool { return rival.isBehindInLock(s.job) })
	hasWaitedForLock := slices.ContainsFunc(o.grants, func(other *seenGrant) bool { return other.fence > g.fence && rival.isBehindInLock(other.job) })
	// The entry that ends a task of a higher rank keeps its place in the machine's lock.
	lockIsKept := slices.ContainsFunc(g.entry.ended, func(t seenTask) bool {
		mayRankHigher := t.job.Priority > rival.job.Priority || t.job.Spec.Stages[0].Name == "stop"
		return t.node == g.node && t.inLock() && t.sharesLimit(rival) && mayRankHigher
	})
	switch {
	case (waitsForLock || hasWaitedForLock || lockIsKept) && !inSameLock:
		return ""
	case inSameLock || g.person() == rival.person():
		// The line for GPUs goes by how long a stage has waited. TestOrderOfStartsStays has that order.
		if rival.job.Seq < g.job.Seq && !anyGPU && !g.entry.mayRest[rival.job.ID] {
			return lawOldestFirst
		}
		return ""
	case o.servedBy[turnKey{g.node, rival.person(), g.job.Priority, bothGPUs}] >= g.served[turnKey{g.node, g.person(), g.job.Priority, bothGPUs}]:
		return ""
	case bothGPUs && o.keepsOtherGPU(g, rival, waiting):
		return ""
	case bothGPUs:
		return lawTurnsForGPUs
	case anyGPU:
		return lawTurnsByGPU
	case g.inLock() || rival.inLock():
		return lawTurnsByLock
	}
	return lawTurns
}

// keepsOtherGPU reports whether a machine with several GPUs keeps one for a larger task of the rival's person. That is the person's turn:
// if their small tasks used it up, the large one would lose its GPU again and again.
func (o *oracle) keepsOtherGPU(g *seenGrant, rival seenStage, waiting []seenStage) bool {
	hasSeveral := len(o.state.Nodes.Get(g.node).Info.GPUs) > 1
	return hasSeveral && slices.ContainsFunc(waiting, func(s seenStage) bool {
		hasSameTurn := s.person() == rival.person() && s.job.Priority == rival.job.Priority
		return hasSameTurn && s.milliGPU() > rival.milliGPU() && !o.fits(s, g.seenTask)
	})
}

// isBehindGPUTask reports whether a third stage, which needs a GPU, goes before the rival. The grant is then judged against that stage.
// Slots and GPUs have their own turns, so each of three stages can be behind another.
func (o *oracle) isBehindGPUTask(g *seenGrant, rival seenStage, waiting []seenStage) bool {
	if g.inLock() && g.sharesLimit(rival) {
		return false
	}
	forGPU := rival.milliGPU() > 0
	return slices.ContainsFunc(o.idleThatFit(g, waiting), func(s seenStage) bool {
		competes := s.milliGPU() > 0 && s.job.ID != rival.job.ID && s.job.Priority == rival.job.Priority
		switch {
		case !competes:
			return false
		case s.person() == rival.person():
			return !forGPU
		case s.inLock() && s.sharesLimit(rival):
			return true
		}
		served := g.served[turnKey{g.node, s.person(), g.job.Priority, forGPU}]
		return served <= g.served[turnKey{g.node, rival.person(), g.job.Priority, forGPU}]
	})
}

// idleThatFit returns the stages that ran nothing and could have had the place of a grant. Some have started elsewhere since.
func (o *oracle) idleThatFit(g *seenGrant, waiting []seenStage) (stages []seenStage) {
	for _, s := range waiting {
		if s.job.Active() == 0 && o.fits(s, g.seenTask) {
			stages = append(stages, s)
		}
	}
	for _, later := range o.grants {
		wasWaiting := later.fence > g.fence && later.wasIdle && g.entry.startable[later.id()] > 0
		if wasWaiting && o.fits(later.seenStage, g.seenTask, later.seenTask) {
			stages = append(stages, later.seenStage)
		}
	}
	return stages
}
