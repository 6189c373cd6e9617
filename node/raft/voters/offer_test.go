package voters

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport/memnet"
)

func TestOnlyVoteIsOfferedToAMachineThatStaysOn(t *testing.T) {
	for name, c := range map[string]struct {
		stoodStill time.Duration
		change     func(s *fsm.State, n *fsm.Node)
		isOffered  bool
	}{
		"a NAS":               {time.Minute, func(*fsm.State, *fsm.Node) {}, true},
		"after a reboot":      {time.Minute, func(_ *fsm.State, n *fsm.Node) { n.Care.Absent = 3 * task.Minute }, true},
		"without an outage":   {0, func(*fsm.State, *fsm.Node) {}, false},
		"a laptop":            {time.Minute, func(_ *fsm.State, n *fsm.Node) { n.Info.Laptop = true }, false},
		"off in the evenings": {time.Minute, func(_ *fsm.State, n *fsm.Node) { n.Care.Present, n.Care.Absent = 4*task.Day, task.Day }, false},
		"already chosen":      {time.Minute, func(s *fsm.State, _ *fsm.Node) { s.Cluster.OnlyVoter = "b" }, false},
	} {
		s := fsm.New()
		info := task.NodeInfo{ID: "a", Name: "nas", Slots: 1, Voter: true, Level: fsm.Level}
		s.ApplyEntry(1, &fsm.Entry{Commands: []fsm.Command{&fsm.RegisterNode{Info: info, Incarnation: 1}}})
		c.change(s, s.Nodes.Get("a"))
		offer := OfferOnlyVote(s, "a", c.stoodStill)
		if strings.Contains(offer.Fix, "lanjobs node promote nas --only") != c.isOffered {
			t.Errorf("%s: %+v", name, offer)
		}
	}
}

// stillLedger is a Ledger that only the test changes.
type stillLedger struct{ *fsm.State }

func (l stillLedger) Read(f func(*fsm.State)) { f(l.State) }

func TestWhichWaitIsAStandstill(t *testing.T) {
	const wait = 2 * time.Minute
	for name, c := range map[string]struct {
		sinceStart bool
		waits      time.Duration
		gained     task.Millis // the cluster's uptime during the wait
		isChosen   bool        // a user types --only afterwards, and then --auto
		later      time.Duration
		want       time.Duration
	}{
		"the voters were away":               {waits: wait, gained: 1, later: time.Hour, want: wait - time.Millisecond},
		"a restart":                          {waits: 15 * time.Second, gained: 1},
		"this machine was cut off":           {waits: wait, gained: 2 * task.Minute, later: time.Hour},
		"the ledger has not caught up":       {waits: wait},
		"the first after a power cut":        {sinceStart: true, waits: wait, gained: 1},
		"the others worked for a part of it": {waits: wait, gained: 30 * task.Second, want: 90 * time.Second},
		"the user has decided":               {waits: wait, gained: 1, isChosen: true},
		"long ago":                           {waits: wait, gained: 1, later: standstillKept},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := fsm.New()
			var leaderless time.Duration
			o := &Outage{Clock: memnet.NewClock(), Log: slog.New(slog.DiscardHandler), Name: s.Nodes.NameOf, Ledger: stillLedger{s},
				Others: func() []task.NodeID { return []task.NodeID{"c"} }, Leaderless: func() time.Duration { return leaderless }, Caller: stoppedNode("c")}
			if !c.sinceStart {
				o.check(t.Context())
			}
			time.Sleep(c.waits)
			leaderless = c.waits
			o.check(t.Context())
			leaderless = 0
			s.Uptime += c.gained
			if c.isChosen {
				s.Cluster.OnlyVoter = "a"
			}
			o.check(t.Context())
			s.Cluster.OnlyVoter = ""
			time.Sleep(c.later)
			if got := o.StoodStill(); got != c.want {
				t.Errorf("%s: %s, want %s", name, got, c.want)
			}
			o.ForgetStandstill()
			if got := o.StoodStill(); got != 0 {
				t.Errorf("%s: %s after it was dismissed, want 0", name, got)
			}
		})
	}
}
