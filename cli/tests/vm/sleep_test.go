//go:build e2e && linux

package vm

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

var sleepSteps = []vmStep{
	{"sleep/idle", (*vmCluster).sleepsAndReturns},
	{"sleep/release", (*vmCluster).releasesItsTaskBeforeASleep},
	{"sleep/last-checkpoint", (*vmCluster).savesALastCheckpointBeforeASleep},
	{"sleep/keep", (*vmCluster).keepsATaskOverASleep},
	{"sleep/keep-too-long", (*vmCluster).killsATaskThatSleptPastItsLease},
	{"sleep/leader", (*vmCluster).leaderSleeps},
	{"sleep/fails", (*vmCluster).returnsFromASleepThatFails},
}

func (c *vmCluster) sleepsAndReturns() {
	earlier := len(c.Events(c.a, "", "node.sleep", "node.online"))
	c.holds(idleLocks...)
	c.pc.goes(vmAsleep, "systemctl suspend --check-inhibitors=yes")
	c.pcIs(apitype.NodeAsleep)
	c.contains(c.Must(c.a, "status"), "asleep", "(since ")
	harness.Pause(10 * time.Second) // the length of the sleep; a node does not report one of a second
	c.pc.wake()
	c.pcIs(apitype.NodeReady)
	c.shows("slept ")
	c.holds(idleLocks...)
	var kinds []task.EventKind
	for _, e := range c.Events(c.a, "", "node.sleep", "node.online")[earlier:] {
		if e.NodeName == "pc" {
			kinds = append(kinds, e.Kind)
		}
	}
	if !slices.Equal(kinds, []task.EventKind{"node.sleep", "node.online"}) {
		c.T.Errorf("the events of pc are %v", kinds)
	}
}

func (c *vmCluster) releasesItsTaskBeforeASleep() {
	job := c.runOnPC(harness.LongLease, "", slowToEnd)
	c.suspend()
	c.contains(c.handedOver(job).Reason, "its machine goes to sleep")
	c.pcIs(apitype.NodeAsleep)
}

// savesAtTheEnd is a script that saves its only checkpoint after SIGTERM. That works only while its machine still has a network. It waits
// the second in which NetworkManager would cut it. An emulated CPU needs another to start lanjobs, which makes the 2 s of slowToEnd.
const savesAtTheEnd = `trap 'sleep 1; echo last | lanjobs task checkpoint --at-stop; exit 1' TERM
say start "$(cat "$LANJOBS_CHECKPOINT" 2>/dev/null || echo none)"
while :; do say tick; sleep 1 & wait; done
`

// pc stays asleep, so the checkpoint must have left it before the sleep.
func (c *vmCluster) savesALastCheckpointBeforeASleep() {
	job := c.runOnPC(harness.LongLease, "", savesAtTheEnd)
	c.suspend()
	if next := c.Starts(job.name, 2, vmPatience)[1]; next.Node == "pc" || next.Note != "last" {
		c.T.Errorf("the job continues on %s from checkpoint %q, want another machine and the checkpoint that was saved after SIGTERM", next.Node, next.Note)
	}
	c.pcIs(apitype.NodeAsleep)
}

func (c *vmCluster) keepsATaskOverASleep() {
	job := c.runOnPC(harness.LongLease, "on_sleep: keep", slowToEnd)
	c.Renewed(job.id, harness.LongLease)
	c.suspend()
	c.pcIs(apitype.NodeAsleep)
	c.pc.wake()
	c.pcIs(apitype.NodeReady)
	c.goesOn(job)
}

func (c *vmCluster) killsATaskThatSleptPastItsLease() {
	job := c.runOnPC(time.Minute, "on_sleep: keep", slowToEnd)
	c.suspend()
	starts := c.Starts(job.name, 2, vmPatience)
	if expired := c.Events(c.a, job.id, "lease.expire"); len(expired) != 1 || starts[1].Node == "pc" || starts[1].Note != "1" {
		c.T.Errorf("want one expired lease, and a start elsewhere from checkpoint 1: %+v, %+v", expired, starts)
	}
	asleep := c.Ledger.Mark()
	c.pc.wake()
	c.pc.await("the old task is gone", func() bool { _, code := c.pc.try("kill -0 " + strconv.Itoa(starts[0].PID)); return code != 0 })
	c.Ledger.SoonDead(c.T, asleep, job.name, starts[0].Exec)
	if c.Ledger.Count(job.name, "end") > 0 {
		c.T.Error("the old task got time to end after its lease")
	}
}

// The leader of three voters hands over before it sleeps.
func (c *vmCluster) leaderSleeps() {
	c.pcLeads()
	c.pc.await("pc leads three voters", func() bool { v := c.Status(c.a); return v.LeaderName == "pc" && v.Voters == 3 })
	term := c.Status(c.a).Term
	c.suspend()
	// A leader that only vanished would be "silent", and the others would still name it or have none.
	if v := c.Status(c.a); v.LeaderName == "pc" || v.Health == "no_leader" || v.Term <= term {
		c.T.Errorf("the moment pc sleeps, %q leads term %d (was %d): %s", v.LeaderName, v.Term, term, v.Health)
	}
	c.pcIs(apitype.NodeAsleep)
}

// pcLeads makes pc the leader, by taking the votes of all others for a moment.
func (c *vmCluster) pcLeads() {
	c.T.Helper()
	seat := func(args ...string) { // the leader changes meanwhile
		c.T.Helper()
		c.pc.await("node "+strings.Join(args, " "), func() bool {
			_, _, code := c.CLI(c.a, "", append([]string{"node"}, args...)...)
			return code == 0
		})
	}
	seat("promote", "pc")
	for _, n := range c.Nodes {
		seat("demote", n.Name)
	}
	c.pc.await("pc is the only voter", func() bool { v := c.Status(c.a); return v.LeaderName == "pc" && v.Voters == 1 })
	for _, n := range c.Nodes {
		seat("promote", "--auto", n.Name)
	}
	seat("promote", "--auto", "pc")
}

// logind announces a sleep, and then the machine stays awake.
func (c *vmCluster) returnsFromASleepThatFails() {
	const override = "/run/systemd/system/systemd-suspend.service.d"
	c.afterwards("rm -rf " + override + "; systemctl daemon-reload; systemctl reset-failed")
	c.pc.root("mkdir -p " + override + "; printf '%s\\n' [Service] ExecStart= ExecStart=/bin/false >" + override + "/fail.conf; systemctl daemon-reload")
	job := c.runOnPC(harness.LongLease, "", slowToEnd)
	c.pc.root("systemctl suspend -i")
	c.handedOver(job)
	c.pc.await("the sleep has failed", func() bool { _, code := c.pc.try("systemctl is-failed systemd-suspend"); return code == 0 })
	c.pcIs(apitype.NodeReady)
	c.Must(c.a, "cancel", job.id)
	c.holds(idleLocks...)
	c.runOnPC(harness.LongLease, "", slowToEnd)
}
