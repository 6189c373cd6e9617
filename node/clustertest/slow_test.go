package clustertest

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
	"lanjobs/transport/raftnet"
)

// A machine whose network is too slow for a short lease must not keep the shard from the others.
func TestALinkTooSlowForTheLeaseDoesNotHoldUpTheJob(t *testing.T) {
	tier.Slow(t)
	for _, delay := range []time.Duration{100, 300, 500, 600, 700, 800} {
		t.Run((delay * time.Millisecond).String(), func(t *testing.T) {
			run(t, 3, func(c *cluster) {
				l := c.leader()
				for _, m := range c.machines {
					if m != l {
						c.net.Delay(m.id, l.id, delay*time.Millisecond)
						break
					}
				}
				id := c.submit("j1", stage("a", 8, 2*task.Second))
				c.untilDone(id, 5*time.Minute)
			})
		})
	}
}

// The slowest link that lanjobs is made for: 0.5 Mbit/s, and one packet in twenty is lost.
const (
	slowRate = 500_000 / 8
	slowLoss = 0.05
)

// linkTime returns how long the slowest link needs for some bytes.
func linkTime(bytes int) time.Duration { return time.Duration(bytes) * time.Second / slowRate }

// submitList submits a job with a list of about size bytes that no machine can run. It gives up, as a command does, when nothing moves.
func (c *cluster) submitList(name string, size int) {
	c.t.Helper()
	st := stage("a", size/1000, 30*task.Second)
	st.Require = []task.Requirement{{Label: "never", Op: task.OpEqual, Values: []string{"true"}}}
	for i := range st.Shards {
		st.Items = append(st.Items, fmt.Sprintf("%0997d", i))
	}
	data, err := json.Marshal(task.Spec{Name: name, Queue: "default", Retain: task.Day, Stages: []task.StageSpec{st}})
	if err != nil {
		c.t.Fatal(err)
	}
	c.outwait(&fsm.SubmitJob{RequestID: task.RequestID(name), Job: task.JobID(name), Spec: data, Digest: []byte(name)})
}

// outwait commits a command in one try, which may take as long as data moves.
func (c *cluster) outwait(command fsm.Command) {
	c.t.Helper()
	l := c.leader()
	ctx, cancel := transport.WithStallTimeout(c.t.Context(), l.clock, 4*time.Second)
	defer cancel()
	if err := fsm.ErrorOf(l.core.Propose(ctx, command)); err != nil {
		c.t.Fatalf("%T: %v", command, err)
	}
}

// followers returns the machines that do not lead, the voters first.
func (c *cluster) followers() []*machine {
	l := c.leader()
	var voters, others []*machine
	for _, m := range c.machines {
		if _, votes := l.core.Raft.Part(m.id); !votes {
			others = append(others, m)
		} else if m != l {
			voters = append(voters, m)
		}
	}
	return append(voters, others...)
}

func (m *machine) has(job task.JobID) (has bool) {
	m.core.Ledger.Read(func(s *fsm.State) { has = s.Jobs.Get(job) != nil })
	return has
}

func (m *machine) term() uint64 {
	_, _, term := m.core.Raft.Progress()
	return term
}

// compact takes a snapshot and deletes the log, so that a member that lacks an entry needs the snapshot.
func (m *machine) compact() {
	m.c.t.Helper()
	if err := m.core.Raft.Library.Snapshot().Error(); err != nil {
		m.c.t.Fatal(err)
	}
	first, _ := m.log.FirstIndex()
	last, _ := m.log.LastIndex()
	if err := m.log.DeleteRange(first, last-1); err != nil {
		m.c.t.Fatal(err)
	}
}

// wantLinkSpeed checks that a transfer of size bytes has passed a slow link about once, and at about its speed.
func (c *cluster) wantLinkSpeed(m *machine, size int, took time.Duration) {
	c.t.Helper()
	carried := c.net.Carried(m.id)
	c.t.Logf("%d bytes for %d, in %s where the link needs %s", carried, size, took, linkTime(size))
	if carried > size*5/4 || took > linkTime(size)*3/2 {
		c.t.Error("too many bytes, or too slow")
	}
}

func TestSlowVoterThatIsNeededCatchesUpAtTheSpeedOfItsLink(t *testing.T) {
	tier.Slow(t)
	const size = 6_000_000
	for _, by := range []string{"entries", "snapshot"} {
		t.Run(by, func(t *testing.T) {
			run(t, 3, func(c *cluster) {
				l, slow, fast := c.leader(), c.followers()[0], c.followers()[1]
				slow.crash()
				c.submitList("list", size)
				if by == "snapshot" {
					l.compact()
				}
				c.net.Slow(slow.id, slowRate, slowLoss)
				slow.start(false)
				began, term := time.Now(), l.term()
				c.until(time.Minute, "a transfer", func() bool { return c.net.Carried(slow.id) > 100_000 })
				fast.crash()
				c.outwait(&fsm.CreateToken{ID: "t", Hash: []byte("t"), TTL: task.Hour, Uses: 1})
				c.wantLinkSpeed(slow, size, time.Since(began))
				if c.leader() != l || l.term() != term {
					t.Errorf("the term went from %d to %d", term, l.term())
				}
			})
		})
	}
}

func TestSlowVoterElectsALeaderWhileASnapshotArrives(t *testing.T) {
	tier.Slow(t)
	run(t, 3, func(c *cluster) {
		l, slow, fast := c.leader(), c.followers()[0], c.followers()[1]
		slow.crash()
		c.submitList("list", 3_000_000)
		l.compact()
		c.net.Slow(slow.id, slowRate, 0)
		slow.start(false)
		c.until(time.Minute, "a transfer", func() bool { return c.net.Carried(slow.id) > 500_000 })
		c.net.BlackHole(l.id)
		c.until(3*time.Second, "a new leader", fast.core.Raft.Leads)
		c.until(linkTime(3_000_000)*3/2, "the list on the slow voter", func() bool { return slow.has("list") })
		l.crash()
	})
}

func TestSlowOnlyVoterAndItsStandByShareALongList(t *testing.T) {
	const size = 3_000_000
	run(t, 2, func(c *cluster) {
		l, other := c.leader(), c.followers()[0]
		c.until(time.Minute, "a stand-by", other.core.Raft.HasCopy)
		c.net.Slow(l.id, slowRate, slowLoss)
		began := time.Now()
		c.submitList("list", size)
		c.until(time.Hour, "the list on the stand-by", func() bool { return other.has("list") })
		c.wantLinkSpeed(l, size, time.Since(began))
	})
}

// Each part of the list goes to five followers, and so needs longer than a commit may stand still.
func TestSlowLeaderCommitsALongListAndExpiresNoLease(t *testing.T) {
	tier.Slow(t)
	const size = 1_000_000
	runWith(t, 6, func(c *cluster) { c.pace = 20 }, func(c *cluster) {
		l, job := c.leader(), c.submit("work", stage("a", 12, 5*task.Minute))
		c.net.Slow(l.id, slowRate, 0)
		for _, m := range c.followers() { // or they would soon elect a faster leader
			if err := m.core.Raft.Library.ReloadConfig(patientConfig(m)); err != nil {
				t.Fatal(err)
			}
		}
		c.submitList("list", size)
		c.untilDone(job, time.Hour)
		if c.leader() != l {
			t.Error("the slow leader has stepped down")
		}
		c.net.Slow(l.id, 0, 0)
	})
}

func patientConfig(m *machine) raft.ReloadableConfig {
	cfg := m.core.Raft.Library.ReloadableConfig()
	cfg.HeartbeatTimeout, cfg.ElectionTimeout = time.Minute, time.Minute
	return cfg
}

func TestLeaderWithoutFollowersStepsDownAfterASlowTransferToo(t *testing.T) {
	run(t, 3, func(c *cluster) { c.isolatedLeaderStepsDown(time.Second) })
	run(t, 3, func(c *cluster) {
		others := c.followers()
		c.submitList("list", 1_000_000)
		c.until(time.Second, "the end of the transfer", func() bool { return others[0].has("list") && others[1].has("list") })
		c.isolatedLeaderStepsDown(raftnet.Timeout + time.Second)
	})
}

// A submit returns when one follower has the list. If the other lacks it, that write breaks off after one timeout. The bytes that it has
// written by then count as a sign of life, which begins a second timeout (transport/raftnet/DESIGN.md).
func TestLeaderWithoutFollowersStepsDownRightAfterALargeCommit(t *testing.T) {
	run(t, 3, func(c *cluster) {
		c.submitList("list", 1_000_000)
		c.isolatedLeaderStepsDown(2*raftnet.Timeout + time.Second)
	})
}

// isolatedLeaderStepsDown cuts off the leader of three voters. Another must lead within 3 s, however long the old one takes.
func (c *cluster) isolatedLeaderStepsDown(limit time.Duration) {
	c.t.Helper()
	l, others := c.leader(), c.followers()
	c.net.Isolate(l.id)
	cut := time.Now()
	c.until(3*time.Second, "a new leader", func() bool { return others[0].core.Raft.Leads() || others[1].core.Raft.Leads() })
	c.until(limit-time.Since(cut), "the end of the old leader", func() bool { return !l.core.Raft.Leads() })
}

func (c *cluster) alertAbout(rule string, m *machine) (open bool) {
	c.leader().core.Ledger.Read(func(s *fsm.State) { open = s.Alerts.Find(rule, task.Subject(task.SubjectNode+m.id)) != nil })
	return open
}

func TestLaggingVoterRaisesAnAlertUntilItHasCaughtUp(t *testing.T) {
	tier.Slow(t)
	const size = 10_000_000
	run(t, 3, func(c *cluster) {
		l, slow := c.leader(), c.followers()[0]
		c.net.Slow(slow.id, slowRate, slowLoss)
		c.submitList("list", size)
		c.until(6*time.Second, "a lag", func() bool { return l.core.Lagging()[slow.id].Entries > 0 })
		alerted := false
		c.until(2*linkTime(size), "the end of the lag", func() bool {
			alerted = alerted || c.alertAbout("voter_behind", slow)
			return len(l.core.Lagging()) == 0
		})
		if last, _, _ := slow.core.Raft.Progress(); !alerted || !slow.has("list") {
			t.Errorf("the lag has ended at entry %d; list: %v; alert: %v", last, slow.has("list"), alerted)
		}
		c.until(2*time.Minute, "the end of the alert", func() bool { return !c.alertAbout("voter_behind", slow) })
	})
}

func TestLaggingVoterGivesItsVoteToAStandBy(t *testing.T) {
	tier.Slow(t)
	run(t, 4, func(c *cluster) {
		l, slow, standBy := c.leader(), c.followers()[0], c.followers()[2]
		c.net.Slow(slow.id, slowRate, 0)
		c.submitList("list", 6_000_000)
		c.until(90*time.Second, "another voter", func() bool {
			voters := l.core.Raft.Voters()
			return slices.Contains(voters, standBy.id) && !slices.Contains(voters, slow.id)
		})
		c.net.Slow(slow.id, 0, 0)
	})
}

func TestNobodyLagsInABusyCluster(t *testing.T) {
	tier.Slow(t)
	run(t, 4, func(c *cluster) {
		l := c.leader()
		c.net.Slow(c.followers()[0].id, 2_000_000, 0.01) // ordinary Wi-Fi
		job := c.submit("work", stage("a", 200, 10*task.Second))
		c.submitList("list", 1_000_000)
		c.until(time.Hour, "the end of the job", func() bool {
			if lagging := l.core.Lagging(); len(lagging) > 0 {
				t.Fatalf("lagging: %v", lagging)
			}
			return c.state(job).Final()
		})
	})
}
