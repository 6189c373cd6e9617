package nodeadmin

import (
	"context"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/node/machine/gpus"
	"lanjobs/node/machine/local"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// This file is about the tasks that go on through lanjobs restart.

// withdrawsRight reports whether the given rules may forbid what a task on the local node is doing. A node checks its rules only when a
// task starts.
func withdrawsRight(given local.Rules, v *apitype.ClusterView) bool {
	choosesGPUs := given.GPUs != "" && given.GPUs != gpus.Auto
	at := slices.IndexFunc(v.Nodes, func(n apitype.NodeView) bool { return n.ID == v.Self })
	if at < 0 || v.StaleSeconds > 0 { // the present rules are unknown
		return given.RunAs != nil || given.AllowUsers != nil || len(given.Refuses) > 0 || choosesGPUs
	}
	self := &v.Nodes[at]
	changesUser := given.RunAs != nil && *given.RunAs != self.Rules.RunAs
	dropsUser := given.AllowUsers != nil && !containsAll(given.AllowUsers, self.Rules.AllowUsers)
	refusesQueue := !containsAll(self.Rules.RefuseQueues, given.Refuses)
	mayWithholdGPU := choosesGPUs && len(self.GPUs) > 0
	return changesUser || dropsUser || refusesQueue || mayWithholdGPU
}

func containsAll(list, names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(list, name) })
}

// sayKeptTasks says how many tasks the restarted node has found running.
func sayKeptTasks(ctx context.Context, c *command.Call, node string) {
	p, err := c.API.Try(ctx, apitype.GetProcess)
	if err != nil || p.KeptTasks == 0 { // a note must not fail the restart
		return
	}
	verb := "go"
	if p.KeptTasks == 1 {
		verb = "goes"
	}
	c.Report.Note("lanjobs: %s %s on through the restart.", wording.Count(p.KeptTasks, "task"), verb)
	if slots := c.Flags.Int("slots"); slots > 0 && p.KeptTasks > slots {
		c.Report.Note("lanjobs: that is more than --slots %d, so no new task starts until enough have ended. To move them: %s",
			slots, paste.Command("lanjobs node drain %s", node))
	}
}
