//go:build e2e && linux

package vm

import (
	"strings"

	"lanjobs/cli/tests/repo"
	"lanjobs/task"
)

// It installs newer programs, which cannot be undone. Their versions follow those of upgradeSteps.
var leaveRunningSteps = []vmStep{{"service/leave-running", (*vmCluster).programOutlivesItsService}}

// leftProgram is a job that leaves a program. That prints into the task's pipes, counts in its folder, and copies the count to /tmp/left.count.
const leftProgram = `name: leaves
placement: {require: [node=pc]}
retry: {attempts: 1}
resources: {memory: 50Mi}
leave_running: true
run: |
  nohup sh -ec 'n=0; while :; do n=$((n+1)); echo $n; echo $n >count; cp count /tmp/left.count; sleep 1; done' &
  echo $! >/tmp/left.pid
`

const endLeftProgram = "[ ! -e /tmp/left.pid ] || kill $(cat /tmp/left.pid) || true; rm -f /tmp/left.pid /tmp/left.count"

func (c *vmCluster) programOutlivesItsService() {
	c.afterwards(endLeftProgram)
	c.leavesAProgram("90.2.0", func(verb string) { c.pc.root("systemctl " + verb + " lanjobs") })
	c.pc.root(endLeftProgram)
	c.asUserService()
	c.takesWork()
	c.leavesAProgram("90.3.0", func(verb string) { c.pc.root(loggedIn("me", "systemctl --user "+verb+" lanjobs")) })
}

// leavesAProgram checks that a program works on through a restart, a stop and an upgrade of pc's service.
func (c *vmCluster) leavesAProgram(version string, systemctl func(verb string)) {
	c.T.Helper()
	c.finishes(c.Submit(c.a, leftProgram), task.JobSucceeded)
	c.pc.await("the task's guard has ended", func() bool { _, code := c.pc.try("pgrep -f 'guar[d] .* --single'"); return code == 1 })
	c.leftProgramCounts("its task")
	if c.system.enforcesLimits() {
		if limit := c.pc.root("cat /sys/fs/cgroup$(cut -d: -f3 /proc/$(cat /tmp/left.pid)/cgroup)/memory.max"); limit != "max" {
			c.T.Errorf("the program still has the memory limit %s", limit)
		}
	}

	systemctl("restart")
	c.takesWork()
	c.leftProgramCounts("a restart")

	systemctl("stop")
	c.leftProgramCounts("a stop")
	systemctl("start")
	c.takesWork()

	c.Must(c.a, "upgrade", c.Program(repo.Root, version), "--healthy-for", "1s")
	c.pcRuns(version)
	c.takesWork()
	c.leftProgramCounts("an upgrade")
	c.checkLimits() // the group of the program must not keep the new node from setting limits
}

func (c *vmCluster) leftProgramCounts(after string) {
	c.T.Helper()
	count := func() string { return strings.TrimSpace(c.pc.root("cat /tmp/left.count 2>/dev/null || true")) }
	before := count()
	c.pc.await("the program counts on after "+after, func() bool { now := count(); return now != "" && now != before })
}
