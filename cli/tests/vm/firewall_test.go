//go:build e2e && linux

package vm

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
)

var firewallSteps = []vmStep{{"ufw/member", (*vmCluster).worksBehindUFW}}

// pc joins with ufw's default rules. It must work in full, and vote once its owner has typed the command that join has printed.
func (c *vmCluster) worksBehindUFW() {
	c.me("lanjobs leave --yes")
	c.pc.await("the service is down", func() bool { return c.service("ActiveState") == "inactive" })
	c.afterwards("ufw --force reset")
	c.pc.root("ufw --force enable")
	said := c.pcJoins()
	c.contains(said, "cannot vote")
	cure := regexp.MustCompile(`On pc: (sudo ufw allow \S+)`).FindStringSubmatch(said)
	if cure == nil {
		c.T.Fatalf("join names no command:\n%s", said)
	}
	c.takesWork()
	c.copiesAFileOnPC()
	c.passesTheSelfTest()
	status, diag, _ := c.CLI(c.a, "", "status")
	c.contains(status+diag, "cannot vote", cure[0])
	if role := c.NodeView(c.a, "pc").Role; role != "standby" {
		c.T.Errorf("pc is %s behind its firewall", role)
	}

	c.pc.root(loggedIn("me", cure[1]))
	c.pc.await("all three machines vote", func() bool { return c.Status(c.a).Survives == 1 })
}

// copiesAFileOnPC checks that a file travels to pc, and a result back. flags are for lanjobs run.
func (c *vmCluster) copiesAFileOnPC(flags ...string) {
	c.T.Helper()
	sent := c.RandomFile("video.in", 3_000_000)
	result := filepath.Join(c.Dir, "video.out")
	defer os.Remove(result)
	c.Must(c.a, slices.Concat([]string{"run", "--on", "pc", "--each", "video.in", "--results", "{.}.out"}, flags, []string{"--", "sh", "-c", "cat {} {} >{.}.out"})...)
	if got, err := os.ReadFile(result); !bytes.Equal(got, slices.Concat(sent, sent)) {
		c.T.Errorf("the result is wrong: %d bytes, %v", len(got), err)
	}
}
