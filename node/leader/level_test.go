package leader

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/format/legacy"
	"lanjobs/transport"
)

// later is a command that needs this version of the state machine.
type later struct{ fsm.Command }

func (later) Needs() task.Feature { return task.Feature{Level: fsm.Level} }

// registerAt registers a node that supports the given version (level) of the state machine.
func (o *office) registerAt(id task.NodeID, incarnation uint64, level int, version string) error {
	info := task.NodeInfo{ID: id, Name: string(id), Slots: 4, Level: level, Version: version}
	return o.try(id, transport.MethodRegister, &transport.RegisterRequest{Info: info, Incarnation: incarnation}, &transport.RegisterReply{})
}

// hasOldMember adds a member that a leader of an earlier version has registered.
func (o *office) hasOldMember(id task.NodeID, level int, version string) {
	o.must(&fsm.RegisterNode{Info: task.NodeInfo{ID: id, Name: string(id), Slots: 4, Level: level, Version: version}, Incarnation: 1})
}

func TestMemberThatIsTooOldGetsNoWorkUntilItIsUpgraded(t *testing.T) {
	lead(t, func(o *office) {
		o.submit(1)
		o.hasOldMember("nas", task.OldestLevel-1, "0.4.0")
		var refused, served transport.PollReply
		o.call("nas", transport.MethodPoll, &transport.PollRequest{Incarnation: 1, Want: 1, Hold: task.Second}, &refused)
		if !refused.Unregistered || len(refused.Assignments) > 0 {
			t.Errorf("its poll got %+v", refused)
		}
		err := o.registerAt("nas", 1, task.OldestLevel-1, "0.4.0")
		if !errors.Is(err, task.ErrConflict) || !strings.Contains(err.Error(), "lanjobs restart") {
			t.Errorf("its registration: %v", err)
		}
		if err := o.registerAt("nas", 2, task.OldestLevel, task.OldestRelease); err != nil {
			t.Fatal(err)
		}
		o.call("nas", transport.MethodPoll, &transport.PollRequest{Incarnation: 2, Want: 1, Hold: 5 * task.Second}, &served)
		if len(served.Assignments) != 1 {
			t.Errorf("after the upgrade, its poll got %+v", served)
		}
	})
}

// An old program sends its reports only after a registration, and a stop of its node waits for them.
func TestMemberThatIsTooOldCanReportWhatItHolds(t *testing.T) {
	lead(t, func(o *office) {
		job := o.submit(2)
		leased := o.poll(1).Assignments[0]
		const expired = task.Fence(1000)
		info := task.NodeInfo{ID: "b", Name: "b", Slots: 4, Level: task.OldestLevel - 1, Version: "0.4.0"}
		o.must(&fsm.RegisterNode{Info: info, Incarnation: 2, Held: []task.Fence{leased.Fence}})

		var registered transport.RegisterReply
		began := time.Now()
		o.call("b", transport.MethodRegister, &transport.RegisterRequest{Info: info, Incarnation: 2, Held: []task.Fence{leased.Fence, expired}}, &registered)
		if !slices.Equal(registered.Keep, []task.Fence{leased.Fence}) {
			t.Errorf("it may keep %v, want %v", registered.Keep, leased.Fence)
		}
		if took := time.Since(began); took < time.Second {
			t.Errorf("it got the answer after %s, and would ask in a busy loop", took)
		}

		var polled transport.PollReply
		var renewed transport.RenewReply
		o.call("b", transport.MethodPoll, &transport.PollRequest{Incarnation: 2, Want: 1, Hold: task.Second}, &polled)
		o.call("b", transport.MethodRenew, &transport.RenewRequest{Incarnation: 2, Fences: registered.Keep}, &renewed)
		if !polled.Unregistered || !renewed.Unregistered {
			t.Errorf("its poll got %+v, and its renewal %+v", polled, renewed)
		}

		var reported transport.ReportReply
		stopped := task.Report{Job: job, Shard: leased.Shard, Fence: leased.Fence, Outcome: task.Outcome{End: task.EndShutdown}}
		o.call("b", transport.MethodReport, &transport.ReportRequest{Incarnation: 2, Reports: []task.Report{stopped}}, &reported)
		if !slices.Equal(reported.Codes, []string{""}) {
			t.Errorf("its report got %q", reported.Codes)
		}
		if err := o.registerAt("b", 2, info.Level, info.Version); !errors.Is(err, task.ErrConflict) {
			t.Errorf("its registration without attempts: %v", err)
		}
	})
}

// An old voter would stop at a command that it does not know, and the leader's own decisions assume task.OldestLevel.
func TestClusterThatIsHeldBackStartsNoWork(t *testing.T) {
	lead(t, func(o *office) {
		o.submit(1)
		o.hasOldMember("nas", task.OldestLevel-1, "0.13.0")
		var held transport.PollReply
		o.call("b", transport.MethodPoll, &transport.PollRequest{Incarnation: 1, Want: 1, Hold: task.Second}, &held)
		if len(held.Assignments) > 0 {
			t.Errorf("below level %d, a poll got %+v", task.OldestLevel, held)
		}
		for _, c := range []fsm.Command{&fsm.SubmitJob{}, later{&fsm.SetQueue{Name: "small"}}} {
			if _, err := o.l.Propose(o.t.Context(), c); !errors.Is(err, task.ErrNoLeader) || !strings.Contains(err.Error(), "nas, which last ran lanjobs 0.13.0") {
				t.Errorf("%T got %v, want an error that names nas and allows another try", c, err)
			}
		}
		o.must(&fsm.RaiseLevel{Level: fsm.Level})
		if served := o.poll(1); len(served.Assignments) != 1 {
			t.Errorf("after the level has risen, a poll got %+v", served)
		}
	})
}

func TestClusterThatIsHeldBackNoticesWhoIsOffline(t *testing.T) {
	lead(t, func(o *office) {
		o.hasOldMember("nas", task.OldestLevel-1, "0.13.0")
		o.hasOldMember("laptop", task.OldestLevel, task.OldestRelease)
		if _, err := o.l.Propose(context.Background(), &fsm.SubmitJob{}); !errors.Is(err, task.ErrConflict) {
			t.Errorf("while the laptop runs, a submit got %v, want a final refusal", err)
		}
		time.Sleep(2 * plan.RegistrationTTL.Duration())
		o.log.Read(func(s *fsm.State) {
			if !s.Nodes.MayRaiseLevel() {
				t.Errorf("the silent laptop still keeps the level at %d", s.Nodes.Level())
			}
		})
	})
}

func TestNewCommandWaitsForTheLastUpgrade(t *testing.T) {
	lead(t, func(o *office) {
		o.hasOldMember("nas", task.OldestLevel, task.OldestRelease)
		c := later{&fsm.SetQueue{Name: "small"}}
		if _, err := o.l.Propose(o.t.Context(), c); !errors.Is(err, task.ErrConflict) || !strings.Contains(err.Error(), "nas runs "+task.OldestRelease) {
			t.Errorf("got %v, want a refusal that names nas", err)
		}
		o.submit(1) // older commands still work
	})
}

// Version 0.0.1 has a higher level than the first release, but cannot read the log of any.
func TestLegacyMachineIsRefused(t *testing.T) {
	lead(t, func(o *office) {
		if err := o.registerAt("nas", 1, 3, "0.1.0-dev"); !errors.Is(err, task.ErrConflict) || !strings.Contains(err.Error(), "version "+legacy.Version) {
			t.Errorf("%v", err)
		}
	})
}

func TestDowngradeIsRefusedOnceTheLevelHasRisen(t *testing.T) {
	lead(t, func(o *office) {
		if err := errors.Join(o.registerAt("b", 2, task.OldestLevel, task.OldestRelease), o.registerAt("b", 3, fsm.Level, "1.0.0")); err != nil {
			t.Fatalf("before the level has risen: %v", err)
		}
		o.must(&fsm.RaiseLevel{Level: fsm.Level})
		if err := o.registerAt("b", 4, task.OldestLevel, task.OldestRelease); !errors.Is(err, task.ErrConflict) || !strings.Contains(err.Error(), "lanjobs restart") {
			t.Fatalf("got %v, want a refusal that says what to type", err)
		}
		if seen, _ := o.l.Seen("b"); !strings.Contains(seen.Refusal, "too old") {
			t.Error("the refusal is not known")
		}
		if err := o.registerAt("b", 5, fsm.Level, "1.0.0"); err != nil {
			t.Fatal(err)
		}
		if seen, _ := o.l.Seen("b"); seen.Refusal != "" {
			t.Error("the refusal outlasts a registration")
		}
	})
}
