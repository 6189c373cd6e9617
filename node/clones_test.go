package node

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/memnet"
)

// slowMember needs three seconds for each answer. It knows the ninth start of its caller, and leads a recovered cluster.
type slowMember struct {
	cluster string
	answers int
}

func (m *slowMember) Call(ctx context.Context, to task.NodeID, _ transport.Method, _, reply any) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(3 * time.Second):
	}
	m.answers++
	switch r := reply.(type) {
	case *transport.TwinReply:
		r.Incarnation = 9
	case *transport.HistoryReply:
		r.Cluster.ID = m.cluster
		r.Cluster.Generation = recoveredGeneration
		r.Leader = to
		r.Member = true
	}
	return nil
}

const recoveredGeneration = 2 << 32

func TestRunningNodeHearsAMemberThatWasTooSlowForItsStart(t *testing.T) {
	inst := openFounder(t).live.Load()
	member := &slowMember{cluster: inst.identity.Cluster.ID}
	inst.net.Book.Update("slow", discovery.Peer{Name: "slow"})
	inst.net.Caller = member
	synctest.Test(t, func(t *testing.T) {
		inst.clones.clock = memnet.NewClock()
		_, err := inst.clones.refuse(t.Context())
		if err != nil || member.answers != 0 {
			t.Errorf("the start has waited for the member: %v", err)
		}
		err = inst.clones.checkOriginal(t.Context())
		if err != nil || member.answers != 1 {
			t.Errorf("leave has not waited for the member: %v", err)
		}
		if found := inst.clones.searchAgain(t.Context()); found.lastStart != 9 {
			t.Errorf("the running node finds %+v", found)
		}
		switched := false
		inst.generations.switchGeneration = func(*newGenerationError) { switched = true }
		inst.generations.leader = func() task.NodeID { return "" }
		inst.generations.record("slow", recoveredGeneration)
		for range checksBeforeSwitch {
			inst.generations.follow(t.Context())
		}
		if !switched {
			t.Error("the node stays in the old generation")
		}
	})
}

func TestOnlyAStartThatWouldStayRefusedGivesWay(t *testing.T) {
	accepted := start{incarnation: 4, wasAccepted: true}
	displaced := start{incarnation: 3, wasAccepted: true, isRefused: true}
	for name, c := range map[string]struct {
		own, twin          start
		isAtHome, givesWay bool
	}{
		"stale, and refused":        {own: start{incarnation: 2, isRefused: true}, twin: accepted, isAtHome: true, givesWay: true},
		"stale, without a leader":   {own: start{incarnation: 2}, twin: accepted, givesWay: true},
		"displaced copy":            {own: displaced, twin: accepted, givesWay: true},
		"displaced at home":         {own: displaced, twin: accepted, isAtHome: true},
		"same incarnation":          {own: start{incarnation: 4}, twin: accepted},
		"twin has never registered": {own: start{incarnation: 2}, twin: start{incarnation: 4}},
		"twin is refused":           {own: start{incarnation: 2}, twin: displaced},
	} {
		if got := c.own.givesWayTo(c.twin.accepted(), c.isAtHome); got != c.givesWay {
			t.Errorf("%s: gives way: %v", name, got)
		}
	}
}
