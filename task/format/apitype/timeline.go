package apitype

import (
	"cmp"
	"fmt"
	"time"

	"lanjobs/task"
)

// Timeline says which machine worked on which shard of a job, and when. Its times are milliseconds: those of the cluster clock, plus the
// periods since From in which that clock stood still because there was no leader or nothing ran.
type Timeline struct {
	Start    time.Time         `json:"start"` // when the job began
	From     task.Instant      `json:"from"`
	To       task.Instant      `json:"to"` // the end of the job, or now
	Machines []TimelineMachine `json:"machines"`
	Rows     []TimelineRow     `json:"rows"`
	LeftOut  int               `json:"left_out,omitempty"` // number of shards not shown; moved and failed shards are shown first
	Leaders  []TimelineLeader  `json:"leaders,omitempty"`  // changes of leader
	// Untimed is true if the events no longer say when the cluster clock stood still, or the wall clock was wrong. The times then give only the order.
	Untimed bool `json:"untimed,omitempty"`
}

// TimelineMachine is a machine that had a shard of the job.
type TimelineMachine struct {
	ID   task.NodeID    `json:"id"`
	Name string         `json:"name"`
	Away []TimelineAway `json:"away,omitempty"`
	// Load sums up all attempts on the machine. It is set if the timeline leaves out shards, or has more than MaxTimelineBars attempts.
	Load *TimelineLoad `json:"load,omitempty"`
}

// MaxTimelineBars is the number of attempts that a picture can show one by one.
const MaxTimelineBars = 400

// TimelineLoad divides the time from Timeline.From to Timeline.To into equal periods, and says for each how many attempts a machine had
// on average. Each list counts the attempts with one outcome, and is empty if there are none.
type TimelineLoad struct {
	Succeeded   []float64 `json:"succeeded,omitempty"`
	Failed      []float64 `json:"failed,omitempty"`
	Interrupted []float64 `json:"interrupted,omitempty"` // see End.Interrupted
	Running     []float64 `json:"running,omitempty"`
}

// TimelineAway is a period in which a machine was offline. To is 0 if it still is.
type TimelineAway struct {
	From task.Instant `json:"from"`
	To   task.Instant `json:"to,omitempty"`
	Why  string       `json:"why"` // "silent" (it stopped responding) or "asleep"
}

// TimelineLeader marks when a machine became the leader.
type TimelineLeader struct {
	At   task.Instant `json:"at"`
	Name string       `json:"name"`
}

// TimelineRow is a shard with its attempts, the oldest first.
type TimelineRow struct {
	Stage    string            `json:"stage"`
	Shard    int               `json:"shard"`
	Item     string            `json:"item,omitempty"`  // without the column of shards.weights
	Range    *task.ShardRange  `json:"range,omitempty"` // as in ShardView
	Batch    *BatchView        `json:"batch,omitempty"` // as in ShardView
	Attempts []TimelineAttempt `json:"attempts"`
}

// TimelineAttempt is the period during which one machine held the lease of a shard.
type TimelineAttempt struct {
	Attempt     int            `json:"attempt"`
	Node        task.NodeID    `json:"node"`
	Fence       task.Fence     `json:"fence"`
	From        task.Instant   `json:"from"`
	Heard       task.Instant   `json:"heard,omitempty"` // the last contact, if the machine stopped answering during the attempt
	To          task.Instant   `json:"to,omitempty"`    // 0 while the attempt is running
	State       string         `json:"state"`           // assigned, running, succeeded, or how the attempt ended
	Reason      string         `json:"reason,omitempty"`
	Checkpoints []task.Instant `json:"checkpoints,omitempty"`
	ResumedAt   uint64         `json:"resumed_at,omitempty"` // number of the checkpoint from which it continued
	Granted     task.Moment    `json:"granted,omitempty"`    // when the attempt began, by the wall clock, if its event is still stored
	Refused     []task.Instant `json:"refused,omitempty"`    // times of writes that were refused because the lease had ended
}

// Name returns the name of a machine of the timeline.
func (t *Timeline) Name(id task.NodeID) string {
	for _, m := range t.Machines {
		if m.ID == id {
			return m.Name
		}
	}
	return string(id)
}

// Say describes the attempt in words. format formats a time; if it is nil, the times are left out.
func (a *TimelineAttempt) Say(machine string, format func(task.Instant) string) string {
	at := func(task.Instant) string { return "" }
	lost := ". It stopped answering"
	if format != nil {
		at = func(t task.Instant) string { return " at " + format(t) }
		lost = ". It was last heard from" + at(a.Heard)
	}
	text := machine + " got the task" + at(a.From)
	if a.ResumedAt > 0 {
		text += fmt.Sprintf(" and continued from checkpoint %d", a.ResumedAt)
	}
	switch {
	case a.To == 0 && a.Heard > 0:
		text += lost + ", and still holds the lease."
	case a.To == 0:
		text += ". It is still running."
	case a.Heard > 0 && task.End(a.State).LostInRestart():
		text += lost + ". The attempt ended" + at(a.To) + ": " + cmp.Or(a.Reason, a.State) + "."
	case a.Heard > 0:
		text += lost + ", and the lease ended" + at(a.To) + "."
	case a.State == task.ShardSucceeded.String():
		text += ". It succeeded" + at(a.To) + "."
	default:
		text += ". The attempt ended" + at(a.To) + ": " + cmp.Or(a.Reason, a.State) + "."
	}
	if len(a.Refused) > 0 {
		text += " When it was heard from" + at(a.Refused[0]) + ", the attempt no longer counted."
	}
	return text
}
