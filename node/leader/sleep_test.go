package leader

import (
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

// These tests cover a node that announces its machine's sleep.

func (o *office) sleep(holding ...task.Fence) {
	o.t.Helper()
	o.call("b", transport.MethodSleep, &transport.SleepRequest{Incarnation: 1, Holding: holding}, &transport.Ack{})
}

func (o *office) back(slept time.Duration, held ...task.Fence) []task.Fence {
	o.t.Helper()
	r := &transport.RegisterReply{}
	o.call("b", transport.MethodRegister, &transport.RegisterRequest{Info: task.NodeInfo{ID: "b", Name: "b", Slots: 4, Level: fsm.Level}, Incarnation: 1,
		Held: held, Slept: task.MillisOf(slept)}, r)
	return r.Keep
}

func (o *office) renew(fences ...task.Fence) (*transport.RenewReply, error) {
	o.t.Helper()
	r := &transport.RenewReply{}
	return r, o.try("b", transport.MethodRenew, &transport.RenewRequest{Incarnation: 1, Fences: fences}, r)
}

func TestAnnouncedStopLastsUntilTheNodeRegisters(t *testing.T) {
	lead(t, func(o *office) {
		isStopped := func() (stopped bool) {
			o.log.Read(func(s *fsm.State) { stopped = s.Nodes.Get("b").Stopped() })
			return stopped
		}
		o.call("b", transport.MethodSleep, &transport.SleepRequest{Incarnation: 1, Stops: true}, &transport.Ack{})
		if !isStopped() {
			t.Error("the ledger does not know of the stop, so the next leader would not")
		}
		o.log.Read(func(s *fsm.State) {
			if !s.Nodes.Get("b").Online {
				t.Error("it is offline at once, so a run on all machines would not outlast its reboot")
			}
		})
		time.Sleep(2 * time.Minute)
		if !isStopped() {
			t.Error("the ledger has forgotten the stop")
		}
		o.back(0)
		time.Sleep(2 * time.Minute)
		if isStopped() {
			t.Error("a later silence counts as a stop")
		}
	})
}
