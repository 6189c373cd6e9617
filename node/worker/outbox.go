package worker

import (
	"strings"
	"sync"
	"time"

	"lanjobs/task"
)

// outbox holds the reports of ended attempts until the leader has acknowledged them. Those with an exit record of the runner are on disk
// there; the others are put into the Store once they have to wait (doc.go, "Where a report lives").
type outbox struct {
	mu      sync.Mutex
	waiting []*delivery // not being sent now
	all     map[task.Token]*delivery
	turns   turns
}

// turns says when to send the reports of stages whose machines take turns. The next machine starts when the leader has such a report.
type turns uint8

const (
	turnsSettle turns = iota // after a delay, in case the machine is restarting
	turnsKept                // after the restart, because the node is stopping
	turnsPassed              // at once, because the node will not be back soon
)

// delivery is one report in the outbox. Only the goroutine that took it from waiting may change its flags.
type delivery struct {
	report   task.Report
	recorded bool // the runner keeps it until Forget
	stored   bool // the Store has a record for it
	alone    bool // its group was refused as a whole, so it is sent by itself
	retry    backoff
	ready    time.Duration // awake clock; not sent before
	settled  time.Duration // awake clock; a report that starts the next machine's turn waits until then; otherwise 0
}

func newOutbox() *outbox { return &outbox{all: map[task.Token]*delivery{}} }

// add queues a report, unless its token already has one. recorded says whether the runner has an exit record. A report that starts the next
// machine's turn is not sent before settled, on the awake clock; for other reports settled is 0.
func (o *outbox) add(r task.Report, recorded bool, settled time.Duration) {
	o.insert(&delivery{report: r, recorded: recorded, stored: r.Outcome.End == task.EndDeferred, retry: reportBackoff(), settled: settled})
}

// setTurns sets when to send the reports that start the next machine's turn.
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
	out := make([]task.Token, 0, len(o.all))
	for t := range o.all {
		out = append(out, t)
	}
	return out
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

// back requeues reports that must be sent again. Each has its own backoff, so that a failing report does not delay the others.
func (o *outbox) back(es []*delivery, now time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range es {
		e.ready = now + e.retry.next()
	}
	o.waiting = append(o.waiting, es...)
}

// hurry ends the backoff of all waiting reports.
func (o *outbox) hurry() {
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
