package chaostest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
)

// goodHistory returns a run without a violation. It has the same small story many times, with the jobs s0, b0, f0, c0, s1 …
// In round 0, shard s0/first/0 moves from fence 1 on a to fence 2 on b.
func goodHistory() *History {
	const rounds = 40
	h := &History{Began: time.Unix(0, 0)}
	var audit []task.Event
	var fence task.Fence
	var now Line // the attempt that is running
	event := func(kind task.EventKind) {
		audit = append(audit, task.Event{Index: uint64(len(audit) + 1), Kind: kind, Job: now.Job, JobName: string(now.Work), Stage: now.Stage,
			Shards: fmt.Sprint(now.Shard), Fence: now.Fence, Node: task.NodeID(now.Machine)})
	}
	say := func(verb Verb, name string, n int64) {
		l := now
		l.At, l.Verb, l.Name, l.N = time.Unix(1000, 0), verb, name, n
		h.Lines = append(h.Lines, l)
	}
	attempt := func(work Work, job task.JobID, stage, machine string, checkpoint int64) {
		if now.Fence != 0 {
			event(map[bool]task.EventKind{true: task.EventLeaseExpire, false: task.EventLeaseRelease}[checkpoint > 0])
		}
		fence++
		now = Line{Work: work, Job: job, Stage: stage, Fence: fence, Machine: machine}
		event(task.EventLeaseGrant)
		say(Starts, "", checkpoint)
	}
	succeed := func(result string, payload task.Sum) {
		s := Submit{Request: "r" + string(now.Job), Answers: []task.JobID{now.Job, now.Job}}
		if result != "" {
			s.Want = map[string]task.Sum{result: payload}
			h.Results = append(h.Results, Result{Job: now.Job, Name: result, Fence: now.Fence, Payload: payload, Listed: "whole", Fetched: "whole"})
		}
		h.Submits = append(h.Submits, s)
		h.Jobs = append(h.Jobs, apitype.JobView{ID: now.Job, Name: string(now.Work), State: task.JobSucceeded, Labels: []task.KV{{Name: RequestLabel, Value: s.Request}}})
	}
	for i := range int64(rounds) {
		id := func(letter string) task.JobID { return task.JobID(fmt.Sprint(letter, i)) }
		attempt(Steps, id("s"), "first", "a", 0)
		say(Makes, "shard0", 0)
		say(Saving, "", 1)
		event(task.EventCheckpoint)
		say(Saved, "", 1)
		say(Adding, "word", 0)
		say(Added, "word", 0)
		say(Saving, "", 2)
		attempt(Steps, id("s"), "first", "b", 1)
		say(Makes, "shard0", 0)
		succeed("shard0", "none")
		attempt(Steps, id("s"), "second", "b", 0)
		say(Finds, "other,word", 0)

		attempt(Batches, id("b"), "main", "a", 0)
		say(Makes, "out/item", 0)
		say(Finishing, "out/item", 0)
		say(Finished, "out/item", 0)
		succeed("out/item", "item")

		attempt(Closing, id("x"), "main", "a", 0)
		say(Makes, "out/item", 0)
		say(Cuts, "out/item", 0)
		attempt(Closing, id("x"), "main", "b", 0)
		say(Makes, "out/item", 0)
		succeed("out/item", "item")

		ends := []string{"a", FirewalledMachine}
		attempt(Files, id("f"), "first", ends[i%2], 0)
		say(Makes, "mid/0", 0)
		attempt(Files, id("f"), "second", ends[1-i%2], 0)
		say(Reads, "mid/0", int64(fence-1))
		say(Makes, "out/0", 0)
		succeed("out/0", "mixed")

		for range 5 {
			attempt(Burst, id("short"), "main", "a", 0)
		}
		h.Printouts = append(h.Printouts, Printout{Stdout: "a\nb\n", Want: "a\nb\n"}, Printout{Code: 1, Stderr: "main/1 is missing", Want: "a\n"}, Printout{Code: 6, Want: "a\n"})
		attempt(Printing, id("p"), "main", "a", 0)
		attempt(Moving, id("m"), "main", "a", 0)
		attempt(Moving, id("m"), "main", "b", 0)
		audit[len(audit)-2].End = task.EndMoved
		attempt(Hungry, id("h"), "main", SmallMachine, 0)
		say(Grows, "", 0)
		attempt(Picky, id("y"), "main", BrokenMachine, 0)
		say(Fails, "", 0)
		for _, work := range [][]string{{CopyingStage}, {CopyingStage, VerifyingStage}} { // cancelled, then retried
			attempt(Backup, id("k"), PreparingStage, "a", 0)
			say(Prepares, "", 0)
			for _, stage := range work {
				attempt(Backup, id("k"), stage, "b", 0)
			}
			attempt(Backup, id("k"), CleanupStage, "a", 0)
			say(CleansUp, "", 0)
			h.Lines = append(h.Lines, Line{Verb: Ended, Name: string(id("k"))})
		}
		attempt(List, id("l"), "main", "a", 0)
		attempt(Cards, id("c"), "main", "a", 0)
		succeed("", "")
		attempt(Follower, id("after"), "main", "a", 0)
		say(RunsAfter, string(id("c")), 0)
		attempt(Scheduled, id("at"), "main", "a", 0)
		say(RunsAt, "", i*int64(Period.Seconds()))
		attempt(Appending, id("r"), "main", "a", 0)
		say(Saving, "", 1)
		attempt(Appending, id("r"), "main", "b", 1)
		say(Makes, "out/0", 0)
		succeed("out/0", "rows")
		audit = append(audit, task.Event{Index: uint64(len(audit) + 1), Kind: task.EventLeaderElected})
	}
	event(task.EventLeaseRelease)
	audit = h.addTended(audit)
	for _, f := range Faults {
		h.Lines = append(h.Lines, Line{Verb: Applied, Name: string(f)})
	}
	h.Lines = append(h.Lines, Line{Verb: Calm})
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		h.Replicas = append(h.Replicas, Replica{Machine: name, Index: uint64(len(audit)), Digest: "same", Audit: slices.Clone(audit)})
	}
	return h
}

// line returns the first line with a verb and a fence, or with any fence for 0.
func (h *History) line(verb Verb, fence task.Fence) *Line {
	return &h.Lines[slices.IndexFunc(h.Lines, func(l Line) bool { return l.Verb == verb && (fence == 0 || l.Fence == fence) })]
}

// late lets fence 1 say more, after all other lines.
func (h *History) late(verbs ...Verb) {
	l := *h.line(Starts, 1)
	for _, l.Verb = range verbs {
		h.Lines = append(h.Lines, l)
	}
}

func (h *History) thaw(machine string) {
	h.Lines = append(h.Lines, Line{Verb: Thaws, Machine: machine})
}

func (h *History) drop(verb Verb) {
	h.Lines = slices.DeleteFunc(h.Lines, func(l Line) bool { return l.Verb == verb })
}

// appendEvents adds events about a job of Cards to the audit log of one machine.
func (h *History) appendEvents(events ...task.Event) {
	for _, e := range events {
		r := &h.Replicas[0]
		e.Index, e.Job, e.JobName, e.Node = uint64(len(r.Audit)+1), "extra", string(Cards), "a"
		r.Audit = append(r.Audit, e)
	}
}

// endAll gives all released attempts of a kind of work the same end.
func (h *History) endAll(work Work, end task.End) {
	for _, r := range h.Replicas {
		for i, e := range r.Audit {
			if e.Kind == task.EventLeaseRelease && Work(e.JobName) == work {
				r.Audit[i].End = end
			}
		}
	}
}

func leaseEvent(kind task.EventKind, shards string, fence task.Fence) task.Event {
	return task.Event{Kind: kind, Shards: shards, Fence: fence}
}

func TestEachCheckFindsItsFault(t *testing.T) {
	tier.Slow(t)
	const grant, release = task.EventLeaseGrant, task.EventLeaseRelease
	for _, c := range []struct {
		story  string
		want   Check // the only check that fails; "" for none
		doctor func(*History)
	}{
		{"nothing is changed", "", func(*History) {}},

		{"a task moves twice", MovesOnce, func(h *History) { h.endAll(Moving, task.EndMoved) }},
		{"a task moves without on_slow", MovesOnce, func(h *History) { h.endAll(Cards, task.EndMoved) }},
		{"nothing moves, by chance", "", func(h *History) { h.endAll(Moving, task.EndExited) }},
		{"a move counts as a failure", FreeMoves, func(h *History) {
			h.Shards = map[task.JobID][]apitype.ShardView{"m0": {{Failures: 1, History: []apitype.AttemptView{{State: "moved", Counted: true}}}}}
		}},

		{"a machine's failure counts", FreeFailures, func(h *History) {
			h.Shards = map[task.JobID][]apitype.ShardView{"h0": {{Failures: 1, History: []apitype.AttemptView{{Blame: task.BlameMachine, Counted: true}}}}}
		}},
		{"the small machine has no limit", Enough, func(h *History) { h.line(Grows, 0).Verb = Survives }},
		{"the firewalled machine votes", NoBlockedVote, func(h *History) { h.Lines = append(h.Lines, Line{Verb: Votes}) }},
		{"it does no work", Enough, func(h *History) {
			for i := range h.Lines {
				h.Lines[i].Machine = "a"
			}
		}},

		{"an old holder acts", OneHolder, func(h *History) { h.late(Acts) }},
		{"it acts for a moment after its machine was frozen", "", func(h *History) { h.thaw("a"); h.late(slices.Repeat([]Verb{Acts}, afterThaw)...) }},
		{"it acts for longer", OneHolder, func(h *History) { h.thaw("a"); h.late(slices.Repeat([]Verb{Acts}, afterThaw+1)...) }},
		{"another machine was frozen", OneHolder, func(h *History) { h.thaw("b"); h.late(Acts) }},
		{"a held shard is granted", OneHolder, func(h *History) {
			h.appendEvents(leaseEvent(grant, "0", 2000), leaseEvent(grant, "0", 2001), leaseEvent(release, "0", 2001))
		}},

		{"a preparation acts beside a later stage", NeedsFirst, func(h *History) { h.Lines = append(h.Lines, *h.line(Prepares, 0)) }},
		{"a cancel drops the cleanup", CleanupRuns, func(h *History) { h.line(CleansUp, 0).Verb = Acts }},
		{"a retry leaves out the preparation", WorkPrepared, func(h *History) { h.line(Prepares, h.line(CleansUp, 0).Fence+1).Verb = Acts }},
		{"an old holder acts while its machine is out of memory", OneHolder, func(h *History) {
			h.line(Starts, 1).Machine = SmallMachine
			h.Lines = append(h.Lines, *h.line(Grows, 0))
			h.Lines[len(h.Lines)-1].At = time.Unix(1005, 0)
			h.late(Acts)
		}},

		{"a line is lost with exit code 0", RightOutput, func(h *History) { h.Printouts[0].Stdout = "a\n" }},
		{"a line is printed twice", RightOutput, func(h *History) { h.Printouts[0].Stdout = "a\na\nb\n" }},
		{"the message names no shard", RightOutput, func(h *History) { h.Printouts[1].Stderr = "sorry" }},
		{"a reader that is cut off has printed something else", RightOutput, func(h *History) { h.Printouts[2].Stdout = "b\n" }},
		{"a shard runs again after its success", NothingTwice, func(h *History) {
			done := task.Event{Kind: release, Shards: "0", Fence: 2000, To: "succeeded"}
			h.appendEvents(leaseEvent(grant, "0", 2000), done, leaseEvent(grant, "0", 2001), leaseEvent(release, "0", 2001))
		}},

		{"a confirmation is heard after a freeze", "", func(h *History) { h.thaw("a"); h.late(Saved) }},
		{"a checkpoint is sent after a freeze, and confirmed", NoOldFence, func(h *History) { h.thaw("a"); h.late(Saving, Saved) }},
		{"an output is that of the old holder", NoOldFence, func(h *History) { h.Results[0].Fence = 1 }},
		{"a stage reads the file of an old holder", NoOldFence, func(h *History) { h.line(Reads, 0).N-- }},
		{"a fence is used again", NoOldFence, func(h *History) { h.appendEvents(leaseEvent(grant, "0", 7), leaseEvent(release, "0", 7)) }},
		{"a checkpoint is stored after its lease", NoOldFence, func(h *History) {
			h.appendEvents(leaseEvent(grant, "0", 2000), leaseEvent(release, "0", 2000), leaseEvent(task.EventCheckpoint, "0", 2000))
		}},

		{"an attempt gets a checkpoint whose confirmation was lost", "", func(h *History) { h.line(Starts, 2).N = 2 }},
		{"it gets an older one than was confirmed", NothingLost, func(h *History) { h.line(Starts, 2).N = 0 }},
		{"it gets one that nobody has saved", NothingLost, func(h *History) { h.line(Starts, 2).N = 3 }},
		{"a confirmed word is missing", NothingLost, func(h *History) { h.line(Finds, 0).Name = "other" }},
		{"a confirmed job is missing", NothingLost, func(h *History) { h.Jobs = h.Jobs[1:] }},
		{"a job has failed", NothingLost, func(h *History) { h.Jobs[0].State = task.JobFailed }},
		{"a result is missing", NothingLost, func(h *History) { h.Results = h.Results[1:] }},
		{"a planned time has no run", NothingLost, func(h *History) { h.line(RunsAt, 0).N -= 2 }},
		{"a success has no follower", NothingLost, func(h *History) { h.line(RunsAfter, 0).Verb = Acts }},

		{"a repeated request gets another job", NothingTwice, func(h *History) { h.Submits[4].Answers[1] = "other" }},
		{"an unanswered request has left a job", NothingTwice, func(h *History) {
			h.Jobs = append(h.Jobs, apitype.JobView{ID: "other", Labels: h.Jobs[0].Labels})
		}},
		{"a word is added twice", NothingTwice, func(h *History) { h.line(Finds, 0).Name = "word,other,word" }},
		{"a finished item is handed out again", NothingTwice, func(h *History) {
			h.Lines = append(h.Lines, Line{Verb: Makes, Job: "b0", Shard: 1, Fence: 2000, Name: "out/item"})
			h.Results[1].Fence = 2000
		}},
		{"a planned time has two runs", NothingTwice, func(h *History) { h.line(RunsAt, 0).N = 2 }},
		{"a success has two followers", NothingTwice, func(h *History) {
			h.Lines = append(h.Lines, Line{Verb: RunsAfter, Job: "other", Fence: 2000, Name: "c0"})
		}},

		{"a wrong clock has started a run for the future", RightTime, func(h *History) { h.line(RunsAt, 0).N = 1030 }},
		{"or for a time before the schedule", RightTime, func(h *History) { h.line(RunsAt, 0).N = -30 }},

		{"a file arrives damaged", RightFiles, func(h *History) { h.Results[2].Fetched = "half" }},
		{"half a file was stored, with its checksum", RightFiles, func(h *History) { h.Results[2].Payload = "half" }},
		{"a result is there twice", RightFiles, func(h *History) { h.Results = append(h.Results, h.Results[2]) }},

		{"a card is full", "", func(h *History) { h.appendEvents(leaseEvent(grant, "0-1", 2000), leaseEvent(release, "0-1", 2000)) }},
		{"a card has three halves", CardsFit, func(h *History) { h.appendEvents(leaseEvent(grant, "0-1,5", 2000), leaseEvent(release, "0-1,5", 2000)) }},

		{"a ledger differs", EqualReplicas, func(h *History) { h.Replicas[2].Digest = "other" }},
		{"an event differs", EqualReplicas, func(h *History) { h.Replicas[2].Audit[5].Reason = "other" }},
		{"a machine got events in a snapshot", "", func(h *History) {
			r := &h.Replicas[0]
			r.Audit = append([]task.Event{{Index: 10, Kind: "audit.gap"}}, r.Audit[10:]...)
		}},

		{"a process is left", NothingLeft, func(h *History) { h.Left = []string{"a: process 7"} }},
		{"a lease is left", NothingLeft, func(h *History) { h.appendEvents(leaseEvent(grant, "0", 2000)) }},
		{"a node panics", NoCrash, func(h *History) { h.Crashes = []string{"panic: …"} }},
		{"a job is refused", NotStuck, func(h *History) { *h = History{Stuck: []string{"400"}} }},

		{"nothing has happened", Enough, func(h *History) { *h = History{} }},
		{"no batch has run", Enough, func(h *History) { h.drop(Finished) }},
		{"no long list has run", Enough, func(h *History) { h.Lines = slices.DeleteFunc(h.Lines, func(l Line) bool { return l.Work == List }) }},
		{"all work was done after the faults", Enough, func(h *History) { h.Lines = slices.Insert(h.Lines, 0, Line{Verb: Calm}) }},
		{"a fault was not applied", Enough, func(h *History) { h.line(Applied, 0).Verb = Begins }},
		{"no audit log was read", Enough, func(h *History) {
			for i := range h.Replicas {
				h.Replicas[i].Audit = nil
			}
		}},
	} {
		h := goodHistory()
		c.doctor(h)
		wantOnly(t, c.story, c.want, h)
	}
}

// wantOnly checks that a history fails one check and no other, or none if want is "".
func wantOnly(t *testing.T, story string, want Check, h *History) {
	t.Helper()
	found := Judge(h).Violations
	if want != "" && len(found) == 0 || slices.ContainsFunc(found, func(v Violation) bool { return v.Check != want }) {
		t.Errorf("%s: want %q, got %q", story, want, found)
	}
}

func TestFaultsGoOnUntilEachKindOfWorkWasDone(t *testing.T) {
	if !WorkedEnough(goodHistory().Lines) {
		t.Error("the good history has too little work")
	}
	for _, verb := range []Verb{Starts, Saved, Added, Finished, Reads, RunsAt, RunsAfter, Grows, Fails, Cuts, Gets, Keeps, Outlasts, Visits, Measures} {
		h := goodHistory()
		if h.drop(verb); WorkedEnough(h.Lines) {
			t.Errorf("no line says %s, and that is enough", verb)
		}
	}
}

func TestOnlyManySeedsMustHaveWhatDependsOnTiming(t *testing.T) {
	total := NewVerdict()
	for _, f := range floors {
		total.Counts[f.count] = f.least
	}
	total.Counts[Moves] = 0
	if few, many := total.Shortfalls(manySeeds-1), total.Shortfalls(manySeeds); len(few) != 0 || len(many) != 1 {
		t.Errorf("without a move, few seeds have %q, and many have %q", few, many)
	}
}

func TestTotalsAddUp(t *testing.T) {
	h := goodHistory()
	h.Left = []string{"a file"}
	one, total := Judge(h), NewVerdict()
	total.Add(one)
	total.Add(one)
	if len(total.Violations) != 2 || total.Faults[PowerCut] != 2 || total.Counts[Items] != 80 {
		t.Errorf("%s\n%s", total.Summary(), total.Table())
	}
}
