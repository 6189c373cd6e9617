//go:build e2e && linux

package vm

import (
	"fmt"

	"lanjobs/cli/tests/harness"
)

// wayToGo is an orderly way in which a machine goes away.
type wayToGo struct {
	name    string
	prepare func(*vmCluster) // may be nil
	leave   func(*vmCluster)
	starves bool // an emulated CPU is too slow to promise the task its 2 s; the vote and the shard must move anyway
}

// waysToSleep are apart from the other ways, because their machine has two CPUs.
var waysToSleep = []wayToGo{
	{name: "sleep", leave: (*vmCluster).suspend},
	{name: "busy-sleep", prepare: (*vmCluster).keepBusy, leave: (*vmCluster).suspend, starves: true},
}

var waysToGo = []wayToGo{
	{name: "poweroff", leave: func(c *vmCluster) { c.pc.goes(vmOff, "systemctl poweroff") }},
	{name: "reboot", leave: func(c *vmCluster) { c.pc.goes(vmOff, "systemctl reboot") }},
	{name: "stop", prepare: func(c *vmCluster) { c.inBackground("") }, leave: func(c *vmCluster) { c.me("lanjobs stop") }},
	{name: "service-stop", leave: func(c *vmCluster) { c.me("sudo lanjobs service stop") }},
	{name: "service-uninstall", leave: func(c *vmCluster) { c.me("sudo lanjobs service uninstall") }},
	{name: "remove-package", leave: func(c *vmCluster) { c.me("sudo apt-get remove -y lanjobs") }},
}

// goingAwaySteps returns some rounds of each way to go, for a cluster of two.
func goingAwaySteps(rounds int, ways []wayToGo) (steps []vmStep) {
	for round := 1; round <= rounds; round++ {
		for _, way := range ways {
			steps = append(steps, vmStep{fmt.Sprintf("away/%s/%d", way.name, round), way.handsOver})
		}
	}
	return steps
}

// handsOver checks that the only voter hands over its vote and its work. pc stays away until the other machine has both.
func (way wayToGo) handsOver(c *vmCluster) {
	if way.prepare != nil {
		way.prepare(c)
	}
	job := c.runOnPC(harness.LongLease, "", slowToEnd)
	job.starved = way.starves
	// pc gets the vote because a goes away for a moment. Votes do not move by themselves to a machine that has just returned.
	c.Must(c.a, "stop")
	<-c.a.Gone
	c.a.Restart()
	c.pc.await("a is back, and pc is the only voter", func() bool {
		v := c.Status(c.a)
		return v.LeaderName == "pc" && v.Voters == 1 && c.Ready(v) == 2
	})
	way.leave(c)
	c.pc.await("a leads", func() bool { v := c.Status(c.a); return v.LeaderName == "a" && v.Health != "no_leader" })
	c.handedOver(job)
}

// keepBusy gives each of pc's two CPUs four tasks and another service that compute. One slot stays free.
func (c *vmCluster) keepBusy() {
	c.afterwards(as("me", "sudo lanjobs service install --slots 0"))
	c.me("sudo lanjobs service install --slots 9")
	c.jobs++
	name := fmt.Sprintf("busy%d", c.jobs)
	c.Submit(c.a, c.File(name, harness.Lease(harness.LongLease)+"\nshards: 8\nplacement: {require: [node=pc]}", "say start; while :; do :; done"))
	c.Starts(name, 8, vmPatience)
	for _, unit := range []string{"busy1", "busy2"} {
		c.afterwards("systemctl stop " + unit)
		c.pc.root("systemd-run --unit " + unit + " sh -c 'while :; do :; done'")
	}
}

// suspend sends pc to sleep although tasks run, as closing a lid does.
func (c *vmCluster) suspend() {
	c.T.Helper()
	c.pc.goes(vmAsleep, "systemctl suspend -i")
}
