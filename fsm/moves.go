package fsm

import "lanjobs/task"

// MoveShard asks the holder of a lease to give its shard back, because another machine would finish it sooner. The lease lasts until the
// holder reports that, so the shard never runs twice at once.
type MoveShard struct {
	Fence task.Fence
	// Stop lets the holder stop a running task. Without it, the shard moves only while it fetches its input files.
	Stop bool
}

// Move records the requests to move a shard.
type Move struct {
	Asked   task.Fence // the attempt that was last asked to move
	Stopped task.Fence // the only attempt whose task may be stopped for a move, or 0
}

// Needs returns task.Speeds.
func (*MoveShard) Needs() task.Feature { return task.Speeds }

// apply records the request. See "a task moves once" in cli/tests/rules/LAWS.md.
func (c *MoveShard) apply(s *State) Result {
	l := s.Leases.Get(c.Fence)
	if l == nil {
		return refuse(task.ErrConflict, "", "the task cannot move because its lease has ended")
	}
	e := s.editLeased(l)
	if e.spec.Broadcast {
		return refuse(task.ErrConflict, "", "the task of a broadcast cannot move to another machine")
	}
	move := e.sh.Move()
	if move.Stopped == c.Fence || move.Asked == c.Fence && !c.Stop {
		return Result{Existed: true}
	}
	if c.Stop && !e.j.MayStopToMove(e.i, e.k) {
		return refuse(task.ErrConflict, "", "a running task moves only with on_slow: move, and only once")
	}
	move.Asked = c.Fence
	if c.Stop {
		move.Stopped = c.Fence
	}
	e.change(func(x *Extra) { x.Move = &move })
	e.st.Moves = increment(e.st.Moves)
	return Result{}
}

// Move returns the requests to move the shard, or the zero value.
func (sh *Shard) Move() Move {
	if move := sh.extra().Move; move != nil {
		return *move
	}
	return Move{}
}

// MayStopToMove reports whether the running task of a shard may be stopped, so that it starts again on a faster machine.
func (j *Job) MayStopToMove(stage, shard int) bool {
	return j.Spec.Stages[stage].OnSlow == task.OnSlowMove && j.Shard(stage, shard).Move().Stopped == 0
}
