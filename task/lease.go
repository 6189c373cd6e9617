package task

import (
	"time"
)

// LeaseTerms are the durations that govern a lease. The zero value is not valid: see DefaultLease.
type LeaseTerms struct {
	TTL       Millis `json:"ttl"`        // length of the lease, counted from when the leader receives a renewal
	Heartbeat Millis `json:"heartbeat"`  // time between renewals; at most TTL/3
	StopGrace Millis `json:"stop_grace"` // time between SIGTERM and SIGKILL; at most TTL/3
	// MaxRenewFailures ends the attempt after this many failed renewals in a row. With 0 the worker keeps trying until the lease ends.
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

// A worker uses only 8/10 of a lease's TTL. So it stops before the leader reassigns the shard, even if their clocks differ by 11 % in speed
// (the holder stops first, docs/RULES.md).
const holderShareNum, holderShareDen = 8, 10

// Slack returns how long before Deadlines.End a task's processes are killed: 2 s, and less for a TTL under 60 s.
func Slack(ttl Millis) Millis { return min(2*Second, ttl/30) }

// RenewTimeout returns how long a renewal may stay unanswered: TTL/60 (5 s by default). For short leases it is long enough for a slow link:
// a second, or a quarter of the TTL.
func RenewTimeout(ttl Millis) Millis { return max(ttl/60, min(Second, ttl/4)) }

// RenewRetry returns how long to wait after n failed renewals in a row. With the default TTL the waits are 5 s, 10 s, and then always 20 s.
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
	Attempt int // the attempt number, starting at 1
	Token   Token
	// SpecDigest is the hash under which the worker caches the job's spec. It is empty if unknown.
	SpecDigest string
	FirstTTL   Millis // length of the lease as granted; later renewals give the job's TTL
	// MustRenew means that the worker must renew the lease before it starts the task. The lease was granted before the worker's request
	// arrived, so the worker cannot know how much of it is left.
	MustRenew  bool
	Checkpoint *Checkpoint // the shard's latest checkpoint, or nil
	// ScheduledFor is the planned time of a scheduled job in Unix milliseconds, 0 if none.
	ScheduledFor int64
	// Granted is the cluster's time of the grant in Unix milliseconds. Timestamps of output count from it, because the worker's clock may be
	// wrong.
	Granted int64
	// Item is the shard's item, "" if the stage has none. Of is the number of shards of the stage when it was granted. Range is what the
	// shard works on, nil in a stage without a range. Use these fields instead of the Spec, because a stage may get its shards when it
	// opens, and a shard may have been split.
	Item  string
	Of    int
	Range *ShardRange
	// Vars are the environment variables from the node's env.* labels. The leader sends them, because labels can be set from other machines.
	Vars []KV
}

func (a *Assignment) Execution() ExecutionID { return a.Token.Execution() }

func (a *Assignment) Ref() ShardRef { return ShardRef{a.Job, a.Stage, a.Shard} }

// LogPart is a part of a file with an attempt's output, on its way to the machine that keeps a copy.
type LogPart struct {
	Execution ExecutionID
	Seq       uint64 // sequence number of the file
	Offset    int64  // the position of Data in the file
	Data      []byte
	Last      bool // Data reaches the current end of the output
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
	Outputs []KV // if the attempt succeeded, these are added to the outputs that it registered while running
}
