package chaostest

import (
	"fmt"
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
)

// The fences of the job that addTended adds. They are higher than the others of goodHistory.
const (
	untouchedFence task.Fence = 1500 + iota // the first five are those of the shards, in their order
	discardedFence
	stoppedFence
	hopelessFence
	slowFence
	execFence
	rerunFence
	resumedFence
)

// addTended adds the lines of a job of Tended. It returns the audit log with the job's events.
func (h *History) addTended(audit []task.Event) []task.Event {
	const pid = 77
	say := func(verb Verb, shard int, fence task.Fence, name string, n int64) {
		h.Lines = append(h.Lines, Line{Verb: verb, Work: Tended, Job: "t", Stage: "main", Shard: shard, Fence: fence, Machine: "a", Name: name, N: n})
	}
	event := func(shard int, e task.Event) {
		e.Index = uint64(len(audit) + 1)
		e.Job = "t"
		e.Stage = "main"
		e.Shards = fmt.Sprint(shard)
		audit = append(audit, e)
	}
	start := func(shard int, fence task.Fence) {
		event(shard, task.Event{Kind: task.EventLeaseGrant, Fence: fence})
		say(Starts, shard, fence, "", 0)
	}
	succeed := func(shard int, fence task.Fence) {
		say(Makes, shard, fence, fmt.Sprint("out/", shard), 0)
		event(shard, task.Event{Kind: task.EventLeaseRelease, Fence: fence, End: task.EndExited, To: "succeeded"})
	}
	act := func(action Action, shard int, fence task.Fence) {
		say(Asks, shard, 0, string(action), int64(fence))
		say(Gets, shard, 0, string(action), int64(fence))
	}
	firstFence := func(shard int) task.Fence { return untouchedFence + task.Fence(shard) }

	for shard := range TendedShards {
		start(shard, firstFence(shard))
		if shard <= RerunShard {
			succeed(shard, firstFence(shard))
		} else {
			say(Hangs, shard, firstFence(shard), "", pid)
		}
	}
	act(Lengthen, SlowShard, 0)
	say(Measures, SlowShard, 0, fmt.Sprint(pid), int64(slowFence))
	h.Lines = append(h.Lines, Line{Verb: Visits, Work: Exec, Job: "e", Fence: execFence, Machine: "a", Name: fmt.Sprint(uint64(slowFence)), N: int64(slowFence)})
	for _, shard := range []int{ResumedShard, HopelessShard} {
		act(Cancel, shard, 0)
		event(shard, task.Event{Kind: task.EventShardCancel})
		event(shard, task.Event{Kind: task.EventLeaseRelease, Fence: firstFence(shard), End: task.EndCancelled, To: "failed"})
		say(Keeps, shard, 0, "", int64(firstFence(shard)))
	}
	act(Rerun, RerunShard, discardedFence)
	start(RerunShard, rerunFence)
	succeed(RerunShard, rerunFence)
	say(Outlasts, SlowShard, slowFence, "", 0)
	act(Retry, ResumedShard, 0)
	start(ResumedShard, resumedFence)
	act(PassOver, HopelessShard, 0)
	succeed(ResumedShard, resumedFence)
	succeed(SlowShard, slowFence)

	h.Submits = append(h.Submits, Submit{Request: "rt", Answers: []task.JobID{"t"}})
	h.Jobs = append(h.Jobs, apitype.JobView{ID: "t", State: task.JobPartial, Labels: []task.KV{{Name: RequestLabel, Value: "rt"}}})

	return audit
}

// action returns the first line with a verb about an action.
func (h *History) action(verb Verb, action Action) *Line {
	return &h.Lines[slices.IndexFunc(h.Lines, func(l Line) bool { return l.is(verb, action) })]
}

// moveToEnd makes a line the last one before Calm.
func (h *History) moveToEnd(l *Line) {
	moved := *l
	*l = Line{}
	h.Lines = slices.Insert(h.Lines, len(h.Lines)-1, moved)
}

// addTendedEvent adds an event about a shard of the job of Tended to the audit log of one machine.
func (h *History) addTendedEvent(kind task.EventKind, shard int, fence task.Fence) {
	r := &h.Replicas[0]
	r.Audit = append(r.Audit, task.Event{Index: uint64(len(r.Audit) + 1), Kind: kind, Job: "t", Stage: "main", Shards: fmt.Sprint(shard), Fence: fence})
}

// runAgain adds an attempt at a shard of the job of Tended.
func (h *History) runAgain(shard int) {
	const fence = 2000
	h.addTendedEvent(task.EventLeaseGrant, shard, fence)
	h.addTendedEvent(task.EventLeaseRelease, shard, fence)
	h.Lines = append(h.Lines, Line{Verb: Starts, Work: Tended, Job: "t", Stage: "main", Shard: shard, Fence: fence})
}

// endAsCancelled changes the end of an attempt in all audit logs.
func (h *History) endAsCancelled(fence task.Fence) {
	for _, r := range h.Replicas {
		i := slices.IndexFunc(r.Audit, func(e task.Event) bool { return e.Kind == task.EventLeaseRelease && e.Fence == fence })
		r.Audit[i].End = task.EndCancelled
	}
}

func TestEachCheckOfAnActionFindsItsFault(t *testing.T) {
	tier.Slow(t)
	for _, c := range []struct {
		story  string
		want   Check // the only check that fails; "" for none
		doctor func(*History)
	}{
		{"nothing is changed", "", func(*History) {}},

		{"a task that was passed over starts", StaysCancelled, func(h *History) { h.runAgain(HopelessShard) }},
		{"a cancelled task starts before its retry", StaysCancelled, func(h *History) { h.moveToEnd(h.action(Asks, Retry)) }},
		{"it starts before the answer to its retry", "", func(h *History) { h.moveToEnd(h.action(Gets, Retry)) }},
		{"a machine starts a task because it has not heard of the cancel", "", func(h *History) { h.moveToEnd(h.line(Starts, hopelessFence)) }},
		{"a cancelled task acts beside its retry", OneHolder, func(h *History) { h.moveToEnd(h.line(Hangs, stoppedFence)) }},

		{"a cancel marks another task", OthersGoOn, func(h *History) { h.addTendedEvent(task.EventShardCancel, SlowShard, 0) }},
		{"a cancel stops another task", OthersGoOn, func(h *History) {
			h.line(Makes, slowFence).Verb = Acts
			h.endAsCancelled(slowFence)
		}},
		{"a machine gives up saving a result", "", func(h *History) { h.endAsCancelled(slowFence) }},
		{"an action repeats a success that it has not named", NothingTwice, func(h *History) { h.runAgain(UntouchedShard) }},
		{"a repeated request reruns a task twice", NothingTwice, func(h *History) { h.runAgain(RerunShard) }},
		{"a job fails although its success.at_least was lowered", NothingLost, func(h *History) { h.Jobs[len(h.Jobs)-1].State = task.JobFailed }},
		{"a confirmed rerun does not happen", NothingLost, func(h *History) { h.line(Makes, rerunFence).Verb = Acts }},

		{"an exec runs in the folder of another task", RightTarget, func(h *History) { h.line(Visits, 0).Name = "7" }},
		{"it runs on another machine", RightTarget, func(h *History) { h.line(Visits, 0).Machine = "b" }},
		{"it finds no file while its target runs", RightTarget, func(h *History) { h.line(Visits, 0).Name = "" }},
		{"it finds no file after its target's end", "", func(h *History) {
			h.line(Visits, 0).Name = ""
			h.moveToEnd(h.line(Visits, 0))
		}},
		{"live facts name another process", RightTarget, func(h *History) { h.line(Measures, 0).Name = "78" }},
		{"they are of a task that was killed before its first line", "", func(h *History) { h.line(Measures, 0).N = 2000 }},

		{"only a task that began with the longer timeout lives long", Enough, func(h *History) {
			hangs, asks := h.line(Hangs, slowFence), h.action(Asks, Lengthen)
			*hangs, *asks = *asks, *hangs
		}},
		{"no cancel is confirmed", Enough, func(h *History) { h.action(Gets, Cancel).Verb = Asks }},
		{"no retry is", Enough, func(h *History) { h.action(Gets, Retry).Verb = Asks }},
		{"no rerun is", Enough, func(h *History) { h.action(Gets, Rerun).Verb = Asks }},
		{"no lower success.at_least is", Enough, func(h *History) { h.action(Gets, PassOver).Verb = Asks }},
	} {
		h := goodHistory()
		c.doctor(h)
		wantOnly(t, c.story, c.want, h)
	}
}
