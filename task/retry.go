package task

import (
	"math"
	"slices"
)

// RetryPolicy says what follows a failed attempt.
type RetryPolicy struct {
	Attempts    int     `json:"attempts"` // how often a shard may fail before lanjobs gives up
	Initial     Millis  `json:"initial"`
	Factor      float64 `json:"factor"`
	Max         Millis  `json:"max"`
	JitterPct   int     `json:"jitter_pct"`
	LeaseLosses int     `json:"lease_losses"` // limit on a shard's lost leases, counted apart from its failures
	// ExitCodes holds the rules from exit_codes in the job file.
	ExitCodes ExitCodes `json:"exit_codes,omitempty"`
}

// DefaultRetry is the policy of a job file that says nothing about retry.
func DefaultRetry() RetryPolicy {
	return RetryPolicy{Attempts: 3, Initial: 10 * Second, Factor: 2, Max: 10 * Minute, JitterPct: 20, LeaseLosses: 10}
}

// Wait returns how long to wait after the n-th failure: initial × factor^(n-1), at most max, plus or minus jitter. The jitter is derived
// from seed, so that all members compute the same wait.
func (p RetryPolicy) Wait(n int, seed uint64) Millis {
	if n < 1 {
		n = 1
	}
	if p.Initial <= 0 {
		return 0 // avoids 0 × infinity, whose conversion differs between CPUs
	}
	w := float64(p.Initial) * math.Pow(max(p.Factor, 1), float64(n-1))
	w = min(w, float64(p.Max))
	if p.JitterPct > 0 {
		u := float64(splitmix(seed)>>11)/float64(1<<53)*2 - 1 // a pseudo-random number between -1 and 1
		w += w * u * float64(p.JitterPct) / 100
	}
	return max(Millis(w), 0)
}

// splitmix spreads a seed over 64 bits (the SplitMix64 finaliser).
func splitmix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// Verdict says what happens to a shard after an attempt has ended, for example whether it is retried.
type Verdict uint8

// The values of Verdict.
const (
	VerdictSucceeded Verdict = iota
	VerdictRetry             // count a failure, wait, and run the shard again
	VerdictElsewhere         // like VerdictRetry, but prefer another node
	VerdictPermanent         // fail the shard without a retry
	VerdictDefer             // wait and run the shard again, without counting a failure
	VerdictReassign          // lanjobs interrupted the task; run it again at once, without counting a failure
	VerdictCancelled
	VerdictUnmet // the machine lacked something; try elsewhere or later, without counting a failure
)

// Judge decides from the outcome of an attempt whether its shard has succeeded, has failed or runs again.
func (p RetryPolicy) Judge(o Outcome) Verdict {
	if o.Lacks != (Need{}) {
		return VerdictUnmet
	}
	switch o.End {
	case EndExited:
		switch p.ExitCodes.Meaning(o.ExitCode) {
		case ExitOK:
			return VerdictSucceeded
		case ExitFail:
			return VerdictPermanent
		case ExitElsewhere, ExitMissing:
			return VerdictElsewhere
		case ExitLater:
			return VerdictDefer
		}
		return VerdictRetry
	case EndDeferred:
		return VerdictDefer
	case EndCancelled:
		return VerdictCancelled
	case EndUnmet, EndNoFile, EndNoRoom, EndSetupFailed:
		return VerdictUnmet
	case EndStartFailed:
		return VerdictElsewhere
	case EndDrained, EndMoved, EndShutdown, EndLeaseLost, EndLeaseExpired, EndNotConfirmed, EndNodeRestarted, EndNodeCrashed, EndGuardDied:
		return VerdictReassign
	}
	return VerdictRetry // the task was killed by a signal, timed out, stalled or ran out of memory
}

// ExitMeaning says what an exit code of a task means for its shard.
type ExitMeaning string

// The meanings of an exit code.
const (
	ExitOK        ExitMeaning = "ok"        // the shard has succeeded, and its outputs are stored
	ExitRetry     ExitMeaning = "retry"     // failed, try again
	ExitElsewhere ExitMeaning = "elsewhere" // failed, try another machine first
	ExitLater     ExitMeaning = "later"     // try again later without counting a failure, at most MaxDefers times
	ExitFail      ExitMeaning = "fail"      // the shard has failed and is not retried
	ExitMissing   ExitMeaning = "missing"   // the machine lacks a program: try the others without counting a failure
)

var ExitMeanings = []ExitMeaning{ExitOK, ExitRetry, ExitElsewhere, ExitLater, ExitFail, ExitMissing}

// Exit codes with a special meaning.
const (
	// TempFail is the exit code by which a task asks to run again later (sysexits EX_TEMPFAIL).
	TempFail = 75
	// DataError replaces the exit code of a successful task whose outputs are invalid (sysexits EX_DATAERR). A retry would not help.
	DataError = 65
	// NotFound is the exit code of a shell that does not find a program, and NotFoundInCmd that of Windows' cmd.
	NotFound      = 127
	NotFoundInCmd = 9009
)

// ExitRule assigns a meaning to an inclusive range of exit codes.
type ExitRule struct {
	From  int         `json:"from"`
	To    int         `json:"to"`
	Means ExitMeaning `json:"means"`
}

// ExitCodes maps ranges of exit codes to meanings. The ranges do not overlap. Other codes keep their default meaning.
type ExitCodes []ExitRule

// HasMissing reports whether some exit code means ExitMissing.
func (c ExitCodes) HasMissing() bool {
	return slices.ContainsFunc(c, func(r ExitRule) bool { return r.Means == ExitMissing })
}

// Meaning returns what an exit code means.
func (c ExitCodes) Meaning(code int) ExitMeaning {
	if code == DataError { // lanjobs reports invalid outputs with this exit code, so a job file cannot redefine it
		return ExitFail
	}
	for _, r := range c {
		if r.From <= code && code <= r.To {
			return r.Means
		}
	}
	if code == NotFoundInCmd && c.Meaning(NotFound) == ExitMissing {
		return ExitMissing
	}
	switch code {
	case 0:
		return ExitOK
	case 64, 66, 78:
		return ExitFail
	case 69, 77, 126, 127:
		return ExitElsewhere
	case TempFail:
		return ExitLater
	}
	return ExitRetry
}

// Blame says whether the task or its machine has failed.
type Blame string

// The values of Blame.
const (
	BlameNone    Blame = ""        // the attempt has succeeded, was put off, or was stopped on purpose
	BlameTask    Blame = "task"    // counts toward retry.attempts
	BlameMachine Blame = "machine" // the machine has lacked something, or was lost
)

// Blame returns whose fault the end of an attempt is.
func (p RetryPolicy) Blame(o Outcome) Blame {
	switch p.Judge(o) {
	case VerdictRetry, VerdictElsewhere, VerdictPermanent:
		return BlameTask
	case VerdictUnmet:
		return BlameMachine
	}
	if o.End.MachineLost() {
		return BlameMachine
	}
	return BlameNone
}

// MachineLost reports whether an attempt ended because its machine crashed or could not be reached.
func (e End) MachineLost() bool {
	return e == EndLeaseLost || e == EndLeaseExpired || e == EndNotConfirmed || e.Crashed()
}

// ProtectsItemFiles reports whether the item files that a failed batch has changed fail with it. A stage with several attempts has said
// that its command may be repeated.
func (s *StageSpec) ProtectsItemFiles() bool { return s.Retry.Attempts <= 1 && s.TakesAllItems() }

// MayHaveRun reports whether the task of an attempt may have started. Nobody knows that of a machine that was lost.
func (o Outcome) MayHaveRun() bool {
	return o.RunMillis > 0 || o.End == EndExited || o.End.MachineLost() || o.End.LostInRestart()
}
