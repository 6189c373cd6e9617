package leader

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

// Intervals and limits for delivering messages.
const (
	repeatAfter      = 20 * time.Second // delay before a new leader resends unconfirmed messages
	maxSending       = 8                // maximum number of notifications that are sent to one channel concurrently
	longPause        = time.Minute      // if a service asks for a pause of this length, the channel shows the problem at once
	shortBacklog     = 4 * maxSending   // up to this many due messages of a channel keep their order and the usual pace
	slowAfterFailure = time.Minute      // how long a plain webhook keeps the usual pace after a failed delivery
)

// retryDelays lists the waits between retries of a message, and the pauses of a throttle. The last wait repeats.
var retryDelays = []time.Duration{5 * time.Second, 30 * time.Second, 5 * time.Minute, 15 * time.Minute}

// retryDelay returns the wait after a failure that follows some earlier ones.
func retryDelay(earlier int) time.Duration { return retryDelays[min(earlier, len(retryDelays)-1)] }

// dispatcher delivers the queued messages. In each round, a channel gets up to maxSending of them. A plain webhook with a backlog also gets
// another one for each that it accepts, and a channel with a throttle gets fewer. No channel waits for another. Times are monotonic
// (Clock.Awake).
type dispatcher struct {
	*term
	inherited uint64 // notifications up to this number were queued by an earlier leader
	sends     sync.WaitGroup

	mu         sync.Mutex
	deliveries map[uint64]*delivery // retry state of the queued notifications, by message number
	channels   map[string]*channelQueue
	pauses     map[task.SecretURL]time.Duration // the end of each pause that a service has asked for
}

// delivery is the retry state of an undelivered notification.
type delivery struct {
	busy    bool
	failed  int
	partial int            // tries after which only some recipients had the message; another member would repeat it to those
	next    time.Duration  // earliest time of the next retry
	url     task.SecretURL // the URL used last; if the channel's URL changes, the message is retried at once
}

// channelQueue is the state of the deliveries to one channel.
type channelQueue struct {
	due       []uint64       // the numbers of the messages that may be sent in this round, in order
	busy      int            // how many messages are being sent
	fastURL   task.SecretURL // the channel's URL while it gets messages as fast as it accepts them, or ""
	slowUntil time.Duration
	throttle  throttle
}

// outgoing is one try to deliver a message.
type outgoing struct {
	number       uint64
	channel      task.Channel
	notification task.Notification
	failed       int  // the number of earlier tries
	refusals     int  // the channel's throttle.refusals when this try began
	isAlone      bool // a throttle allows no other message beside this one
	onlyRelay    bool // this machine pauses, so only another member may send the message
	partial      int  // as in delivery
	relayTurn    int  // chooses that member
}

// tryEnd says how a try has ended.
type tryEnd struct {
	isDone    bool                  // the ledger has recorded a success
	isRelayed bool                  // another member has delivered the message
	refusal   *task.RetryLaterError // not nil if the service needs a pause from this machine
}

// isAccepted reports whether the service has taken the message from this machine.
func (e tryEnd) isAccepted() bool { return e.isDone && !e.isRelayed }

func newDispatcher(t *term) *dispatcher {
	d := &dispatcher{term: t, deliveries: map[uint64]*delivery{}, channels: map[string]*channelQueue{}, pauses: map[task.SecretURL]time.Duration{}}
	t.cfg.Log.Read(func(s *fsm.State) { d.inherited = s.Alerts.Sent })
	return d
}

// beginRound starts to send the messages that are due.
func (d *dispatcher) beginRound(ctx context.Context, now time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.pauses, func(_ task.SecretURL, until time.Duration) bool { return until <= now })
	d.cfg.Log.Read(func(s *fsm.State) {
		maps.DeleteFunc(d.channels, func(name string, _ *channelQueue) bool { return s.Alerts.Channel(name) == nil })
		due := d.dueMessages(s, now)
		for _, ch := range s.Alerts.Channels {
			q := d.refill(ch, due[ch.Name], now)
			for q.busy < q.throttle.width(now) && len(q.due) > 0 {
				first := d.take(s, q, now)
				d.sends.Go(func() { d.sendFrom(ctx, q, first) })
			}
		}
	})
}

// dueMessages returns for each channel the messages that may be sent now. It forgets those that have left the ledger.
func (d *dispatcher) dueMessages(s *fsm.State, now time.Duration) map[string][]*fsm.Message {
	due := map[string][]*fsm.Message{}
	known := d.deliveries
	d.deliveries = make(map[uint64]*delivery, len(s.Alerts.Sending))
	for _, m := range s.Alerts.Sending {
		url := s.Alerts.Channel(m.Channel).URL
		state := known[m.Number]
		if state == nil {
			state = &delivery{url: url}
			if m.Number <= d.inherited {
				state.next = d.began + repeatAfter
			}
		}
		d.deliveries[m.Number] = state
		awaitsRetry := now < state.next && state.url == url
		if !state.busy && !awaitsRetry && now >= d.pauses[url] {
			due[m.Channel] = append(due[m.Channel], m)
		}
	}
	return due
}

// refill sets the order and the pace of a channel's messages for this round.
func (d *dispatcher) refill(ch *task.Channel, due []*fsm.Message, now time.Duration) *channelQueue {
	q := d.channels[ch.Name]
	if q == nil {
		q = &channelQueue{}
		d.channels[ch.Name] = q
	}
	if q.throttle.url != ch.URL {
		q.throttle = throttle{url: ch.URL}
	}
	hasBacklog := len(due) > shortBacklog
	if hasBacklog || q.throttle.isOn() {
		due = rareFirst(due)
	}
	q.due = task.Map(due, func(m *fsm.Message) uint64 { return m.Number })
	wasRefusedAgain := q.throttle.refusals > 1
	if wasRefusedAgain {
		q.due = leastTriedFirst(q.due, d.deliveries)
	}
	isStillBehind := q.fastURL != "" && len(due) > maxSending
	q.fastURL = ""
	if (hasBacklog || isStillBehind) && now >= q.slowUntil && d.cfg.Notifier.IsPlainWebhook(*ch) {
		q.fastURL = ch.URL
	}
	return q
}

// rareFirst orders a backlog: alerts, then the oldest message of each job name with failures first, then the rest. The messages of one
// name keep their order, or an old success would arrive after a new failure.
func rareFirst(due []*fsm.Message) []*fsm.Message {
	var alerts, failures, oldest, rest []*fsm.Message
	seen := map[string]bool{}
	for _, m := range due {
		switch {
		case m.Kind != task.NotifyEnded:
			alerts = append(alerts, m)
		case seen[m.Ended.Name]:
			rest = append(rest, m)
		case m.IsFailure():
			failures = append(failures, m)
		default:
			oldest = append(oldest, m)
		}
		seen[m.Ended.Name] = true
	}
	return slices.Concat(alerts, failures, oldest, rest)
}

// take marks a channel's next message as being sent. The ledger must still have that message.
func (d *dispatcher) take(s *fsm.State, q *channelQueue, now time.Duration) *outgoing {
	m := s.Alerts.Queued(q.due[0])
	q.due = q.due[1:]
	q.busy++
	state := d.deliveries[m.Number]
	o := &outgoing{number: m.Number, channel: *s.Alerts.Channel(m.Channel), notification: s.Notification(m), failed: state.failed}
	o.notification.Repeat = m.Number <= d.inherited || state.failed > 0
	o.refusals = q.throttle.refusals
	o.isAlone = q.throttle.width(now) == 1
	o.partial = state.partial
	o.onlyRelay = q.throttle.usesRelay(now) && o.partial == 0
	o.relayTurn = max(o.failed, o.refusals)
	if q.throttle.hasRelay {
		o.relayTurn = q.throttle.relayTurn
	}
	state.busy = true
	state.url = o.channel.URL
	return o
}

// sendFrom sends a message, and further ones while its channel is fast or gets one at a time. If leadership ends, the next leader sends the rest.
func (d *dispatcher) sendFrom(ctx context.Context, q *channelQueue, o *outgoing) {
	for o != nil && ctx.Err() == nil {
		end := d.deliver(ctx, o)
		o = d.finish(q, o, end)
	}
}

// finish ends a try, and returns the message that may follow it at once, or nil.
func (d *dispatcher) finish(q *channelQueue, o *outgoing, end tryEnd) (next *outgoing) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.cfg.Clock.Awake()
	q.busy--
	d.deliveries[o.number] = &delivery{failed: o.failed + 1, partial: o.partial, next: now + retryDelay(o.failed), url: o.channel.URL}
	q.throttle.record(o, end, now)
	if !end.isDone {
		q.fastURL = ""
		q.slowUntil = now + slowAfterFailure
	}
	url := q.followingURL(o, end)
	if url == "" || len(q.due) == 0 || now < d.pauses[url] {
		return nil
	}
	d.cfg.Log.Read(func(s *fsm.State) {
		m := s.Alerts.Queued(q.due[0])
		if m != nil && s.Alerts.Channel(m.Channel).URL == url { // the channel may have been removed or changed in this round
			next = d.take(s, q, now)
		}
	})
	return next
}

// followingURL returns the URL to which another message may follow a try at once, or "".
func (q *channelQueue) followingURL(o *outgoing, end tryEnd) task.SecretURL {
	switch {
	case !q.throttle.isOn():
		return q.fastURL
	case o.isAlone && end.isAccepted():
		return o.channel.URL
	}
	return ""
}

// deliver tries once to deliver a message. If a commit fails, the message is sent again. The first two failures of a message or of a
// throttled channel are not recorded, unless the service asks for a long pause.
func (d *dispatcher) deliver(ctx context.Context, o *outgoing) (end tryEnd) {
	if o.onlyRelay {
		end.isRelayed = d.relay(ctx, o)
		end.isDone = end.isRelayed && d.recordSuccess(ctx, o)
		return end
	}
	ch := o.channel
	err := d.cfg.notify(ctx, ch, o.notification)
	if ctx.Err() != nil {
		return end
	}
	end.refusal, _ = errors.AsType[*task.RetryLaterError](err)
	pause := d.pauseIfAsked(ch, err)
	partly, isPartial := errors.AsType[*task.PartlyDeliveredError](err)
	if isPartial {
		o.partial++
	}
	hasHadAllRetries := o.partial > len(retryDelays) && end.refusal == nil
	keepsFailing := max(o.failed, o.refusals) >= 2
	mayRelay := err != nil && keepsFailing && pause == 0 && o.partial == 0
	end.isRelayed = mayRelay && d.relay(ctx, o)
	if err == nil || end.isRelayed {
		end.isDone = d.recordSuccess(ctx, o)
		return end
	}
	d.cfg.Slog.Warn("cannot deliver a notification", "channel", ch.Name, "message", o.notification.ID, "error", err)
	switch {
	case isPartial && (partly.IsFinal || hasHadAllRetries):
		// In the queue, the message would keep the next one from the other recipients. Only a success takes it out.
		_, _ = d.propose(ctx, &fsm.FinishNotification{Channel: ch.Name, Number: o.number})
		_, _ = d.propose(ctx, &fsm.FinishNotification{Channel: ch.Name, Problem: problemOf(err)})
	case keepsFailing || pause >= longPause:
		_, _ = d.propose(ctx, &fsm.FinishNotification{Channel: ch.Name, Number: o.number, Problem: problemOf(err)})
	}
	return end
}

// recordSuccess takes a delivered message out of the ledger's queue, and reports whether that has worked.
func (d *dispatcher) recordSuccess(ctx context.Context, o *outgoing) bool {
	_, err := d.commit(ctx, &fsm.FinishNotification{Channel: o.channel.Name, Number: o.number})
	return err == nil
}

// relay sends a message through another member, in case only this machine has no internet access or has used up its quota. It reports
// whether that has worked.
func (d *dispatcher) relay(ctx context.Context, o *outgoing) bool {
	ctx, cancel := transport.WithTimeout(ctx, d.cfg.Clock, notifyTime)
	defer cancel()
	return d.cfg.Relay(ctx, o.number, o.relayTurn)
}

// pauseIfAsked stops all messages to a channel for the time that its service has asked for. It returns that time, or 0.
func (d *dispatcher) pauseIfAsked(ch task.Channel, err error) time.Duration {
	later, asked := errors.AsType[*task.RetryLaterError](err)
	if !asked {
		return 0
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pauses[ch.URL] = max(d.pauses[ch.URL], d.cfg.Clock.Awake()+later.Wait)
	return later.Wait
}

// isPaused reports whether a channel's service has asked for a pause that has not ended.
func (d *dispatcher) isPaused(ch task.Channel) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.cfg.Clock.Awake() < d.pauses[ch.URL]
}
