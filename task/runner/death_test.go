//go:build unix

package runner

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/output"
	"lanjobs/task/runner/process"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/task/text/paste"
)

// place holds the folders of a test that kills node processes: one for the runner, and one for files that tasks write.
type place struct {
	t        *testing.T
	dir, out string
}

func newPlace(t *testing.T) *place {
	t.Helper()
	dir := systemtest.SocketDir(t)
	p := &place{t: t, dir: filepath.Join(dir, "run"), out: filepath.Join(dir, "out")}
	for _, d := range []string{p.dir, p.out} {
		if err := os.Mkdir(d, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() {
		for _, pid := range guardPids(p.dir) {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
		until(t, "guards gone", func() bool { return len(guardPids(p.dir)) == 0 })
		r, err := Open(context.Background(), Config{Dir: p.dir, Exe: self(t)}) // Open cleans up after the killed guard processes
		if err != nil {
			t.Fatal(err)
		}
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	})
	return p
}

func (p *place) spec(text string) *task.Spec {
	s := script(text)
	s.Stages[0].Env = []task.KV{{Name: "OUT", Value: p.out}}
	return s
}

func (p *place) read(name string) string { return content(filepath.Join(p.out, name)) }

func (p *place) wait(name string) string {
	p.t.Helper()
	until(p.t, name, func() bool { return strings.HasSuffix(p.read(name), "\n") })
	return strings.TrimSpace(p.read(name))
}

func (p *place) gate() {
	p.t.Helper()
	if err := os.WriteFile(filepath.Join(p.out, "gate"), []byte("go\n"), 0); err != nil {
		p.t.Fatal(err)
	}
}

func (p *place) guard() int {
	p.t.Helper()
	pids := guardPids(p.dir)
	if len(pids) != 1 {
		p.t.Fatalf("guards: %v", pids)
	}
	return pids[0]
}

func (p *place) signal(pid int, s syscall.Signal) {
	p.t.Helper()
	if err := syscall.Kill(pid, s); err != nil {
		p.t.Fatal(err)
	}
	if s == syscall.SIGSTOP {
		stopped(p.t, pid)
	}
}

// stopped waits until all threads of a process have stopped. The signal reaches one of them first, and the others run on until that one has
// had its turn.
func stopped(t *testing.T, pid int) {
	t.Helper()
	until(t, "process stopped", func() bool {
		threads := stateOf(itoa(pid))
		return threads != "" && strings.Trim(threads, "T") == ""
	})
}

// nothing checks that no task process is left.
func (p *place) nothing() {
	p.t.Helper()
	procs, err := process.List()
	if err != nil {
		p.t.Fatal(err)
	}
	for _, proc := range procs {
		if x := process.ClaimOf(proc.PID, files.MarkPrefix(p.dir)); x != "" {
			p.t.Errorf("process %d of %s is left", proc.PID, x)
		}
	}
}

// stamps is a task that writes timestamps for as long as it runs.
func (p *place) stamps(before string) *task.Spec {
	return p.spec(before + `exec ` + self(p.t) + ` stamp "$OUT/stamps"`)
}

// written returns the timestamps that the task has written so far.
func (p *place) written() []task.Boot {
	p.t.Helper()
	return stampsIn(p.t, filepath.Join(p.out, "stamps"))
}

// stampsIn returns the timestamps that stampMain has written to a file.
func stampsIn(t *testing.T, path string) (out []task.Boot) {
	t.Helper()
	text := content(path)
	for line := range strings.FieldsSeq(text[:strings.LastIndexByte(text, '\n')+1]) {
		n, err := strconv.ParseInt(line, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, task.Boot(n))
	}
	if len(out) == 0 {
		t.Fatal("no stamps")
	}
	return out
}

// soonDead checks that a task that writes timestamps was killed soon after from. It counts the later timestamps instead of measuring
// time, so that a slow machine does not fail the test. An idle machine writes 500 per second.
func soonDead(t *testing.T, stamps []task.Boot, from task.Boot) {
	t.Helper()
	late := 0
	for _, s := range stamps {
		if s > from {
			late++
		}
	}
	t.Logf("acted %d times more, until %s later", late, max(stamps[len(stamps)-1].Sub(from), 0))
	if late > 500 {
		t.Errorf("acted %d times more, until %s later", late, stamps[len(stamps)-1].Sub(from))
	}
}

// freeze waits until a deadline has long passed.
func freeze(d task.Deadlines) { time.Sleep(d.Kill.Sub(sysclock.New().Boot()) + 2*time.Second) }

// beforeTheKillTimer returns deadlines that node and guard must enforce themselves, because the kernel would kill the guard only much later.
func beforeTheKillTimer(d task.Deadlines) task.Deadlines {
	d.End = far().End
	return d
}

// soon returns deadlines that leave just enough time to start a task.
func (a *agent) soon() task.Deadlines {
	a.t.Helper()
	run := func(n task.Fence) time.Duration {
		begin := time.Now()
		a.exit(a.start(&task.Assignment{Job: "j000001", Attempt: 1, Fence: n}, command(self(a.t), "args"), far()))
		return time.Since(begin)
	}
	run(101)
	pace := max(5*time.Second, 20*run(102))
	return deadlinesIn(pace, pace+200*time.Millisecond)
}

func first() *task.Assignment { return &task.Assignment{Job: "j000001", Attempt: 1, Fence: 1<<40 | 1} }

// A task survives when its node is killed. The restarted node finds the same process and receives its exit.
func TestTasksEndWithTheirNodeOnRequest(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t, func(c *Config) { c.TasksEndWithNode = true })
	_, pid := b.startTarget(func(*task.StageSpec) {})
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	defer b.open() // for the cleanup
	b.until("the guard has stopped the task", func() bool { return stateOf(pid) == "" })
}

func TestTaskSurvivesAKilledNode(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "curl")
	t.Parallel()
	p := newPlace(t)
	mkfifo(t, p.out+"/gate")
	a := newAgent(t, p.dir)
	as := first()
	as.Checkpoint = &task.Checkpoint{Seq: 4, Data: []byte("four")}
	x := a.start(as, p.spec(`echo before; echo $$ > "$OUT/pid"; read go < "$OUT/gate"
echo five | curl -fsS --unix-socket "$LANJOBS_SOCKET" http://task/v1/checkpoint -T - > "$OUT/saved"
echo n=1 >> "$LANJOBS_OUTPUT"; echo after`), far())
	pid := p.wait("pid")
	a.kill()
	a = newAgent(t, p.dir)
	if len(a.held) != 1 || !a.held[0].Running || a.held[0].Assignment.Execution() != x || a.held[0].Deadlines.Kill == 0 {
		t.Fatalf("held %+v", a.held)
	}
	if cp := a.held[0].Assignment.Checkpoint; cp == nil || cp.Seq != 4 || string(cp.Data) != "four" {
		t.Errorf("checkpoint %+v", cp)
	}
	if stateOf(pid) == "" {
		t.Fatal("the process is gone")
	}
	p.gate()
	e := a.exit(x)
	if e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 || len(e.Outputs) != 1 || e.Assignment.Job != as.Job {
		t.Errorf("%+v", e)
	}
	if got := p.read("saved"); got != `{"seq":1}`+"\n" {
		t.Errorf("the endpoint after reattaching said %q", got)
	}
	if got := p.printed(x); got != "before\nafter\n" {
		t.Errorf("log %q", got)
	}
	a.tell(order{Do: "forget", X: x})
	until(t, "forgotten", func() bool { _, err := os.Stat(filepath.Join(p.dir, "attempt", string(x))); return os.IsNotExist(err) })
	until(t, "forgotten by the guard", func() bool {
		j, _ := filepath.Glob(files.GuardDir(p.dir) + "/*.journal")
		return len(j) == 1 && strings.Contains(content(j[0]), "F "+string(x)+"\n")
	})
	a.kill()
	if a = newAgent(t, p.dir); len(a.held) != 0 {
		t.Errorf("held after Forget: %+v", a.held)
	}
}

// An exit that happens while the node is down is delivered after every restart until Forget is called, even if the guard process has
// exited.
func TestTaskExitsWhileTheNodeIsDown(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p := newPlace(t)
	mkfifo(t, p.out+"/gate")
	a := newAgent(t, p.dir)
	// The job has no env, because a restarted node reports no tail that it cannot mask.
	x := a.start(first(), script("OUT="+paste.SingleQuoted(p.out)+`; echo $$ > "$OUT/pid"; read go < "$OUT/gate"; echo bye; exit 4`), far())
	p.wait("pid")
	a.kill()
	p.gate()
	for _, what := range []string{"guard lives", "guard left"} {
		if what == "guard left" {
			noGuards(t, p.dir) // in this test an idle guard process exits after a second
		} else {
			until(t, "process gone", func() bool { return len(marked(p.dir, x)) == 0 })
		}
		a = newAgent(t, p.dir)
		e := a.exit(x)
		if e.Outcome.ExitCode != 4 || e.Outcome.Tail != "bye\n" {
			t.Errorf("%s: %+v", what, e.Outcome)
		}
		if len(a.held) != 1 || a.held[0].Running && what == "guard left" {
			t.Errorf("%s: held %+v", what, a.held)
		}
		a.kill()
	}
	a = newAgent(t, p.dir)
	a.exit(x)
	a.tell(order{Do: "forget", X: x})
	until(t, "journal gone", func() bool { f, _ := filepath.Glob(files.GuardDir(p.dir) + "/*.journal"); return len(f) == 0 })
}

// If the node is frozen and renews no leases, the guard process still stops tasks at their deadlines.
func TestDeadlinesApplyWhileTheNodeIsFrozen(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p := newPlace(t)
	a := newAgent(t, p.dir)
	d := beforeTheKillTimer(a.soon())
	x := a.start(first(), p.stamps(""), d)
	// A guard that is late for both deadlines kills at once, so a task of its own shows the stop file.
	onlyTerm := far()
	onlyTerm.Term = d.Term
	told := a.start(&task.Assignment{Job: "j000001", Attempt: 1, Fence: 2}, p.spec(`trap '' TERM; echo > "$OUT/up"; sleep 600`), onlyTerm)
	p.wait("stamps")
	p.wait("up")
	a.signal(syscall.SIGSTOP)
	until(t, "killed", func() bool { return len(marked(p.dir, x)) == 0 })
	soonDead(t, p.written(), d.Kill)
	until(t, "the stop file", func() bool { return content(filepath.Join(p.dir, "attempt", string(told)+".stop")) == "lease_lost\n" })
	a.signal(syscall.SIGCONT)
	if e := a.exit(x); e.Outcome.End != task.EndLeaseLost {
		t.Errorf("%+v", e.Outcome)
	}
}

// A task that kept running while the node and its guard process were frozen is killed as soon as the guard resumes.
func TestNodeAndGuardFrozen(t *testing.T) {
	tier.Slow(t)
	for _, who := range []string{"both", "guard"} {
		t.Run(who, func(t *testing.T) {
			t.Parallel()
			p := newPlace(t)
			a := newAgent(t, p.dir)
			d := beforeTheKillTimer(a.soon())
			x := a.start(first(), p.stamps(""), d)
			p.wait("stamps")
			a.signal(syscall.SIGSTOP)
			resume := p.stall(p.guard())
			freeze(d)
			until(t, "the task has outlived its deadline in the freeze", func() bool { return slices.Max(p.written()) >= d.Kill.Add(time.Second) })
			thaw := sysclock.New().Boot()
			resume()
			if who == "guard" {
				until(t, "killed", func() bool { return len(marked(p.dir, x)) == 0 })
			}
			a.signal(syscall.SIGCONT)
			if e := a.exit(x); e.Outcome.End != task.EndLeaseLost || e.Outcome.Signal != 9 {
				t.Errorf("%+v", e.Outcome)
			}
			soonDead(t, p.written(), thaw)
			p.nothing()
		})
	}
}

// If only the guard process is frozen, the node kills the task at its deadline and reports the exit exactly once.
func TestGuardFrozen(t *testing.T) {
	tier.Slow(t)
	needSetsid(t)
	t.Parallel()
	p := newPlace(t)
	a := newAgent(t, p.dir)
	d := beforeTheKillTimer(a.soon())
	x := a.start(first(), p.stamps(setsid+`sleep 300 & `), d)
	p.wait("stamps")
	resume := p.stall(p.guard())
	late := a.start(&task.Assignment{Job: "j000001", Attempt: 1, Fence: 2}, p.spec(`echo ran > "$OUT/late"`), d)
	ends := map[task.ExecutionID]task.End{}
	for len(ends) < 2 {
		w := a.hear()
		ends[w.Exit.Assignment.Execution()] = w.Exit.Outcome.End
	}
	if ends[x] != task.EndLeaseLost || ends[late] != task.EndLeaseLost {
		t.Errorf("ends %v", ends)
	}
	soonDead(t, p.written(), d.Kill)
	p.nothing()
	resume()
	third := a.start(&task.Assignment{Job: "j000001", Attempt: 1, Fence: 3}, p.spec(`true`), far())
	if w := a.hear(); w.Exit.Assignment.Execution() != third { // the first two attempts must not be reported again
		t.Errorf("heard %+v", w)
	}
	if p.read("late") != "" {
		t.Error("a start that had lapsed was carried out after the thaw")
	}
}

// A stopped guard kills no task, because it reads queued lease renewals before it checks deadlines. On Linux it continues by itself.
func TestGuardFrozenForAMoment(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p := newPlace(t)
	mkfifo(t, p.out+"/gate")
	a := newAgent(t, p.dir)
	d := a.soon()
	x := a.start(first(), p.spec(`echo $$ > "$OUT/pid"; read go < "$OUT/gate"`), d)
	p.wait("pid")
	p.signal(p.guard(), syscall.SIGSTOP)
	a.tell(order{Do: "extend", X: x, D: far()})
	freeze(d)
	p.signal(p.guard(), syscall.SIGCONT)
	p.gate()
	if e := a.exit(x); e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 {
		t.Errorf("%+v", e.Outcome)
	}
}

// When a guard is killed, its commands and their children die. The next attempt starts a new guard.
func TestGuardKilled(t *testing.T) {
	tier.Medium(t)
	needSetsid(t)
	t.Parallel()
	p := newPlace(t)
	a := newAgent(t, p.dir)
	x := a.start(first(), p.stamps(`(trap '' TERM HUP; sleep 300) & `+setsid+`sleep 300 & `), far())
	p.wait("stamps")
	p.signal(p.guard(), syscall.SIGKILL)
	e := a.exit(x)
	if e.Outcome.End != task.EndGuardDied {
		t.Errorf("%+v", e.Outcome)
	}
	p.nothing()
	y := a.start(&task.Assignment{Job: "j000001", Attempt: 1, Fence: 2}, p.spec(`exit 9`), far())
	if e := a.exit(y); e.Outcome.ExitCode != 9 {
		t.Errorf("%+v", e.Outcome)
	}
	a.tell(order{Do: "forget", X: x})
	until(t, "journal of the dead guard gone", func() bool { f, _ := filepath.Glob(files.GuardDir(p.dir) + "/*.journal"); return len(f) == 1 })
}

// watcher returns the parent of the guard.
func (p *place) watcher() int {
	p.t.Helper()
	guard := p.guard()
	procs, _ := process.List()
	for _, proc := range procs {
		if proc.PID == guard && strings.HasSuffix(commandLines()[proc.PPID], "task-watcher ") {
			return proc.PPID
		}
	}
	p.t.Fatal("the guard has no watcher")
	return 0
}

// The node, its guard and the watcher are all killed. After the node has restarted, none of the old processes runs.
func TestNodeAndGuardKilled(t *testing.T) {
	tier.Medium(t)
	needSetsid(t)
	t.Parallel()
	p := newPlace(t)
	a := newAgent(t, p.dir)
	x := a.start(first(), p.stamps(setsid+`sleep 300 & `), far())
	p.wait("stamps")
	a.kill()
	p.signal(p.watcher(), syscall.SIGKILL)
	p.signal(p.guard(), syscall.SIGKILL)
	a = newAgent(t, p.dir)
	p.nothing()
	if len(a.held) != 1 || a.held[0].Running || a.held[0].Assignment.Execution() != x {
		t.Errorf("held %+v", a.held)
	}
	if e := a.exit(x); e.Outcome.End != task.EndGuardDied || !strings.Contains(e.Outcome.String(), " was restarted") {
		t.Errorf("%+v", e.Outcome)
	}
	sockets, _ := files.SocketDir(p.dir)
	if _, err := os.Lstat(files.AttemptPaths(p.dir, sockets, x).Socket); err == nil {
		t.Error("the socket of the attempt is left")
	}
}

// A restarted node kills the tasks of a frozen guard.
func TestGuardFrozenAtOpen(t *testing.T) {
	tier.Medium(t)
	needSetsid(t)
	t.Parallel()
	p := newPlace(t)
	a := newAgent(t, p.dir)
	x := a.start(first(), p.stamps(setsid+`sleep 300 & `), far())
	p.wait("stamps")
	a.kill()
	p.signal(p.guard(), syscall.SIGSTOP)
	a = newAgent(t, p.dir)
	p.nothing()
	if e := a.exit(x); e.Outcome.End != task.EndGuardDied || len(guardPids(p.dir)) != 0 {
		t.Errorf("%+v, guards %v", e.Outcome, guardPids(p.dir))
	}
}

// An idle guard exits at once when its node stops cleanly. After a crash of the node it waits a little.
func TestIdleGuardLeaves(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p := newPlace(t)
	a := newAgent(t, p.dir, "6s")
	x := a.start(first(), p.spec(`true`), far())
	a.exit(x)
	a.kill()
	p.guard() // the guard process must still be running
	noGuards(t, p.dir)
}

// An updated binary starts a new guard process. The old guard finishes its tasks and then exits.
func TestUpgrade(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	spec, out := withOut(b, `echo $$ > "$OUT/pid"; read go < "$OUT/gate"; exit 6`)
	mkfifo(t, out+"/gate")
	x := b.start(spec, far())
	b.until("pid", func() bool { return content(out+"/pid") != "" })
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	old := guardPids(b.cfg.Dir)
	b.cfg.Exe = copyOf(t, b.cfg.Exe, b.cfg.Dir)
	b.open()
	if held := b.r.Held(); len(held) != 1 || !held[0].Running {
		t.Fatalf("held %+v", held)
	}
	y, e := b.run(script(`echo new`))
	if e.Outcome.ExitCode != 0 || len(guardPids(b.cfg.Dir)) != 2 {
		t.Errorf("%+v, guards %v", e.Outcome, guardPids(b.cfg.Dir))
	}
	b.r.Forget(y)
	if err := os.WriteFile(out+"/gate", []byte("\n"), 0); err != nil {
		t.Fatal(err)
	}
	if e := b.exit(x); e.Outcome.ExitCode != 6 {
		t.Errorf("%+v", e.Outcome)
	}
	b.r.Forget(x)
	b.until("old guard left", func() bool { p := guardPids(b.cfg.Dir); return len(p) == 1 && p[0] != old[0] })
}

// copyOf copies a binary with cp. If this process wrote the copy, a concurrent fork could inherit it and cause "text file busy".
func copyOf(t *testing.T, path, dir string) string {
	t.Helper()
	to := filepath.Join(dir, "lanjobs")
	if out, err := exec.Command("cp", path, to).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return to
}

// While the binary is being replaced, no new guard can start. Tasks then start under the existing guard.
func TestStartWhileTheBinaryIsReplaced(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t, func(c *Config) { c.Exe = copyOf(t, c.Exe, systemtest.SocketDir(t)) })
	b.run(command("true"))
	if err := replaceFile(b.cfg.Exe); err != nil {
		t.Fatal(err)
	}
	if _, e := b.run(command("true")); e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 {
		t.Errorf("%+v", e.Outcome)
	}
	if entries, err := os.ReadDir(files.GuardDir(b.cfg.Dir)); err != nil || len(entries) != 2 { // the guard's journal and log
		t.Errorf("left: %v %v", entries, err)
	}
}

// replaceFile puts an empty program in the place of another in one step.
func replaceFile(path string) error {
	return errors.Join(os.WriteFile(path+".new", nil, 0o755), os.Rename(path+".new", path))
}

// printed is the standard output of an execution.
func (p *place) printed(x task.ExecutionID) string {
	p.t.Helper()
	out, err := (&output.Folder{Dir: files.LogDir(p.dir)}).Read(output.Query{Execution: x, Stream: "stdout"})
	if err != nil {
		p.t.Fatal(err)
	}
	return string(out.Data)
}
