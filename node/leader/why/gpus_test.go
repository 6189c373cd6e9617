package why

import (
	"fmt"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
)

func TestWhyAJobGetsNoCard(t *testing.T) {
	card := func(i, gib int) task.GPU {
		return task.GPU{Index: i, Vendor: task.GPUNvidia, ID: fmt.Sprint(i), MemoryMB: gib << 10}
	}
	one, two := []task.GPU{card(0, 12)}, []task.GPU{card(0, 8), card(1, 12)}
	for _, x := range []struct {
		cards         []task.GPU // of machine a; b has the label gpu=true if labelled is set
		labelled      bool
		running, asks task.Resources
		want          string
	}{
		{asks: task.Resources{MilliGPU: 1000}, want: "needs a whole GPU; no machine offers a GPU"},
		{cards: two, labelled: true, asks: task.Resources{GPUMemoryMB: 20 << 10}, want: "needs 20Gi on one GPU; the largest is 12Gi on a"},
		{cards: two, asks: task.Resources{MilliGPU: 3000}, want: "needs 3 GPUs on one machine; the most is 2 on a"},
		{labelled: true, asks: task.Resources{GPUMemoryMB: 512}, want: "the size of the GPU on b is unknown"},
		{cards: one, running: task.Resources{MilliGPU: 750}, asks: task.Resources{MilliGPU: 500}, want: "waiting for a GPU: a has no room for 0.5 of a GPU (GPU 0 has 0.25 free)"},
		{cards: one, running: task.Resources{GPUMemoryMB: 8 << 10}, asks: task.Resources{GPUMemoryMB: 6 << 10}, want: "(GPU 0 has 4Gi free)"},
	} {
		c := newCluster(t, stage(nil))
		for _, name := range []string{"leader", "a", "b"} {
			info := machineInfo(name)
			if info.Level = fsm.Level; !x.labelled {
				info.Labels = nil
			}
			c.do(&fsm.RegisterNode{Info: info, Incarnation: 1})
		}
		a := c.state.Nodes.Get("a").Info
		a.GPUs = x.cards
		c.do(&fsm.RegisterNode{Info: a, Incarnation: 1})
		if x.running.Cards() > 0 {
			c.submit("first", stage(func(s *task.StageSpec) { s.Resources, s.Shards = x.running, 1 }))
			c.do(&fsm.Grant{Node: "a", Incarnation: 1, Job: "first", Shards: []int{0}, GPUs: []int{0}})
		}
		c.submit("card", stage(func(s *task.StageSpec) { s.Resources = x.asks }))
		if note := New(&plan.View{State: c.state, Self: "leader", Nodes: c.nodes}, members{}).Note(c.state.Jobs.Get("card")); !strings.Contains(note, x.want) {
			t.Errorf("%q lacks %q", note, x.want)
		}
	}
}
