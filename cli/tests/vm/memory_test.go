//go:build e2e && linux

package vm

import (
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/apitype"
)

var memorySteps = []vmStep{{"memory/small", (*vmCluster).passesOnATaskThatDoesNotFit}}

// The limit is that of the whole service, so the kill is the machine's fault. The node must survive it.
func (c *vmCluster) passesOnATaskThatDoesNotFit() {
	const limit = "systemctl set-property --runtime lanjobs MemoryMax="
	c.afterwards(limit + "infinity")
	c.pc.root(limit + "300M")
	node := c.service("MainPID")
	id := c.Submit(c.a, "name: large\nplacement: {prefer: [node=pc]}\nretry: {attempts: 1}\nrun: dd if=/dev/zero of=/dev/null bs=400M count=1\n")
	c.finishes(id, task.JobSucceeded)
	killed := func(a apitype.AttemptView) bool {
		return a.NodeName == "pc" && strings.Contains(a.Reason, "out of memory")
	}
	if attempts := c.Attempts(c.a, id); !slices.ContainsFunc(attempts, killed) {
		c.T.Errorf("no attempt has run out of memory on pc: %+v", attempts)
	}
	if c.service("MainPID") != node {
		c.T.Error("the node has ended too")
	}
}
