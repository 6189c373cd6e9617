package leader

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// seenTurns is the oracle's record of the starts under one leader.
type seenTurns struct {
	starts     int
	started    map[turnCell]int // the number of the latest start
	lastJob    map[seenPlayer]task.JobID
	lastPerson map[int]string                 // by priority
	kept       map[seenPlayer]map[stageID]int // the turns of the stages that held room at their person's last start
	ran        map[stageID]task.Instant
	passes     map[passing]bool
}

type seenPlayer struct {
	person   string
	priority int
}

type turnCell struct {
	seenPlayer
	node  task.NodeID
	kind  int
	queue string // "" for all
}

// passing says that a start has passed a stage with some turn.
type passing struct {
	stage stageID
	turn  int
	by    turnCell
}

func (s seenStage) player() seenPlayer { return seenPlayer{s.person(), s.job.Priority} }

// kind is 2 for a GPU, 1 for anything else beyond a slot, and 0 for a slot.
func (s seenStage) kind() int {
	switch {
	case s.milliGPU() > 0:
		return 2
	case s.spec().Resources.IsLarge():
		return 1
	}
	return 0
}

// forgetTurns is called for a new leader, which knows only whose tasks run.
func (o *oracle) forgetTurns() {
	o.turns = &seenTurns{started: map[turnCell]int{}, lastJob: map[seenPlayer]task.JobID{}, lastPerson: map[int]string{},
		kept: map[seenPlayer]map[stageID]int{}, ran: map[stageID]task.Instant{}, passes: map[passing]bool{}}
	var running []seenTask
	o.state.Leases.Each(func(l *fsm.Lease) { running = append(running, o.taskOf(l)) })
	slices.SortFunc(running, func(a, b seenTask) int { return cmp.Compare(a.fence, b.fence) })
	for _, t := range running {
		o.turns.noteStart(t.seenStage, t.node)
	}
}

func (t *seenTurns) noteStart(s seenStage, node task.NodeID) {
	t.starts++
	for kind := range s.kind() + 1 {
		t.started[turnCell{s.player(), node, kind, ""}] = t.starts
		t.started[turnCell{s.player(), node, kind, s.job.Queue()}] = t.starts
	}
	t.lastJob[s.player()] = s.job.ID
	t.lastPerson[s.job.Priority] = s.person()
}

// noteEnds notes the stages that end a task while another of theirs is ready, and their queue has a vacancy.
func (t *seenTurns) noteEnds(entry *seenEntry, now task.Instant) {
	for _, e := range entry.ended {
		if entry.startable[e.id()] > 0 && entry.queueRoom[e.job.Queue()] > 0 {
			t.ran[e.id()] = now + 1
		}
	}
}

func (t *seenTurns) rests(s seenStage) bool {
	return !s.inLock() && t.lastJob[s.player()] == s.job.ID && t.lastPerson[s.job.Priority] != s.person()
}
