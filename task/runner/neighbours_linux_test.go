package runner

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/process"
	"lanjobs/task/system/systemtest/tier"
)

// neighbour is a task that runs until the test lets it end.
type neighbour struct {
	b   *testRunner
	x   task.ExecutionID
	out string
}

func (b *testRunner) startNeighbour(first string) neighbour {
	b.tb.Helper()
	spec, out := withOut(b, first+"\n"+`echo > "$OUT/ready"; until [ -e "$OUT/go" ]; do sleep 0.01; done`)
	n := neighbour{b, b.start(spec, far()), out}
	b.until("ready", func() bool { return content(out+"/ready") != "" })
	return n
}

func (n neighbour) end() Exit {
	n.b.tb.Helper()
	if err := os.WriteFile(n.out+"/go", nil, 0o600); err != nil {
		n.b.tb.Fatal(err)
	}
	return n.b.exit(n.x)
}

// daemon returns the pid of the program that startDaemon has started.
func (n neighbour) daemon() int {
	n.b.tb.Helper()
	pid, err := strconv.Atoi(strings.TrimSpace(content(n.out + "/pid")))
	if err != nil {
		n.b.tb.Fatal(err)
	}
	return pid
}

// startDaemon returns a script that starts a copy of sleep, without a parent, the task's session or its environment. It waits until the
// guard has tagged the shell, and the program has got its name.
func startDaemon(program, before string) string {
	return `until ! grep -q 'file locks *unlimited' /proc/$$/limits; do sleep 0.01; done
(` + before + ` env -i setsid /bin/sh -c 'echo $$ > "$0/pid"; exec "$1" 600' "$OUT" '` + program + `' >/dev/null 2>&1 &)
until [ "$(cat "/proc/$(cat "$OUT/pid")/comm")" = '` + filepath.Base(program) + `' ]; do sleep 0.01; done 2>/dev/null`
}

// sleepNamed returns a link to sleep with another name.
func sleepNamed(t *testing.T, name string) string {
	sleep, err := exec.LookPath("sleep")
	link := filepath.Join(t.TempDir(), name)
	if err == nil {
		err = os.Symlink(sleep, link)
	}
	if err != nil {
		t.Fatal(err)
	}
	return link
}

func isAlive(pid int) bool {
	p, runs := process.Read(pid)
	return runs && !p.Dying
}

func TestAHiddenDaemonEndsWithItsOwnTask(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	needPrograms(t, "setsid")
	bothWays(t, func(t *testing.T, change func(*Config)) {
		b := newTestRunner(t, change)
		older := b.startNeighbour("")
		owner := b.startNeighbour(startDaemon(sleepNamed(t, "cache"), ""))
		if _, e := b.run(script("true")); e.Killed != "" || !isAlive(owner.daemon()) {
			t.Errorf("another task has killed it: %+v", e)
		}
		if e := owner.end(); e.Killed != "cache" || isAlive(owner.daemon()) {
			t.Errorf("its own task has not killed it: %+v", e)
		}
		older.end()
	})
}

func TestADaemonOfNoKnownTaskEndsWithTheLastThatMayOwnIt(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	needPrograms(t, "setsid", "prlimit")
	b := newTestRunner(t, func(c *Config) { c.NoCgroups = true })
	older := b.startNeighbour("")
	owner := b.startNeighbour(startDaemon(sleepNamed(t, "cache"), "prlimit --locks=unlimited"))
	pid := owner.daemon()
	born, _ := process.Read(pid)
	b.until("a new process counts as younger", func() bool { // the kernel counts hundredths of a second
		x, _ := b.run(script("cut -d ' ' -f 22 /proc/self/stat"))
		return strings.TrimSpace(b.log(x, "stdout")) != strconv.FormatUint(born.Start, 10)
	})
	younger := b.startNeighbour("")
	if e := owner.end(); e.Killed != "" || !isAlive(pid) {
		t.Errorf("the older task may own it: %+v", e)
	}
	if e := older.end(); e.Killed != "" || isAlive(pid) {
		t.Errorf("it must end, and nobody be blamed: %+v", e)
	}
	younger.end()
}

func TestASharedAgentEndsWithTheLastTask(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	needPrograms(t, "setsid")
	bothWays(t, func(t *testing.T, change func(*Config)) {
		b := newTestRunner(t, change)
		starter := b.startNeighbour(startDaemon(sleepNamed(t, "gpg-agent"), ""))
		pid := starter.daemon()
		user := b.startNeighbour("")
		if e := starter.end(); e.Killed != "" || b.log(starter.x, "") != "" || !isAlive(pid) {
			t.Errorf("another task may be using it: %+v, %q", e, b.log(starter.x, ""))
		}
		later := b.startNeighbour("")
		if user.end(); !isAlive(pid) {
			t.Error("a later task may be using it")
		}
		later.end()
		b.until("the agent has ended", func() bool { return !isAlive(pid) })
	})
}

// The guard takes samples of a task's processes, the first after 100 ms. Here they find an agent that does not have its name yet.
func TestASharedAgentThatStartsSlowlyIsSpared(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	needPrograms(t, "setsid")
	bothWays(t, func(t *testing.T, change func(*Config)) {
		b := newTestRunner(t, change)
		slowly := strings.Replace(startDaemon(sleepNamed(t, "gpg-agent"), ""), `exec "$1"`, `sleep 1; exec "$1"`, 1)
		starter := b.startNeighbour(slowly)
		pid := starter.daemon()
		user := b.startNeighbour("")
		if e := starter.end(); e.Killed != "" || !isAlive(pid) {
			t.Errorf("another task may be using it: %+v", e)
		}
		user.end()
		b.until("the agent has ended", func() bool { return !isAlive(pid) })
	})
}
