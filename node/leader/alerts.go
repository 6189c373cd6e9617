package leader

import (
	"context"
	"errors"
	"fmt"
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
	// IsPlainWebhook reports whether a channel's receiver has no known rate limit.
	IsPlainWebhook(channel task.Channel) bool
}

// Intervals and limits for sending alerts.
const (
	watchEvery = 5 * time.Second  // how often alert rules are evaluated while the cluster's state changes
	watchIdle  = time.Minute      // how often alert rules are evaluated in an idle cluster
	notifyTime = 10 * time.Second // timeout for sending one message
	pingEvery  = 5 * time.Minute  // how often external watchdog services get a heartbeat
)

// watch evaluates alert rules and sends notifications while this node is the leader. It commits each notification to the Raft log
// before sending it, so a replaced leader sends nothing. The next leader resends unconfirmed ones. Times are monotonic
// (Clock.Awake).
type watch struct {
	*term
	problems   alerts.Watch
	checked    time.Duration
	index      uint64 // Raft index at the last check of the alert rules
	behind     int    // len(Facts.LeftBehind) at that check; it can change without a Raft entry
	clock      wallClock
	pinged     time.Duration // when the last watchdog heartbeat was sent
	failing    map[task.NodeID]failing.Count
	scanned    uint64        // Raft index at the last scan for failing machines
	scanAt     time.Duration // earliest time of the next scan for failing machines
	dispatcher *dispatcher
	pings      sync.WaitGroup
}

// watchAlerts checks for problems and sends messages until ctx ends.
func (t *term) watchAlerts(ctx context.Context) {
	w := &watch{term: t, dispatcher: newDispatcher(t), pinged: -pingEvery, clock: wallClock{cfg: &t.cfg}}
	w.checked = w.began - watchIdle
	defer w.dispatcher.sends.Wait()
	defer w.pings.Wait()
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
	})
	if !w.proposeEach(ctx, commands) || w.cfg.Notifier == nil {
		return
	}
	w.cfg.Log.Read(func(s *fsm.State) { commands = alerts.Messages(s, w.uptime(s), w.clock.now(s)) })
	if !w.proposeEach(ctx, commands) {
		return
	}
	w.dispatcher.beginRound(ctx, now)
	if now-w.pinged >= pingEvery {
		w.pinged = now
		w.ping(ctx)
	}
}

// proposeEach commits commands one after another. It returns false at the first that is not confirmed.
func (w *watch) proposeEach(ctx context.Context, commands []fsm.Command) bool {
	for _, c := range commands {
		if _, err := w.propose(ctx, c); err != nil {
			return false
		}
	}
	return true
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
	for _, ch := range to {
		if !w.dispatcher.isPaused(ch) {
			w.pings.Go(func() { w.pingOne(ctx, ch, n) })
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
	w.dispatcher.pauseIfAsked(ch, err)
	if problem := problemOf(err); problem != ch.Problem {
		_, _ = w.propose(ctx, &fsm.FinishNotification{Channel: ch.Name, Problem: problem}) // if this fails, the next heartbeat records it
	}
}

// problemOf returns what users read about a failed delivery, with its advice. It returns "" for nil.
func problemOf(err error) string {
	if err == nil {
		return ""
	}
	p := task.Explain(err)
	return paste.Plain(strings.TrimSpace(p.Detail + " " + p.Hint)) // the ledger stores it
}

// notify sends one message with a timeout.
func (c *Config) notify(ctx context.Context, ch task.Channel, n task.Notification) error {
	ctx, cancel := transport.WithTimeout(ctx, c.Clock, notifyTime)
	defer cancel()
	return c.Notifier.Notify(ctx, ch, n)
}

// TestChannel sends a test notification to a channel, and records the result. It returns the start of a webhook's answer, or the
// delivery error. If url is neither "" nor the channel's own, the test goes there and records nothing.
func (l *Leader) TestChannel(ctx context.Context, name string, url task.SecretURL, id task.RequestID) (answer string, err error) {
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
	isUnsaved := url != "" && (ch == nil || ch.URL != url)
	if isUnsaved {
		ch = &task.Channel{Name: name, URL: url, Strict: true}
	}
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
	hint := "Nothing has changed. Correct the URL, and try again."
	if !isUnsaved {
		hint = "Set another URL: " + paste.Command("lanjobs alerts channel add %s URL", name)
		if _, err := t.propose(ctx, done); err != nil {
			return "", err
		}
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
		return "", task.NewProblem(task.ErrConflict, what, hint)
	}
	return answer, nil
}
