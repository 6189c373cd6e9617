package task

import "time"

// LeaseTerms are the durations that govern a lease. The zero value is not valid: see DefaultLease.
type LeaseTerms struct {
	TTL       Millis `json:"ttl"`        // length of the lease, counted from when the leader receives a renewal
	Heartbeat Millis `json:"heartbeat"`  // time between renewals; at most TTL/3
	StopGrace Millis `json:"stop_grace"` // time between SIGTERM and SIGKILL; at most TTL/3
	// MaxRenewFailures ends the attempt after this many failed renewals in a row. With 0 the worker keeps trying until the lease ends.
	MaxRenewFailures int `json:"max_renew_failures,omitempty"`
	// Auto makes each renewal as long as the work that would be lost: at least a tenth of TTL, and at most TTL. See Length.
	Auto bool `json:"auto,omitempty"`
}

// Bounds and defaults of lease terms.
const (
	MinTTL           = 2 * Second
	MaxTTL           = 24 * Hour
	DefaultTTL       = 5 * Minute
	DefaultStopGrace = 30 * Second
	// AssignTTL is the maximum length of a new lease until the worker confirms it by renewing it.
	AssignTTL = 30 * Second
)

// DefaultLease returns the terms for a TTL: heartbeat TTL/10, stop grace 30 s or TTL/10, whichever is less.
func DefaultLease(ttl Millis) LeaseTerms {
	return LeaseTerms{TTL: ttl, Heartbeat: ttl / 10, StopGrace: min(DefaultStopGrace, ttl/10)}
}

// AutoLease returns the terms of "lease: {ttl: auto}".
func AutoLease() LeaseTerms {
	terms := DefaultLease(DefaultTTL)
	terms.Auto = true
	return terms
}

// Length returns how long a renewal lasts if the loss of the machine would waste atRisk of work. With Auto, nobody waits much longer for a
// lost machine than it takes to do its work again.
func (l LeaseTerms) Length(atRisk Millis) Millis {
	if !l.Auto {
		return l.TTL
	}
	return min(max(atRisk, l.TTL/10, MinTTL), l.TTL)
}

// shrink fits the heartbeat or the grace period, which are set for the full TTL, into a shorter automatic lease. d keeps its share of the
// lease, but is not cut below the default share of a tenth.
func (l LeaseTerms) shrink(d, ttl Millis) Millis {
	if l.Auto && ttl < l.TTL {
		d = max(d*ttl/l.TTL, min(d, ttl/10))
	}
	return min(d, ttl/3)
}

// HeartbeatFor returns the time between renewals of a lease that lasts ttl. It is at most a third of ttl.
func (l LeaseTerms) HeartbeatFor(ttl Millis) Millis {
	if l.Heartbeat <= 0 {
		return ttl / 10
	}
	return l.shrink(l.Heartbeat, ttl)
}

// A worker uses only 8/10 of a lease's TTL. So it stops the task before the leader reassigns the shard, even if their clocks
// differ by 11 % in speed. See "the holder stops first" in docs/internals/laws.md.
const holderShareNum, holderShareDen = 8, 10

// Slack returns how long before Deadlines.End a task's processes are killed: 2 s, and less for a TTL under 60 s.
func Slack(ttl Millis) Millis { return min(2*Second, ttl/30) }

// RenewTimeout returns the timeout of a request to renew a lease: TTL/60, which is 5 s by default. To allow for slow networks, it
// is at least 1 s or TTL/4, whichever is less.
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

// FirstTTL returns how long a new lease lasts until it is renewed for the first time.
func (l LeaseTerms) FirstTTL() Millis { return min(l.Length(0), AssignTTL) }

// Deadlines are the times at which a worker stops a task whose lease was not renewed. They use the machine's monotonic clock (see
// Boot).
type Deadlines struct {
	Term Boot // SIGTERM is sent at this moment
	Kill Boot // SIGKILL is sent at this moment if the task still runs
	End  Boot // the worker treats the lease as ended; the task must have exited
}

// HolderDeadlines returns the worker's deadlines for a lease that the leader has granted or renewed for ttl. The time in sent
// must be read BEFORE the request is sent, so that the worker starts counting earlier than the leader.
func (l LeaseTerms) HolderDeadlines(sent Boot, ttl Millis) Deadlines {
	end := sent.Add(ttl.Duration() / holderShareDen * holderShareNum)
	kill := end.Add(-Slack(ttl).Duration())
	grace := l.shrink(l.StopGrace, ttl)
	return Deadlines{Term: kill.Add(-grace.Duration()), Kill: kill, End: end}
}

// Later returns the later of each two deadlines, so that the response to a renewal never stops a task sooner.
func (d Deadlines) Later(e Deadlines) Deadlines {
	return Deadlines{Term: max(d.Term, e.Term), Kill: max(d.Kill, e.Kill), End: max(d.End, e.End)}
}

// Remaining returns how long the worker may still use the lease. It is negative once the lease has ended.
func (d Deadlines) Remaining(now Boot) time.Duration { return d.End.Sub(now) }

// Assignment tells a node to run one shard and gives it the lease. Besides this, the worker needs only the job's Spec.
type Assignment struct {
	Job     JobID
	Stage   int // index in Spec.Stages
	Shard   int
	Attempt int   // the attempt number, starting at 1
	Fence   Fence `json:"Token"`
	// SpecDigest is the hash under which the worker caches the job's spec. It is empty if unknown.
	SpecDigest string
	FirstTTL   Millis // initial length of the lease; the leader says how long each renewal lasts
	// MustRenew means that the worker must renew the lease before it starts the task. It is set if the lease is older than the
	// worker's request for work, because then the worker cannot know how much time is left. It is also set with
	// on_stop: fail, so that a lease which was never renewed proves that its task has not begun.
	MustRenew  bool
	Checkpoint *Checkpoint // the checkpoint from which the attempt resumes, or nil
	// ScheduledFor is the planned time of a scheduled job in Unix milliseconds, 0 if none.
	ScheduledFor int64
	// Granted is when the lease was granted, in Unix milliseconds of the cluster's time. Timestamps in the task's log are based
	// on it, because the worker's clock may be wrong.
	Granted int64
	// Item is the shard's input, such as a file name, or "". Of is how many shards the stage had when the lease was granted.
	// Range holds the numbers that the shard works on, or is nil. The job spec is no substitute for these fields, because shards
	// may be created when the stage starts, or split later.
	Item  string
	Of    int
	Range *ShardRange
	// Vars are the environment variables from the node's env.* labels. The leader sends them, because labels can be set from other machines.
	Vars []KV
	// Items is set instead of Item if the shard gets several items as arguments.
	Items []string `json:",omitempty"`
	// GPUs are the GPUs of which the lease reserves a part or all. They have one vendor.
	GPUs []GPU `json:",omitempty"`
	// After is the job whose success has started this one, if any.
	After JobID `json:",omitempty"`
	// Tolerance is set if the stage has placement.prefer_same_files.
	Tolerance Tolerance `json:"Leeway,omitzero" codec:"Leeway"`
	// NoSlot repeats Resources.NoSlot, because a worker assigns slots before it has the spec.
	NoSlot bool `json:",omitempty"`
	// Round names the job between two retries by a user, who may have pushed a new image. It is set if the stage has an image.
	Round string `json:",omitempty"`
	// SmallInputs says that the shard's files travel, and that fetching them in vain costs little. The spec lacks the sizes of results.
	SmallInputs bool `json:",omitempty"`
}

// Tolerance says how the files of a machine may differ from the preferred ones.
type Tolerance struct {
	Distance Distance // no other machine is closer than this
	Since    int64    // when the job was submitted, in Unix milliseconds; its tasks may have added the files that are newer
}

func (a *Assignment) Execution() ExecutionID { return a.Fence.Execution() }

func (a *Assignment) Ref() ShardRef { return ShardRef{a.Job, a.Stage, a.Shard} }

// LogPart is a part of a file with an attempt's output, on its way to the machine that keeps a copy.
type LogPart struct {
	Execution ExecutionID
	Seq       uint64 // which of the attempt's log files Data belongs to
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
	Fence   Fence `json:"Token"`
	Outcome Outcome
	Outputs []KV     // values for later stages; on success, added to those that the task stored while running
	Usage   Usage    `json:",omitzero"`
	Printed *Printed `json:",omitempty"` // of a failed batch with output in order; nil if it is unknown
	Killed  string   `json:",omitempty"` // the programs that a successful task has left and lanjobs has killed, with commas between them
	Changed []int64  `json:",omitempty"` // the positions of the item files that a failed batch has changed
	Dropped Dropped  `json:",omitzero"`  // of a successful task

	Warnings []Warning `json:",omitempty"`

	Deleted []DeletedFile `json:",omitempty"` // of a stopped task with checkpoint_every

	// NotBegun means that the worker knows that the task's command was never started. Without it, the command may have run.
	NotBegun bool `json:",omitempty"`

	// FilesFollow means that the task was cancelled, and that its machine can store its files after this report.
	FilesFollow bool `json:",omitempty"`
}
