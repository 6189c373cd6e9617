package task

import (
	"math"
)

// RetryPolicy says what follows a failed attempt.
type RetryPolicy struct {
	Attempts    int     `json:"attempts"` // tries that may fail, the first included
	Initial     Millis  `json:"initial"`
	Factor      float64 `json:"factor"`
	Max         Millis  `json:"max"`
	JitterPct   int     `json:"jitter_pct"`
	LeaseLosses int     `json:"lease_losses"` // separate limit for attempts lost with their machine
	// ExitCodes are what the stage's key exit_codes says.
	ExitCodes ExitCodes `json:"exit_codes,omitempty"`
}

// DefaultRetry is the policy of a job file that says nothing about retry.
func DefaultRetry() RetryPolicy {
	return RetryPolicy{Attempts: 3, Initial: 10 * Second, Factor: 2, Max: 10 * Minute, JitterPct: 20, LeaseLosses: 10}
}

// Wait returns how long to wait after the n-th failure, n from 1: initial × factor^(n-1), at most max, ± jitter. The jitter comes from
// seed, which all members have (the fence), so that they agree.
func (p RetryPolicy) Wait(n int, seed uint64) Millis {
	if n < 1 {
		n = 1
	}
	if p.Initial <= 0 {
		return 0 // avoids 0 × infinity, whose conversion differs between processors
	}
	w := float64(p.Initial) * math.Pow(max(p.Factor, 1), float64(n-1))
	w = min(w, float64(p.Max))
	if p.JitterPct > 0 {
		u := float64(splitmix(seed)>>11)/float64(1<<53)*2 - 1 // -1 … 1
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

// Verdict is what an ended attempt means for its shard.
type Verdict uint8

// The values of Verdict.
const (
	VerdictSucceeded Verdict = iota
	VerdictRetry             // counts as an attempt; back off, run again
	VerdictElsewhere         // as retry, but another node first
	VerdictPermanent         // dead at once
	VerdictDefer             // back off, does not count
	VerdictReassign          // stopped by lanjobs (drain, shutdown, lease loss): again at once, counted as a lease loss only
	VerdictCancelled
	VerdictUnmet // given back before it started (EndUnmet): again elsewhere or later, neither an attempt nor a loss
)

// Judge turns the end of an attempt into a verdict.
func (p RetryPolicy) Judge(o Outcome) Verdict {
	switch o.End {
	case EndExited:
		switch p.ExitCodes.Meaning(o.ExitCode) {
		case ExitOK:
			return VerdictSucceeded
		case ExitFail:
			return VerdictPermanent
		case ExitElsewhere:
			return VerdictElsewhere
		case ExitLater:
			return VerdictDefer
		}
		return VerdictRetry
	case EndDeferred:
		return VerdictDefer
	case EndCancelled:
		return VerdictCancelled
	case EndUnmet, EndNoFile, EndNoRoom:
		return VerdictUnmet
	case EndStartFailed:
		return VerdictElsewhere
	case EndDrained, EndShutdown, EndLeaseLost, EndLeaseExpired, EndNotConfirmed, EndNodeRestarted, EndNodeCrashed, EndGuardDied:
		return VerdictReassign
	}
	return VerdictRetry // signal, timeout, stalled, out of memory
}

// ExitMeaning says what an exit code of a task means for its shard.
type ExitMeaning string

// The meanings of an exit code.
const (
	ExitOK        ExitMeaning = "ok"        // success: the outputs are taken
	ExitRetry     ExitMeaning = "retry"     // failed, try again
	ExitElsewhere ExitMeaning = "elsewhere" // failed, try another machine first
	ExitLater     ExitMeaning = "later"     // not now: try again, does not count as an attempt, at most MaxDefers times
	ExitFail      ExitMeaning = "fail"      // failed, no further attempt
)

var ExitMeanings = []ExitMeaning{ExitOK, ExitRetry, ExitElsewhere, ExitLater, ExitFail}

// Exit codes with a name of their own.
const (
	// TempFail is the code of "not now" (sysexits EX_TEMPFAIL).
	TempFail = 75
	// DataError replaces the exit code of a successful task whose outputs are invalid (sysexits EX_DATAERR). A retry would not help.
	DataError = 65
)

// ExitRule gives the exit codes From to To, both included, a meaning.
type ExitRule struct {
	From  int         `json:"from"`
	To    int         `json:"to"`
	Means ExitMeaning `json:"means"`
}

// ExitCodes are the rules of a stage, none of which overlap. Codes without a rule keep their usual meaning.
type ExitCodes []ExitRule

// Meaning returns what an exit code means.
func (c ExitCodes) Meaning(code int) ExitMeaning {
	if code == DataError { // no rule can turn invalid outputs into a success
		return ExitFail
	}
	for _, r := range c {
		if r.From <= code && code <= r.To {
			return r.Means
		}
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
