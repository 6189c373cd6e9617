package task

import (
	"time"
)

// LeaseTerms are the durations that govern a lease. The zero value is not valid: see DefaultLease.
type LeaseTerms struct {
	TTL       Millis `json:"ttl"`        // counted from when the leader receives the request; 2 s … 24 h
	Heartbeat Millis `json:"heartbeat"`  // between renewals; at most TTL/3
	StopGrace Millis `json:"stop_grace"` // SIGTERM to SIGKILL; at most TTL/3
	// MaxRenewFailures ends the attempt after so many failed renewals in a row; 0 keeps trying until the deadline acts.
	MaxRenewFailures int `json:"max_renew_failures,omitempty"`
}

// Bounds and defaults of lease terms.
const (
	MinTTL           = 2 * Second
	MaxTTL           = 24 * Hour
	DefaultTTL       = 5 * Minute
	DefaultStopGrace = 30 * Second
	// AssignTTL bounds the first lease of an assignment, until its first renewal confirms it.
	AssignTTL = 30 * Second
)

// DefaultLease returns the terms for a TTL: heartbeat TTL/10, stop grace 30 s or TTL/10, whichever is less.
func DefaultLease(ttl Millis) LeaseTerms {
	return LeaseTerms{TTL: ttl, Heartbeat: ttl / 10, StopGrace: min(DefaultStopGrace, ttl/10)}
}

// holderShare is the part of the TTL for which the holder uses its lease. With it the holder stops first even if the clocks of the two
// machines differ by 11 % in speed (the holder stops first, docs/RULES.md).
const holderShareNum, holderShareDen = 8, 10

// Slack returns how long before Deadlines.End a task's processes are killed: 2 s, and less for a TTL under 60 s.
func Slack(ttl Millis) Millis { return min(2*Second, ttl/30) }

// RenewTimeout returns how long a renewal may stay unanswered: TTL/60 (5 s by default). For short leases it is long enough for a slow link:
// a second, or a quarter of the TTL.
func RenewTimeout(ttl Millis) Millis { return max(ttl/60, min(Second, ttl/4)) }

// RenewRetry returns the wait after the n-th failed renewal in a row, n from 1: TTL/60, /30, then always /15 (5, 10, 20 s by default).
func RenewRetry(ttl Millis, n int) Millis {
	switch {
	case n <= 1:
		return max(ttl/60, 20)
	case n == 2:
		return max(ttl/30, 40)
	default:
		return max(ttl/15, 80)
	}
}

// FirstTTL returns the length of the first lease of an assignment, before its first renewal.
func (l LeaseTerms) FirstTTL() Millis { return min(l.TTL, AssignTTL) }

// Deadlines are the moments at which the holder of a lease stops its attempt, on its machine's boot clock.
type Deadlines struct {
	Term Boot // SIGTERM is sent at this moment
	Kill Boot // SIGKILL is sent at this moment, always
	End  Boot // the holder's lease ends; the task must be gone
}

// HolderDeadlines returns the deadlines of a lease that the leader has granted or renewed for ttl. sent is the boot clock from BEFORE the
// request was written, since the leader counts from its receipt.
func (l LeaseTerms) HolderDeadlines(sent Boot, ttl Millis) Deadlines {
	end := sent.Add(ttl.Duration() / holderShareDen * holderShareNum)
	kill := end.Add(-Slack(ttl).Duration())
	grace := min(l.StopGrace, ttl/3)
	return Deadlines{Term: kill.Add(-grace.Duration()), Kill: kill, End: end}
}

// Later returns the later of two deadlines: an acknowledgement never shortens a lease.
func (d Deadlines) Later(e Deadlines) Deadlines {
	if e.End > d.End {
		return e
	}
	return d
}

// Remaining returns how long the holder may still use the lease; it is negative afterwards.
func (d Deadlines) Remaining(now Boot) time.Duration { return d.End.Sub(now) }

// Assignment is one shard given to a node with its lease. Together with the job's Spec it is all a worker needs.
type Assignment struct {
	Job     JobID
	Stage   int // index in Spec.Stages
	Shard   int
	Attempt int // 1 …
	Token   Token
	// SpecDigest identifies the job's spec in the worker's cache, which jobs share; "" = unknown.
	SpecDigest string
	FirstTTL   Millis // length of the lease as granted; later renewals give the job's TTL
	// MustRenew means that the attempt may start only after a renewal. The grant is older than the poll that fetched it, so the worker
	// cannot count the lease from that poll.
	MustRenew  bool
	Checkpoint *Checkpoint // the last accepted one, nil if none
	// ScheduledFor is the planned time of a scheduled job in Unix milliseconds, 0 if none.
	ScheduledFor int64
	// Granted is the cluster's time of the grant in Unix milliseconds. Output is dated by it, since the machine's own clock may be wrong.
	Granted int64
	// Item is the shard's item, "" if the stage has none. Of is the number of shards of the stage when it was granted. Range is what the
	// shard works on, nil in a stage without a range. Use these fields instead of the Spec, because a stage may get its shards when it
	// opens, and a shard may have been split.
	Item  string
	Of    int
	Range *ShardRange
	// Vars are the machine variables of the node. The leader sends them, because a node does not know the labels that others gave it.
	Vars []KV
}

func (a *Assignment) Execution() ExecutionID { return a.Token.Execution() }

func (a *Assignment) Ref() ShardRef { return ShardRef{a.Job, a.Stage, a.Shard} }

// LogPart is a part of a file with an attempt's output, on its way to the machine that keeps a copy.
type LogPart struct {
	Execution ExecutionID
	Seq       uint64 // sequence number of the file
	Offset    int64  // in the file
	Data      []byte
	Last      bool // nothing more was written so far
}

// OutputTime is the layout of the times before lines of output.
const OutputTime = "2006-01-02T15:04:05.000Z07:00"

// Report says how one attempt ended. It stays on the node's disk until the leader acknowledges it, and repeating it is harmless.
type Report struct {
	Job     JobID
	Stage   int
	Shard   int
	Token   Token
	Outcome Outcome
	Outputs []KV // taken only when the attempt succeeded, added to those registered while it ran
}
