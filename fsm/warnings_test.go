package fsm

import "lanjobs/task"

// warnings adds a job whose preparation's machine has restarted, and whose cleanup has left a program.
func (w laterWork) warnings() {
	stages := backupStages("stop")
	stages[0].LeaveRunning = true
	w.must(submit("jwarned", stages...))
	prepared := w.leaseIn("jwarned", 0, 0)
	w.must(leaving(prepared, ""))
	n := w.s.Nodes.Get(prepared.Node)
	boot := &RegisterNode{Info: n.Info, Incarnation: n.Incarnation + 1, Rebooted: true}
	for _, l := range w.s.Leases.Of(prepared.Node) {
		boot.Held = append(boot.Held, l.Fence)
	}
	w.must(boot)
	for stage := 1; stage < len(stages); stage++ {
		w.must(leaving(w.leaseIn("jwarned", stage, 0), "wiki"))
	}
}

// leaving returns the report of a success after which some programs were killed.
func leaving(l *Lease, killed string) *Report {
	r := task.Report{Job: l.Ref.Job, Stage: l.Ref.Stage, Shard: l.Ref.Shard, Fence: l.Fence, Outcome: task.Outcome{End: task.EndExited}, Killed: killed}
	return &Report{Node: l.Node, Reports: []task.Report{r}}
}
