package leader

import (
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

func TestRefusedRegistrationIsNoHeartbeat(t *testing.T) {
	for reason, refused := range map[string]*transport.RegisterRequest{
		"outdated":        {Info: task.NodeInfo{ID: "b", Name: "b", Slots: 4, Level: fsm.Level}, Incarnation: 2},
		"number of slots": {Info: task.NodeInfo{ID: "b", Name: "b", Slots: task.MaxSlots + 1, Level: fsm.Level}, Incarnation: 6},
	} {
		lead(t, func(o *office) {
			if err := o.registerAt("b", 5, fsm.Level, "1.0.0"); err != nil {
				t.Fatal(err)
			}
			time.Sleep(20 * time.Second)
			if o.try("b", transport.MethodRegister, refused, &transport.RegisterReply{}) == nil {
				t.Fatalf("%s: it was accepted", reason)
			}
			if seen, _ := o.l.Seen("b"); seen.Ago < 20*time.Second || !strings.Contains(seen.Refusal, reason) {
				t.Errorf("%s: after the refusal, the leader knows %+v", reason, seen)
			}
			if err := o.registerAt("b", 7, fsm.Level, "1.0.0"); err != nil {
				t.Fatal(err)
			}
			if seen, _ := o.l.Seen("b"); seen.Ago > time.Second || seen.Refusal != "" {
				t.Errorf("%s: after a registration, the leader knows %+v", reason, seen)
			}
		})
	}
}
