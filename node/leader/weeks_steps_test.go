package leader

import (
	"fmt"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
)

// This file asserts the law "people take turns". It follows each call of the planner step by step, with its own account of room and turns,
// and compares each step with all stages that wait.
//
// The law is about stages that can start. Three things that decide this have other laws, and are not modelled here: the room that an ending
// task keeps for a higher rank, the machines that a retry avoids, and the CPUs and memory that a hold leaves unused. Where one of them
// applies, a stage only may start, and the oracle demands nothing for it.

// seenPass is one call of the planner.
type seenPass struct {
	*oracle
	view    *plan.View
	stages  []*passStage
	rooms   map[task.NodeID]*seenRoom
	ending  []seenTask
	failing map[task.NodeID]bool // the entry reports a failure there
	running map[task.JobID]int
	vacant  map[string]int // by queue
	held    []seenHold
}

// passStage is a stage that was ready when the call began.
type passStage struct {
	seenStage
	left      int
	running   int
	isLarge   bool
	goesByAge bool
	turnQueue string // the queue whose starts count for its turn; "" for all
	hasHeld   bool
}

type seenHold struct {
	seenStage
	node  task.NodeID
	cards []int
	rank  int
	idle  bool
}

// watch is called for each step of the planner.
func (o *oracle) watch(v *plan.View, step plan.Step) {
	if o.pass == nil || o.pass.view != v {
		o.pass = o.beginPass(v)
	}
	p := o.pass
	at := slices.IndexFunc(p.stages, func(s *passStage) bool { return s.job == step.Job && s.stage == step.Stage })
	s := &passStage{seenStage: seenStage{step.Job, step.Stage}} // a job of the same entry gets what all others have left
	if at >= 0 {
		s = p.stages[at]
	}
	if at >= 0 && !step.IsCleanup {
		p.judgeStep(s, step)
	}
	if step.IsReservation {
		p.noteHold(s, step)
	} else {
		p.noteStart(s, step)
	}
}

func (o *oracle) beginPass(v *plan.View) *seenPass {
	p := &seenPass{oracle: o, view: v, rooms: map[task.NodeID]*seenRoom{}, failing: map[task.NodeID]bool{}}
	entry := o.beforeEntry(&fsm.Entry{Commands: v.Before})
	p.ending = entry.ended
	p.running = entry.running
	p.vacant = entry.queueRoom
	o.turns.noteEnds(entry, v.Now)
	for _, command := range v.Before {
		if report, ok := command.(*fsm.Report); ok {
			hasFailed := slices.ContainsFunc(report.Ended, func(r task.Report) bool { return r.Outcome.ExitCode != 0 })
			p.failing[report.Node] = p.failing[report.Node] || hasFailed
		}
	}
	for _, n := range o.state.Nodes.All() {
		ends := func(l *fsm.Lease) bool { return slices.Contains(p.ending, o.taskOf(l)) }
		room := o.roomOn(n.Info.ID, ends)
		for _, t := range p.ending { // CPUs and memory are free only after the entry
			if t.node == n.Info.ID {
				room.book(t.seenStage)
			}
		}
		p.rooms[n.Info.ID] = room
	}
	waiting := o.waiting()
	for _, s := range waiting {
		p.stages = append(p.stages, p.describe(s, waiting))
	}
	return p
}

func (p *seenPass) describe(s seenStage, waiting []seenStage) *passStage {
	own := &passStage{seenStage: s, left: s.job.Grantable(s.stage), running: s.job.Stages[s.stage].Active()}
	machines := p.availableFor(s)
	hasPlainMachine := slices.ContainsFunc(machines, func(node task.NodeID) bool { return !p.rooms[node].hasBig })
	own.isLarge = len(machines) > 0 && (s.kind() > 0 || !hasPlainMachine)
	isBeside := func(other seenStage) bool { return other.sharesLimit(s) && other.job.Priority == s.job.Priority }
	isOfColleague := func(other seenStage) bool { return isBeside(other) && other.person() != s.person() }
	if s.inLock() {
		own.goesByAge = true
	} else if slices.ContainsFunc(waiting, isOfColleague) {
		own.turnQueue = s.job.Queue()
	}
	return own
}

func (p *seenPass) availableFor(s seenStage) (machines []task.NodeID) {
	for _, n := range p.state.Nodes.All() {
		if n.Online && !n.Asleep() && p.view.Nodes[n.Info.ID].Heard && s.suits(&n.Info) {
			machines = append(machines, n.Info.ID)
		}
	}
	return machines
}

func (p *seenPass) noteHold(s *passStage, step plan.Step) {
	h := seenHold{seenStage: s.seenStage, node: step.Node, cards: step.Cards, rank: s.job.Priority, idle: s.running == 0}
	if step.IsCleanup {
		h.rank = cleanupRank
	}
	s.hasHeld = true
	p.held = append(p.held, h)
	p.holds = append(p.holds, h)
}

func (p *seenPass) noteStart(s *passStage, step plan.Step) {
	if !step.IsCleanup {
		kept := map[stageID]int{}
		for _, other := range p.stages {
			if other.hasHeld && other.running == 0 && other.player() == s.player() {
				kept[other.id()] = p.turnOf(other)
			}
		}
		p.turns.kept[s.player()] = kept
	}
	p.turns.noteStart(s.seenStage, step.Node)
	p.turns.ran[s.id()] = p.view.Now + 1
	p.rooms[step.Node].start(s.seenStage, step.Cards)
	p.running[s.job.ID]++
	p.vacant[s.job.Queue()]--
	s.running++
	s.left--
}

func (p *seenPass) turnOf(s *passStage) (latest int) {
	if kept, isKept := p.turns.kept[s.player()][s.id()]; isKept {
		return kept
	}
	for node, room := range p.rooms {
		if s.suits(room.info) {
			latest = max(latest, p.turns.started[turnCell{s.player(), node, s.kind(), s.turnQueue}])
		}
	}
	return latest
}

// orderKey has the numbers by which stages are sorted: running tasks, turn, size, since, rest, age and stage.
type orderKey [7]int64

// ownKey sorts the stages of one person or lock.
func (p *seenPass) ownKey(s *passStage) orderKey {
	const small = 1
	key := orderKey{int64(p.running[s.job.ID]), 0, small, 0, 0, int64(s.job.Seq), int64(s.stage)}
	switch {
	case s.goesByAge:
	case s.isLarge && s.running == 0:
		key[0] = 0
		key[2] = 0
		key[3] = int64(max(s.job.Stages[s.stage].Opened, p.turns.ran[s.id()]))
	case key[0] == 0 && p.turns.rests(s.seenStage):
		key[4] = 1
	}
	return key
}

// sharedKey sorts the stages of different people.
func (p *seenPass) sharedKey(s *passStage) orderKey {
	key := p.ownKey(s)
	if key[0] == 0 {
		key[1] = int64(p.turnOf(s))
	}
	return key
}

func (a orderKey) compare(b orderKey) int { return slices.Compare(a[:], b[:]) }

// judgeStep checks that no stage of the same priority should have been next.
func (p *seenPass) judgeStep(g *passStage, step plan.Step) {
	all := slices.DeleteFunc(slices.Clone(p.stages), func(s *passStage) bool {
		return s.job.Priority != g.job.Priority || s.left == 0 || s.hasHeld || p.vacant[s.job.Queue()] <= 0
	})
	slices.SortFunc(all, func(a, b *passStage) int { return p.ownKey(a).compare(p.ownKey(b)) })
	blame := func(law busyLaw, s *passStage) {
		if step.IsReservation || !p.canStart(s) {
			law = lawHolds
		}
		p.broken[law] = append(p.broken[law], fmt.Sprintf("entry %d, which ends %v: %v %v is next on %s (hold: %v), and not %v %v; holds: %v",
			p.state.Index+1, p.ending, g, p.sharedKey(g), step.Node, step.IsReservation, s, p.sharedKey(s), p.held))
	}
	if step.IsReservation && (!g.isLarge || p.canStart(g)) {
		blame(lawHolds, g)
	}
	claim := p.claimOf(g, step, all)
	isSettled := map[string]bool{}
	for i, s := range all {
		isInSameLock := s.inLock() && s.sharesLimit(g.seenStage)
		switch {
		case s == g:
		case s.person() == g.person() || isInSameLock:
			isBefore := p.ownKey(s).compare(p.ownKey(g)) < 0
			if isBefore && (isInSameLock || p.isOffered(s, all[:i])) && p.isDue(s) {
				blame(lawOwnOrder, s)
			}
			isSettled[s.person()] = isSettled[s.person()] || p.mayStart(s)
		case isSettled[s.person()]:
		case p.isOffered(s, all[:i]) && p.isDue(s) && p.sharedKey(s).compare(claim) < 0:
			blame(lawTurns, s)
			isSettled[s.person()] = true
		case p.mayStart(s):
			isSettled[s.person()] = p.sharedKey(s).compare(claim) > 0
			if !step.IsReservation && p.isOffered(s, all[:i]) && p.canStart(s) && p.isInSight(s) {
				p.countPass(g, step.Node, s)
			}
		}
	}
}

// claimOf returns the key with which a step goes before other people. A hold also has that of the later stages of its person, up to the first
// that can start.
func (p *seenPass) claimOf(g *passStage, step plan.Step, all []*passStage) orderKey {
	claim := p.sharedKey(g)
	for i, s := range all {
		if !step.IsReservation || s.person() != g.person() || p.ownKey(s).compare(p.ownKey(g)) <= 0 {
			continue
		}
		if key := p.sharedKey(s); key.compare(claim) < 0 {
			claim = key
		}
		if p.isOffered(s, all[:i]) && p.canStart(s) && p.isInSight(s) {
			break
		}
	}
	return claim
}

// countPass asserts the bound on how often a stage that can start is passed. A start renews the turn of all stages of its person that could
// have had it, so none of those passes the same stage again. Only a stage that has kept its turn may, once.
func (p *seenPass) countPass(g *passStage, node task.NodeID, passed *passStage) {
	_, hasKeptTurn := p.turns.kept[g.player()][g.id()]
	if hasKeptTurn || p.ownKey(passed)[0] > 0 {
		return
	}
	pass := passing{passed.id(), p.turnOf(passed), turnCell{g.player(), node, g.kind(), g.turnQueue}}
	if p.turns.passes[pass] {
		p.broken[lawFewPasses] = append(p.broken[lawFewPasses], fmt.Sprintf("entry %d: %v passes %v again on %s", p.state.Index+1, g, passed, node))
	}
	p.turns.passes[pass] = true
}

// isOffered reports whether a stage is outside the locks, or at the front of its own.
func (p *seenPass) isOffered(s *passStage, before []*passStage) bool {
	return !s.inLock() || !slices.ContainsFunc(before, func(other *passStage) bool {
		return other.sharesLimit(s.seenStage) && (other.isLarge || p.mayStart(other))
	})
}

// isDue reports whether a stage starts or holds room when it is next.
func (p *seenPass) isDue(s *passStage) bool { return (p.canStart(s) || p.canHold(s)) && p.isInSight(s) }

// isInSight reports whether a stage is among the oldest of its person or lock, for which the law holds. Further back, only age counts.
func (p *seenPass) isInSight(s *passStage) bool {
	const lookahead = 64
	older := 0
	for _, other := range p.stages {
		isInLine := other.sharesLimit(s.seenStage) && s.inLock() || other.person() == s.person() && !s.inLock() && !other.inLock()
		isAsLarge := (other.kind() > 0) == (s.kind() > 0)
		if isInLine && isAsLarge && other.job.Priority == s.job.Priority && other.job.Seq < s.job.Seq {
			older++
		}
	}
	return older < lookahead
}

// binding returns the holds that a stage must respect.
func (p *seenPass) binding(s *passStage) []seenHold {
	return slices.DeleteFunc(slices.Clone(p.held), func(h seenHold) bool { return h.rank == s.job.Priority && !h.idle })
}

// fitsOn reports whether a stage has room on a machine, beside the GPUs and vacancies that are held. isClear means that the held CPUs and
// memory are not in its way either.
func (p *seenPass) fitsOn(s *passStage, node task.NodeID) (fits, isClear bool) {
	room := p.rooms[node].clone()
	vacant := p.vacant[s.job.Queue()]
	q := p.state.Queues.Get(s.job.Queue())
	var here []seenHold
	for _, h := range p.binding(s) {
		if h.idle && h.sharesLimit(s.seenStage) {
			vacant--
		}
		if h.idle && h.node == node {
			room.inQueue[h.job.Queue()]++
		}
		if h.node == node {
			room.bookCards(h.seenStage, h.cards)
			here = append(here, h)
		}
	}
	fits = vacant > 0 && room.takes(s.seenStage, q)
	for _, h := range here {
		room.book(h.seenStage)
	}
	hasSpareCores := len(here) == 0 || room.milliCPU+s.spec().Resources.Booked().MilliCPU <= simCores*1000*4/5
	return fits, fits && hasSpareCores && room.takes(s.seenStage, q)
}

func (p *seenPass) mayStart(s *passStage) bool {
	return slices.ContainsFunc(p.availableFor(s.seenStage), func(node task.NodeID) bool {
		fits, _ := p.fitsOn(s, node)
		return fits
	})
}

// canStart reports whether a machine is sure to take the stage. The leader's own machine waits while another is about to ask for work.
func (p *seenPass) canStart(s *passStage) bool {
	machines := p.availableFor(s.seenStage)
	isAboutToAsk := func(node task.NodeID) bool {
		room := p.rooms[node]
		return !p.isOpen(node, s) && !p.view.Nodes[node].Quiet && room.slots < room.info.Slots
	}
	return slices.ContainsFunc(machines, func(node task.NodeID) bool {
		_, isClear := p.fitsOn(s, node)
		comesLast := node == p.view.Self && slices.ContainsFunc(machines, isAboutToAsk)
		return isClear && p.isOpen(node, s) && !comesLast && !p.mayAvoid(s.seenStage, node)
	})
}

// isOpen reports whether a machine asks for work, and keeps the room of no ending task for a rank above that of a stage.
func (p *seenPass) isOpen(node task.NodeID, s *passStage) bool {
	ranksHigher := func(other seenStage) bool {
		return other.job.Priority > s.job.Priority || other.job.Spec.Stages[0].Name == "stop"
	}
	isKept := func(t seenTask) bool {
		waitsForIt := func(other *passStage) bool {
			return ranksHigher(other.seenStage) && (other.sharesLimit(t.seenStage) || !t.spec().Resources.Ordinary() || p.getsCores(other, node))
		}
		return t.node == node && (ranksHigher(t.seenStage) || slices.ContainsFunc(p.stages, waitsForIt))
	}
	return p.view.Nodes[node].Want > 0 && !p.failing[node] && !slices.ContainsFunc(p.ending, isKept)
}

// getsCores reports whether the tasks that end on a machine give back the CPUs that a holding stage lacks there.
func (p *seenPass) getsCores(s *passStage, node task.NodeID) bool {
	after := p.rooms[node].clone()
	for _, t := range p.ending {
		if t.node == node {
			after.milliCPU -= t.spec().Resources.Booked().MilliCPU
		}
	}
	return s.hasHeld && s.suits(after.info) && !p.rooms[node].hasCores(s.seenStage) && after.hasCores(s.seenStage)
}

// canHold reports whether a large stage is the oldest of its line to ask for some room, and has a machine and a queue in which nothing is held.
func (p *seenPass) canHold(s *passStage) bool {
	isAlike := func(other *passStage) bool {
		isInLine := other.job.Queue() == s.job.Queue() && (s.inLock() || other.person() == s.person())
		return isInLine && other.job.Priority == s.job.Priority && other.job.Seq < s.job.Seq && other.spec().Resources == s.spec().Resources
	}
	holdsVacancy := func(h seenHold) bool { return h.sharesLimit(s.seenStage) }
	mayAvoidMachines := s.job.Shard(s.stage, 0).Tries > 0 && len(p.rooms) > 1
	if !s.isLarge || mayAvoidMachines || s.running > 0 || slices.ContainsFunc(p.stages, isAlike) || slices.ContainsFunc(p.held, holdsVacancy) {
		return false
	}
	q := p.state.Queues.Get(s.job.Queue())
	return slices.ContainsFunc(p.availableFor(s.seenStage), func(node task.NodeID) bool {
		isHeld := slices.ContainsFunc(p.held, func(h seenHold) bool { return h.node == node })
		endsInQueue := slices.ContainsFunc(p.ending, func(t seenTask) bool { return t.node == node && t.sharesLimit(s.seenStage) })
		isAtLimit := q.PerMachine > 0 && (endsInQueue || p.rooms[node].inQueue[q.Name] >= q.PerMachine)
		return !isHeld && !isAtLimit && !p.view.Nodes[node].Quiet
	})
}
