package worker

import (
	"maps"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner"
	"lanjobs/task/system/async"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/paste"
)

// outbox holds the reports of ended attempts in memory until the leader has acknowledged them. The package comment explains how they
// survive a restart of the node.
type outbox struct {
	mu      sync.Mutex
	waiting []*pendingReport // reports that are not part of a request in flight
	all     map[task.Fence]*pendingReport
	rolling rollingReports
}

// rollingReports says when to report a task's end in a stage that runs on all machines, a few at a time. The leader starts the stage on
// the next machine when it receives the report.
type rollingReports uint8

const (
	reportAfterDelay   rollingReports = iota // send the report after a delay, in case the task is rebooting the machine
	reportAfterRestart                       // send the report after the node has restarted
	reportAtOnce                             // send the report at once, because the node will not be back soon
)

// pendingReport is a report that waits for the leader's acknowledgement. Only the goroutine that sends it may change its flags.
type pendingReport struct {
	report        task.Report
	hasExitRecord bool // the runner has stored on disk how the attempt ended
	stored        bool // the worker has written this report, or the task's defer request, to disk
	sendAlone     bool // the leader refused a group with this report, so it is retried alone
	noSlot        bool // the attempt waited too long for a slot; such reports are sent apart from others
	retry         async.Backoff
	lingerUntil   time.Duration // until then, by Clock.Awake, the report is sent only together with one that cannot wait
	retryAt       time.Duration // earliest time for the next retry, by Clock.Awake
	heldUntil     time.Duration // the report is delayed until then, in case the task reboots the machine; 0 for no delay

	leftovers runner.Leftovers // the programs that wait for the leader to accept this success; usually nil
	unsaved   runner.Unsaved   // the files of a cancelled task, which the fileSaver gets after the answer; usually nil
}

func newOutbox() *outbox { return &outbox{all: map[task.Fence]*pendingReport{}} }

// add queues a report for the leader, unless the attempt already has one. hasExitRecord says whether the runner has stored how the attempt
// ended. If heldUntil is not 0, the report is delayed until Clock.Awake reaches that time.
func (o *outbox) add(r task.Report, hasExitRecord bool, heldUntil time.Duration) {
	o.insert(&pendingReport{report: r, hasExitRecord: hasExitRecord, stored: r.Outcome.End == task.EndDeferred, retry: slowBackoff(), heldUntil: heldUntil})
}

// addLingering queues the report of a success, and lets it wait until the given time to be batched with others. It returns true if no other
// report was lingering, so that the caller must wake the sender.
func (o *outbox) addLingering(r task.Report, until time.Duration) (first bool) {
	return o.insert(&pendingReport{report: r, hasExitRecord: true, retry: slowBackoff(), lingerUntil: until})
}

// setRollingReports sets when to report the end of tasks whose stage runs on all machines, a few at a time.
func (o *outbox) setRollingReports(t rollingReports) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.rolling = t
}

// empty reports whether the outbox has no more reports to send before the node exits.
func (o *outbox) empty() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range o.all {
		if e.heldUntil == 0 || o.rolling != reportAfterRestart {
			return false
		}
	}
	return true
}

// insert queues a report, unless its attempt already has one. It truncates the message and the output tail, and drops the outputs unless the
// task exited by itself. It returns false only if the report joins others that are lingering for a batch, for which the sender is awake already.
func (o *outbox) insert(e *pendingReport) (first bool) {
	r := &e.report
	r.Outcome.Message = clip.ValidBytes(paste.Plain(r.Outcome.Message), task.MaxMessageLength)
	r.Outcome.Tail = r.Outcome.Tail[max(0, len(r.Outcome.Tail)-task.MaxTailBytes):]
	if r.Outcome.End != task.EndExited {
		r.Outputs = nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.all[r.Fence] != nil {
		return true
	}
	first = !slices.ContainsFunc(o.waiting, func(e *pendingReport) bool { return e.lingerUntil > 0 })
	o.all[r.Fence] = e
	o.waiting = append(o.waiting, e)
	return first
}

// has reports whether the attempt with fence t has an unacknowledged report.
func (o *outbox) has(t task.Fence) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.all[t] != nil
}

// len returns the number of unacknowledged reports, including those in flight.
func (o *outbox) len() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.all)
}

// fences returns the fences of all unacknowledged reports, unsorted.
func (o *outbox) fences() []task.Fence {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.AppendSeq(make([]task.Fence, 0, len(o.all)), maps.Keys(o.all))
}

// takeBatch dequeues the reports that are due to be sent, as many as fit into one request. They stay in the outbox until drop is called. If no
// report is due, wait is the time until the next one is, or negative if there is no report to wait for.
func (o *outbox) takeBatch(now time.Duration) (batch []*pendingReport, wait time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.waiting) > 0 && !slices.ContainsFunc(o.waiting, func(e *pendingReport) bool { return e.lingerUntil <= now }) {
		return nil, o.waiting[0].lingerUntil - now
	}
	wait = -1
	bytes := 0
	rest := o.waiting[:0]
	for _, e := range o.waiting {
		if e.heldUntil > 0 && o.rolling == reportAfterRestart {
			rest = append(rest, e)
			continue
		}
		ready := e.retryAt
		if o.rolling == reportAfterDelay {
			ready = max(ready, e.heldUntil)
		}
		needsOwnRequest := len(batch) > 0 && e.cannotBatchWith(batch[0])
		full := len(batch) == maxReports || bytes >= maxReportBytes || needsOwnRequest
		switch left := ready - now; {
		case left > 0 && (wait < 0 || left < wait):
			wait = left
			fallthrough
		case left > 0 || full:
			rest = append(rest, e)
		default:
			batch = append(batch, e)
			bytes += reportSize(&e.report)
		}
	}
	clear(o.waiting[len(rest):])
	o.waiting = rest
	return batch, wait
}

// requeue schedules reports for a retry. Each has its own backoff, so that a failing report does not delay the others.
func (o *outbox) requeue(es []*pendingReport, clock task.Clock) {
	now := clock.Awake()
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range es {
		e.retryAt = now + e.retry.NextJittered(clock)
	}
	o.waiting = append(o.waiting, es...)
}

// resetBackoff ends the backoff of all waiting reports.
func (o *outbox) resetBackoff() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range o.waiting {
		e.retryAt = 0
		e.retry.Reset()
	}
}

// drop removes reports that the leader has acknowledged or permanently refused.
func (o *outbox) drop(es []*pendingReport) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range es {
		delete(o.all, e.report.Fence)
	}
}

// reportSize returns about how many bytes the report of an ended attempt takes in a request.
func reportSize(r *task.Report) int {
	n := 100 + len(r.Outcome.Message) + len(r.Outcome.Tail)
	for _, kv := range r.Outputs {
		n += len(kv.Name) + len(kv.Value)
	}
	return n
}

// cannotBatchWith reports whether two reports cannot be sent in one request.
func (d *pendingReport) cannotBatchWith(other *pendingReport) bool {
	return d.sendAlone || other.sendAlone || d.noSlot != other.noSlot
}
