package view

import (
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/speed"
)

func TestSpeedsAndSharesAreRelative(t *testing.T) {
	v := &View{State: fsm.New()}
	for i, id := range []task.NodeID{"nas", "pc"} {
		info := task.NodeInfo{ID: id, Name: string(id), Slots: 4, Level: fsm.Level}
		v.ApplyEntry(uint64(i+1), &fsm.Entry{Commands: []fsm.Command{&fsm.RegisterNode{Info: info, Incarnation: 1}}})
		v.Speeds = v.Speeds.With(v.Speeds.LearnProbes(speed.Machine{Node: id, Probe: task.Probe{Core: 100 << i, MilliCPU: 2000 << i}}))
	}
	if got := v.speedOf(v.Nodes.Get("nas")).Brief(); got != "50%/25%" {
		t.Errorf("speed of nas: %s", got)
	}
	j := &fsm.Job{Stages: make([]fsm.Stage, 2)}
	j.Stages[0].Shares = []fsm.Share{{Node: "nas", Succeeded: 1}, {Node: "pc", Succeeded: 2, CPU: task.Second, PeakMB: 9}}
	j.Stages[1].Shares = []fsm.Share{{Node: "pc", Succeeded: 1, CPU: task.Second, PeakMB: 5}}
	want := apitype.ShareView{Node: "pc", NodeName: "pc", Done: 3, Share: 0.75, CPUSeconds: 2, PeakMB: 9}
	if got := v.sharesOf(j, 4); len(got) != 2 || got[0] != want {
		t.Errorf("shares: %+v", got)
	}
	if got := v.sharesOf(j, 2); got[0].Share != 0.75 || got[1].Share != 0.25 {
		t.Errorf("shares after two tasks have run again: %+v", got)
	}
}
