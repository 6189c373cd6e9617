package control

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/sysclock"
	"lanjobs/transport"
)

// sleepers is a cluster of which one machine is awake.
type sleepers struct {
	transport.Caller
	awake task.NodeID
}

func (s sleepers) Call(ctx context.Context, to task.NodeID, _ transport.Method, _, reply any) error {
	if to != s.awake {
		<-ctx.Done() // a machine that sleeps answers nothing
		return context.Cause(ctx)
	}
	reply.(*transport.WhoReply).Leader = s.awake
	return nil
}

// A worker without a log finds the leader at once, however many machines sleep. Asking them one by one would time out.
func TestLeaderIsFoundWhileOtherMachinesSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		members := []task.NodeID{"a", "b", "c", "d", "e", "f", "g", "h"}
		c := New(Config{Self: "a", Caller: sleepers{awake: "h"}, Clock: sysclock.New(), Known: func() task.NodeID { return "" },
			Members: func() []task.NodeID { return members }})
		begin := time.Now()
		if id, err := c.find(t.Context()); id != "h" || err != nil || time.Since(begin) >= askTimeout {
			t.Errorf("%q after %s: %v", id, time.Since(begin), err)
		}
		c = New(Config{Self: "a", Caller: sleepers{}, Clock: sysclock.New(), Known: c.Known, Members: c.Members})
		if id, err := c.find(t.Context()); id != "" || err != nil || time.Since(begin) != askTimeout {
			t.Errorf("all asleep: %q after %s: %v", id, time.Since(begin), err)
		}
	})
}

// fullDisk is a crash counter whose writes fail.
type fullDisk struct{}

func (fullDisk) Crashes() (int, int) { return 1, 1 }
func (fullDisk) ResetCrashes() error { return errors.New("no space left on device") }
func (fullDisk) FirstOfBoot() uint64 { return 0 }

// A node registers even if it cannot reset its crash count. Otherwise it could not renew its leases.
func TestRegistrationDoesNotWaitForTheDisk(t *testing.T) {
	lead := &registrar{}
	c := New(Config{Self: "a", Caller: lead, Clock: sysclock.New(), Known: func() task.NodeID { return "l" }, Crashes: fullDisk{}})
	if _, err := c.Register(t.Context(), &transport.RegisterRequest{}); err != nil || len(lead.told) != 1 || lead.told[0] != 1 {
		t.Errorf("told %v: %v", lead.told, err)
	}
}

// deposed is a cluster whose leader "old" stops answering; a second later the others elect "new".
type deposed struct {
	start time.Time
}

func (d *deposed) leader() task.NodeID {
	if time.Since(d.start) < time.Second {
		return "old"
	}
	return "new"
}

func (d *deposed) Call(ctx context.Context, to task.NodeID, method transport.Method, _, reply any) error {
	if to == "old" {
		<-ctx.Done()
		return context.Cause(ctx)
	}
	switch reply := reply.(type) {
	case *transport.WhoReply:
		reply.Leader = d.leader()
	case *transport.APIReply:
		reply.Status = 201
	}
	return nil
}

// A request that waits for an old leader goes to the new one as soon as there is one.
func TestForwardedRequestsFollowTheLeader(t *testing.T) {
	for _, hasLog := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			d := &deposed{start: time.Now()}
			c := New(Config{Self: "a", Caller: d, Clock: sysclock.New(), Known: func() task.NodeID { return "" },
				Members: func() []task.NodeID { return []task.NodeID{"a", "old", "new"} }})
			if hasLog {
				c.Known = d.leader
				time.AfterFunc(time.Second, func() { c.LeaderIs("new") })
			}
			r, err := c.Forward(t.Context(), &transport.APIRequest{})
			if late := time.Since(d.start) - time.Second; err != nil || r.Status != 201 || late > askTimeout || hasLog && late > 0 {
				t.Errorf("has a log: %v; %+v, %v, %s after the election", hasLog, r, err, late)
			}
			if _, err := c.Renew(t.Context(), &transport.RenewRequest{}); err != nil || len(c.calls) > 0 {
				t.Errorf("%v, %d calls left", err, len(c.calls))
			}
		})
	}
}

// reached is a leader that accepts every call.
type reached struct{ methods []transport.Method }

func (r *reached) Call(_ context.Context, _ task.NodeID, method transport.Method, _, _ any) error {
	r.methods = append(r.methods, method)
	return nil
}

func TestNoNewWorkBeginsUnderALeaderThatIsTooOld(t *testing.T) {
	for _, x := range []struct {
		method  transport.Method
		request any
		refused bool
	}{
		{transport.MethodRegister, &transport.RegisterRequest{}, true},
		{transport.MethodPoll, &transport.PollRequest{}, true},
		{transport.MethodAPI, &transport.APIRequest{Path: "/v1/jobs"}, true},
		{transport.MethodAPI, &transport.APIRequest{Path: "/v1/status?no_jobs=1"}, false},
		{transport.MethodReport, &transport.ReportRequest{}, false},
		{transport.MethodSleep, &transport.SleepRequest{}, false},
	} {
		leader := &reached{}
		c := New(Config{Self: "a", Caller: leader, Clock: sysclock.New(), Known: func() task.NodeID { return "old" },
			CheckLeader: func(task.NodeID) *task.Problem { return task.OldClusterProblem("the leader", "0.4.0") }})
		err := c.Do(t.Context(), x.method, x.request, nil)
		if errors.Is(err, task.ErrConflict) != x.refused || (len(leader.methods) == 0) != x.refused {
			t.Errorf("%s %+v: %v, and the leader got %v", x.method, x.request, err, leader.methods)
		}
	}
}
