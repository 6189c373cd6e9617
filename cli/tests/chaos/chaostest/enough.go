package chaostest

import (
	"slices"

	"lanjobs/task"
)

// Count names something that a run counts.
type Count string

// What tasks have done before the last fault was over.
const (
	Attempts         Count = "attempts, apart from bursts and lists"
	Checkpoints      Count = "checkpoints confirmed"
	Resumes          Count = "attempts that went on from a checkpoint"
	FileResumes      Count = "attempts that went on from a checkpoint with a file"
	Words            Count = "conditional writes confirmed"
	Items            Count = "items of batches confirmed"
	CutResults       Count = "results that a task has cut at SIGTERM"
	Travelled        Count = "results read by a later stage"
	ShortAttempts    Count = "attempts in bursts"
	ListAttempts     Count = "attempts with a line of a long list"
	PrintingAttempts Count = "attempts whose output somebody waits for"
	UnevenAttempts   Count = "attempts at work that one machine cannot do"
	CardAttempts     Count = "attempts on a graphics card"
	ScheduledRuns    Count = "scheduled runs"
	Overgrown        Count = "tasks that outgrew the small machine"
	BrokenAttempts   Count = "tasks that failed on the broken machine"
	FilesIn          Count = "results that the firewalled machine got from another"
	FilesOut         Count = "results that another machine got from the firewalled one"
	FollowingRuns    Count = "runs after another job"
	Cleanups         Count = "cleanups after a cancel or a retry"
	Cancels          Count = "single tasks cancelled"
	KeptFiles        Count = "files fetched from cancelled tasks"
	Retries          Count = "cancelled tasks retried"
	Reruns           Count = "successful tasks run again"
	Lengthened       Count = "running tasks that outlasted their first timeout"
	PassedOver       Count = "cancelled tasks passed over"
	Execs            Count = "execs beside a task"
	LiveFacts        Count = "live facts with a process id"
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
	FreeKills     Count = "kills for lack of memory that used no attempt"
	Spared        Count = "shards kept from the broken machine"
	Expiries      Count = "leases expired"
	Elections     Count = "leaders elected"
	Events        Count = "audit events compared between machines"
	Ledgers       Count = "ledgers compared"
)

// floor is the least that a count must reach.
type floor struct {
	count Count
	least int
	by    guarantee
}

// guarantee says why a floor is reached without luck.
type guarantee int

const (
	waiting  guarantee = iota // the faults go on until the tasks' lines show it
	planning                  // it follows from the jobs and faults that each seed has
	summing                   // it depends on timing, so only the sum of manySeeds or more must reach it
)

const manySeeds = 10

var floors = []floor{
	{Attempts, 60, waiting}, {Checkpoints, 40, waiting}, {Resumes, 2, waiting}, {Words, 10, waiting}, {Items, 20, waiting}, {Travelled, 6, waiting},
	{FileResumes, 2, waiting},
	{ShortAttempts, 200, waiting}, {ListAttempts, 20, waiting}, {PrintingAttempts, 30, waiting}, {CardAttempts, 5, waiting},
	{ScheduledRuns, 10, waiting}, {FollowingRuns, 1, waiting}, {Cleanups, 2, waiting}, {CutResults, 3, waiting},
	{UnevenAttempts, 30, waiting}, {Overgrown, 1, waiting}, {BrokenAttempts, 1, waiting}, {FilesIn, 1, waiting}, {FilesOut, 1, waiting},
	{Cancels, 2, waiting}, {KeptFiles, 1, waiting}, {Retries, 1, waiting}, {Reruns, 1, waiting}, {Lengthened, 1, waiting}, {PassedOver, 1, waiting},
	{Execs, 1, waiting}, {LiveFacts, 1, waiting},
	{Jobs, 10, planning},                              // one of each kind, two bursts, and the list of the slow link
	{Results, 30, planning}, {Events, 1000, planning}, // the bursts alone have more
	{Elections, 3, planning}, // at the start, after the leader has left the last release, and after the blackout
	{Ledgers, OpenMachines + 1, planning},
	{Expiries, 10, summing}, {FreeKills, 10, summing}, {Spared, 10, summing},
	{Moves, 10, summing}, {SavedMoves, 0, summing}, {EarlyMoves, 0, summing},
	{WholeOutputs, 60, summing}, {NamedGaps, 0, summing}, {CutOffReaders, 0, summing},
	{Ahead, 0, summing},     // on a busy machine no shard is short enough
	{SlowLists, 0, summing}, // other work, or a second fault, may hold the list up until the link is fixed
}

// counted says which lines are counted, apart from Starts.
var counted = map[Verb]Count{Saved: Checkpoints, Added: Words, Finished: Items, RunsAt: ScheduledRuns, RunsAfter: FollowingRuns,
	CaughtUp: SlowLists, Grows: Overgrown, Fails: BrokenAttempts, CleansUp: Cleanups, Cuts: CutResults,
	Keeps: KeptFiles, Visits: Execs, Measures: LiveFacts}

// shortWork says how the attempts are counted that are many and short.
var shortWork = map[Work]Count{Burst: ShortAttempts, List: ListAttempts, Printing: PrintingAttempts, Hungry: UnevenAttempts, Picky: UnevenAttempts}

// countLines counts the faults, and the work that was done among them.
func countLines(lines []Line) *Verdict {
	v := NewVerdict()
	v.countActions(lines)
	firewalled := map[task.Fence]bool{}
	for _, l := range lines {
		switch l.Verb {
		case Calm:
			return v
		case Applied:
			v.Faults[Fault(l.Name)]++
		case Reads:
			v.Counts[Travelled]++
			if from, to := firewalled[task.Fence(l.N)], firewalled[l.Fence]; to && !from {
				v.Counts[FilesIn]++
			} else if from && !to {
				v.Counts[FilesOut]++
			}
		case Starts:
			firewalled[l.Fence] = l.Machine == FirewalledMachine
			if c, short := shortWork[l.Work]; short {
				v.Counts[c]++
				continue
			}
			v.Counts[Attempts]++
			if l.N > 0 {
				v.Counts[Resumes]++
			}
			if l.N > 0 && l.Work == Appending {
				v.Counts[FileResumes]++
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
	return !slices.ContainsFunc(floors, func(f floor) bool { return f.by == waiting && v.Counts[f.count] < f.least })
}

// Shortfalls returns what the sum of some seeds has too little of, among the counts that a single seed may miss by chance.
func (v *Verdict) Shortfalls(seeds int) []Violation {
	var found Verdict
	for _, f := range floors {
		if n := v.Counts[f.count]; seeds >= manySeeds && f.by == summing && n < f.least {
			found.violate(Enough, "%d %s; %d seeds need %d", n, f.count, seeds, f.least)
		}
	}
	return found.Violations
}

func (v *Verdict) checkEnough() {
	for _, f := range floors {
		if n := v.Counts[f.count]; f.by != summing && n < f.least {
			v.violate(Enough, "%d %s; a run needs %d", n, f.count, f.least)
		}
	}
	for _, f := range Faults {
		if v.Faults[f] == 0 {
			v.violate(Enough, "the fault %s was never applied", f)
		}
	}
}
