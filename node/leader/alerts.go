package leader

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/failing"
	"lanjobs/node/monitor/alerts"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// Notifier sends messages to people.
type Notifier interface {
	// Notify sends one notification, without retries, and returns once the receiving service has accepted it. Users see the error, so it must
	// not contain secrets from the channel's URL.
	Notify(ctx context.Context, channel task.Channel, n task.Notification) error
	// Test is Notify for a test message. It also returns the start of a webhook's answer, which must be neither stored nor logged.
	Test(ctx context.Context, channel task.Channel, n task.Notification) (answer string, err error)
}

// Intervals and limits for sending alerts.
const (
	watchEvery  = 5 * time.Second  // how often alert rules are evaluated while the cluster's state changes
	watchIdle   = time.Minute      // how often alert rules are evaluated in an idle cluster
	notifyTime  = 10 * time.Second // timeout for sending one message
	repeatAfter = 20 * time.Second // delay before a new leader resends unconfirmed messages
	maxSending  = 8                // maximum number of notifications that are sent to one channel concurrently
	longPause   = time.Minute      // if a service asks for a pause of this length, the channel shows the problem at once
	pingEvery   = 5 * time.Minute  // how often external watchdog services get a heartbeat
)

// retryDelays lists the waits between retries of a message. The last wait repeats.
var retryDelays = []time.Duration{5 * time.Second, 30 * time.Second, 5 * time.Minute, 15 * time.Minute}

// watch evaluates alert rules and sends notifications while this node is the leader. It commits each notification to the Raft log
// before sending it, so a replaced leader sends nothing. The next leader resends unconfirmed ones. Times are monotonic
// (Clock.Awake).
type watch struct {
	*term
	problems  alerts.Watch
	checked   time.Duration
	index     uint64 // Raft index at the last check of the alert rules
	behind    int    // len(Facts.LeftBehind) at that check; it can change without a Raft entry
	clock     wallClock
	pinged    time.Duration // when the last watchdog heartbeat was sent
	inherited uint64        // notifications up to this number were queued by an earlier leader
	failing   map[task.NodeID]failing.Count
	scanned   uint64        // Raft index at the last scan for failing machines
	scanAt    time.Duration // earliest time of the next scan for failing machines
	sends     sync.WaitGroup

	mu         sync.Mutex
	deliveries map[uint64]*delivery             // retry state of the queued notifications, by message number
	pauses     map[task.SecretURL]time.Duration // the end of each pause that a service has asked for
}

// delivery is the retry state of an undelivered notification.
type delivery struct {
	busy   bool
	failed int
	next   time.Duration  // earliest time of the next retry
	url    task.SecretURL // the URL used last; if the channel's URL changes, the message is retried at once
}

// watchAlerts checks for problems and sends messages until ctx ends.
func (t *term) watchAlerts(ctx context.Context) {
	w := &watch{term: t, deliveries: map[uint64]*delivery{}, pauses: map[task.SecretURL]time.Duration{}, pinged: -pingEvery, clock: wallClock{cfg: &t.cfg}}
	w.checked = w.began - watchIdle
	t.cfg.Log.Read(func(s *fsm.State) { w.inherited = s.Alerts.Sent })
	defer w.sends.Wait()
	w.recordOutage(ctx)
	for async.Sleep(ctx, t.cfg.Clock, watchEvery) {
		w.check(ctx)
	}
}

// recordOutage records an alert for the preceding period without a leader, so that users are notified that the outage is over.
func (w *watch) recordOutage(ctx context.Context) {
	length := w.cfg.Outage(ctx)
	if length == 0 {
		return
	}
	var c fsm.Command
	w.cfg.Log.Read(func(s *fsm.State) { c = alerts.Outage(s, length, w.clock.now(s)) })
	_, _ = w.propose(ctx, c) // an error only loses the notification that the outage is over
}

// check evaluates the alert rules, commits the resulting changes, and sends the notifications that are due.
func (w *watch) check(ctx context.Context) {
	now := w.cfg.Clock.Awake()
	var commands []fsm.Command
	facts := w.facts(now)
	w.cfg.Log.Read(func(s *fsm.State) {
		wall, uptime := w.clock.now(s), w.uptime(s)
		hasNews := s.Index != w.index || len(facts.LeftBehind) != w.behind
		if hasNews || now-w.checked >= watchIdle || justFailedToWake(s, uptime) {
			w.index, w.checked = s.Index, now
			w.behind = len(facts.LeftBehind)
			commands = w.problems.Alerts(w.view(s), wall, facts)
		}
		if w.cfg.Notifier != nil && len(commands) == 0 {
			commands = alerts.Messages(s, uptime, wall)
		}
	})
	for _, c := range commands {
		if _, err := w.propose(ctx, c); err != nil {
			return
		}
	}
	w.send(ctx, now)
	if w.cfg.Notifier != nil && now-w.pinged >= pingEvery {
		w.pinged = now
		w.ping(ctx)
	}
}

// facts collects the inputs of alert rules. The scan for failing machines is expensive, so its result is cached for a minute.
func (w *watch) facts(now time.Duration) alerts.Facts {
	f := w.cfg.Facts()
	if w.failing == nil || now >= w.scanAt && w.index != w.scanned {
		w.failing = failing.Find(w.cfg.Log.Read)
		w.scanned = w.index
		w.scanAt = now + watchIdle
	}
	f.Failing = w.failing
	f.Progress = w.sessions.progressOf
	return f
}

// ping sends a heartbeat, with any urgent problems that are unattended, to the watchdog channels. An isolated leader soon loses leadership, so its heartbeats
// stop too.
func (w *watch) ping(ctx context.Context) {
	var to []task.Channel
	n := task.Notification{Kind: task.NotifyAlive}
	w.cfg.Log.Read(func(s *fsm.State) {
		wall := w.clock.now(s)
		n.Cluster, n.ID = s.PublicName(), fmt.Sprintf("%s-alive-%d", s.PublicName(), wall.Unix())
		n.Alerts = alerts.Unattended(s, wall)
		for _, ch := range s.Alerts.Channels {
			if ch.Watchdog() {
				to = append(to, *ch)
			}
		}
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, ch := range to {
		if w.pauses[ch.URL] <= w.pinged {
			w.sends.Go(func() { w.pingOne(ctx, ch, n) })
		}
	}
}

// pingOne sends one heartbeat. It records the result only if that differs from the last one, so that an idle cluster writes nothing.
func (w *watch) pingOne(ctx context.Context, ch task.Channel, n task.Notification) {
	err := w.cfg.notify(ctx, ch, n)
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		w.cfg.Slog.Warn("cannot send the heartbeat to a watchdog channel", "channel", ch.Name, "error", err)
	}
	w.pauseIfAsked(ch, err)
	if problem := problemOf(err); problem != ch.Problem {
		_, _ = w.propose(ctx, &fsm.FinishNotification{Channel: ch.Name, Problem: problem}) // if this fails, the next heartbeat records it
	}
}

// pauseIfAsked stops all messages to a channel for the time that its service has asked for. It returns that time, or 0.
func (w *watch) pauseIfAsked(ch task.Channel, err error) time.Duration {
	later, asked := errors.AsType[*task.RetryLaterError](err)
	if !asked {
		return 0
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.pauses[ch.URL] = max(w.pauses[ch.URL], w.cfg.Clock.Awake()+later.Wait)
	return later.Wait
}

// problemOf returns what users read about a failed delivery, with its advice. It returns "" for nil.
func problemOf(err error) string {
	if err == nil {
		return ""
	}
	p := task.Explain(err)
	return paste.Plain(strings.TrimSpace(p.Detail + " " + p.Hint)) // the ledger stores it
}

// send starts a goroutine for each queued notification that is due.
func (w *watch) send(ctx context.Context, now time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cfg.Log.Read(func(s *fsm.State) {
		maps.DeleteFunc(w.deliveries, func(number uint64, d *delivery) bool {
			return !d.busy && !slices.ContainsFunc(s.Alerts.Sending, func(m *fsm.Message) bool { return m.Number == number })
		})
		maps.DeleteFunc(w.pauses, func(_ task.SecretURL, until time.Duration) bool { return until <= now })
		busy := map[string]int{} // by channel, so that a silent service cannot delay the others
		for _, m := range s.Alerts.Sending {
			d, ch := w.deliveries[m.Number], s.Alerts.Channel(m.Channel)
			if d == nil {
				d = &delivery{url: ch.URL}
				if m.Number <= w.inherited {
					d.next = w.began + repeatAfter
				}
				w.deliveries[m.Number] = d
			}
			if d.busy {
				busy[ch.Name]++
			}
			channelWaits := busy[ch.Name] >= maxSending || now < w.pauses[ch.URL]
			retryNotDue := now < d.next && d.url == ch.URL
			if d.busy || channelWaits || retryNotDue {
				continue
			}
			busy[ch.Name]++
			d.busy, d.url = true, ch.URL
			n := s.Notification(m)
			n.Repeat = m.Number <= w.inherited || d.failed > 0
			number := m.Number
			channel := *ch
			failed := d.failed
			w.sends.Go(func() { w.sendOne(ctx, number, channel, n, failed) })
		}
	})
}

// sendOne tries once to deliver a notification, and records the result in the Raft log. The first two failures are not
// recorded, unless the service asks for a long pause.
func (w *watch) sendOne(ctx context.Context, number uint64, ch task.Channel, n task.Notification, failed int) {
	err := w.cfg.notify(ctx, ch, n)
	if ctx.Err() != nil {
		return // leadership has ended, and the next leader will resend the message
	}
	pause := w.pauseIfAsked(ch, err)
	_, partly := errors.AsType[*task.PartlyDeliveredError](err)
	if err != nil && failed >= 2 && pause == 0 && !partly { // send through another member, in case only this machine has no internet access
		bound, cancel := transport.WithTimeout(ctx, w.cfg.Clock, notifyTime)
		defer cancel()
		if w.cfg.Relay(bound, number, failed) {
			err = nil
		}
	}
	if err != nil {
		w.cfg.Slog.Warn("cannot deliver a notification", "channel", ch.Name, "message", n.ID, "error", err)
	}
	// If a commit fails, the message is sent again.
	switch {
	case partly: // only a success takes the message out of the queue, where it would hold back the next one
		_, _ = w.propose(ctx, &fsm.FinishNotification{Channel: ch.Name, Number: number})
		_, _ = w.propose(ctx, &fsm.FinishNotification{Channel: ch.Name, Problem: problemOf(err)})
	case err == nil || failed >= 2 || pause >= longPause:
		_, _ = w.propose(ctx, &fsm.FinishNotification{Channel: ch.Name, Number: number, Problem: problemOf(err)})
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	d := w.deliveries[number]
	d.busy, d.next = false, w.cfg.Clock.Awake()+retryDelays[min(failed, len(retryDelays)-1)]
	d.failed++
}

// notify sends one message with a timeout.
func (c *Config) notify(ctx context.Context, ch task.Channel, n task.Notification) error {
	ctx, cancel := transport.WithTimeout(ctx, c.Clock, notifyTime)
	defer cancel()
	return c.Notifier.Notify(ctx, ch, n)
}

// TestChannel sends a test notification to a channel, and records the result. It returns the start of a webhook's answer, or the
// delivery error.
func (l *Leader) TestChannel(ctx context.Context, name string, id task.RequestID) (answer string, err error) {
	t, err := l.awaitTerm(ctx)
	if err != nil {
		return "", err
	}
	var ch *task.Channel
	n := task.Notification{Kind: task.NotifyTest, Alerts: []task.Alert{}}
	l.cfg.Log.Read(func(s *fsm.State) {
		if found := s.Alerts.Channel(name); found != nil {
			ch = new(*found)
		}
		n.Cluster = s.PublicName()
	})
	switch {
	case ch == nil:
		return "", task.NewProblem(task.ErrNotFound, "there is no channel "+name, "All channels: "+paste.Command("lanjobs alerts channel ls"))
	case l.cfg.Notifier == nil:
		return "", task.NewProblem(task.ErrConflict, "this machine cannot send messages", "")
	}
	n.ID = "lanjobs-test-" + string(id)
	bound, cancel := transport.WithTimeout(ctx, l.cfg.Clock, notifyTime)
	defer cancel()
	answer, failure := l.cfg.Notifier.Test(bound, *ch, n)
	done := &fsm.FinishNotification{Channel: name, Problem: problemOf(failure)}
	if _, err := t.propose(ctx, done); err != nil {
		return "", err
	}
	if failure != nil {
		what := "the test notification was not delivered: "
		if _, partly := errors.AsType[*task.PartlyDeliveredError](failure); partly {
			what = "the test notification did not reach everybody: "
		}
		what += done.Problem
		if answer != "" {
			what = strings.TrimSuffix(what, ".") + ". It answered: " + answer
		}
		return "", task.NewProblem(task.ErrConflict, what, "Set another URL: "+paste.Command("lanjobs alerts channel add %s URL", name))
	}
	return answer, nil
}
