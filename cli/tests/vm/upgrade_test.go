//go:build e2e && linux

package vm

import (
	"path/filepath"
	"strings"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
)

var upgradeSteps = []vmStep{
	{"upgrade/package", (*vmCluster).packageRestartsTheService},
	{"upgrade/cluster", (*vmCluster).upgradesAsAService},
	{"upgrade/by-hand", (*vmCluster).installsANewerProgram},
}

func (c *vmCluster) packageRestartsTheService() {
	job := c.runOnPC(harness.LongLease, "", stubborn)
	c.Renewed(job.id, harness.LongLease)
	before := c.service("MainPID")
	c.pc.root(installPackage)
	if now := c.service("MainPID"); now == before || now == "0" {
		c.T.Errorf("the service was process %s, and is %s", before, now)
	}
	c.holds(busyLocks...)
	c.goesOn(job)
}

func (c *vmCluster) upgradesAsAService() {
	const version = "90.0.0"
	newer := c.Program(repo.Root, version)
	job := c.runOnPC(harness.LongLease, "", stubborn)
	c.Renewed(job.id, harness.LongLease)
	parent := c.service("MainPID")
	c.Must(c.a, "upgrade", newer, "--healthy-for", "1s")
	c.pcRuns(version)
	if now := c.service("MainPID"); now != parent {
		c.T.Errorf("the service was process %s, and is %s", parent, now)
	}
	c.contains(c.pc.root("ps -ww -o args= --ppid "+parent), "/programs/", " serve")
	c.goesOn(job)
	c.Must(c.a, "cancel", job.id)

	c.me("sudo lanjobs service stop")
	if left, code := c.pc.try("pgrep -af 'lanjob[s] serve'"); code != 1 {
		c.T.Errorf("left after the stop: %s", left)
	}
	c.me("sudo lanjobs service start")
	c.takesWork()
	c.pcRuns(version)

	// The node that the installed program has started also learns of a shutdown.
	job = c.runOnPC(harness.LongLease, "", slowToEnd)
	c.pc.goes(vmOff, "systemctl reboot")
	c.handedOver(job)
	c.getUp()
	c.takesWork()
	c.pcRuns(version)
}

func (c *vmCluster) installsANewerProgram() {
	const version = "90.1.0"
	newer, _ := filepath.Rel(c.Dir, c.Program(repo.Root, version))
	c.Must(c.a, "run", "--on", "pc", "--files", newer, "--", "install", newer, "/home/me/lanjobs")
	c.contains(c.me("sudo ./lanjobs service install"), "is ready")
	c.pcRuns(version)
	if out := c.pc.root(loggedIn("me", "lanjobs version -o name")); !strings.HasSuffix(out, version) {
		c.T.Errorf("the command has version %s", out)
	}
}

func (c *vmCluster) pcRuns(version string) {
	c.T.Helper()
	c.pc.await("pc runs "+version, func() bool { return c.NodeView(c.a, "pc").Version == version })
}
