package fsm

import (
	"testing"

	"lanjobs/task"
)

// newStrictRun returns the first run of a schedule whose stages are strict and have one attempt. The machines a, b and c all work.
func newStrictRun(t *testing.T, stages ...task.StageSpec) awayRun {
	for i := range stages {
		stages[i].Strict = true
		stages[i].Retry.Attempts = 1
	}
	r := newAwayRun(t, Level, stages...)
	r.must(&SetNode{Node: "c", Action: NodeResume})
	return r
}

func (r awayRun) fail(stage, shard int) { r.exit(r.leaseIn(awayJob, stage, shard), 1) }

func (r awayRun) wantState(stage int, want task.StageState) {
	r.t.Helper()
	if got := r.job().Stages[stage].State; got != want {
		r.t.Fatalf("stage %d is %s, want %s", stage, got, want)
	}
}

// The stages of pruningBackup.
const (
	stopStage = iota
	copyStage
	startStage
	pruneStage
	pageStage
)

func pruningBackup() []task.StageSpec {
	stages := []task.StageSpec{stage("stop", 1), stage("copy", 1, "stop"), stage("start", 1, "copy"), stage("prune", 1, "start"), stage("page", 1, "prune")}
	stages[startStage].When = task.WhenAlways
	stages[pageStage].When = task.WhenFailure
	return stages
}

func (r awayRun) failTheCopy() {
	r.finish(stopStage, 0)
	r.fail(copyStage, 0)
	r.finish(startStage, 0)
}

func TestStageBehindACleanupWaitsForARetryOfTheFailedWork(t *testing.T) {
	r := newStrictRun(t, pruningBackup()...)
	r.failTheCopy()
	r.wantState(pruneStage, task.StageSkipped)
	if cause, found := r.job().SkippedBehindCleanup(pruneStage); !found || cause != copyStage {
		t.Errorf("the cause is stage %d, found: %v", cause, found)
	}
	r.finish(pageStage, 0)

	r.must(&RetryJob{RequestID: "cleanup", Job: awayJob, Stage: "start", All: true})
	r.finish(startStage, 0)
	r.wantState(pruneStage, task.StageSkipped)
	r.finish(pageStage, 0)

	r.must(&RetryJob{RequestID: "work", Job: awayJob})
	for i := copyStage; i <= pruneStage; i++ {
		r.finish(i, 0)
	}
	r.wantState(pageStage, task.StageSkipped)
}

func TestStoredStageBehindACleanupStillRuns(t *testing.T) {
	stages := pruningBackup()
	stages[copyStage].Retry.Attempts = 1
	r := newAwayRun(t, Level, stages...)
	r.failTheCopy()
	r.wantState(pruneStage, task.StageOpen)
}

func TestStageBehindACleanupCannotBeRetriedAloneAfterACancel(t *testing.T) {
	r := newStrictRun(t, pruningBackup()[:pageStage]...)
	r.finish(stopStage, 0)
	r.must(&CancelJob{Job: awayJob})
	r.finish(startStage, 0)
	if r.apply(&RetryJob{RequestID: "prune", Job: awayJob, Stage: "prune"})[0].Err == nil {
		t.Error("the retry is accepted, although the copy was cancelled")
	}
}

func tolerantBroadcast(name string) task.StageSpec {
	st := broadcastStage(name)
	st.Success.Count = 1
	return st
}

func TestBroadcastRunsOnlyWhereTheEarlierOnesHaveSucceeded(t *testing.T) {
	start := broadcastStage("start", "save")
	start.When = task.WhenAlways
	r := newStrictRun(t, tolerantBroadcast("save"), start, broadcastStage("clear", "start"))
	r.finish(0, 0, 2)
	r.fail(0, 1)
	r.wantMachines(1, "[a b c]")
	r.finish(1, 0, 1, 2)
	r.wantMachines(2, "[a c]")
	r.finish(2, 0, 1)

	r.must(&RetryJob{RequestID: "again", Job: awayJob})
	r.finish(0, 1)
	r.finish(1, 0, 1, 2)
	r.wantMachines(2, "[a b c]")
}

func TestBroadcastLeavesOutAMachineThatHasJoinedAfterAnEarlierOneBegan(t *testing.T) {
	r := newStrictRun(t, broadcastStage("save"), broadcastStage("clear", "save"))
	r.must(nodeAt("d", 1, Level))
	r.finish(0, 0, 1, 2)
	r.wantMachines(1, "[a b c]")
}

func TestBroadcastRunsWhereAnEarlierOneWasNotMeantToRun(t *testing.T) {
	page := broadcastStage("page", "build")
	page.When = task.WhenFailure
	r := newStrictRun(t, onlyOn("a", broadcastStage("build")), page, broadcastStage("install", "page"))
	r.finish(0, 0)
	r.wantMachines(2, "[a b c]")
}

func TestBroadcastFailsIfNoMachineIsPrepared(t *testing.T) {
	r := newStrictRun(t, tolerantBroadcast("save"), onlyOn("b", broadcastStage("clear", "save")))
	r.finish(0, 0, 2)
	r.fail(0, 1)
	r.wantState(1, task.StageFailed)
	if machines, _ := r.s.FailedBefore(r.job(), 1); len(machines) != 1 || machines[0] != "b" {
		t.Errorf("the machines %v are named, want b", machines)
	}
}
