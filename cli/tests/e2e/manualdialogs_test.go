//go:build e2e && linux

package e2e

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/task/system/systemtest/tier"
)

const (
	readersPassphrase = "seven green horses swim"
	dashboardLink     = `(http://127\.0\.0\.1:7421\S+)\s`
)

// TestNetExamplesThatWaitForTheReader runs the examples that ask for an approval or a passphrase, or that end with Ctrl-C.
func TestNetExamplesThatWaitForTheReader(t *testing.T) {
	t.Parallel()
	example := ownExamples(t)
	l, w := harness.LAN(t)
	terminals := newTerminals(w, "mini", "nas", "laptop", "new")
	for _, u := range terminals {
		u.install(l.Exe)
	}
	mini, nas, laptop := terminals["mini"], terminals["nas"], terminals["laptop"]
	mini.run("lanjobs init", "", 0)
	nas.joinWithToken(mini)

	ui := mini.begin(example("lanjobs ui"))
	mini.seesDashboard(ui.await(dashboardLink))
	ui.interrupt()

	laptop.begin(example("lanjobs login mini")).approveAt(mini)
	laptop.run("echo '{name: first, run: exit 0}' | lanjobs run -", "", 0)
	laptop.begin(example("--pem ~/lanjobs-login")).approveAt(mini)
	laptop.run("test -s lanjobs-login/key.pem; curl -fsS -K lanjobs-login/curlrc https://nas:7420/v1/jobs | grep first", "", 0)

	save := mini.begin(example("backup save --out home.backup"))
	for _, question := range []string{"Passphrase .*:", "Again:", "Passphrase:"} {
		save.answer(question, readersPassphrase)
	}
	mustShow(t, save.end(), "the passphrase is correct")
	mini.run("mkdir /mnt/backup; echo "+readersPassphrase+" >/mnt/lanjobs-passphrase", "", 0)
	mini.paste(strings.NewReplacer("/backup/", "/mnt/backup/", "/etc/", "/mnt/").Replace(example("--passphrase-file")), 0)
	mini.run("lanjobs backup show /mnt/backup/home --passphrase-file /mnt/lanjobs-passphrase; cp home.backup /mnt", "", 0)

	nas.run("lanjobs stop", "", 0)
	mini.run("lanjobs stop", "", 0)
	terminals["new"].run("cp /mnt/home.backup .", "", 0)
	restore := terminals["new"].begin(example("backup restore"))
	restore.answer("Passphrase:", readersPassphrase)
	restore.answer(`\[y/N\]`, "y")
	restore.end()
	terminals["new"].run("lanjobs show first", "", 0)
	nas.run("lanjobs restart", "", 0)
	l.WaitFor(0, "nas has come back by itself", func() bool { return l.Ready(l.Status(l.Node("new"))) == 2 })
}

// joinWithToken makes the machine a member of the cluster of mini.
func (u userTerminal) joinWithToken(mini userTerminal) {
	u.t.Helper()
	u.run("lanjobs join mini --token-file -", mini.run("lanjobs token create -q", "", 0), 0)
}

// seesDashboard opens the link that lanjobs ui has printed.
func (u userTerminal) seesDashboard(link string) {
	u.t.Helper()
	u.run("curl -fsSL -c /tmp/cookies "+harness.ShellQuote(link)+" >/dev/null; curl -fsS -b /tmp/cookies http://127.0.0.1:7421/ | grep 'New job'", "", 0)
}

func TestNetCopiedDiskAsInTheGuide(t *testing.T) {
	tier.Long(t) // these examples are slow, or need sudo, a server or an image
	t.Parallel()
	example := ownExamples(t)
	l, w := harness.LAN(t)
	terminals := newTerminals(w, "mini", "nas", "copy")
	mini, nas, copied := terminals["mini"], terminals["nas"], terminals["copy"]
	mini.install(l.Exe)
	mini.run("lanjobs init", "", 0)
	nas.install(l.Exe)
	nas.joinWithToken(mini)
	nas.run("lanjobs stop; cp -a .local /mnt", "", 0)
	copied.run("cp -a /mnt/.local .; lanjobs restart", "", 0)
	l.WaitFor(0, "the copy is taken for nas", func() bool { return l.Ready(l.Status(l.Node("copy"))) == 2 })

	copied.begin(strings.NewReplacer("MACHINE", "mini", "NAME", "pi").Replace(example("--replace"))).approveAt(mini)
	nas.run("lanjobs restart", "", 0)
	l.WaitFor(0, "the original and the copy are members", func() bool { return l.Ready(l.Status(l.Node("mini"))) == 3 })
}

// The variables of make restrict it to one system, and give the new program a higher version.
func TestProcUpgradeGuide(t *testing.T) {
	tier.Long(t) // these examples are slow, or need sudo, a server or an image
	t.Parallel()
	example := ownExamples(t)
	s := &terminal{Lab: harness.NewLab(t)}
	s.Found("a", "b")
	s.clone()
	enter := []string{"env", "--chdir", s.Dir + "/src", "PATH=" + filepath.Dir(s.Exe) + ":" + os.Getenv("PATH"), "LANJOBS_DATA_DIR=" + s.Node("a").Dir,
		"MAKEFLAGS=TARGETS=linux/" + runtime.GOARCH + " PACKAGES= VERSION=90.1.0"}
	upgrade := beginDialog(t, enter, example("lanjobs upgrade dist/"))
	upgrade.answer("Passphrase .*:", readersPassphrase)
	upgrade.answer("Again:", readersPassphrase)
	upgrade.end()
	for _, n := range s.Nodes {
		s.WaitFor(0, n.Name+" runs the new version", func() bool { return s.Status(n).Version == "90.1.0" })
	}
}
