package machines

import (
	"fmt"

	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/wording"
)

// gpuFacts adds a machine's GPUs, and the shards that use each.
func gpuFacts(a *screen.Answer, n *apitype.NodeView) {
	if n.Rules.NoGPUs {
		a.Fact("gpu", "none is offered (--gpus)")
	}
	for _, g := range n.GPUs {
		use := "free"
		if len(g.Users) > 0 {
			users := task.Map(g.Users, func(u apitype.GPUUser) string {
				return fmt.Sprintf("%s %s %s/%d (%s)", u.Job, u.JobName, u.Stage, u.Shard, task.GPUPart(u.Share))
			})
			use = task.GPUPart(g.Booked) + " reserved by " + wording.FirstFew(users, 8, ", ")
		}
		a.Fact(fmt.Sprintf("gpu %d", g.Index), g.GPU.String()+": "+use)
	}
}
