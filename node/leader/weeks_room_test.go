package leader

import (
	"maps"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// seenRoom is the oracle's account of what is taken on a machine.
type seenRoom struct {
	info     *task.NodeInfo
	slots    int
	milliCPU int
	memoryMB int
	hasBig   bool
	cards    []int // thousandths
	inQueue  map[string]int
}

func (s seenStage) takesAllCores() bool { return s.spec().Resources.MilliCPU == simCores*1000 }

func (s seenStage) suits(info *task.NodeInfo) bool {
	require := s.spec().Require
	isNamed := len(require) == 0 || require[0].Values[0] == info.Name
	return isNamed && (s.milliGPU() == 0 || len(info.GPUs) > 0)
}

// roomOn counts the tasks of a machine, except for some.
func (o *oracle) roomOn(node task.NodeID, isLeftOut func(*fsm.Lease) bool) *seenRoom {
	info := &o.state.Nodes.Get(node).Info
	room := &seenRoom{info: info, cards: make([]int, len(info.GPUs)), inQueue: map[string]int{}}
	for _, l := range o.state.Leases.Of(node) {
		if !isLeftOut(l) {
			t := o.taskOf(l)
			room.start(t.seenStage, task.Map(t.job.Shard(t.stage, l.Ref.Shard).GPUs(), func(gpu task.GPU) int { return gpu.Index }))
		}
	}
	return room
}

func (r *seenRoom) clone() *seenRoom {
	own := *r
	own.cards = slices.Clone(r.cards)
	own.inQueue = maps.Clone(r.inQueue)
	return &own
}

func (r *seenRoom) start(s seenStage, cards []int) {
	r.slots++
	r.inQueue[s.job.Queue()]++
	r.book(s)
	r.bookCards(s, cards)
}

func (r *seenRoom) book(s seenStage) {
	asks := s.spec().Resources
	r.milliCPU += asks.Booked().MilliCPU
	r.memoryMB += asks.MemoryMB
	r.hasBig = r.hasBig || !asks.Ordinary()
}

func (r *seenRoom) bookCards(s seenStage, cards []int) {
	for _, card := range cards {
		r.cards[card] += s.milliGPU()
	}
}

// takes reports whether one more task of a stage fits.
func (r *seenRoom) takes(s seenStage, q *fsm.Queue) bool {
	asks := s.spec().Resources
	hasGPU := asks.MilliGPU == 0 || len(r.cards) > 0 && slices.Min(r.cards)+asks.MilliGPU <= task.WholeGPU
	hasMemory := r.memoryMB+asks.MemoryMB <= simMemoryMB*4/5
	hasVacancy := q.PerMachine == 0 || r.inQueue[q.Name] < q.PerMachine
	return s.suits(r.info) && r.slots < r.info.Slots && hasGPU && hasMemory && hasVacancy && r.hasCores(s)
}

func (r *seenRoom) hasCores(s seenStage) bool {
	switch {
	case s.takesAllCores():
		return r.milliCPU == 0
	case s.spec().Resources.MemoryMB > 0: // such a task waits for no CPU
		return true
	}
	return !r.hasBig || r.milliCPU+1000 <= simCores*1000*4/5
}
