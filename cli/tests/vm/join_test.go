//go:build e2e && linux

package vm

import (
	"os"
	"os/exec"
	"strings"
	"time"
)

var joinSteps = []vmStep{
	{"join/root", (*vmCluster).lineInstallsTheSystemService},
	{"join/user", (*vmCluster).lineInstallsTheUserService},
}

// makeBare takes pc out of the cluster, and removes all of lanjobs from it. Its only way to fetch anything is then the wget of busybox.
func (c *vmCluster) makeBare() {
	c.T.Helper()
	c.me("lanjobs leave --yes")
	c.pc.root("dpkg -P lanjobs; rm -rf /home/me/.local")
	if left, _ := c.pc.try("find /etc /usr/bin /usr/local /home /root -iname '*lanjobs*'"); left != "" {
		c.T.Fatalf("pc is not bare:\n%s", left)
	}
	path, err := exec.LookPath("busybox")
	if err != nil {
		c.T.Fatal("this step needs busybox. Type: apt-get install busybox-static")
	}
	busybox, err := os.ReadFile(path)
	if err != nil {
		c.T.Fatal(err)
	}
	copyIn := shell("cat >/usr/local/bin/wget.new; chmod 755 /usr/local/bin/wget.new; mv /usr/local/bin/wget.new /usr/local/bin/wget")
	copyIn["input-data"] = busybox
	if err := c.pc.agent.call(vmPatience, "guest-exec", copyIn, nil); err != nil {
		c.T.Fatal(err)
	}
	c.pc.await("pc has wget", func() bool { _, code := c.pc.try("[ -e /usr/local/bin/wget ]"); return code == 0 })
}

// pcJoinsByLine pastes the line of token create --install, with flags for join, into a login of a user. It returns what the line has printed.
func (c *vmCluster) pcJoinsByLine(user, flags string) string {
	c.T.Helper()
	line, begun := c.Must(c.a, "token", "create", "--install", "-q"), time.Now()
	said := c.pc.root(loggedIn(user, line+" "+flags))
	c.T.Logf("the line took %s:\n%s", time.Since(begun).Round(time.Second), said)
	return said
}

// rejoinFromPackage undoes a step that has joined by the line. leave is the script that takes pc out of the cluster.
func (c *vmCluster) rejoinFromPackage(leave string) {
	c.T.Helper()
	token := c.Must(c.a, "token", "create", "-q")
	c.afterwards(strings.Join([]string{leave, "rm -rf /usr/local/bin/lanjobs /home/me/.local /root/.local", installPackage,
		as("me", "echo "+token+" | lanjobs join "+c.a.Peer+" --token-file -")}, "; "))
}

func (c *vmCluster) lineInstallsTheUserService() {
	c.makeBare()
	const lanjobs = "/home/me/.local/bin/lanjobs"
	c.rejoinFromPackage(loggedIn("me", lanjobs+" leave --yes; "+lanjobs+" service uninstall --user") + "; loginctl disable-linger me")
	c.contains(c.pcJoinsByLine("me", ""), `joined "home" as pc`, "the service is installed and is ready")
	if byRoot := c.pc.root("find /etc /usr/local -iname '*lanjobs*'"); byRoot != "" {
		c.T.Errorf("the line has used root:\n%s", byRoot)
	}
	c.contains(c.pcJoinsByLine("me", ""), `member of "home" already`)
	c.pc.await("the user has logged out", func() bool { return c.pc.root("loginctl show-user me --value -p State") == "lingering" })
	c.takesWork()
	c.pc.goes(vmOff, "systemctl reboot")
	c.getUp()
	c.takesWork()
}

func (c *vmCluster) lineInstallsTheSystemService() {
	c.makeBare()
	c.rejoinFromPackage(loggedIn("root", "lanjobs leave --yes; lanjobs service uninstall"))
	c.contains(c.pcJoinsByLine("root", ""), `joined "home" as pc`, "the service is installed and is ready")
	c.contains(c.service("ExecStart"), "/usr/local/bin/lanjobs")
	c.takesWork()
}
