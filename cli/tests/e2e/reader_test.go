//go:build e2e && linux

package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/power"
	"lanjobs/task/system/systemtest"
	"lanjobs/transport"
)

// This file has what a test needs to follow a page of the manual as its reader would.

// codeBlock is a fenced block of a Markdown page. kind is the text after its first backticks.
type codeBlock struct{ kind, text string }

// codeBlocks returns the blocks of a page. It fails the test if the page has code in another form, which would go untested.
func codeBlocks(t *testing.T, page string) (blocks []codeBlock) {
	fenced := regexp.MustCompile("(?ms)^```(.*?)\n(.*?)^```$")
	for _, match := range fenced.FindAllStringSubmatch(page, -1) {
		blocks = append(blocks, codeBlock{match[1], match[2]})
	}
	if other := regexp.MustCompile("(?m)(```|~~~|<pre|^    |^\t).*").FindString(fenced.ReplaceAllString(page, "")); other != "" {
		t.Fatalf("a block of code must have three backticks at the left margin: %q", other)
	}
	return blocks
}

// varying matches what differs between runs: times of day, durations, the leader, and the widths of columns.
var varying = regexp.MustCompile(`^\d\d:\d\d:\d\d|\b\d+s\b|leader \w+| {2,}|…`)

// mustShow checks that each shown line begins a line of the output, in any order. An ellipsis stands for any text.
func mustShow(t *testing.T, output, shown string) {
	t.Helper()
	for line := range strings.Lines(shown) {
		pattern := varying.ReplaceAllString(regexp.QuoteMeta(strings.TrimSpace(line)), ".*")
		if !regexp.MustCompile(`(?m)^ *` + pattern).MatchString(output) {
			t.Errorf("the page shows %q, but the output is:\n%s", line, output)
		}
	}
}

// userTerminal is the shell of a user without root, on a machine with its own network, host name, processes, /home, /tmp and /run.
// The machines of a test share /mnt.
type userTerminal struct {
	t           *testing.T
	enter       []string // a command that runs its arguments there
	enterAsRoot []string
	patience    time.Duration // how long a command may take
	hasScreen   bool          // commands write to a pseudo-terminal instead of a pipe
}

// onScreen returns the same terminal, but its commands print what a person sees. For a pipe, lanjobs adds the lines of -v.
func (u userTerminal) onScreen() userTerminal {
	systemtest.NeedPrograms(u.t, "script")
	u.hasScreen = true
	return u
}

// threeTerminals makes the machines of the README and the tutorial. They find each other by name.
func threeTerminals(w *harness.Network) map[string]userTerminal {
	return newTerminals(w, "mini", "nas", "pc")
}

func newTerminals(w *harness.Network, names ...string) map[string]userTerminal {
	var hosts strings.Builder
	var members []*harness.Member
	for _, name := range names {
		n := w.Host(name)
		members = append(members, n)
		fmt.Fprintln(&hosts, transport.Host(n.Peer), name)
	}
	terminals := map[string]userTerminal{}
	for _, n := range members {
		terminals[n.Name] = newUserTerminal(n, hosts.String())
	}
	return terminals
}

// awaitThreeVoters waits for what a reader finds, who takes longer than a test to change terminals.
func awaitThreeVoters(l *harness.Lab) {
	l.WaitFor(0, "three machines vote", func() bool {
		v := l.Status(l.Node("mini"))
		return v.Health == "healthy" && v.Voters == 3 && l.Ready(v) == 3
	})
}

// newUserTerminal gives a machine a terminal. hosts is the text of its /etc/hosts.
func newUserTerminal(n *harness.Member, hosts string) userTerminal {
	t := n.Lab.T
	systemtest.NeedPrograms(t, "curl", "gzip", "setpriv", "zsh")
	homes, user := n.Dir, fmt.Sprint(unprivileged)
	n.Dir = homes + "/me/.local/share/lanjobs"
	n.Log = n.Dir + "/node.log"
	// The empty /run hides the host's systemd, so that the installer cannot add a service to it.
	box := harness.NewBox(t, []string{"--mount", "--uts", "--pid"}, `
		hostname "$1"
		install -d -m 755 -o "$3" "$2" "$2/me"; mount --bind "$2" /home
		install -d -m 755 -o "$3" "$5"; mount --bind "$5" /mnt
		mount -t tmpfs none /tmp; mount -t tmpfs none /run
		printf '127.0.0.1 localhost\n%s' "$4" >/run/hosts; chmod 644 /run/hosts; mount --bind /run/hosts /etc/hosts`,
		n.Name, homes, user, hosts, n.Lab.Dir+"/mnt")
	enterAsRoot := slices.Concat(box.Enter, []string{"--net=/run/netns/" + n.Space,
		"env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8", power.PretendVariable + "=" + os.DevNull, harness.TempoSetting()})
	asUser := []string{"setpriv", "--reuid", user, "--regid", user, "--clear-groups",
		"env", "HOME=/home/me", "PATH=/home/me/.local/bin:/usr/bin:/bin"}
	return userTerminal{t: t, enter: slices.Concat(enterAsRoot, asUser), enterAsRoot: enterAsRoot, patience: 2 * harness.Patience}
}

// install copies the program to a folder in the PATH.
func (u userTerminal) install(program string) {
	u.t.Helper()
	u.run("mkdir -p .local/bin; cat >.local/bin/lanjobs; chmod +x .local/bin/lanjobs", repo.ReadText(u.t, program), 0)
}

// paste pastes commands at a prompt of zsh, as the owner of a Mac does, and returns their output. The braces keep a command from reading
// the following lines as its input.
func (u userTerminal) paste(commands string, code int) string {
	u.t.Helper()
	u.t.Logf("pasted:\n%s", commands)
	const zsh = "exec env PS1= PS2= setsid --wait zsh -f -i -e +Z +o promptsp +o promptcr"
	return u.run(zsh, "trap 'pwd >/tmp/cwd' EXIT\n{\n"+commands+"\n} </dev/null\n", code)
}

// run types commands in the folder in which the previous ones have ended, and returns their output. They stop at the first failure.
func (u userTerminal) run(commands, stdin string, code int) string {
	u.t.Helper()
	ctx, cancel := context.WithTimeout(u.t.Context(), u.patience)
	defer cancel()
	script := `cd "$(cat /tmp/cwd 2>/dev/null || echo ~)"; trap 'pwd >/tmp/cwd' EXIT; ` + commands
	if u.hasScreen {
		// The input goes past the pseudo-terminal, which would echo it. The screen is so wide that no line breaks.
		script = "stty cols 500 rows 24; exec <&3 3<&-; set -e; " + script
		script = "SHELL=/bin/sh NO_COLOR=1 script -qec " + harness.ShellQuote(script) + " /dev/null 3<&0 </dev/null"
	}
	cmd := exec.CommandContext(ctx, u.enter[0], slices.Concat(u.enter[1:], []string{"sh", "-ec", script})...)
	cmd.WaitDelay = harness.Patience
	if stdin != "" {
		cmd.Stdin = strings.NewReader(stdin)
	}
	sent, err := cmd.CombinedOutput()
	out := string(sent)
	if u.hasScreen {
		out = remainsOf(out)
	}
	u.t.Logf("$ %s\n%s", strings.TrimSpace(commands), out)
	if cmd.ProcessState.ExitCode() != code {
		u.t.Fatalf("want exit code %d, got: %v", code, err)
	}
	return out
}
