//go:build unix

package runner

import (
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// scattered starts a child, and an orphan in a session of its own if the system has setsid. It ends when the file gate exists.
const scattered = `sleep 600 & child=$!
(if command -v setsid >/dev/null; then ` + setsid + `sleep 600 & else sleep 600 & fi; echo $! > "$OUT/orphan")
echo $$ $child $(cat "$OUT/orphan") > "$OUT/pids"
until [ -e "$OUT/gate" ]; do sleep 0.02 & wait $!; done`

// states returns the kernel's letters for the states of processes. T means stopped, and "-" that the process has ended.
func states(pids string) (out string) {
	for pid := range strings.FieldsSeq(pids) {
		state := stateOf(pid)
		if state == "" || state[0] == 'Z' {
			state = "-"
		}
		out += state[:1]
	}
	return out
}

func (b *testRunner) freeze(x task.ExecutionID, pids string) {
	b.tb.Helper()
	b.until("the freeze is accepted", func() bool { return b.r.Freeze(x) })
	b.until("all processes are stopped", func() bool { return strings.Trim(states(pids), "T") == "" })
}

func openGate(t *testing.T, p *place) {
	t.Helper()
	if err := os.WriteFile(p.out+"/gate", nil, 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestFrozenTaskGoesOnAfterItsThaw(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	bothWays(t, func(t *testing.T, change func(*Config)) {
		p, b := newPlace(t), newTestRunner(t, change)
		x := b.start(p.spec(scattered), far())
		pids := p.wait("pids")
		for range 2 {
			b.freeze(x, pids)
			if _, e := b.run(script("sleep 600 &")); e.Outcome.End != task.EndExited || states(pids) != "TTT" {
				t.Fatalf("after another task has ended as %+v, the processes are %s", e.Outcome, states(pids))
			}
			b.r.Thaw(x)
			b.until("all processes run", func() bool { return !strings.ContainsAny(states(pids), "T-") })
		}
		openGate(t, p)
		if e := b.exit(x); e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 {
			t.Errorf("%+v", e.Outcome)
		}
		if b.nothingLeft(x); b.r.Freeze(x) {
			t.Error("an attempt that has ended was frozen")
		}
	})
}

func TestFrozenTaskIsThawedForItsGracePeriod(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	for reason, stop := range map[task.StopReason]func(*testRunner, task.ExecutionID){
		task.StopCancel:    func(b *testRunner, x task.ExecutionID) { b.r.Stop(x, task.StopCancel, task.Hour) },
		task.StopLeaseLost: func(b *testRunner, x task.ExecutionID) { b.r.Shorten(x, deadlinesIn(0, time.Hour)) },
	} {
		p, b := newPlace(t), newTestRunner(t)
		x := b.start(p.spec(`trap 'cat "$LANJOBS_STOP"; exit 3' TERM; `+scattered), far())
		b.freeze(x, p.wait("pids"))
		stop(b, x)
		if e := b.exit(x); e.Outcome.End != reason.End() || b.log(x, "stdout") != string(reason)+"\n" {
			t.Errorf("%s: %+v, output %q", reason, e.Outcome, b.log(x, ""))
		}
		b.nothingLeft(x)
	}
}

func TestFrozenTaskStaysFrozenWhileTheNodeRestarts(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	p, b := newPlace(t), newTestRunner(t)
	x := b.start(p.spec(scattered), far())
	pids := p.wait("pids")
	b.freeze(x, pids)
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	b.open()
	if held := b.r.Held(); len(held) != 1 || held[0].FrozenAt == 0 || states(pids) != "TTT" {
		t.Fatalf("held %+v, processes %s", held, states(pids))
	}
	openGate(t, p)
	b.r.Thaw(x)
	if e := b.exit(x); e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 {
		t.Errorf("%+v", e.Outcome)
	}
}

func TestFrozenTaskEndsWhenNodeAndGuardAreGone(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	p := newPlace(t)
	b := &testRunner{tb: t, cfg: Config{Dir: p.dir, Exe: self(t), Backend: &fakeBackend{}}, onExit: func(Exit) {}}
	b.open()
	x := b.start(p.spec(scattered), far())
	pids := p.wait("pids")
	b.freeze(x, pids)
	b.until("a shell watches over them", func() bool {
		shell := strings.Fields(pids)[0]
		for _, line := range commandLines() {
			if _, watched, _ := strings.Cut(line, " frozen "); slices.Contains(strings.Fields(watched), shell) {
				return true
			}
		}
		return false
	})
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	p.signal(p.guard(), syscall.SIGKILL)
	b.until("all processes have ended", func() bool { return states(pids) == "---" })
}

// A shell with job control runs its next command when it sees a child stop.
func TestShellDoesNotNoticeAFreeze(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "bash")
	t.Parallel()
	p, b := newPlace(t), newTestRunner(t, func(c *Config) { c.NormalPriority = true })
	x := b.start(p.spec(`exec bash -c 'set -m; sh -c "echo \$PPID \$\$ > $OUT/pids; until [ -e $OUT/gate ]; do sleep 0.02 & wait; done"; echo $?'`), far())
	pids := p.wait("pids")
	b.freeze(x, pids)
	openGate(t, p)
	b.r.Thaw(x)
	if b.exit(x); b.log(x, "stdout") != "0\n" {
		t.Errorf("output %q", b.log(x, ""))
	}
}
