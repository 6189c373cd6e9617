package chaostest

import (
	"fmt"
	"strings"
)

// Check is something that must hold in each run.
type Check string

// The values of Check.
const (
	OneHolder      Check = "one holder per shard"
	NoOldFence     Check = "no result under an old fence"
	NothingLost    Check = "nothing confirmed is lost"
	NothingTwice   Check = "nothing happens twice"
	NeedsFirst     Check = "no stage runs beside one that it needs"
	CleanupRuns    Check = "once work has begun, its cleanup runs"
	WorkPrepared   Check = "no stage runs while its preparation is undone"
	StaysCancelled Check = "a cancelled task stays stopped"
	OthersGoOn     Check = "an action hits only the tasks that it names"
	RightTarget    Check = "an exec and live facts reach their task"
	MovesOnce      Check = "a task moves once, and only if it may"
	FreeMoves      Check = "a move uses no attempt"
	FreeFailures   Check = "a machine's failure uses no attempt"
	BoundedShare   Check = "a broken machine gets a bounded share"
	NoBlockedVote  Check = "a firewalled machine never votes"
	RightTime      Check = "no wrong clock starts a run"
	RightFiles     Check = "result files are right"
	RightOutput    Check = "output is whole, or the command says so"
	CardsFit       Check = "no GPU is overbooked"
	EqualReplicas  Check = "replicas are equal"
	NothingLeft    Check = "nothing is left behind"
	NoCrash        Check = "no node crashes"
	NotStuck       Check = "the cluster goes on"
	Enough         Check = "the run did enough"
)

// Violation is one way in which a check has failed.
type Violation struct {
	Check Check
	Text  string
}

func (v Violation) String() string { return string(v.Check) + ": " + v.Text }

// Verdict is the judgement of one run, or the sum of several.
type Verdict struct {
	Violations []Violation
	Counts     map[Count]int
	Faults     map[Fault]int
}

// Judge applies all checks to a history.
func Judge(h *History) *Verdict {
	v := countLines(h.Lines)
	for _, text := range h.Crashes {
		v.violate(NoCrash, "%s", text)
	}
	for _, text := range h.Stuck {
		v.violate(NotStuck, "%s", text)
	}
	v.checkHolders(h.Lines)
	v.checkCheckpoints(h.Lines)
	v.checkLists(h.Lines)
	v.checkItems(h.Lines)
	v.checkBackups(h.Lines)
	v.checkMachineLines(h.Lines)
	v.checkPrintouts(h.Printouts)
	v.checkLooks(h.Lines)
	if len(h.Stuck) > 0 {
		return v
	}
	v.checkSubmits(h)
	v.checkResults(h)
	v.checkSchedule(h)
	v.checkFollowers(h)
	events := v.checkReplicas(h.Replicas)
	v.checkAudit(events)
	v.checkMoves(h.Lines, events)
	v.checkFreeAttempts(h)
	v.checkBadMachines(events)
	v.checkSucceededStay(h.Lines, events)
	v.checkCancelledStay(h.Lines, events)
	v.checkOthersGoOn(h.Lines, events)
	v.checkReruns(h.Lines)
	for _, text := range h.Left {
		v.violate(NothingLeft, "%s", text)
	}
	v.checkEnough()
	return v
}

func (v *Verdict) violate(c Check, format string, args ...any) {
	v.Violations = append(v.Violations, Violation{c, fmt.Sprintf(format, args...)})
}

// NewVerdict returns the sum of no runs.
func NewVerdict() *Verdict { return &Verdict{Counts: map[Count]int{}, Faults: map[Fault]int{}} }

// Add adds another run.
func (v *Verdict) Add(other *Verdict) {
	v.Violations = append(v.Violations, other.Violations...)
	for c, n := range other.Counts {
		v.Counts[c] += n
	}
	for f, n := range other.Faults {
		v.Faults[f] += n
	}
}

// Summary returns the main figures in one line.
func (v *Verdict) Summary() string {
	faults := 0
	for _, n := range v.Faults {
		faults += n
	}
	attempts := v.Counts[Attempts] + v.Counts[ShortAttempts] + v.Counts[ListAttempts]
	return fmt.Sprintf("%d faults, %d jobs, %d attempts, %d moves, %d violations", faults, v.Counts[Jobs], attempts, v.Counts[Moves], len(v.Violations))
}

// Table returns all counts, one in a line.
func (v *Verdict) Table() string {
	var b strings.Builder
	for _, f := range Faults {
		fmt.Fprintf(&b, "%8d  fault %s\n", v.Faults[f], f)
	}
	for _, f := range floors {
		fmt.Fprintf(&b, "%8d  %s\n", v.Counts[f.count], f.count)
	}
	return b.String()
}
