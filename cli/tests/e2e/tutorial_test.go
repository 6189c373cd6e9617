//go:build e2e && linux

package e2e

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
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
)

// TestNetTutorial follows docs/tutorial.md on three new machines. The words after a block's backticks say what the block is:
//
//	sh                commands for mini, which must succeed
//	sh fails          the same, but they must end with exit code 1
//	sh file NAME      a file to save on mini
//	text              lines that the previous commands have printed
//	text paste NAME…  what each of these machines prints when it gets the installer line of the previous commands
//	text phone        lines of the next alert
//
// The test changes only the URL of the alert service, to that of a stand-in.
func TestNetTutorial(t *testing.T) {
	t.Parallel()
	blocks := codeBlocks(t, repo.ReadText(t, repo.Root, "docs/tutorial.md"))
	l, w := harness.LAN(t)
	terminals := map[string]userTerminal{}
	for _, name := range []string{"mini", "nas", "pc"} {
		terminals[name] = newUserTerminal(w, name)
	}
	mini := terminals["mini"]
	mini.run("mkdir -p .local/bin; cat >.local/bin/lanjobs; chmod +x .local/bin/lanjobs", repo.ReadText(t, l.Exe), 0)
	service, messages := fakeNtfy(w)

	const topic = "https://ntfy.sh/YOUR-TOPIC"
	var printed string
	var alerted bool
	for _, b := range blocks {
		switch words := strings.Fields(b.kind); {
		case b.kind == "sh" && strings.Contains(b.text, topic):
			printed = mini.run(strings.ReplaceAll(b.text, topic, harness.ShellQuote(service)), "", 0)
			nextMessage(t, messages) // the test message
		case b.kind == "sh":
			printed = mini.run(b.text, "", 0)
		case b.kind == "sh fails":
			printed = mini.run(b.text, "", 1)
		case strings.HasPrefix(b.kind, "sh file ") && len(words) == 3:
			mini.run("cat >"+words[2], b.text, 0)
		case b.kind == "text":
			mustShow(t, printed, b.text)
		case strings.HasPrefix(b.kind, "text paste "):
			installer := regexp.MustCompile(`(?m)^sh -c .*`).FindString(printed)
			for _, name := range words[2:] {
				mustShow(t, terminals[name].run(installer, "", 0), strings.ReplaceAll(b.text, "as "+words[2], "as "+name))
			}
			l.WaitFor(0, "three machines vote", func() bool { // a reader takes longer to change terminals
				v := l.Status(l.Node("mini"))
				return v.Health == "healthy" && v.Voters == 3 && l.Ready(v) == 3
			})
		case b.kind == "text phone":
			mustShow(t, nextMessage(t, messages), b.text)
			alerted = true
		default:
			t.Fatalf("the test does not know blocks of the kind %q:\n%s", b.kind, b.text)
		}
	}
	if !alerted {
		t.Error("the tutorial shows no alert")
	}
}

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
var varying = regexp.MustCompile(`^\d\d:\d\d:\d\d|\b\d+s$|leader \w+| {2,}|…`)

// mustShow checks that each shown line begins a line of the output, in any order. An ellipsis stands for any text.
func mustShow(t *testing.T, output, shown string) {
	t.Helper()
	for line := range strings.Lines(shown) {
		pattern := varying.ReplaceAllString(regexp.QuoteMeta(strings.TrimSpace(line)), ".*")
		if !regexp.MustCompile(`(?m)^ *` + pattern).MatchString(output) {
			t.Errorf("docs/tutorial.md shows %q, but the output is:\n%s", line, output)
		}
	}
}

// userTerminal is the shell of a user without root, on a machine with its own network, host name, processes, /home, /tmp and /run.
type userTerminal struct {
	t     *testing.T
	enter []string // a command that runs its arguments there
}

func newUserTerminal(w *harness.Network, name string) userTerminal {
	t, n := w.Lab.T, w.Host(name)
	systemtest.NeedPrograms(t, "curl", "gzip", "setpriv")
	homes, user := n.Dir, fmt.Sprint(unprivileged)
	n.Dir = homes + "/me/.local/share/lanjobs"
	n.Log = n.Dir + "/node.log"
	// The empty /run hides the host's systemd, so that the installer cannot add a service to it.
	box := harness.NewBox(t, []string{"--mount", "--uts", "--pid"}, `
		hostname "$1"
		install -d -m 755 -o "$3" "$2" "$2/me"; mount --bind "$2" /home
		mount -t tmpfs none /tmp; mount -t tmpfs none /run`, name, homes, user)
	return userTerminal{t, slices.Concat(box.Enter, []string{"--net=/run/netns/" + n.Space,
		"setpriv", "--reuid", user, "--regid", user, "--clear-groups",
		"env", "-i", "HOME=/home/me", "PATH=/home/me/.local/bin:/usr/bin:/bin", "LANG=C.UTF-8", power.PretendVariable + "=" + os.DevNull})}
}

// run types commands in the folder in which the previous ones have ended, and returns their output. They stop at the first failure.
func (u userTerminal) run(commands, stdin string, code int) string {
	u.t.Helper()
	ctx, cancel := context.WithTimeout(u.t.Context(), 2*harness.Patience)
	defer cancel()
	script := `cd "$(cat /tmp/cwd 2>/dev/null || echo ~)"; trap 'pwd >/tmp/cwd' EXIT; ` + commands
	cmd := exec.CommandContext(ctx, u.enter[0], slices.Concat(u.enter[1:], []string{"sh", "-ec", script})...)
	cmd.WaitDelay = harness.Patience
	if stdin != "" {
		cmd.Stdin = strings.NewReader(stdin)
	}
	out, err := cmd.CombinedOutput()
	u.t.Logf("$ %s\n%s", strings.TrimSpace(commands), out)
	if cmd.ProcessState.ExitCode() != code {
		u.t.Fatalf("want exit code %d, got: %v", code, err)
	}
	return string(out)
}

// fakeNtfy starts a stand-in for ntfy on the network's bridge. It returns the URL of a topic, and each message with its title.
func fakeNtfy(w *harness.Network) (string, <-chan string) {
	var port net.Listener
	w.OnBridge(func() (err error) {
		port, err = net.Listen("tcp4", w.Addr(254).String()+":0")
		return err
	})
	messages := make(chan string, 100) // when it is full, requests hang
	server := &http.Server{Handler: http.HandlerFunc(func(reply http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		messages <- r.Header.Get("Title") + "\n" + string(body)
		fmt.Fprint(reply, "{}")
	})}
	go func() { _ = server.Serve(port) }()
	w.Lab.T.Cleanup(func() { _ = server.Close() })
	return fmt.Sprintf("ntfy://%s/topic?scheme=http", port.Addr()), messages
}

func nextMessage(t *testing.T, messages <-chan string) (text string) {
	t.Helper()
	select {
	case text = <-messages:
		t.Logf("the phone shows:\n%s", text)
	case <-time.After(harness.Patience):
		t.Fatal("no message has reached the phone")
	}
	return text
}
