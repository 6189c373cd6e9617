package guard

import (
	"os"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/cgroup"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/output"
	"lanjobs/task/system/async"
)

// attempt is the guard's state for one run of a task. guard.mu protects it. The package comment lists its states.
type attempt struct {
	x         task.ExecutionID
	launch    Launch
	record    []byte
	deadlines task.Deadlines
	pid       int
	began     task.Boot
	timeoutAt task.Boot     // when the job's timeout stops the task; 0 if there is no timeout
	heard     time.Duration // time of the task's last output, progress or checkpoint, by Clock.Awake
	paused    int           // how many of the task's pipes are not read, because the reader of its output is behind
	backedUp  bool          // the task was paused when its command ended, so its other programs may have had more to print
	stop      stopping
	noSlot    bool // it was stopped because it had waited too long in the slot queue
	frozen    freezeState
	done      part
	status    Exit  // exit status of the command's first process
	exit      *Exit // set when the attempt has ended
	survivors []int
	leftovers *Leftovers // nil if there were none; its Waiting is not set
	hasWaited bool       // the leftovers were not killed at once, but have waited for OpDisown
	output    *output.Writer
	pipes     [2]*os.File  // the task's stdout and stderr, once goroutines read them
	stdout    *countedPipe // nil without Launch.CountsStdout
	child     child
	group     *cgroup.Group
	meter     meter
	killTimer killTimerState
}

// alive reports whether the command has started and not ended.
func (a *attempt) alive() bool { return a.pid != 0 && a.done&partMain == 0 }

// stopping records why an attempt is being stopped and when it must be killed.
type stopping struct {
	reason  task.StopReason // why the task was told to stop, or "" if it was not
	killAt  task.Boot       // when to kill the task, even if its lease is renewed
	killing bool
}

// part is a bit set of an attempt's processes and output pipes. The attempt ends when all of these have ended.
type part uint8

const (
	partMain part = 1 << iota // the command's first process
	partTree                  // all processes of the attempt except the first
	partOut
	partErr
	partProcesses = partMain | partTree
	partAll       = partProcesses | partOut | partErr
)

// act says whether the guard process must send SIGTERM or SIGKILL to a task.
type act uint8

const (
	actNone act = iota
	actTerm
	actKill
)

// due returns whether the attempt's deadlines require SIGTERM or SIGKILL now, and why. If the machine wakes up after the kill
// deadline, the task gets SIGKILL without a grace period.
func (a *attempt) due(now task.Boot) (act, task.StopReason) {
	switch {
	case a.stop.killing:
		return actNone, ""
	case now >= a.deadlines.Kill:
		return actKill, task.StopLeaseLost
	case a.stop.reason != "" && now >= a.stop.killAt:
		return actKill, a.stop.reason
	case a.stop.reason != "":
		return actNone, ""
	case a.timeoutAt != 0 && !a.frozen.on && now >= a.timeoutAt:
		return actTerm, task.StopTimeout
	case now >= a.deadlines.Term:
		return actTerm, task.StopLeaseLost
	}
	return actNone, ""
}

// nextDue returns the next time at which the guard process must send a signal to the task.
func (a *attempt) nextDue() task.Boot {
	next := a.deadlines.Kill
	if a.stop.reason != "" {
		return min(next, a.stop.killAt)
	}
	next = min(next, a.deadlines.Term)
	if a.timeoutAt != 0 && !a.frozen.on {
		next = min(next, a.timeoutAt)
	}
	return next
}

// stop stops an attempt. If it is called several times, the first reason and the shortest grace period count. The caller holds mu.
func (g *guard) stop(a *attempt, reason task.StopReason, grace time.Duration) {
	if g.waiting == a {
		g.endWaiting()
	}
	if a.stop.killing || a.done&partMain != 0 {
		return // the task has exited or is being killed
	}
	first := a.stop.reason == ""
	killAt := g.clock.Boot().Add(grace)
	if first {
		a.stop.reason, a.stop.killAt = reason, killAt
	}
	a.stop.killAt = min(a.stop.killAt, killAt)
	async.Wake(g.wake)
	switch {
	case a.pid == 0: // the process has not started yet, so there is nothing to signal
		g.withdraw(a)
	case grace <= 0:
		g.kill(a)
	case first:
		g.thaw(a)
		go g.term(a)
	}
}

// stopFileTimeout is how long the guard waits for the stop file to be written before it sends SIGTERM. The wait counts against the grace
// period.
const stopFileTimeout = 500 * time.Millisecond

// term writes the reason into the stop file, waits until a frozen task is thawed, and sends SIGTERM.
func (g *guard) term(a *attempt) {
	mode := os.FileMode(0o600)
	if a.launch.User != nil {
		mode = 0o644 // the task's user must be able to read why the task is stopped, which is not secret
	}
	written := make(chan struct{})
	go func() {
		defer close(written)
		if err := files.WriteWhole(a.launch.StopFile, []byte(string(a.stop.reason)+"\n"), mode); err != nil {
			g.log.Warn("cannot write the LANJOBS_STOP file of a task", "execution", a.x, "error", err)
		}
		g.sample(a) // the signal may end processes that nobody waits for
		g.mu.Lock()
		defer g.mu.Unlock()
		if a.done&partMain != 0 { // the task exited during the write, so the node may already have cleaned up its files
			_ = os.Remove(a.launch.StopFile)
		}
	}()
	select {
	case <-written:
	case <-g.clock.After(stopFileTimeout):
	}
	g.applyFreeze(a)
	g.sendTerm(a)
}

// kill starts to kill all processes of an attempt. The caller holds mu.
func (g *guard) kill(a *attempt) {
	if a.stop.killing {
		return
	}
	a.stop.killing = true
	g.killAttached(a)
	g.killers++
	go g.killUntilGone(a)
}

// An attempt ends after killTimeout even if a process survives SIGKILL, for example because a network share hangs. The guard keeps trying
// to kill that process.
const (
	killTimeout     = 5 * time.Second
	killWaitFirst   = time.Millisecond
	killWaitLongest = 50 * time.Millisecond
	killWaitLater   = time.Second
)

// killUntilGone kills an attempt's processes until a search finds none.
func (g *guard) killUntilGone(a *attempt) {
	begin := g.clock.Awake()
	wait := async.Backoff{First: killWaitFirst, Limit: killWaitLongest}
	reported, wide := false, false
	for {
		g.mu.Lock()
		main := a.done&partMain == 0
		g.mu.Unlock()
		left := g.killProcesses(a, main, wide)
		if len(left) == 0 && !main {
			if wide {
				break
			}
			wide = true // search once more, among all processes of the machine
			continue
		}
		if !reported && g.clock.Awake()-begin > killTimeout {
			reported, wait = true, async.Backoff{First: killWaitLater, Limit: killWaitLater}
			g.giveUp(a, left)
		}
		<-g.clock.After(wait.Next())
	}
	async.Wake(g.wake) // reaps the orphans
	g.markEnded(a, partTree)
	g.mu.Lock()
	g.killers--
	g.mu.Unlock()
	async.Wake(g.changed)
}

func (g *guard) giveUp(a *attempt, left []int) {
	g.mu.Lock()
	a.survivors = left
	if a.done&partMain == 0 {
		a.status = Exit{Signal: 9}
	}
	g.mu.Unlock()
	g.log.Error("processes survive SIGKILL", "execution", a.x, "pids", left)
	g.markEnded(a, partMain|partTree)
}

// markEnded records that parts of an attempt have ended.
func (g *guard) markEnded(a *attempt, p part) { g.runAll(g.endParts(a, p)) }

// endParts is like markEnded, but leaves it to the caller to run the attempts that get the slot. The last part finishes the attempt.
func (g *guard) endParts(a *attempt, p part) (next []*attempt) {
	g.mu.Lock()
	before := a.done
	a.done |= p
	g.noteRunning(a)
	a.backedUp = a.backedUp || p&partMain != 0 && a.paused > 0
	after := a.done
	if after&partProcesses == partProcesses && !a.hasWaited {
		g.disarmKillTimer(a)
	}
	if before&partProcesses != partProcesses {
		g.limitReading(a)
	}
	g.mu.Unlock()
	if after != partAll || before == partAll {
		return nil
	}
	return g.finish(a)
}

// finish records the end of an attempt and notifies the node. It is called once for each attempt, and returns those that get its slot.
func (g *guard) finish(a *attempt) (next []*attempt) {
	if !a.hasWaited {
		g.sessions.Remove(a.launch.Mark)
	}
	exit := g.exitOf(a)
	g.journal.now(func(j *Journal) error { return j.Ended(a.x, exit) })
	g.mu.Lock()
	defer g.mu.Unlock()
	a.exit = exit
	if g.waiting != a {
		a.noteWaitEnded()
	}
	// Free memory, because thousands of ended attempts may be kept. launch.Mark stays, because it identifies leftover processes.
	a.launch.Args = nil
	a.launch.Env = nil
	a.output = nil
	g.running--
	if g.running == 0 && (g.node.out == nil || g.closing) {
		async.Wake(g.changed)
	}
	next = g.passOn(a)
	g.notifyChange(a)
	return next
}

// exitOf closes the log of an ended attempt, frees what its processes had, and returns how it ended.
func (g *guard) exitOf(a *attempt) *Exit {
	var log []byte
	if a.output != nil {
		if note := a.leftoverNote(); note != "" {
			a.output.Note(note)
		}
		if a.leftovers != nil && a.backedUp {
			a.output.MarkCut()
		}
		log = a.output.Close()
	}
	silent := a.output == nil || a.output.Empty()
	now := g.clock.Boot()
	memory := g.outOfMemory(a)
	g.mu.Lock()
	defer g.mu.Unlock()
	rec := a.status
	rec.Reason = a.stop.reason
	rec.Survivors = a.survivors
	rec.NoSlot = a.noSlot
	if a.leftovers != nil {
		rec.Leftovers = new(*a.leftovers)
		rec.Leftovers.Waiting = a.hasWaited
	}
	rec.Silent, rec.Log = silent, log
	if a.stdout != nil && a.output != nil && !a.output.Damaged() {
		rec.Stdout = a.stdout.total()
	}
	if a.began != 0 {
		rec.Began, rec.RunMillis = true, task.MillisOf(a.ran(now))
		rec.Usage = a.usage()
	}
	g.thaw(a)
	switch rec.Reason {
	case task.StopStalled:
		rec.Limit = a.launch.StallTimeout
	case task.StopTimeout:
		rec.Limit = a.launch.Timeout
	}
	if rec.Reason == "" && rec.Signal == 9 && now >= a.deadlines.Kill {
		rec.Reason = task.StopLeaseLost // the node killed the task at its deadline before the guard process did
	}
	if rec.Reason == "" {
		rec.OOM = memory.killed
		rec.MachineOOM = memory.ofMachine
		rec.MemoryMB = memory.limitMB
		rec.InferredOOM = memory.inferred
	}
	a.child.release()
	if !a.hasWaited {
		g.cgroup.Put(a.group)
	}
	return &rec
}

// stopAll stops all attempts after a SIGTERM, because the machine shuts down or a person stops the guard process.
func (g *guard) stopAll() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.closing = true
	for _, a := range g.held {
		g.stop(a, task.StopShutdown, a.launch.StopGrace.Duration())
	}
	async.Wake(g.changed)
}
