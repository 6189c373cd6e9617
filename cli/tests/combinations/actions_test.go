//go:build e2e && linux

package combinations

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// action is something that happens to a job, and what its user does about that.
type action struct {
	name    string
	trouble func(*play) (item string)
	remedy  func(p *play, item string) // may be nil
	isLate  bool                       // the job ends between the trouble and the remedy
}

var actions = []action{
	{name: "none", trouble: (*play).finishedItem},
	{name: "fail", trouble: (*play).failItem, remedy: (*play).retryItem},
	{name: "auto-retry", trouble: (*play).failAttempt},
	{name: "cancel-running", trouble: (*play).cancelRunning, remedy: (*play).retryItem},
	{name: "cancel-waiting", trouble: (*play).cancelWaiting, remedy: (*play).retryItem},
	{name: "rerun", trouble: (*play).finishedItem, remedy: (*play).rerun},
	{name: "rerun-fail", trouble: (*play).finishedItem, remedy: (*play).rerunWithFailure},
	{name: "more-time", trouble: (*play).runningItem, remedy: (*play).giveMoreTime},
	{name: "pass-over", trouble: (*play).failItem, remedy: (*play).passOver},
	{name: "update", trouble: (*play).findBug, remedy: (*play).fixBug},
	{name: "pause", trouble: (*play).runningItem, remedy: (*play).finishInPause},
	{name: "ctrl-c", trouble: (*play).pressCtrlC, remedy: (*play).waitAgain},
	{name: "away", trouble: (*play).pressCtrlC},
	{name: "drain", trouble: (*play).drainPC},
	{name: "restart", trouble: (*play).restartHome},
	{name: "power-cut", trouble: (*play).cutPower, remedy: (*play).bootPC},
	{name: "lost-machine", trouble: (*play).cutPower, remedy: (*play).replacePC},
	{name: "cancel-job", trouble: (*play).cancelJob, remedy: (*play).retryJob, isLate: true},
	{name: "late-fail", trouble: (*play).failItem, remedy: (*play).retryItem, isLate: true},
	{name: "late-hint", trouble: (*play).failItem, remedy: (*play).followHint, isLate: true},
	{name: "late-cancel", trouble: (*play).cancelRunning, remedy: (*play).retryItem, isLate: true},
	{name: "late-pass-over", trouble: (*play).failItem, remedy: (*play).passOver, isLate: true},
	{name: "late-update", trouble: (*play).findBug, remedy: (*play).fixBug, isLate: true},
	{name: "late-rerun", trouble: (*play).finishedItem, remedy: (*play).rerun, isLate: true},
	{name: "late-rerun-fail", trouble: (*play).finishedItem, remedy: (*play).rerunWithFailure, isLate: true},
}

func (a action) needsNoRunningJob() bool { return strings.HasPrefix(a.name, "late-rerun") }
func (a action) fixesTheBug() bool       { return strings.HasSuffix(a.name, "update") }
func (a action) crashesPC() bool         { return a.name == "power-cut" }

// keys returns the flags with which the job begins.
func (p *play) keys() string {
	attempts := 1
	if p.has("auto-retry") {
		attempts = 2
	}
	return fmt.Sprintf("--set timeout=1h --set retry.attempts=%d --set retry.initial=100ms --set lease.ttl=%s%s", attempts, p.lease(), p.place())
}

// place returns the flag that lets the worker use a shared folder.
func (p *play) place() string {
	switch {
	case p.kind.shared && p.has("lost-machine"): // a machine that joins after the submit has not proved that it shares the folder
		return " --workdir ."
	case p.kind.shared && p.kind.isSync():
		return " --here"
	}
	return ""
}

func (p *play) lease() time.Duration {
	if p.has("lost-machine") {
		return harness.ShortLease
	}
	return harness.LongLease
}

// stages returns the stages of job.yaml. GRACE becomes the longest stop_grace that the lease allows. That of a short lease would end
// before the test has given its orders, so WAIT then makes a script wait for its work in the background.
func (p *play) stages() string {
	wait := ""
	if p.lease() == harness.ShortLease {
		wait = "wait"
	}
	return strings.NewReplacer("GRACE", (p.lease() / 3).String(), "WAIT", wait).Replace(p.kind.stages)
}

// run plays the cell. The first action finds a task done on each machine, three that run, and others that wait.
func (p *play) run() {
	if p.kind.setup != "" {
		p.must(p.kind.setup)
	}
	p.order(succeed, p.batchOf(p.items[0])...)
	p.waiter = p.start(p.kind.line)
	p.await("the job begins", func() bool {
		if p.waiter.hasEnded() {
			p.T.Fatal("the command has ended before its job")
		}
		hasResult := len(p.inFolder())+len(p.waiter.inTable()) > 0
		return len(p.blocked()) == parallelism && (hasResult || p.kind.atEnd)
	})
	p.finishTaskOnOtherMachine()
	for _, a := range p.actions {
		p.settle()
		p.lookAtFolder()
		item := a.trouble(p)
		if a.isLate {
			p.end()
		}
		if a.remedy != nil {
			p.react()
			a.remedy(p, item)
		}
	}
	p.end()
	p.judge(p.startAgain())
	p.judgeRepeats()
	p.judgeLosses()
}

// finishTaskOnOtherMachine gives a success to the machine that has not run the first item. A machine that has only failed is held back
// after three failures, whereas the actions need a task on each machine.
func (p *play) finishTaskOnOtherMachine() {
	first := p.attemptsAt(p.items[0])[0]
	blocked := p.blocked()
	other := blocked[slices.IndexFunc(blocked, func(a attempt) bool { return a.node != first.node })]
	p.orderRestOfBatch(other.item)
}

// reactionTime is longer than the waiting command needs to look at its job again.
const reactionTime = 1500 * time.Millisecond

// react gives the waiting command time to record a trouble before its remedy. No command shows when it has done so. The test concludes
// nothing from the pause: the laws hold in either order, and a hasty user plays the other one.
func (p *play) react() {
	if !p.isHasty && !p.hasEnded {
		harness.Pause(reactionTime)
	}
}

// settle waits until nothing happens without an order: each leased task of the newest job blocks, and no other task can start.
func (p *play) settle() {
	if p.hasEnded {
		return
	}
	p.await("the job comes to rest", func() bool {
		p.job = p.listJobs()[0].ID
		blocked := p.blocked()
		if len(blocked) == 0 || slices.ContainsFunc(blocked, func(a attempt) bool { return a.job != p.job }) {
			return false
		}
		tasks := map[string]int{}
		for _, shard := range p.shards(p.job) {
			tasks[shard.State]++
		}
		mayStart := tasks["assigned"]+tasks["backoff"] > 0 || tasks["pending"] > 0 && len(blocked) < parallelism
		return tasks["running"] == len(blocked) && !mayStart
	})
}

// end lets the job end, and with it the waiting command. If that command has failed because of a trouble, the remedy comes before its hint.
func (p *play) end() {
	if p.hasEnded {
		return
	}
	p.hasEnded = true
	p.order(succeed, filter(p.items, func(item string) bool { return p.orders[item] == block })...)
	p.finish(p.waiter)
	p.awaitEnd()
	// After an update, --sync adds a job that may succeed although the troubled one has failed.
	troubled := read[apitype.JobView](p, p.home, "jobs/"+string(p.job))
	if p.waiter.exitCode() == 0 || troubled.State.Successful() {
		p.judge(p.waiter)
	}
}

func (p *play) awaitEnd() {
	p.await("all jobs end", func() bool {
		return !slices.ContainsFunc(p.listJobs(), func(job apitype.JobView) bool { return job.Ended == nil })
	})
}

// taskOf returns the task that has worked on an item last, or that will work on it.
func (p *play) taskOf(item string) (task.JobID, int) {
	if all := p.attemptsAt(item); len(all) > 0 {
		return all[len(all)-1].job, all[len(all)-1].shard
	}
	for _, shard := range p.shards(p.job) {
		if strings.Contains(shard.Item, item) {
			return p.job, shard.Shard
		}
	}
	return p.job, slices.Index(p.items, item) // the blocks of --pipe have no names
}

func (p *play) nameOf(item string) string {
	job, shard := p.taskOf(item)
	return fmt.Sprintf("%s/main/%d", job, shard)
}

func (p *play) stateOf(item string) string {
	job, number := p.taskOf(item)
	shards := p.shards(job)
	return shards[slices.IndexFunc(shards, func(s apitype.ShardView) bool { return s.Shard == number })].State
}

// awaitState waits until the task of an item has a state. If that task needs a slot, another one may finish.
func (p *play) awaitState(item, want string) {
	p.T.Helper()
	p.await(fmt.Sprintf("the task of %s has %s", item, want), func() bool {
		others := p.blocked() // first, because the task may start while the test reads its state
		state := p.stateOf(item)
		if state == "pending" && len(others) >= parallelism {
			p.order(succeed, others[0].item)
		}
		return state == want
	})
}

// touch notes that an item may run again, and with it the items that share its attempts.
func (p *play) touch(item string) {
	p.touched[item] = true
	if !p.kind.oneByOne {
		mark(p.touched, p.batchOf(item))
	}
}

// touchTasksOn touches the items that a machine is working on, and returns one of them.
func (p *play) touchTasksOn(n *harness.Member) (item string) {
	for _, a := range p.blocked() {
		if a.node == n.Name {
			item = a.item
			p.touch(item)
		}
	}
	if item == "" {
		p.T.Fatalf("got no task on %s, want one on each machine", n.Name)
	}
	return item
}

func mark(set map[string]bool, items []string) {
	for _, item := range items {
		set[item] = true
	}
}

// The troubles.

func (p *play) finishedItem() string { return p.items[0] }
func (p *play) runningItem() string  { return p.blocked()[0].item }
func (p *play) failItem() string     { return p.failWith(fail) }
func (p *play) findBug() string      { return p.failWith(hitBug) }

func (p *play) failWith(what order) string {
	item := p.runningItem()
	p.touch(item)
	p.order(what, item)
	p.awaitState(item, "failed")
	return item
}

func (p *play) failAttempt() string {
	first := p.blocked()[0]
	p.touch(first.item)
	p.order(failOnce(first), first.item)
	p.orderRestOfBatch(first.item)
	p.awaitState(first.item, "succeeded")
	return first.item
}

// orderRestOfBatch lets the items succeed that could keep the task of an item from ending.
func (p *play) orderRestOfBatch(item string) {
	p.order(succeed, filter(p.batchOf(item), func(other string) bool { return p.orders[other] == block })...)
}

func (p *play) cancelRunning() string {
	item := p.runningItem()
	p.touch(item)
	return p.cancel(item)
}

func (p *play) cancelWaiting() string {
	for _, item := range p.items {
		if item == p.batchOf(item)[0] && len(p.attemptsAt(item)) == 0 {
			return p.cancel(item)
		}
	}
	p.T.Fatal("got no waiting task, want one to cancel")
	return ""
}

func (p *play) cancel(item string) string {
	p.must("cancel " + p.nameOf(item) + " --wait")
	p.awaitState(item, "failed")
	return item
}

func (p *play) cancelJob() string {
	for _, a := range p.blocked() {
		p.touch(a.item)
	}
	p.must("cancel JOB --wait")
	return ""
}

func (p *play) pressCtrlC() string {
	_ = p.waiter.Process.Signal(os.Interrupt) // an earlier action may have ended it
	p.finish(p.waiter)
	return ""
}

func (p *play) drainPC() string {
	item := p.touchTasksOn(p.pc)
	p.must("node drain " + p.pc.Name + " --wait")
	p.must("node resume " + p.pc.Name)
	return item
}

func (p *play) restartHome() string {
	item := p.touchTasksOn(p.home)
	p.home.Kill(syscall.SIGTERM)
	p.home.Restart()
	p.awaitReady(p.home)
	return item
}

func (p *play) cutPower() string {
	item := p.touchTasksOn(p.pc)
	p.pc.Freeze() // so that no process sees another one die
	p.pc.Poweroff()
	return item
}

// The remedies.

// retry types a retry. After the end of the job, the retry waits and delivers.
func (p *play) retry(item, flags string) {
	target := "JOB"
	if item != "" {
		target = p.nameOf(item)
	}
	line := strings.TrimSpace("retry " + target + " " + flags)
	if !p.hasEnded {
		p.must(line)
		if item != "" {
			p.awaitState(item, "succeeded")
		}
		return
	}
	line += " --wait"
	if strings.HasSuffix(p.kind.again, " -k") {
		line += " -k"
	}
	if p.kind.inPlace {
		line += " --force"
	}
	isRerun := strings.Contains(flags, "--all")
	wasMadeAgain := !isRerun && p.kind.isSync() && p.lastAttemptSucceeded(item) // a repeated --sync has run the item in a second job
	if wasMadeAgain {
		p.repeat([]string{item}) // the retry names the task of that job, which has succeeded
	}
	c := p.finish(p.start(line))
	if strings.Contains(c.stderr(), "Nothing was retried") && strings.Contains(c.stderr(), secondPass) {
		c = p.finish(p.start(line + " " + secondPass))
	}
	if wasMadeAgain && strings.Contains(c.stderr(), "nothing to retry") {
		return
	}
	// A refusal must not pass for a failed job. Only a job of --sync that has a part of the rows may refuse, and name the way.
	answer := "runs again|is updated"
	if p.kind.isSync() {
		answer += "|Repeat your line instead"
	}
	p.judge(p.mustSay(c, answer))
}

func (p *play) lastAttemptSucceeded(item string) bool {
	attempts := p.attemptsAt(item)
	return len(attempts) > 0 && attempts[len(attempts)-1].result != nil
}

// retryJob resumes a cancelled job. A run of --sync may have done its items in another job meanwhile, and the retry then repeats them.
func (p *play) retryJob(string) {
	for _, a := range p.attempts() {
		if a.job != p.job {
			p.repeat([]string{a.item})
		}
	}
	p.retry("", "")
}

func (p *play) retryItem(item string) {
	p.order(succeed, item)
	p.orderRestOfBatch(item)
	p.retry(item, "")
}

// followHint repairs the item, and types only what the waiting command has suggested.
func (p *play) followHint(item string) {
	p.order(succeed, item)
	p.judge(p.waiter)
}

func (p *play) repeat(items []string) {
	mark(p.touched, items)
	mark(p.repeated, items)
}

func (p *play) rerun(item string) {
	p.repeat(p.batchOf(item))
	p.retry(item, "--all --yes")
}

func (p *play) rerunWithFailure(item string) {
	p.repeat(p.batchOf(item))
	p.order(fail, item)
	p.must("retry " + p.nameOf(item) + " --all --yes")
	p.awaitState(item, "failed")
	if p.hasEnded {
		p.awaitEnd()
	}
	p.react()
	p.retryItem(item)
}

func (p *play) giveMoreTime(item string) {
	p.timeout += time.Hour
	c := p.must(fmt.Sprintf("retry %s --dead --update --set timeout=%s", p.nameOf(item), p.timeout))
	p.mustSay(c, "gets a timeout of")
}

func (p *play) passOver(item string) {
	p.damaged[item] = true
	p.retry("", fmt.Sprint("--update --set stages.main.success.at_least=", len(p.items)-len(p.damaged)))
}

func (p *play) fixBug(item string) {
	if p.kind.isSync() { // each item is out of date after a change of the command
		p.repeat(p.items)
	}
	p.orderRestOfBatch(item)
	if p.kind.shared { // other machines would get no more work after an edit of the script
		p.order(succeed, item)
		p.retry(item, "--update --set env.FIXED=yes")
		return
	}
	p.saveScript("FIXED=yes")
	p.retry(item, "--update")
}

func (p *play) finishInPause(item string) {
	p.must("pause JOB")
	p.orderRestOfBatch(item)
	p.await(item+" ends in the pause", func() bool {
		return slices.ContainsFunc(p.attemptsAt(item), func(a attempt) bool { return a.result != nil })
	})
	p.must("resume JOB")
}

var waitsForResults = regexp.MustCompile(`^(run|schedule) |^get .*--wait`)

// waitAgain follows the hint after a Ctrl-C, if that hint is a command that waits.
func (p *play) waitAgain(string) {
	if line := p.hint(p.waiter); waitsForResults.MatchString(line) {
		p.waiter = p.start(line)
		p.await("the command follows a job", func() bool { return p.waiter.hasEnded() || strings.Contains(p.waiter.stderr(), " done, ") })
	}
}

// bootPC starts the machine again before its leases expire.
func (p *play) bootPC(string) {
	p.pc.Restart()
	p.awaitReady(p.pc)
}

// replacePC gives the machine up for good, with all its files. A new one joins, and the leases of the old one expire.
// Further actions need a success there, for the reason of finishTaskOnOtherMachine.
func (p *play) replacePC(string) {
	p.joinPC()
	isLastAction := p.actions[len(p.actions)-1].name == "lost-machine"
	if isLastAction {
		return
	}
	onPC := func(a attempt) bool { return a.node == p.pc.Name }
	p.await("the new machine has a task", func() bool { return slices.ContainsFunc(p.blocked(), onPC) })
	p.orderRestOfBatch(filter(p.blocked(), onPC)[0].item)
}
