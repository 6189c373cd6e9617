package api

import (
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/jobfile"
)

func TestStatusNamesTheFileThatAScheduleHasLost(t *testing.T) {
	c := newCluster(t)
	spec, _ := jobfile.Load("job.yaml", []byte(nightly), jobfile.Options{})
	spec.Home.Node = "n3"
	spec.Files = []task.File{{Name: "weights.bin", Mode: 0o644, Size: 600_000, Sum: task.Sum(strings.Repeat("a", 64))}}
	data, _ := spec.CanonicalJSON()
	submit := fsm.NewSubmitJob(spec, data, spec.LedgerDigest())
	submit.Job = "j1"
	c.do(0, &submit)
	isNamed := func() bool {
		var v apitype.ClusterView
		c.get("/v1/status").ok(&v)
		return strings.Contains(strings.Join(v.Notices, ""), "nightly cannot run: no machine that is online has weights.bin")
	}
	c.do(0, &fsm.SetOnline{Node: "n3", Reason: task.ReasonAsleep})
	if isNamed() {
		t.Error("the file counts as lost, although machines that are online have not answered")
	}
	for _, id := range []task.NodeID{"n2", "n4"} {
		c.do(0, &fsm.SetOnline{Node: id, Reason: task.ReasonAsleep})
	}
	if !isNamed() {
		t.Error("the status does not name the file")
	}
}
