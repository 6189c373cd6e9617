package leader

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/monitor/alerts"
	"lanjobs/task"
)

// services is a Notifier that counts the tries of each channel. The channel "silent" never answers.
type services struct {
	mu     sync.Mutex
	tries  map[string]int
	answer map[string]error
	got    []task.Notification // the accepted messages of all channels

	decide func(task.Notification) error // if not nil, it answers for all channels
	relays func(turn int) bool           // if not nil, it says whether another member delivers a message
}

func (s *services) Notify(ctx context.Context, ch task.Channel, n task.Notification) error {
	s.mu.Lock()
	s.tries[ch.Name]++
	err := s.answer[ch.Name]
	if s.decide != nil {
		err = s.decide(n)
	}
	if err == nil && ch.Name != "silent" {
		s.got = append(s.got, n)
	}
	s.mu.Unlock()
	if ch.Name == "silent" {
		<-ctx.Done()
		return context.Cause(ctx)
	}
	return err
}

func (s *services) Test(ctx context.Context, ch task.Channel, n task.Notification) (string, error) {
	return "private words", s.Notify(ctx, ch, n)
}

func (s *services) relay(_ context.Context, _ uint64, turn int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.relays != nil && s.relays(turn)
}

func (*services) IsPlainWebhook(ch task.Channel) bool { return ch.Name != "chat" }

// accepted returns how many of the accepted messages match.
func (s *services) accepted(matches func(task.Notification) bool) (count int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range s.got {
		if matches(n) {
			count++
		}
	}
	return count
}

func (s *services) answers(channel string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.answer[channel] = err
}

// alerting is a running leader with channels.
type alerting struct {
	*office
	*services
}

func withChannels(t *testing.T, urls map[string]string, f func(alerting)) {
	s := &services{tries: map[string]int{}, answer: map[string]error{}}
	synctest.Test(t, func(t *testing.T) {
		o, jobs := &office{t: t, log: &fakeLog{s: fsm.New()}}, 0
		o.l = New(Config{Self: "a", Log: o.log, Clock: bubbleClock{time.Now()}, Slog: slog.New(slog.DiscardHandler),
			Seats: noVoters{}, Elected: func() bool { return false }, Clocks: func() []time.Time { return nil }, Committed: func(time.Duration) {},
			Facts: func() alerts.Facts { return alerts.Facts{} }, Outage: func(context.Context) time.Duration { return 0 },
			NewJobID: func() task.JobID { jobs++; return task.JobID(fmt.Sprint("j", jobs)) },
			Notifier: s, Relay: s.relay})
		go func() { _ = o.l.Lead(t.Context(), 1) }()
		synctest.Wait()
		for name, url := range urls {
			if err := fsm.ErrorOf(o.l.Propose(t.Context(), &fsm.SetChannel{Name: name, URL: &url})); err != nil {
				t.Fatal(err)
			}
		}
		f(alerting{o, s})
	})
}

func (a alerting) commit(c fsm.Command) {
	if err := fsm.ErrorOf(a.l.Propose(a.t.Context(), c)); err != nil {
		a.t.Fatal(err)
	}
}

// addJob submits a job that no machine takes, so that it expires after a second.
func (a alerting) addJob(name, channel string) task.JobID {
	st := task.StageSpec{Name: "main", Shards: 1, When: task.WhenSuccess, Run: "x", Lease: task.DefaultLease(task.Minute), Retry: task.DefaultRetry()}
	data, _ := json.Marshal(task.Spec{Name: name, Queue: "default", Retain: task.Day, StartWithin: task.Second, Notify: channel, Stages: []task.StageSpec{st}})
	r, err := a.hand(fsm.SubmitJob{Spec: data, Digest: data})
	if err := fsm.ErrorOf(r, err); err != nil {
		a.t.Fatal(err)
	}
	return r.Job
}

// endJobs queues n messages for a channel, by submitting and cancelling jobs.
func (a alerting) endJobs(channel string, n int) {
	for range n {
		a.commit(&fsm.CancelJob{Job: a.addJob("sensor", channel)})
	}
}

// after lets time pass, and checks the number of tries and the problem of a channel.
func (a alerting) after(d time.Duration, channel string, tries int, problem string) {
	a.t.Helper()
	time.Sleep(d)
	var got string
	a.log.Read(func(s *fsm.State) { got = s.Alerts.Channel(channel).Problem })
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.tries[channel] != tries || got != problem {
		a.t.Errorf("%s has %d tries and the problem %q, want %d and %q", channel, a.tries[channel], got, tries, problem)
	}
}

func TestRefusedHeartbeatIsShownUntilOneIsAccepted(t *testing.T) {
	withChannels(t, map[string]string{"dog": "ping:https://dog"}, func(a alerting) {
		a.answers("dog", task.NewProblem(task.ErrInvalid, "unknown check.", "Copy it again."))
		a.after(time.Minute, "dog", 1, "unknown check. Copy it again.")
		a.answers("dog", nil)
		a.after(pingEvery, "dog", 2, "")
		var before, now task.Moment
		a.log.Read(func(s *fsm.State) { before = s.Alerts.Channel("dog").Last })
		a.after(pingEvery, "dog", 3, "")
		a.log.Read(func(s *fsm.State) { now = s.Alerts.Channel("dog").Last })
		if now != before {
			t.Error("a heartbeat without news was written to the ledger")
		}
	})
}

func TestOnlyTheTesterSeesAWebhooksAnswer(t *testing.T) {
	withChannels(t, map[string]string{"hook": "https://hook"}, func(a alerting) {
		if answer, err := a.l.TestChannel(context.Background(), "hook", "", "r1"); answer != "private words" || err != nil {
			t.Errorf("an accepted test gives %q, %v", answer, err)
		}
		a.after(0, "hook", 1, "")
		a.answers("hook", errors.New("hook answered 500"))
		if _, err := a.l.TestChannel(context.Background(), "hook", "", "r2"); err == nil || !strings.Contains(err.Error(), "500. It answered: private words") {
			t.Errorf("a refused test gives %v", err)
		}
		a.after(0, "hook", 2, "hook answered 500")
	})
}

func TestAnUnsavedURLIsTestedWithoutARecord(t *testing.T) {
	withChannels(t, map[string]string{"hook": "https://hook"}, func(a alerting) {
		if _, err := a.l.TestChannel(a.t.Context(), "new", "https://new", "r1"); err != nil {
			t.Errorf("a channel that does not exist yet gives %v", err)
		}
		a.answers("hook", errors.New("hook answered 500"))
		if _, err := a.l.TestChannel(a.t.Context(), "hook", "https://wrong", "r2"); err == nil {
			t.Error("got no error for a refused test")
		}
		a.after(0, "hook", 1, "")
	})
}

func TestAJobThatKeepsFailingDelaysNoAlert(t *testing.T) {
	withChannels(t, map[string]string{"chat": "https://chat"}, func(a alerting) {
		a.addJob("backup", "")
		for range 60 {
			a.addJob("sensor", "")
			time.Sleep(2 * time.Second)
		}
		if got := a.accepted(func(n task.Notification) bool { return n.Group == "job=backup" }); got != 1 {
			t.Errorf("%d messages about the backup", got)
		}
	})
}
