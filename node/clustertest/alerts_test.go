package clustertest

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// phone is a fake notification service that records the ids of its messages.
type phone struct {
	mu   sync.Mutex
	got  map[string]int
	down bool
	// meet is called when a message arrives, and returns false if the message gets lost. It may be nil.
	meet func(ctx context.Context, m *machine) (arrives bool, err error)
}

// sender is the notifier of one machine.
type sender struct {
	*phone
	from *machine
}

func (sender) IsPlainWebhook(task.Channel) bool { return false }

func (s sender) Test(ctx context.Context, ch task.Channel, n task.Notification) (string, error) {
	return "", s.Notify(ctx, ch, n)
}

func (s sender) Notify(ctx context.Context, ch task.Channel, n task.Notification) error {
	arrives, err := true, error(nil)
	if s.meet != nil {
		arrives, err = s.meet(ctx, s.from)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down {
		return errors.New("no route to " + ch.URL.String())
	}
	if arrives {
		s.got[string(n.Kind)+" "+n.ID]++
	}
	return err
}

func (p *phone) messages() (distinct, all int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, n := range p.got {
		distinct, all = distinct+1, all+n
	}
	return distinct, all
}

// fail causes a job failure by submitting a job that no machine can run.
func (c *cluster) fail(name string) {
	st := stage("a", 1, task.DefaultTTL)
	st.Require = []task.Requirement{{Label: "gpu", Op: task.OpExists}}
	data, _ := json.Marshal(task.Spec{Name: name, Queue: "default", Retain: task.Day, StartWithin: task.Second, Stages: []task.StageSpec{st}})
	c.propose(&fsm.SubmitJob{RequestID: task.RequestID("r-" + name), Job: task.JobID(name), Spec: data, Digest: data})
}

// A leader dies at each step of a delivery, and so does its successor. The message arrives, and always under one id.
func TestNoMessageIsLostWithItsLeader(t *testing.T) {
	tier.Slow(t)
	for step, meet := range map[string]func(c *cluster, ctx context.Context, m *machine) (bool, error){
		"before the service has it": func(_ *cluster, ctx context.Context, _ *machine) (bool, error) { <-ctx.Done(); return false, ctx.Err() },
		"before the answer":         func(_ *cluster, ctx context.Context, _ *machine) (bool, error) { <-ctx.Done(); return true, ctx.Err() },
		"before the answer is recorded": func(c *cluster, _ context.Context, m *machine) (bool, error) {
			c.net.Isolate(m.id)
			return true, nil
		},
	} {
		t.Run(step, func(t *testing.T) {
			p, dying := &phone{got: map[string]int{}}, make(chan *machine, 10)
			runWith(t, 3, func(c *cluster) { c.phone = p }, func(c *cluster) {
				deaths := 0
				p.meet = func(ctx context.Context, m *machine) (bool, error) {
					if deaths == 2 {
						return true, nil
					}
					deaths++
					dying <- m
					return meet(c, ctx, m)
				}
				c.propose(&fsm.SetChannel{Name: "phone", URL: new("https://example.com/x")})
				c.fail("backup")
				for range 2 {
					var m *machine
					c.until(5*time.Minute, "a message on its way", func() bool {
						select {
						case m = <-dying:
						default:
						}
						return m != nil
					})
					time.Sleep(5 * time.Second) // if the leader is disconnected, the other machines continue without its last Raft entry
					m.crash()
					c.net.Rejoin(m.id)
					m.start(false)
				}
				c.wantOneMessage(10 * time.Minute)
			})
		})
	}
}

// Two leaders die at random moments between the failure of a job and the end of its message. Some are cut off first.
func TestNoMessageIsLostAtARandomMoment(t *testing.T) {
	tier.Medium(t)
	for seed := range int64(tier.Seeds(t, 6)) {
		seed += tier.FirstSeed()
		t.Run(strconv.FormatInt(seed, 10), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewSource(seed))
			upTo := func(d time.Duration) time.Duration { return time.Duration(r.Int63n(int64(d))) }
			var sending atomic.Bool
			// The service is slow, so that many leaders die while they send.
			p := &phone{got: map[string]int{}, meet: func(ctx context.Context, _ *machine) (bool, error) {
				sending.Store(true)
				for _, arrived := range []bool{false, true} {
					select {
					case <-ctx.Done():
						return arrived, ctx.Err()
					case <-time.After(4 * time.Second):
					}
				}
				return true, nil
			}}
			runSeed(t, seed, 3, func(c *cluster) { c.phone = p }, func(c *cluster) {
				c.propose(&fsm.SetChannel{Name: "phone", URL: new("https://example.com/x")})
				c.fail("backup")
				first := 45 * time.Second
				if seed%2 == 0 { // random timing alone rarely interrupts a send
					c.until(5*time.Minute, "a message on its way", sending.Load)
					first = 9 * time.Second
				}
				for _, within := range []time.Duration{first, 30 * time.Second} {
					time.Sleep(upTo(within))
					var m *machine
					c.until(time.Minute, "a leader", func() bool { m = c.leader(); return m != nil })
					if r.Intn(2) == 0 {
						c.net.Isolate(m.id)
						time.Sleep(upTo(5 * time.Second))
					}
					m.crash()
					c.net.Rejoin(m.id)
					m.start(false)
				}
				c.wantOneMessage(time.Minute)
			})
		})
	}
}

// wantOneMessage checks that exactly one distinct notification arrives. Each of the two failed leaders may cause a duplicate with
// the same id.
func (c *cluster) wantOneMessage(repeatsWithin time.Duration) {
	c.until(5*time.Minute, "the message", func() bool {
		done := false
		if l := c.leader(); l != nil {
			l.core.Ledger.Read(func(s *fsm.State) { done = s.Alerts.Sent > 0 && len(s.Alerts.Sending) == 0 })
		}
		return done
	})
	time.Sleep(repeatsWithin)
	if distinct, all := c.phone.messages(); distinct != 1 || all > 3 {
		c.t.Errorf("%d messages in %d tries: %v", distinct, all, c.phone.got)
	}
}

// A message that no service accepts waits for the network.
func TestAMessageWaitsForTheNetwork(t *testing.T) {
	tier.Slow(t)
	p := &phone{got: map[string]int{}, down: true}
	runWith(t, 1, func(c *cluster) { c.phone = p }, func(c *cluster) {
		c.propose(&fsm.SetChannel{Name: "phone", URL: new("https://example.com/x")})
		c.fail("backup")
		time.Sleep(time.Hour)
		c.leader().core.Ledger.Read(func(s *fsm.State) {
			if ch := s.Alerts.Channel("phone"); ch.Problem != "no route to example.com/••••" {
				t.Errorf("%+v", ch)
			}
		})
		p.mu.Lock()
		p.down = false
		p.mu.Unlock()
		time.Sleep(20 * time.Minute)
		if distinct, all := p.messages(); distinct != 1 || all != 1 {
			t.Errorf("%v", p.got)
		}
	})
}

// Users are notified once that there is no leader, although nothing can be committed and two machines notice the outage.
func TestUsersAreNotifiedWithoutLeader(t *testing.T) {
	tier.Slow(t)
	p := &phone{got: map[string]int{}}
	runWith(t, 5, func(c *cluster) { c.phone = p }, func(c *cluster) {
		c.propose(&fsm.SetChannel{Name: "phone", URL: new("https://example.com/x")})
		c.until(5*time.Minute, "the channel on all machines", func() bool {
			n := 0
			for _, m := range c.machines {
				m.core.Ledger.Read(func(s *fsm.State) { n += len(s.Alerts.Channels) })
			}
			return n == 5
		})
		var off []*machine
		for _, m := range c.machines {
			if slices.Contains(c.voting(), m.id) {
				off = append(off, m)
			}
		}
		for _, m := range off {
			m.crash()
		}
		time.Sleep(4 * time.Minute)
		if distinct, _ := p.messages(); distinct != 0 {
			t.Errorf("too early: %v", p.got)
		}
		time.Sleep(10 * time.Minute)
		if distinct, all := p.messages(); distinct != 1 || all != 1 {
			t.Errorf("%v", p.got)
		}
		for _, m := range off {
			m.start(false)
		}
		time.Sleep(3 * time.Minute)
		if distinct, all := p.messages(); distinct != 2 || all != 2 {
			t.Errorf("after the leader is back: %v", p.got)
		}
	})
}

// Each new leader knows the elections before its own.
func TestLostLeadersRaiseAnAlert(t *testing.T) {
	tier.Slow(t)
	runWith(t, 3, func(*cluster) {}, func(c *cluster) {
		for range 3 {
			c.until(time.Minute, "a leader", func() bool { return c.leader() != nil })
			old := c.leader()
			c.net.Isolate(old.id)
			time.Sleep(15 * time.Second)
			c.net.Rejoin(old.id)
			time.Sleep(3 * time.Minute)
		}
		c.until(5*time.Minute, "the alert", func() (open bool) {
			c.leader().core.Ledger.Read(func(s *fsm.State) { open = s.Alerts.Find("leader_changed", "") != nil })
			return open
		})
	})
}

func TestNotificationIsRelayedByAnotherMember(t *testing.T) {
	p := &phone{got: map[string]int{}, meet: func(_ context.Context, m *machine) (bool, error) {
		if m.core.Raft.Leads() {
			return false, errors.New("no route")
		}
		return true, nil
	}}
	runWith(t, 3, func(c *cluster) { c.phone = p }, func(c *cluster) {
		c.propose(&fsm.SetChannel{Name: "phone", URL: new("https://example.com/x")})
		c.fail("backup")
		time.Sleep(8 * time.Minute)
		if _, all := p.messages(); all != 1 {
			t.Errorf("%v", p.got)
		}
	})
}
