package clustertest

import (
	"context"
	"slices"
	"strconv"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/machine/host"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// This file tests "the chosen machine is enough" (docs/internals/laws.md).

const (
	voteMovesWithin = 15 * time.Second
	// leadsAgainWithin is how long the only voter may need after its start or its sleep.
	leadsAgainWithin = 15 * time.Second
)

// promoteOnly does what lanjobs node promote --only does.
func (c *cluster) promoteOnly(m *machine) {
	c.t.Helper()
	r := c.propose(&fsm.SetNode{Node: m.id, Action: fsm.NodeOnly})
	if r.Err != nil {
		c.t.Fatal(r.Err)
	}
	c.untilVoting(voteMovesWithin, m.id)
}

// onlyVoterInLedger returns the machine that a user has chosen, according to the leader.
func (c *cluster) onlyVoterInLedger() (id task.NodeID) {
	c.until(time.Minute, "a leader", func() bool { return c.leader() != nil })
	c.leader().core.Ledger.Read(func(s *fsm.State) { id = s.Cluster.OnlyVoter })
	return id
}

// shutDown stops the node in order, and switches the machine off.
func (r *resident) shutDown() {
	r.home.event("%s shuts down", r)
	r.core.Depart(context.Background(), r.core.DepartureFor(host.StaysOff))
	r.losePower()
}

// Machines shut down in any order, sleep, and leave without notice. Whenever the chosen machine is there, the cluster takes changes.
func TestHouseholdsWorkWhileTheChosenMachineIsOn(t *testing.T) {
	tier.Slow(t)
	for seed := range int64(tier.Seeds(t, 4)) {
		seed += tier.FirstSeed()
		t.Run(strconv.FormatInt(seed, 10), func(t *testing.T) {
			t.Parallel()
			inHome(t, seed, setup{}, newFate(seed).comeAndGo)
		})
	}
}

// comeAndGo plays a household in which one machine has the only vote.
func (f *fate) comeAndGo(h *home, founder *resident) {
	f.home = h
	for range oneOf(f, 1, 2, 2, 3) {
		h.joinAll(founder, 1, setup{mac: f.chance(macShare)})
	}
	h.settle()
	chosen := oneOf(f, h.where(func(r *resident) bool { return !r.isMac })...)
	h.promoteOnly(chosen.machine)
	for range 12 {
		f.comeOrGo(oneOf(f, h.residents...))
		if chosen.isPresent() {
			chosen.mustTakeChanges()
		}
		time.Sleep(oneOf(f, 0, 2*time.Second, 20*time.Second, 80*time.Second))
	}
	for _, r := range h.where(func(r *resident) bool { return !r.isPresent() }) {
		f.comeOrGo(r)
	}
	h.mustBeOneCluster()
	h.untilVoting(0, chosen.id)
}

// comeOrGo brings a machine back, or lets it go away in some way.
func (f *fate) comeOrGo(r *resident) {
	switch {
	case r.unplugged:
		f.plugIn(r)
	case r.activity != isAwake:
		r.comeBack()
	default:
		leave := func() { f.unplug(r) }
		oneOf(f, r.shutDown, r.shutDown, leave, leave, r.sleep, r.sleepWithoutNotice, r.losePower)()
	}
}

func (r *resident) mustTakeChanges() {
	r.home.t.Helper()
	r.home.until(leadsAgainWithin, "a change on "+r.name, func() bool {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		leader := r.home.named(r.core.Raft.LeaderID())
		return len(leader) == 1 && leader[0].isPresent() && commit(ctx, leader[0].core, &fsm.SetNode{Node: r.id, Action: fsm.NodeClear}) == nil
	})
}

func TestChosenMachineKeepsTheVote(t *testing.T) {
	for name, trouble := range map[string]func(*machine) (end func()){
		"sleep":   waysToGo["sleep"],
		"stop":    waysToGo["stop"],
		"standby": func(m *machine) func() { return standBy(m) },
		"drain": func(m *machine) func() {
			m.c.propose(&fsm.SetNode{Node: m.id, Action: fsm.NodeDrain})
			return nothing
		},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, 3, func(c *cluster) {
				nas := c.machines[1]
				c.promoteOnly(nas)
				began := time.Now()
				end := trouble(nas)
				if took := time.Since(began); took > 2*time.Second {
					t.Errorf("it has tried for %s to hand over", took)
				}
				time.Sleep(stepsBackWithin)
				end()
				c.untilVoting(leadsAgainWithin, nas.id)
				if got := c.machines[0].core.Raft.Voters(); !slices.Equal(got, []task.NodeID{nas.id}) {
					t.Errorf("a stand-by knows the voters %v", got)
				}
			})
		})
	}
}

func TestOthersKeepTheirVotesUntilTheChosenMachineLeads(t *testing.T) {
	run(t, 3, func(c *cluster) {
		nas := c.machines[2]
		nas.crash()
		c.propose(&fsm.SetNode{Node: nas.id, Action: fsm.NodeOnly})
		c.untilDone(c.submit("meanwhile", stage("a", 2, 10*task.Second)), time.Minute)
		time.Sleep(90 * time.Second)
		if voting := c.voting(); len(voting) != 1 || voting[0] == nas.id {
			t.Fatalf("%v vote", voting)
		}
		nas.start(false)
		c.untilVoting(voteMovesWithin, nas.id)
	})
}

func TestLaterChoiceReplacesTheOnlyVoterAndAutoEndsIt(t *testing.T) {
	run(t, 3, func(c *cluster) {
		c.promoteOnly(c.machines[1])
		c.promoteOnly(c.machines[2])
		c.propose(&fsm.SetNode{Node: c.machines[2].id, Action: fsm.NodeAuto})
		c.untilVoting(voteMovesWithin, c.ids()...)
	})
}

func TestChosenMachineLeavesOnlyIfASuccessorExists(t *testing.T) {
	run(t, 2, func(c *cluster) {
		nas, laptop := c.machines[0], c.machines[1]
		c.onlyVoter()
		c.promoteOnly(nas)
		wake := laptop.fallAsleep()
		if nas.core.PrepareLeave(context.Background()) == nil || c.onlyVoterInLedger() != nas.id {
			t.Fatalf("without a successor: %q is chosen, and %v vote", c.onlyVoterInLedger(), c.voting())
		}
		wake()
		time.Sleep(10 * time.Second)
		if err := nas.core.PrepareLeave(context.Background()); err != nil {
			t.Fatal(err)
		}
		if chosen := c.onlyVoterInLedger(); chosen != "" {
			t.Errorf("%s is still chosen, and would get the vote back", chosen)
		}
		c.propose(&fsm.SetNode{Node: nas.id, Action: fsm.NodeLeave})
		c.untilVoting(voteMovesWithin, laptop.id)
	})
}
