package chaostest

import "slices"

// Count names something that a run counts.
type Count string

// What tasks have done before the last fault was over.
const (
	Attempts         Count = "attempts, apart from bursts and lists"
	Checkpoints      Count = "checkpoints confirmed"
	Resumes          Count = "attempts that went on from a checkpoint"
	Words            Count = "conditional writes confirmed"
	Items            Count = "items of batches confirmed"
	Travelled        Count = "results read by a later stage"
	ShortAttempts    Count = "attempts in bursts"
	ListAttempts     Count = "attempts with a line of a long list"
	PrintingAttempts Count = "attempts whose output somebody waits for"
	CardAttempts     Count = "attempts on a graphics card"
	ScheduledRuns    Count = "scheduled runs"
	FollowingRuns    Count = "runs after another job"
)

// What was found at the end.
const (
	Jobs          Count = "jobs submitted and succeeded"
	Results       Count = "results and outputs compared"
	WholeOutputs  Count = "outputs of -k that equal the direct run"
	NamedGaps     Count = "outputs of -k with exit code 1 and the missing shard"
	CutOffReaders Count = "outputs of -k whose own node went away"
	Ahead         Count = "shards handed out ahead of time"
	SlowLists     Count = "long lists that crossed a slow link in time"
	Moves         Count = "running tasks moved to a faster machine"
	SavedMoves    Count = "moved tasks that had a checkpoint"
	EarlyMoves    Count = "shards moved before their task started"
	Expiries      Count = "leases expired"
	Elections     Count = "leaders elected"
	Events        Count = "audit events compared between machines"
	Ledgers       Count = "ledgers compared"
)

// floor is the least that one run must reach of a count.
type floor struct {
	count   Count
	least   int
	ofTasks bool // the tasks' lines alone tell it
}

var floors = []floor{
	{Attempts, 60, true}, {Checkpoints, 40, true}, {Resumes, 2, true}, {Words, 10, true}, {Items, 20, true}, {Travelled, 6, true},
	{ShortAttempts, 200, true}, {ListAttempts, 20, true}, {PrintingAttempts, 30, true}, {CardAttempts, 5, true}, {ScheduledRuns, 10, true}, {FollowingRuns, 1, true},
	{Jobs, 10, false}, {Results, 30, false}, {Expiries, 1, false}, {Elections, 3, false}, {Events, 1000, false}, {Ledgers, 4, false},
	{Moves, 1, false}, {SavedMoves, 0, false}, {EarlyMoves, 0, false},
	{WholeOutputs, 6, false}, {NamedGaps, 0, false}, {CutOffReaders, 0, false},
	{Ahead, 0, false},     // on a busy machine no shard is short enough
	{SlowLists, 0, false}, // other work, or a second fault, may hold the list up until the link is mended
}

// counted says which lines are counted, apart from Starts.
var counted = map[Verb]Count{Saved: Checkpoints, Added: Words, Finished: Items, Reads: Travelled, RunsAt: ScheduledRuns, RunsAfter: FollowingRuns,
	CaughtUp: SlowLists}

// shortWork says how the attempts are counted that are many and short.
var shortWork = map[Work]Count{Burst: ShortAttempts, List: ListAttempts, Printing: PrintingAttempts}

// countLines counts the faults, and the work that was done among them.
func countLines(lines []Line) *Verdict {
	v := NewVerdict()
	for _, l := range lines {
		switch l.Verb {
		case Calm:
			return v
		case Applied:
			v.Faults[Fault(l.Name)]++
		case Starts:
			if c, short := shortWork[l.Work]; short {
				v.Counts[c]++
				continue
			}
			v.Counts[Attempts]++
			if l.N > 0 {
				v.Counts[Resumes]++
			}
			if l.Work == Cards {
				v.Counts[CardAttempts]++
			}
		default:
			if c, ok := counted[l.Verb]; ok {
				v.Counts[c]++
			}
		}
	}
	return v
}

// WorkedEnough reports whether the tasks have done enough of each kind of work, so that the faults may end.
func WorkedEnough(lines []Line) bool {
	v := countLines(lines)
	return !slices.ContainsFunc(floors, func(f floor) bool { return f.ofTasks && v.Counts[f.count] < f.least })
}

func (v *Verdict) checkEnough() {
	for _, f := range floors {
		if n := v.Counts[f.count]; n < f.least {
			v.violate(Enough, "%d %s; a run needs %d", n, f.count, f.least)
		}
	}
	for _, f := range Faults {
		if v.Faults[f] == 0 {
			v.violate(Enough, "the fault %s was never applied", f)
		}
	}
}
