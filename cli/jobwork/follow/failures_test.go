package follow

import (
	"fmt"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestFailingMachineIsToldOnce(t *testing.T) {
	n, memory := newNews(), task.Need{Kind: task.NeedMemory}
	job := &apitype.JobView{ID: "j", Faults: []apitype.FaultView{{Node: "nas", Lacks: memory}, {Node: "mini"}}}
	var told []string
	for _, shard := range []string{"0", "1", "2"} {
		n.event(task.Event{Kind: task.EventLeaseRelease, Job: "j", Shards: shard, Node: "nas", End: task.EndOutOfMemory, Lacks: memory})
		told = append(append(told, n.take()...), n.faults.due(job)...)
	}
	if len(told) != len(job.Faults) {
		t.Errorf("%q", told)
	}
}

func TestOnlyTheFirstFailingMachinesAreNamed(t *testing.T) {
	job := &apitype.JobView{ID: "j"}
	for i := range 100 {
		job.Faults = append(job.Faults, apitype.FaultView{Node: task.NodeID(fmt.Sprint("pc", i))})
	}
	if told := (machineFailures{}).due(job); len(told) != 11 || !strings.Contains(told[10], "further machines") {
		t.Errorf("%q", told)
	}
}
