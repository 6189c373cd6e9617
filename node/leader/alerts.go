package leader

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/alerts"
	"lanjobs/node/plan"
	"lanjobs/task"
	"lanjobs/transport"
)

// Notifier sends messages to people.
type Notifier interface {
	// Notify sends one message and returns once the service has accepted it. The error is shown to people, so it must not have any secret
	// part of the channel's URL. Notify does not try again: the leader does, with the same id.
	Notify(ctx context.Context, channel task.Channel, n task.Notification) error
}

// Intervals and limits for sending alerts.
const (
	watchEvery  = 5 * time.Second  // between checks while entries are committed
	watchIdle   = time.Minute      // between checks in an idle cluster
	notifyTime  = 10 * time.Second // timeout for sending one message
	repeatAfter = 20 * time.Second // delay before a new leader resends unconfirmed messages
	maxSending  = 8                // messages at once
	pingEvery   = 5 * time.Minute  // to services that watch for silence
)

// tryAgain lists the waits between retries of a message. The last wait repeats.
var tryAgain = []time.Duration{5 * time.Second, 30 * time.Second, 5 * time.Minute, 15 * time.Minute}

// watch opens alerts and sends their messages during a term. It commits each message before sending it, so a replaced leader sends nothing.
// The next leader resends unfinished messages under the same id.
type watch struct {
	*term
	problems alerts.Watch
	began    time.Duration // on the awake clock
	looked   time.Duration
	index    uint64 // ledger index at the last check
	clock    wallClock
	led      task.Millis   // State.Led when it last changed
	moved    time.Duration // Awake() at that time
	pinged   time.Duration // on the awake clock
	old      uint64        // messages up to this number were started by an earlier leader
	failing  map[task.NodeID]plan.Failing
	scanned  uint64        // index of the state from which failing comes
	scanAt   time.Duration // Awake(): not again before
	sends    sync.WaitGroup

	mu    sync.Mutex
	tries map[uint64]*try // by number of the message
}

// try is what this leader knows about a message that has not been accepted.
type try struct {
	busy   bool
	failed int
	next   time.Duration  // on the awake clock
	url    task.SecretURL // of the last try; a changed URL is tried at once
}

// watchAlerts checks for problems and sends messages until ctx ends.
func (t *term) watchAlerts(ctx context.Context) {
	w := &watch{term: t, tries: map[uint64]*try{}, began: t.cfg.Clock.Awake(), pinged: -pingEvery, clock: wallClock{clock: t.cfg.Clock, others: t.cfg.Clocks, era: t.cfg.Era}}
	w.looked = w.began - watchIdle
	t.cfg.Log.Read(func(s *fsm.State) { w.old = s.Alerts.Sent })
	defer w.sends.Wait()
	w.recordOutage(ctx)
	timer := t.cfg.Clock.NewTimer(watchEvery)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C():
		}
		w.look(ctx)
		timer.Reset(watchEvery)
	}
}

// recordOutage records the time without a leader, so that people hear that it has ended.
func (w *watch) recordOutage(ctx context.Context) {
	if w.cfg.Outage == nil {
		return
	}
	length := w.cfg.Outage(ctx)
	if length == 0 {
		return
	}
	var c fsm.Command
	w.cfg.Log.Read(func(s *fsm.State) { c = alerts.Outage(s, length, w.clock.now(s)) })
	_, _ = w.enter(ctx, c) // on failure, only the all-clear message is lost
}

// look commits changed alerts and due messages, and then sends the messages.
func (w *watch) look(ctx context.Context) {
	now := w.cfg.Clock.Awake()
	var commands []fsm.Command
	presence, _ := w.sessions.offers()
	facts := w.facts(now)
	w.cfg.Log.Read(func(s *fsm.State) {
		wall, led := w.clock.now(s), w.ledNow(s, now)
		if s.Index != w.index || now-w.looked >= watchIdle {
			w.index, w.looked = s.Index, now
			commands = w.problems.Alerts(&plan.View{State: s, Now: s.Clock, Led: led, Self: w.cfg.Self, Nodes: presence, Lacks: w.lacksNow()}, wall, facts)
		}
		if w.cfg.Notifier != nil && len(commands) == 0 {
			commands = alerts.Messages(s, led, wall)
		}
	})
	for _, c := range commands {
		if _, err := w.enter(ctx, c); err != nil {
			return
		}
	}
	w.send(ctx, now)
	if w.cfg.Notifier != nil && now-w.pinged >= pingEvery {
		w.pinged = now
		w.ping(ctx)
	}
}

// facts gathers what rules need besides the ledger. Finding failing machines reads many shards, so it is done once a minute at most.
func (w *watch) facts(now time.Duration) (f alerts.Facts) {
	if w.cfg.Facts != nil {
		f = w.cfg.Facts()
	}
	if w.failing == nil || now >= w.scanAt && w.index != w.scanned {
		w.failing, w.scanned, w.scanAt = plan.FindFailing(w.cfg.Log.Read), w.index, now+watchIdle
	}
	f.Failing = w.failing
	return f
}

// ping sends a heartbeat, with any serious problems, to the watchdog channels. An isolated leader soon loses leadership, so its heartbeats
// stop too.
func (w *watch) ping(ctx context.Context) {
	var to []task.Channel
	n := task.Notification{Kind: task.NotifyAlive}
	w.cfg.Log.Read(func(s *fsm.State) {
		n.Cluster, n.ID = s.PublicName(), fmt.Sprintf("%s-alive-%d", s.PublicName(), w.clock.now(s).Unix())
		for _, a := range s.Alerts.List {
			if a.Open() && a.Severity == task.SeverityHigh {
				n.Alerts = append(n.Alerts, a.Alert)
			}
		}
		for _, ch := range s.Alerts.Channels {
			if ch.Watchdog() {
				to = append(to, *ch)
			}
		}
	})
	for _, ch := range to {
		w.sends.Go(func() {
			if err := w.cfg.notify(ctx, ch, n); err != nil && ctx.Err() == nil {
				w.cfg.Slog.Warn("cannot send the heartbeat to a watchdog channel", "channel", ch.Name, "error", err)
			}
		})
	}
}

// ledNow returns the current value of the State.Led clock. The ledger only has its value at the last entry.
func (w *watch) ledNow(s *fsm.State, now time.Duration) task.Millis {
	if s.Led != w.led {
		w.led, w.moved = s.Led, now
	}
	return s.Led + task.MillisOf(now-w.moved)
}

// send sends the messages whose time has come.
func (w *watch) send(ctx context.Context, now time.Duration) {
	type message struct {
		number  uint64
		channel task.Channel
		task.Notification
	}
	var due []message
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cfg.Log.Read(func(s *fsm.State) {
		for number := range w.tries {
			if !slices.ContainsFunc(s.Alerts.Sending, func(m *fsm.Message) bool { return m.Number == number }) && !w.tries[number].busy {
				delete(w.tries, number)
			}
		}
		busy := 0
		for _, m := range s.Alerts.Sending {
			t, ch := w.tries[m.Number], s.Alerts.Channel(m.Channel)
			if t == nil {
				t = &try{url: ch.URL}
				if m.Number <= w.old {
					t.next = w.began + repeatAfter
				}
				w.tries[m.Number] = t
			}
			if t.busy {
				busy++
			}
			if t.busy || busy >= maxSending || now < t.next && t.url == ch.URL {
				continue
			}
			busy++
			t.busy, t.url = true, ch.URL
			n := s.Notification(m)
			n.Repeat = m.Number <= w.old || t.failed > 0
			due = append(due, message{m.Number, *ch, n})
		}
	})
	for _, m := range due {
		w.sends.Go(func() { w.sendOne(ctx, m.number, m.channel, m.Notification) })
	}
}

// sendOne tries once to send a message, and records the result. It does not record every repeated failure.
func (w *watch) sendOne(ctx context.Context, number uint64, ch task.Channel, n task.Notification) {
	err := w.cfg.notify(ctx, ch, n)
	if ctx.Err() != nil {
		return // the next leader sends it again
	}
	w.mu.Lock()
	t := w.tries[number]
	failed := t.failed
	w.mu.Unlock()
	if err != nil && failed >= 2 && w.cfg.Relay != nil { // perhaps only this machine has no internet
		bound, cancel := transport.WithTimeout(ctx, w.cfg.Clock, notifyTime)
		defer cancel()
		if w.cfg.Relay(bound, number, failed) {
			err = nil
		}
	}
	done := &fsm.FinishNotification{Channel: ch.Name, Number: number}
	if err != nil {
		w.cfg.Slog.Warn("a message was not accepted", "channel", ch.Name, "message", n.ID, "error", err)
		done.Problem = err.Error()
	}
	if err == nil || failed >= 2 {
		_, _ = w.enter(ctx, done) // if that is lost, the message is sent again
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	t.busy, t.next = false, w.cfg.Clock.Awake()+tryAgain[min(failed, len(tryAgain)-1)]
	t.failed++
}

// notify sends one message with a timeout.
func (c *Config) notify(ctx context.Context, ch task.Channel, n task.Notification) error {
	ctx, cancel := transport.WithTimeout(ctx, c.Clock, notifyTime)
	defer cancel()
	return c.Notifier.Notify(ctx, ch, n)
}

// TestChannel sends a message without alerts to a channel, and records the result. The error says why it was not accepted.
func (l *Leader) TestChannel(ctx context.Context, name string, id task.RequestID) error {
	t, err := l.soon(ctx)
	if err != nil {
		return err
	}
	var ch *task.Channel
	n := task.Notification{Kind: task.NotifyTest}
	l.cfg.Log.Read(func(s *fsm.State) {
		if found := s.Alerts.Channel(name); found != nil {
			ch = new(*found)
		}
		n.Cluster = s.PublicName()
	})
	switch {
	case ch == nil:
		return task.NewProblem(task.ErrNotFound, "there is no channel "+name, "All channels: lanjobs alerts channel ls")
	case l.cfg.Notifier == nil:
		return task.NewProblem(task.ErrConflict, "this machine cannot send messages", "")
	}
	n.ID = "lanjobs-test-" + string(id)
	done := &fsm.FinishNotification{Channel: name}
	if err := l.cfg.notify(ctx, *ch, n); err != nil {
		done.Problem = err.Error()
	}
	if _, err := t.enter(ctx, done); err != nil {
		return err
	}
	if done.Problem != "" {
		return task.NewProblem(task.ErrConflict, "the message was not accepted: "+done.Problem, "Set another URL: lanjobs alerts channel add "+name+" URL")
	}
	return nil
}
