package leader

import (
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

func TestNodeRegistersAgainWhenItFindsOtherGPUs(t *testing.T) {
	lead(t, func(o *office) {
		pc := task.NodeInfo{ID: "b", Name: "b", Slots: 4, Level: fsm.Level, GPUs: []task.GPU{{Vendor: task.GPUNvidia, ID: "GPU-0"}}}
		expect := func(when string, register bool, cards int, again bool) {
			t.Helper()
			var reply transport.PollReply
			if register {
				if err := o.try("b", transport.MethodRegister, &transport.RegisterRequest{Info: pc, Incarnation: 2}, &transport.RegisterReply{}); err != nil {
					t.Fatal(when, err)
				}
			}
			if err := o.try("b", transport.MethodPoll, &transport.PollRequest{Incarnation: 2, Load: task.Load{GPUSum: pc.GPUSum()}}, &reply); err != nil {
				t.Fatal(when, err)
			}
			o.l.cfg.Log.Read(func(s *fsm.State) {
				if stored := len(s.Nodes.Get("b").Info.GPUs); stored != cards || reply.Unregistered != again {
					t.Errorf("%s: %d cards are stored, and the node must register: %v", when, stored, reply.Unregistered)
				}
			})
		}
		expect("after it has registered", true, 1, false)
		pc.GPUs[0].ID = "GPU-1"
		expect("after it has found other cards", false, 1, true)
	})
}
