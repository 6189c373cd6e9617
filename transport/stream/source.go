package stream

import (
	"context"
	"slices"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// Source has the shards of one job, and the logs of their attempts.
type Source interface {
	// Look calls f with the current state of the job. f is quick, and does not keep its argument.
	Look(ctx context.Context, f func(Job)) error
	// Read returns a piece for each want. Together they have about q.Limit bytes at most; the first wants are served first.
	Read(ctx context.Context, q *Query, wants []Want) []Piece
}

// Job is the state of a job. Stages and shards are given by number. Glance and Unseen are called for every shard, so they must be cheap.
type Job interface {
	Outline() Outline
	Glance(stage, shard int) (state string, place int64)
	// Unseen returns the lowest fence of a shard's attempts that is above after, or 0 if there is none.
	Unseen(stage, shard int, after uint64) uint64
	Shard(stage, shard int) Shard
}

// Outline is a job without its shards.
type Outline struct {
	Index  uint64 // of the ledger; 0 if unknown
	Ended  bool
	Stages []Stage
}

// Stage is a stage of an Outline.
type Stage struct {
	Name      string
	Shards    int
	Ended     bool
	Divisible bool // numbers are not the order of the list: a part that is cut from a range, or an item that a retry adds, gets a free number
}

// Shard is what the stream must know about a shard.
type Shard struct {
	State       string
	Place       int64      // of its work in the list or range
	Fence       task.Fence // of its last attempt, or of the one that has finished its items
	DoneIn      *int       // see apitype.BatchView
	Printed     *task.Printed
	FailedBatch *task.ShardRange
	Skipped     task.JobID
	Batched     bool // an attempt may count for its finished items, although it has not succeeded
	Checkpoints bool
	Attempts    []Attempt // the oldest first; the ledger forgets old ones
}

// Attempt is an attempt of a Shard.
type Attempt struct {
	Number int
	Fence  task.Fence
	State  string // as in apitype.AttemptView
}

// ShardOf converts the view of a shard, which must have its attempts.
func ShardOf(v *apitype.ShardView) Shard {
	s := Shard{State: v.State, Place: int64(v.Shard), Fence: v.Fence, Skipped: v.Skipped, Batched: v.Batch != nil, Checkpoints: v.CheckpointSeq > 0}
	if v.Batch != nil {
		s.Place = v.Batch.Start
		s.DoneIn = v.Batch.DoneIn
		s.Printed = v.Batch.Printed
		s.FailedBatch = v.Batch.FailedBatch
	} else if v.Range != nil {
		s.Place = v.Range.Start
	}
	for _, a := range v.History {
		s.Attempts = append(s.Attempts, Attempt{Number: a.Attempt, Fence: a.Fence, State: a.State})
	}
	return s
}

// attempt returns the attempt with a fence, or the zero value.
func (s *Shard) attempt(fence task.Fence) Attempt {
	if i := slices.IndexFunc(s.Attempts, func(a Attempt) bool { return a.Fence == fence }); i >= 0 {
		return s.Attempts[i]
	}
	return Attempt{}
}

// NeverStarted reports whether an attempt with this state has ended before its task began, and so needs no log.
func NeverStarted(state string) bool {
	end := task.End(state)
	return end == task.EndStartFailed || end.GivenBack()
}

// Ended reports whether a shard with this state does not run again by itself.
func Ended(state string) bool {
	return state == task.ShardSucceeded.String() || state == task.ShardFailed.String() || state == task.ShardCancelled.String() || state == task.StageSkipped.String()
}

func leased(state string) bool {
	return state == task.ShardRunning.String() || state == task.ShardAssigned.String()
}

// Want asks for a piece of one stream of an attempt's log.
type Want struct {
	Stage          string
	Shard, Attempt int
	Fence          task.Fence // a shard that was given back gets the same Attempt again, with another fence
	Stream         string
	From           int64
	Tail           int // if positive, it replaces From
}

// Piece is the answer to a Want.
type Piece struct {
	Unread  bool // the limit was reached before this want
	Err     error
	Data    []byte
	Found   []apitype.FoundLine // with Query.Find
	Next    int64
	Dropped int64  // so many bytes are missing before Data
	Done    bool   // the log has no more
	Cut     bool   // the log has no more, and is not marked as complete
	Copy    string // for people; set if the piece comes from a copy on another machine
}
