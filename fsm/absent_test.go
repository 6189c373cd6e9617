package fsm

import (
	"fmt"
	"slices"
	"testing"

	"lanjobs/task"
)

func broadcastStage(name string, needs ...string) task.StageSpec {
	st := stage(name, 0, needs...)
	st.Broadcast = true
	return st
}

func requiring(label, value string) []task.Requirement {
	return []task.Requirement{{Label: label, Op: task.OpEqual, Values: []string{value}}}
}

func onlyOn(machine string, st task.StageSpec) task.StageSpec {
	st.Require = requiring("host", machine)
	return st
}

// awayRun is the first run of a schedule on the machines a, b and c, of which c is drained. The reference model checks each step.
type awayRun struct {
	laterWork
}

const awayJob = "s-100"

func newAwayRun(t *testing.T, level int, stages ...task.StageSpec) awayRun {
	m := newMachine(t, seeded(1))
	m.upgraded = level == Level
	r := awayRun{laterWork{t, m.s, func(cs ...Command) []Result { return m.step(&Entry{Wall: 1, Commands: cs}) }}}
	for _, name := range []string{"a", "b", "c"} {
		register := nodeAt(name, 1, level)
		register.Info.Labels = []task.KV{{Name: "host", Value: name}}
		r.must(register)
	}
	r.must(&SetNode{Node: "c", Action: NodeDrain})
	r.must(scheduled("s", task.OverlapAllow, stages...))
	r.fire(100)
	return r
}

func (r awayRun) job() *Job { return r.s.Jobs.Get(awayJob) }

func (r awayRun) fire(at int64) {
	run := due("s", at)
	run.RequestID = task.RequestID(run.Job)
	r.must(run)
}

func (r awayRun) finish(stage int, shards ...int) {
	for _, k := range shards {
		r.exit(r.leaseIn(awayJob, stage, k), 0)
	}
}

// dropAbsent lets a and b do the first stage, and then makes the next run due.
func (r awayRun) dropAbsent() {
	r.finish(0, 0, 1)
	r.fire(200)
}

func (r awayRun) wantMachines(stage int, want string) {
	r.t.Helper()
	if got := fmt.Sprint(r.job().Stages[stage].Pins); got != want {
		r.t.Fatalf("stage %d runs on %s, want %s", stage, got, want)
	}
}

func TestDroppedMachineSitsOutWhatNeedsTheStage(t *testing.T) {
	r := newAwayRun(t, Level, broadcastStage("save"), broadcastStage("prune", "save"), stage("verify", 1, "prune"), broadcastStage("clear", "verify"))
	r.dropAbsent()
	r.wantMachines(1, "[a b]")
	r.must(&SetNode{Node: "c", Action: NodeResume})
	r.finish(1, 0, 1)
	r.finish(2, 0)
	r.wantMachines(3, "[a b]")
	r.finish(3, 0, 1)
	if r.job().State != task.JobPartial {
		t.Errorf("the run is %s", r.job().State)
	}
}

func TestDroppedMachineGetsLaterStagesBelowLevel12(t *testing.T) {
	r := newAwayRun(t, 11, broadcastStage("save"), broadcastStage("clear", "save"))
	r.dropAbsent()
	r.wantMachines(1, "[a b c]")
}

func TestDroppedMachineGetsTheCleanupButNothingBehindIt(t *testing.T) {
	start := broadcastStage("start", "save")
	start.When = task.WhenAlways
	r := newAwayRun(t, Level, broadcastStage("save"), start, broadcastStage("clear", "start"))
	r.dropAbsent()
	r.wantMachines(1, "[a b c]")
	r.must(&SetNode{Node: "c", Action: NodeResume})
	r.finish(1, 0, 1, 2)
	r.wantMachines(2, "[a b]")
}

func TestDroppedMachineReturnsOnlyWithARetryOfItsOwnShard(t *testing.T) {
	save := broadcastStage("save")
	save.Success.Count = 1
	save.Retry.Attempts = 1
	r := newAwayRun(t, Level, save, broadcastStage("clear", "save"))
	r.finish(0, 0)
	r.exit(r.leaseIn(awayJob, 0, 1), 1)
	r.fire(200)
	r.wantMachines(1, "[a b]") // the failure of b is tolerated
	r.finish(1, 0, 1)
	r.must(&SetNode{Node: "c", Action: NodeResume})

	r.must(&RetryJob{RequestID: "b", Job: awayJob, Stage: "save", Shards: []task.Range{{First: 1, Last: 1}}})
	r.finish(0, 1)
	r.wantMachines(1, "[a b]")
	r.finish(1, 0, 1)

	r.must(&RetryJob{RequestID: "c", Job: awayJob})
	r.finish(0, 2)
	r.wantMachines(1, "[a b c]")
}

func TestDroppedMachineGetsWhatDoesNotNeedTheStage(t *testing.T) {
	r := newAwayRun(t, Level, broadcastStage("save"), onlyOn("a", broadcastStage("build")), broadcastStage("install", "build"))
	r.finish(1, 0)
	r.finish(2, 0, 1)
	r.dropAbsent()
	r.must(&RetryJob{RequestID: "again", Job: awayJob, Stage: "build", All: true})
	r.finish(1, 0)
	r.wantMachines(2, "[a b c]")
}

func TestDroppedMachineHidesNoFailure(t *testing.T) {
	upload := stage("upload", 1, "save")
	upload.Retry.Attempts = 1
	r := newAwayRun(t, Level, broadcastStage("save"), onlyOn("c", broadcastStage("clear", "save")), upload)
	r.dropAbsent()
	r.exit(r.leaseIn(awayJob, 2, 0), 3)
	if j := r.job(); j.State != task.JobFailed || j.CancelReason != "" {
		t.Fatalf("the run is %s: %s", j.State, j.CancelReason)
	}
}

func TestDroppedMachineAloneCancelsTheRunAfterItsOtherWork(t *testing.T) {
	tell := stage("tell", 1, "clear")
	tell.When = task.WhenAlways
	r := newAwayRun(t, Level, broadcastStage("save"), onlyOn("c", broadcastStage("clear", "save")), stage("upload", 1, "save"), stage("next", 1, "clear"), tell)
	r.dropAbsent()
	r.finish(2, 0)
	r.finish(4, 0)
	if j := r.job(); j.State != task.JobCancelled || j.CancelReason != cancelAllAway([]string{"c"}) {
		t.Fatalf("the run is %s: %s", j.State, j.CancelReason)
	}
	r.must(&RetryJob{RequestID: "clear", Job: awayJob, Stage: "clear"})
	r.wantMachines(1, "[]")
}

// absent adds a run whose first broadcast drops a machine. One later broadcast has other machines, and one has none.
func (w laterWork) absent() {
	for _, name := range []string{"desk", "laptop"} {
		register := nodeAt(name, 1, Level)
		register.Info.Labels = []task.KV{{Name: "archive", Value: "yes"}, {Name: "host", Value: name}}
		w.must(&AdmitNode{Node: task.NodeID(name), Name: name}, register)
	}
	save, prune := broadcastStage("save"), broadcastStage("prune", "save")
	save.Require = requiring("archive", "yes")
	prune.Require = save.Require
	first := due("archive", w.s.Wall+1)
	w.must(&SetNode{Node: "laptop", Action: NodeDrain})
	w.must(scheduled("archive", task.OverlapSkip, save, prune, onlyOn("laptop", broadcastStage("clear", "save"))), first)
	w.exit(w.lease(string(first.Job), 0), 0)
	w.must(due("archive", w.s.Wall+2))
	if pins := w.s.Jobs.Get(first.Job).Stages[1].Pins; !slices.Equal(pins, []task.NodeID{"desk"}) {
		w.t.Fatalf("prune runs on %s", pins)
	}
}
