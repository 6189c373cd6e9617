package worker

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"lanjobs/task"
)

// outbox holds the reports of ended attempts in memory until the leader has acknowledged them. The package comment explains how they
// survive a restart of the node.
type outbox struct {
	mu      sync.Mutex
	waiting []*delivery // reports that are not part of a request in flight
	all     map[task.Token]*delivery
	turns   turns
}

// turns says when to send the reports of a broadcast with limited parallelism. The leader starts the next machine when it receives such a
// report.
type turns uint8

const (
	turnsSettle turns = iota // send the report after a delay, in case the task is rebooting the machine
	turnsKept                // send the report after the node has restarted
	turnsPassed              // send the report at once, because the node will not be back soon
)

// delivery is one report in the outbox with its retry state. Only the goroutine that is sending the report may change the flags.
type delivery struct {
	report   task.Report
	recorded bool // the runner has the attempt's exit on disk
	stored   bool // the Store has a record for the attempt
	alone    bool // the leader refused a batch with this report, so it is retried alone
	retry    backoff
	ready    time.Duration // earliest time for the next retry, on the awake clock
	settled  time.Duration // earliest time for a report that lets the next machine of a broadcast start; otherwise 0
}

func newOutbox() *outbox { return &outbox{all: map[task.Token]*delivery{}} }

// add queues a report, unless the attempt already has one. recorded says whether the runner has the exit on disk. If settled is not 0, the
// report is delayed until that time of the awake clock.
func (o *outbox) add(r task.Report, recorded bool, settled time.Duration) {
	o.insert(&delivery{report: r, recorded: recorded, stored: r.Outcome.End == task.EndDeferred, retry: slowBackoff(), settled: settled})
}

// setTurns sets when to send the reports that let the next machine of a broadcast start.
func (o *outbox) setTurns(t turns) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.turns = t
}

// empty reports whether the outbox has no more reports to send before the node exits.
func (o *outbox) empty() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range o.all {
		if e.settled == 0 || o.turns != turnsKept {
			return false
		}
	}
	return true
}

func (o *outbox) insert(e *delivery) {
	r := &e.report
	r.Outcome.Message = strings.ToValidUTF8(r.Outcome.Message[:min(len(r.Outcome.Message), task.MaxMessageLength)], "")
	r.Outcome.Tail = r.Outcome.Tail[max(0, len(r.Outcome.Tail)-task.MaxTailBytes):]
	if r.Outcome.End != task.EndExited {
		r.Outputs = nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.all[r.Token] != nil {
		return
	}
	o.all[r.Token] = e
	o.waiting = append(o.waiting, e)
}

func (o *outbox) has(t task.Token) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.all[t] != nil
}

func (o *outbox) len() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.all)
}

func (o *outbox) tokens() []task.Token {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.AppendSeq(make([]task.Token, 0, len(o.all)), maps.Keys(o.all))
}

// take returns as many ready reports as fit into one request. If none is ready, wait is the time until the first one is, or negative if
// none is waiting.
func (o *outbox) take(now time.Duration) (group []*delivery, wait time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	wait = -1
	bytes := 0
	rest := o.waiting[:0]
	for _, e := range o.waiting {
		if e.settled > 0 && o.turns == turnsKept {
			rest = append(rest, e)
			continue
		}
		ready := e.ready
		if o.turns == turnsSettle {
			ready = max(ready, e.settled)
		}
		full := len(group) == maxReports || bytes >= maxReportBytes || len(group) > 0 && (e.alone || group[0].alone)
		switch left := ready - now; {
		case left > 0 && (wait < 0 || left < wait):
			wait = left
			fallthrough
		case left > 0 || full:
			rest = append(rest, e)
		default:
			group = append(group, e)
			bytes += size(&e.report)
		}
	}
	clear(o.waiting[len(rest):])
	o.waiting = rest
	return group, wait
}

// requeue schedules reports for a retry. Each has its own backoff, so that a failing report does not delay the others.
func (o *outbox) requeue(es []*delivery, now time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range es {
		e.ready = now + e.retry.next()
	}
	o.waiting = append(o.waiting, es...)
}

// resetBackoff ends the backoff of all waiting reports.
func (o *outbox) resetBackoff() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range o.waiting {
		e.ready = 0
		e.retry.reset()
	}
}

func (o *outbox) drop(es []*delivery) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range es {
		delete(o.all, e.report.Token)
	}
}

// size returns about how many bytes a report takes in a request.
func size(r *task.Report) int {
	n := 100 + len(r.Outcome.Message) + len(r.Outcome.Tail)
	for _, kv := range r.Outputs {
		n += len(kv.Name) + len(kv.Value)
	}
	return n
}
