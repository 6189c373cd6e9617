//go:build linux

package harness

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/task/format/apitype"
)

// Lab is the environment of a test: a folder with a short path (for unix sockets), a ledger, and nodes in processes of their own.
type Lab struct {
	T      *testing.T
	Exe    string
	Dir    string
	Ledger *ledger
	Nodes  []*Member
	Port   int
}

// NewLab returns a lab without nodes, for today's program.
func NewLab(t *testing.T) *Lab {
	t.Helper()
	exe, err := Binary()
	if err != nil {
		t.Fatal(err)
	}
	return NewLabFor(t, exe)
}

// NewLabFor is like NewLab, for a program that the caller has built.
func NewLabFor(t *testing.T, exe string) *Lab {
	t.Helper()
	followTempoInName(t)
	dir, err := os.MkdirTemp("/tmp", "lj")
	if err != nil {
		t.Fatal(err)
	}
	l := &Lab{T: t, Exe: exe, Dir: dir, Port: FreePort(t)}
	l.Ledger = openLedger(t, filepath.Join(dir, "ledger"))
	t.Cleanup(l.tidy)
	return l
}

// tidy kills all processes that have this test's folder in their command line or environment: agents, guards and tasks.
func (l *Lab) tidy() {
	for _, n := range l.Nodes {
		n.Kill(syscall.SIGKILL)
	}
	for end := time.Now().Add(Patience); ; time.Sleep(20 * time.Millisecond) {
		left := l.Processes("")
		for _, p := range left {
			_ = syscall.Kill(p.PID, syscall.SIGKILL)
		}
		if len(left) == 0 || time.Now().After(end) {
			break
		}
	}
	l.Ledger.close()
	l.CheckNoCrash()
	if l.T.Failed() {
		for _, n := range l.Nodes {
			text, _ := os.ReadFile(n.Log)
			l.T.Logf("log of %s:\n%s", n.Name, LastLines(string(text), 60))
		}
		l.T.Logf("ledger:\n%s", l.Ledger.text())
	}
	_ = os.RemoveAll(l.Dir)
}

// CheckNoCrash fails the test if the log of a node shows a crash or a data race. Each test does that at its end.
func (l *Lab) CheckNoCrash() {
	for _, n := range l.Nodes {
		text, _ := os.ReadFile(n.Log)
		for _, bad := range []string{"panic:", "fatal error:", "DATA RACE"} {
			if at := bytes.Index(text, []byte(bad)); at >= 0 {
				l.T.Errorf("%s: %.6000s", n.Name, text[at:])
			}
		}
	}
}

func LastLines(text string, n int) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(lines[max(len(lines)-n, 0):], "\n")
}

// Cluster starts the voters a, b and c. a is the first.
func Cluster(t *testing.T) *Lab {
	l := NewLab(t)
	l.Found("a", "b", "c")
	return l
}

// Found creates a cluster with the first name, and lets the others join at the same time.
func (l *Lab) Found(names ...string) {
	l.T.Helper()
	for i, name := range names {
		l.Add(name, fmt.Sprintf("127.0.0.%d:%d", i+1, l.Port))
	}
	l.Start()
}

func (l *Lab) Add(name, listen string) *Member {
	dir := filepath.Join(l.Dir, name)
	n := &Member{Lab: l, Name: name, Dir: dir, Log: dir + ".log", Listen: listen, Peer: listen}
	l.Nodes = append(l.Nodes, n)
	return n
}

func (l *Lab) Start() {
	l.T.Helper()
	first := l.Nodes[0]
	first.Spawn("init", "--foreground", "--name", "home", "--node-name", first.Name, "--listen", first.Listen)
	l.WaitFor(30*time.Second, "the founder leads", func() bool { return l.Status(first).Health == "healthy" })
	if len(l.Nodes) == 1 {
		return
	}
	token := l.Must(first, "token", "create", "-q", "--uses", strconv.Itoa(len(l.Nodes)-1))
	file := filepath.Join(l.Dir, "token")
	if err := os.WriteFile(file, []byte(token), 0o600); err != nil {
		l.T.Fatal(err)
	}
	for _, n := range l.Nodes[1:] {
		n.Spawn("join", first.Peer, "--foreground", "--token-file", file, "--node-name", n.Name, "--listen", n.Listen)
	}
	l.WaitFor(60*time.Second, "all have joined, three vote", func() bool {
		v := l.Status(first)
		mayVote := slices.DeleteFunc(slices.Clone(v.Nodes), func(n apitype.NodeView) bool { return n.Incoming == apitype.IncomingBlocked })
		return (len(mayVote) < 3 || v.Voters >= 3) && l.Ready(v) == len(l.Nodes) // of two machines, only one votes
	})
}

func (l *Lab) Ready(v *apitype.ClusterView) int {
	ready := 0
	for _, n := range v.Nodes {
		if n.State == "ready" {
			ready++
		}
	}
	return ready
}

// CLI runs a command of the program at a node, and returns its output and exit code.
func (l *Lab) CLI(n *Member, stdin string, args ...string) (stdout, stderr string, code int) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*Patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, l.Exe, args...)
	cmd.Env = append(os.Environ(), "LANJOBS_DATA_DIR="+n.Dir, "NO_COLOR=1")
	cmd.Dir, cmd.Stdin = l.Dir, Stdin(stdin)
	var out, diag bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &diag
	err := cmd.Run()
	refuseMarks(l.T, out.String()+diag.String())
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return out.String(), diag.String(), exit.ExitCode()
	} else if err != nil {
		return out.String(), err.Error(), -1
	}
	return out.String(), diag.String(), 0
}

// Must runs a lanjobs command and fails the test if the command fails.
func (l *Lab) Must(n *Member, args ...string) string {
	l.T.Helper()
	out, diag, code := l.CLI(n, "", args...)
	if code != 0 {
		l.T.Fatalf("lanjobs %s: exit %d\n%s%s", strings.Join(args, " "), code, out, diag)
	}
	return strings.TrimSpace(out)
}

// Ask reads JSON. It returns false if the node does not answer.
func (l *Lab) Ask(n *Member, into any, args ...string) bool {
	out, _, _ := l.CLI(n, "", append(args, "-o", "json", "--timeout", "30s")...)
	return json.Unmarshal([]byte(out), into) == nil
}

// Status returns a node's view of the cluster. It is empty if the node does not answer.
func (l *Lab) Status(n *Member) *apitype.ClusterView {
	v := &apitype.ClusterView{}
	l.Ask(n, v, "status")
	return v
}

// Patience is the minimum timeout of every wait, so that no test depends on the speed of its machine. To show that something
// happens early, a test makes the slow path (such as the expiry of a lease) take longer than this.
const Patience = 2 * time.Minute

// WaitFor polls until cond is true. Its timeout is limit or the constant patience, whichever is longer.
func (l *Lab) WaitFor(limit time.Duration, what string, cond func() bool) {
	l.T.Helper()
	limit = max(limit, Patience)
	began := time.Now()
	for asked := began; !cond(); asked = time.Now() {
		if time.Since(began) > limit {
			l.T.Fatalf("not within %s: %s", limit, what)
		}
		time.Sleep(pollPause(time.Since(asked), time.Since(began)))
	}
}

// pollPause returns the time between two polls. Many conditions start a program, and the polls of a dozen tests would take the CPUs
// from their nodes. So a condition that takes time is polled less often, but only once the wait has become long.
func pollPause(took, waited time.Duration) time.Duration {
	const shortest, longest = 50 * time.Millisecond, 400 * time.Millisecond
	return max(shortest, min(20*took, waited/8, longest))
}

// Command runs any program, and returns its output and exit code.
func (l *Lab) Command(words ...string) (string, int) {
	out, err := exec.Command(words[0], words[1:]...).CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return string(out), exit.ExitCode()
	} else if err != nil {
		return err.Error(), -1
	}
	return string(out), 0
}

// Want runs a command. It must end with the exit code, and its output must contain the words.
func (l *Lab) Want(n *Member, code int, words string, args ...string) string {
	l.T.Helper()
	out, diag, got := l.CLI(n, "", args...)
	if got != code || !strings.Contains(out+diag, words) {
		l.T.Errorf("lanjobs %s: exit %d, want %d and %q\n%s%s", strings.Join(args, " "), got, code, words, out, diag)
	}
	return out
}

func AnyOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// Pause lets a fault last for a while. No test concludes anything from its length.
func Pause(d time.Duration) { <-time.After(d) }

func (l *Lab) NodeView(asked *Member, name string) (v apitype.NodeView) {
	for _, n := range l.Status(asked).Nodes {
		if n.Name == name {
			return n
		}
	}
	return v
}

func ShellQuote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// Stdin returns the standard input for a command: the null device if text is empty. An empty pipe may still be open when the command
// looks at it, which then notes that it has unread input.
func Stdin(text string) io.Reader {
	if text == "" {
		return nil
	}
	return strings.NewReader(text)
}
