//go:build e2e && linux

package e2e

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// This file runs the examples of the manual that need root. testdata/machine.sh keeps their changes away from the host.

// machinesWithSudo returns the terminals of machines that do not have lanjobs yet.
func machinesWithSudo(t *testing.T, names ...string) (*harness.Lab, map[string]userTerminal) {
	t.Parallel()
	systemtest.NeedPrograms(t, "sudo")
	l, w := harness.LAN(t)
	terminals := newTerminals(w, names...)
	for name, u := range terminals {
		words := slices.Concat(u.enterAsRoot, []string{"sh", "-c", repo.ReadText(t, "testdata/machine.sh"), "sh", repo.ReadText(t, "testdata/systemctl")})
		if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("machine.sh: %v\n%s", err, out)
		}
		u.enter = append(u.enter, "PATH=/usr/local/bin:/usr/bin:/bin")
		terminals[name] = u
	}
	terminals[names[0]].run("cat >/mnt/lanjobs; chmod +x /mnt/lanjobs", repo.ReadText(t, l.Exe), 0)
	return l, terminals
}

const installForAll = "sudo install /mnt/lanjobs /usr/local/bin/; "

func TestNetInstallGuide(t *testing.T) {
	tier.Long(t) // these examples are slow, or need sudo, a server or an image
	example := ownExamples(t)
	l, terminals := machinesWithSudo(t, "mini", "pc", "nas")
	mini, pc, nas := terminals["mini"], terminals["pc"], terminals["nas"]

	// TestProcInstallFromGit compiles the sources. Here a stand-in for Go delivers the program.
	sources, err := exec.Command("tar", "-cC", repo.Root, "Makefile", "go.mod", "cli/packaging", "cli/tests/bench/bench.mk").Output()
	if err != nil {
		t.Fatal(err)
	}
	mini.run("mkdir src go; cd src; tar -x --no-same-permissions", string(sources), 0)
	mini.run("cat >~/go/go; chmod +x ~/go/go", "#!/bin/sh\ninstall -D /mnt/lanjobs bin/lanjobs\n", 0)
	mini.paste("PATH=~/go:$PATH\n"+example("sudo make install"), 0)
	mini.run("lanjobs service status; test -s /usr/local/share/man/man1/lanjobs.1", "", 0)

	pc.run(installForAll, "", 0)
	pc.begin(example("lanjobs join mini\nsudo")).approveAt(mini)
	pc.run("lanjobs service status", "", 0)

	nas.run("tar -C /mnt -cf - lanjobs | gzip -1 >lanjobs_0.9.0_linux_arm64.tar.gz", "", 0)
	nas.begin(example("~/bin/lanjobs join")).approveAt(mini)
	l.WaitFor(0, "three machines are ready", func() bool { return l.Ready(l.Status(l.Node("mini"))) == 3 })

	pc.run("lanjobs login mini --token-file -", mini.run("lanjobs token create -q --role viewer", "", 0), 0)
	uninstall := pc.begin(example("service uninstall"))
	uninstall.answer(`\[y/N\]`, "y")
	uninstall.end()
	pc.run("test ! -e "+serviceUnit, "", 0)
	l.WaitFor(0, "pc has left", func() bool { return len(l.Status(l.Node("mini")).Nodes) == 2 })
}

func TestNetTasksOfAnotherUserAsInTheGuide(t *testing.T) {
	tier.Long(t) // these examples are slow, or need sudo, a server or an image
	example := ownExamples(t)
	_, terminals := machinesWithSudo(t, "mini", "pc")
	mini, pc := terminals["mini"], terminals["pc"]
	mini.run(installForAll+"lanjobs init", "", 0)
	pc.run(installForAll+"sudo useradd --create-home lanjobs-tasks", "", 0)
	pc.begin(example("--run-as")).approveAt(mini)
	pc.run("sudo lanjobs service status", "", 0)
	mini.run(`test "$(lanjobs run --on pc --workdir= -- id -nu)" = lanjobs-tasks`, "", 0)
}

// The node only pretends to set alarms.
func TestNetWakeGuide(t *testing.T) {
	tier.Long(t) // these examples are slow, or need sudo, a server or an image
	example := ownExamples(t)
	_, terminals := machinesWithSudo(t, "pc")
	pc := terminals["pc"]
	pc.run(installForAll+"lanjobs init", "", 0)
	pc.paste(example("--wake auto"), 0)
	pc.run("lanjobs service status; grep -e '--wake.auto' "+serviceUnit, "", 0)
}

func TestNetUpdateAndRebootAsInTheGuide(t *testing.T) {
	tier.Long(t) // these examples are slow, or need sudo, a server or an image
	example := ownExamples(t)
	_, terminals := machinesWithSudo(t, "mini", "nas")
	mini, nas := terminals["mini"], terminals["nas"]
	mini.run(installForAll+"lanjobs init", "", 0)
	nas.run(installForAll, "", 0)
	nas.joinWithToken(mini)
	allowReboot := example("NOPASSWD")
	for _, u := range terminals {
		u.paste(allowReboot, 0)
		u.run("sudo lanjobs service install; sudo rm /etc/sudoers.d/anna; ! sudo -n true", "", 0)
	}
	mini.run("cat >update.yaml", example("name: update"), 0)
	mini.run(`printf '#!/bin/sh\nhostname >>/mnt/updated\n' >update.sh; chmod +x update.sh; lanjobs run update.yaml`, "", 0)
	mini.run(`test "$(sort /mnt/updated | xargs)" = 'mini nas'; cmp /mnt/updated /mnt/rebooted`, "", 0)
}

func TestNetPrometheusGuide(t *testing.T) {
	tier.Long(t) // these examples are slow, or need sudo, a server or an image
	systemtest.NeedPrograms(t, "prometheus")
	example := ownExamples(t)
	l, terminals := machinesWithSudo(t, "nas", "monitor")
	nas, monitor := terminals["nas"], terminals["monitor"]
	nas.run(installForAll+"lanjobs init", "", 0)
	monitor.run(installForAll, "", 0)
	monitor.begin(example("sudo lanjobs login")).approveAt(nas)
	if got, want := monitor.run("cat scrape.yaml", "", 0), example("scrape_configs"); got != want {
		t.Errorf("scrape.yaml has:\n%s\nbut the page shows:\n%s", got, want)
	}
	monitor.run(`lanjobs help prometheus-rules.yaml | sudo tee /etc/prometheus/lanjobs-rules.yaml >/dev/null
		cat - scrape.yaml | sudo tee /etc/prometheus/prometheus.yml
		sudo -u prometheus prometheus --config.file /etc/prometheus/prometheus.yml --storage.tsdb.path /tmp/data >/tmp/log 2>&1 &`,
		"global: {scrape_interval: 5s}\nrule_files: [lanjobs-rules.yaml]\n", 0)
	l.WaitFor(0, "Prometheus has the metrics", func() bool {
		return strings.Contains(monitor.run("curl -s 'localhost:9090/api/v1/query?query=lanjobs_nodes' || cat /tmp/log", "", 0), `"state":"ready"`)
	})
}

// serveSSH gives a user a password, and starts an SSH server. It runs as that user, and so opens forwarded connections as OpenSSH does.
// It needs the group tty to offer a terminal.
func (u userTerminal) serveSSH(user string) {
	u.t.Helper()
	systemtest.NeedPrograms(u.t, "dropbear", "ssh")
	u.run("user="+user+`; echo $user:secret | sudo chpasswd; sudo pwunconv; sudo install -d -o $user /etc/dropbear
		sudo sysctl net.ipv4.ip_unprivileged_port_start=22; sudo usermod --gid tty $user; sudo -u $user dropbear -R -e`, "", 0)
}

// logIn answers the questions of ssh at its first connection to a server.
func (d dialog) logIn() {
	d.t.Helper()
	d.answer(`\(yes/no.*\?`, "yes")
	d.answer("password:", "secret")
}

func TestNetExamplesWithSSH(t *testing.T) {
	tier.Long(t) // these examples are slow, or need sudo, a server or an image
	example := ownExamples(t)
	l, terminals := machinesWithSudo(t, "mini", "nas", "server")
	mini, nas, server := terminals["mini"], terminals["nas"], terminals["server"]
	mini.run(installForAll+"lanjobs init", "", 0)
	nas.serveSSH("anna")
	server.run("sudo mkdir /home/backup; sudo chown backup /home/backup; sudo usermod --home /home/backup --shell /bin/sh backup", "", 0)
	server.serveSSH("backup")
	server.run("sudo ln -s /etc/dropbear /home/backup/.ssh", "", 0) // where ssh-copy-id puts the keys for Dropbear

	mustShow(t, mini.paste(example("lanjobs token create --install\n"), 0), "sh -c ")
	installer := mini.begin(example("--node-name nas"))
	installer.logIn()
	installer.end()
	l.WaitFor(0, "nas has joined", func() bool { return l.Ready(l.Status(l.Node("mini"))) == 2 })

	forward, onNAS, _ := strings.Cut(example("ssh -L"), "\n")
	ui := mini.begin(forward)
	ui.answer("password:", "secret")
	ui.answer(`\$ `, "PATH=~/.local/bin:$PATH; "+strings.TrimSpace(onNAS))
	mini.seesDashboard(ui.await(dashboardLink))

	makeKey := example("ssh-copy-id")
	for _, u := range []userTerminal{mini, nas} {
		key := u.begin(makeKey)
		key.logIn()
		key.end()
	}
	mini.paste(example("lanjobs run --all -- ssh"), 0)

	// Now the only key has a passphrase, so a task gets in only through the agent.
	mini.run("mv .ssh/lanjobs .ssh/id_ed25519; ssh-keygen -p -P '' -N secret -f .ssh/id_ed25519", "", 0)
	agent := mini.begin(example("ssh-agent"))
	agent.answer("Enter passphrase.*:", "secret")
	agent.end()
	mini.run("lanjobs run --on mini -- ssh backup@server true", "", 0)
}
