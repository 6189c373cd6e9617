//go:build linux

package harness

import (
	crand "crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"lanjobs/cli/tests/repo"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// File returns a job file with a name, more keys (one or several lines) and a script that may write to the ledger.
func (l *Lab) File(name, keys, script string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "name: %s\nenv: {LEDGER: %q, GATE: %q}\n%s\nrun: |\n", name, l.Ledger.Path, l.Gate(name), strings.TrimSpace(keys))
	for line := range strings.Lines(Say + strings.TrimRight(script, "\n") + "\n") {
		b.WriteString("  " + line)
	}
	return b.String()
}

// Gate returns the path of a file that a job's script waits for. The test ends the job by creating the file, so no timing is
// involved.
func (l *Lab) Gate(name string) string { return filepath.Join(l.Dir, "gate-"+name) }

func (l *Lab) Open(name string) {
	l.T.Helper()
	if err := os.WriteFile(l.Gate(name), nil, 0o600); err != nil {
		l.T.Fatal(err)
	}
}

// Lengths of leases. If a test waits for the loss of a lease, the lease is short, but longer than a stall of five seconds. If a loss would
// be an error, the lease is longer than any wait.
const (
	ShortLease = 12 * time.Second
	LongLease  = 10 * time.Minute
)

// Lease returns the line of a job file that sets the length of a lease.
func Lease(ttl time.Duration) string {
	return fmt.Sprintf("lease: {ttl: %s, heartbeat: %dms}", ttl, (ttl / 10).Milliseconds())
}

// UntilGate is a script that logs "tick" until the test creates the file $GATE, and then succeeds.
const UntilGate = `say start
while [ ! -e "$GATE" ]; do say tick; sleep 0.1; done
say end
`

// Steps is a script that saves checkpoints 1, 2, 3 … until the file $GATE exists. It resumes after an earlier attempt's last
// checkpoint. A second process logs "tick", because saving blocks while the node or the leader is down.
const Steps = `n=$(cat "$LANJOBS_CHECKPOINT" 2>/dev/null || echo 0)
say start "$n"
( while :; do say tick; sleep 0.05; done ) &
while [ ! -e "$GATE" ]; do
  n=$((n + 1))
  echo "$n" | lanjobs task checkpoint || { say refused $?; exit 7; }
  say saved "$n"
  sleep 0.1
done
kill $!
say end "$n"
`

// Submit submits a job file and returns the id of the job.
func (l *Lab) Submit(n *Member, file string) string {
	l.T.Helper()
	out, diag, code := l.CLI(n, file, "submit", "-", "-q")
	if code != 0 {
		l.T.Fatalf("submit: exit %d\n%s%s\n%s", code, out, diag, file)
	}
	return strings.TrimSpace(out)
}

func (l *Lab) Job(n *Member, id string) apitype.JobView {
	var v apitype.JobView
	l.Ask(n, &v, "show", id)
	return v
}

func (l *Lab) Attempts(n *Member, id string) []apitype.AttemptView {
	var v apitype.List[apitype.AttemptView]
	l.Ask(n, &v, "show", id, "--attempts")
	return v.Items
}

func (l *Lab) Shards(n *Member, id string) []apitype.ShardView {
	var v apitype.List[apitype.ShardView]
	l.Ask(n, &v, "show", id, "--shards")
	return v.Items
}

// Ends waits until a job has ended, and checks its state.
func (l *Lab) Ends(n *Member, id string, want task.JobState, limit time.Duration) {
	l.T.Helper()
	var v apitype.JobView
	l.WaitFor(limit, fmt.Sprintf("job %s ends", id), func() bool { v = l.Job(n, id); return v.ID != "" && v.State.Final() })
	if v.State != want {
		l.T.Errorf("job %s %s: %s, want %s (%s)", v.Name, id, v.State, want, v.Note)
		for _, a := range l.Attempts(n, id) {
			l.T.Logf("  %s/%d#%d on %s: %s %s %s", a.Stage, a.Shard, a.Attempt, a.NodeName, a.State, a.Reason, a.Tail)
		}
	}
}

// Becomes waits until a member reports a state of a job. Members learn of a change one after the other.
func (l *Lab) Becomes(n *Member, id string, want task.JobState) {
	l.T.Helper()
	l.WaitFor(60*time.Second, fmt.Sprintf("job %s is %s on %s", id, want, n.Name), func() bool { return l.Job(n, id).State == want })
}

// Events returns the events of a job, including renewals.
func (l *Lab) Events(n *Member, id string, kinds ...string) []task.Event {
	l.T.Helper()
	var out []task.Event
	args := []string{"events", "--audit", "-o", "json"}
	if id != "" {
		args = append(args, "--job", id)
	}
	text := l.Must(n, args...)
	for line := range strings.Lines(text) {
		var e struct {
			task.Event
			Kind string `json:"event"`
		}
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			l.T.Fatalf("%v in %s", err, line)
		}
		for _, k := range kinds {
			if e.Kind == k {
				e.Event.Kind = task.EventKind(e.Kind)
				out = append(out, e.Event)
			}
		}
	}
	return out
}

// Node returns a member by its name.
func (l *Lab) Node(name string) *Member {
	l.T.Helper()
	for _, n := range l.Nodes {
		if n.Name == name {
			return n
		}
	}
	l.T.Fatalf("no node %q", name)
	return nil
}

// Leader returns the leader on which all members that answer agree.
func (l *Lab) Leader() *Member {
	l.T.Helper()
	name := ""
	l.WaitFor(30*time.Second, "somebody leads", func() bool {
		for _, n := range l.Nodes {
			if v := l.Status(n); v.LeaderName != "" && v.Health != "no_leader" {
				name = v.LeaderName
				return true
			}
		}
		return false
	})
	return l.Node(name)
}

// Others returns the other members.
func (l *Lab) Others(not ...*Member) []*Member {
	var out []*Member
outer:
	for _, n := range l.Nodes {
		for _, x := range not {
			if x == n {
				continue outer
			}
		}
		out = append(out, n)
	}
	return out
}

// Starts waits until the tasks of a job have reported n starts, and returns them.
func (l *Lab) Starts(job string, n int, limit time.Duration) []Entry {
	l.T.Helper()
	l.WaitFor(limit, fmt.Sprintf("%d starts of %s", n, job), func() bool { return l.Ledger.Count(job, "start") >= n })
	return l.Ledger.Of(job, "start")
}

func (l *Lab) Write(file, text string) {
	l.T.Helper()
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		l.T.Fatal(err)
	}
}

// Written returns all texts that nodes have written, and the command lines of their processes.
func (l *Lab) Written(nodes ...*Member) map[string]string {
	l.T.Helper()
	out := map[string]string{}
	read := func(path string) {
		if text, err := os.ReadFile(path); err == nil {
			out[path] = string(text)
		}
	}
	for _, n := range nodes {
		read(n.Log)
		read(filepath.Join(n.Dir, "node.log"))
		for _, dir := range []string{"audit", "runner"} {
			_ = filepath.WalkDir(filepath.Join(n.Dir, dir), func(path string, d os.DirEntry, err error) error {
				if err == nil && d.Type().IsRegular() {
					read(path)
				}
				return nil
			})
		}
	}
	for _, p := range l.Processes("") {
		read(fmt.Sprintf("/proc/%d/cmdline", p.PID))
		read(fmt.Sprintf("/proc/%d/environ", p.PID))
	}
	if len(out) < 6 {
		l.T.Errorf("little was found to look through: %d files", len(out))
	}
	return out
}

// JobFile writes a job file.
func (l *Lab) JobFile(name, text string) string {
	file := filepath.Join(l.Dir, name+".yaml")
	l.Write(file, text)
	return file
}

func (l *Lab) Example(name string) string {
	l.T.Helper()
	path, err := filepath.Abs(filepath.Join(repo.Root, "testdata", "jobs", name))
	if err != nil {
		l.T.Fatal(err)
	}
	return path
}

// RandomFile writes a file in the folder in which commands run, and returns its content.
func (l *Lab) RandomFile(name string, size int) []byte {
	content, path := make([]byte, size), filepath.Join(l.Dir, name)
	_, _ = crand.Read(content)
	_ = os.MkdirAll(filepath.Dir(path), 0o755)
	l.Write(path, string(content))
	return content
}

// Renewed waits until all leases of a job have been renewed a moment ago.
func (l *Lab) Renewed(id string, ttl time.Duration) {
	l.T.Helper()
	l.WaitFor(30*time.Second, "leases are renewed", func() bool {
		for _, n := range l.Nodes {
			shards := l.Shards(n, id)
			fresh := len(shards) > 0
			for _, s := range shards {
				fresh = fresh && s.LeaseSeconds != nil && *s.LeaseSeconds > 0.85*ttl.Seconds()
			}
			if fresh {
				return true
			}
		}
		return false
	})
}
