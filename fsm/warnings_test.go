package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

// warnings adds a job whose preparation's machine has restarted, and whose cleanup has left a program.
func (w laterWork) warnings() {
	stages := backupStages("stop")
	stages[0].LeaveRunning = true
	w.must(submit("jwarned", stages...))
	prepared := w.leaseIn("jwarned", 0, 0)
	w.must(leaving(prepared, ""))
	n := w.s.Nodes.Get(prepared.Node)
	boot := &RegisterNode{Info: n.Info, Incarnation: n.Incarnation + 1, Rebooted: true}
	for _, l := range w.s.Leases.Of(prepared.Node) {
		boot.Held = append(boot.Held, l.Fence)
	}
	w.must(boot)
	for stage := 1; stage < len(stages); stage++ {
		w.must(leaving(w.leaseIn("jwarned", stage, 0), "wiki"))
	}
}

// leaving returns the report of a success after which some programs were killed.
func leaving(l *Lease, killed string) *Report {
	r := task.Report{Job: l.Ref.Job, Stage: l.Ref.Stage, Shard: l.Ref.Shard, Fence: l.Fence, Outcome: task.Outcome{End: task.EndExited}, Killed: killed}
	return &Report{Node: l.Node, Ended: []task.Report{r}}
}

func (l *ledger) wantWarnings(job task.JobID, want ...Warning) {
	l.t.Helper()
	if got := l.s.Jobs.Get(job).Warnings; !slices.Equal(got, want) {
		l.t.Errorf("job %s has the warnings %+v, want %+v", job, got, want)
	}
}

// succeed runs the only shard of a stage on node a.
func (l *ledger) succeed(job string, stage int, killed string) {
	l.t.Helper()
	l.ok(0, leaving(l.s.Leases.Get(l.one(job, stage, 0)), killed))
}

func TestKilledProgramsWarnInCleanupsAndScheduledRuns(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j", backupStages("stop")...), scheduled("s", task.OverlapSkip, stage("main", 1)))
	for stage := range 4 {
		l.succeed("j", stage, "wiki")
	}
	l.wantWarnings("j", Warning{Kind: WarnKilled, Stage: 3, Node: "a", Programs: "wiki"})
	l.ok(0, &RetryJob{Job: "j", All: true})
	l.wantWarnings("j")

	l.ok(0, due("s", 60_000))
	l.succeed("s-60000", 0, "bot")
	l.wantWarnings("s-60000", Warning{Kind: WarnKilled, Node: "a", Programs: "bot"})
}

func TestProgramsKilledAfterAnAcceptedSuccessWarn(t *testing.T) {
	l := newLedger(t)
	st := stage("main", 1)
	st.LeaveRunning = true
	l.ok(0, nodeAt("a", 1, Level), submit("j", st))
	lease := *l.s.Leases.Get(l.one("j", 0, 0))
	l.ok(0, leaving(&lease, ""))
	l.wantWarnings("j")
	lost := leaving(&lease, "wiki")
	lost.Ended[0].Outcome.End = task.EndLeaseLost
	l.ok(0, lost)
	l.wantWarnings("j", Warning{Kind: WarnKilled, Node: "a", Programs: "wiki"})
}

func TestRebootWarnsOnlyBetweenAPreparationAndItsCleanup(t *testing.T) {
	for _, c := range []struct {
		name     string
		undoes   []string
		finished int // stages
		node     string
		rebooted bool
		warns    bool
	}{
		{"during the copy", []string{"stop"}, 1, "a", true, true},
		{"during the check", []string{"stop"}, 2, "a", true, true},
		{"before the preparation", []string{"stop"}, 0, "a", true, false},
		{"after the work", []string{"stop"}, 3, "a", true, false},
		{"after the job", []string{"stop"}, 4, "a", true, false},
		{"of another machine", []string{"stop"}, 1, "b", true, false},
		{"of the node alone", []string{"stop"}, 1, "a", false, false},
		{"without undoes", nil, 1, "a", true, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLedger(t)
			l.ok(0, nodeAt("a", 1, Level), nodeAt("b", 1, Level), submit("j", backupStages(c.undoes...)...))
			for stage := range c.finished {
				l.succeed("j", stage, "")
			}
			boot := nodeAt(c.node, 2, Level)
			boot.Rebooted = c.rebooted
			l.ok(0, boot)
			if c.warns {
				l.wantWarnings("j", Warning{Kind: WarnRebooted, Node: "a"})
			} else {
				l.wantWarnings("j")
			}
		})
	}
}

// warning returns the report of an attempt with warnings.
func warning(l *Lease, exit int, warnings ...task.Warning) *Report {
	r := leaving(l, "")
	r.Ended[0].Outcome.ExitCode = exit
	r.Ended[0].Warnings = warnings
	return r
}

// reportedWarnings adds a job whose task has reported a warning.
func (w laterWork) reportedWarnings() {
	w.must(submit("jreportedwarning", stage("main", 1)))
	w.must(warning(w.lease("jreportedwarning", 0), 0, task.Warning{Kind: "any-kind", Name: "out/a.txt"}))
}

// survivors adds a job with a warning about survivors that has replaced another, and a job that has a mount point.
func (w laterWork) survivors() {
	inShare := stage("main", 2)
	inShare.Workdir = "/mnt/nas/project"
	inShare.WorkdirMounts = []task.WorkdirMount{{Machine: "nas", Point: "/mnt/nas"}}
	w.must(submit("jsurvivors", inShare))
	w.must(warning(w.lease("jsurvivors", 0), 0, task.Warning{Kind: task.Survivors, Name: "sh (pid 6), rsync (pid 7)"}))
	w.must(warning(w.lease("jsurvivors", 1), 0, task.Warning{Kind: task.Survivors, Name: "rsync (pid 7)"}))
}

func TestJobKeepsTheLatestSurvivorsOfEachMachine(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), nodeAt("b", 1, Level), submit("j", stage("main", 4)))
	report := func(node task.NodeID, shard int, programs string) {
		granted := l.ok(0, &Grant{Node: node, Incarnation: 1, Job: "j", Shards: []int{shard}})
		l.ok(0, warning(l.s.Leases.Get(granted[0].Fences[0]), 0, task.Warning{Kind: task.Survivors, Name: programs}))
	}
	on := func(node task.NodeID, programs string) Warning {
		return Warning{Kind: WarnReported, Node: node, Reported: task.Survivors, Name: programs}
	}
	report("a", 0, "first")
	report("b", 1, "other")
	report("a", 2, "first, second")
	l.wantWarnings("j", on("b", "other"), on("a", "first, second"))
	report("a", 3, "")
	l.wantWarnings("j", on("b", "other"))
}

// A replica of the release before keeps the first warning of each kind, and all replicas must agree.
func TestSurvivorsAreAnOrdinaryWarningBelowTheirLevel(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, task.NamedSurvivors.Level-1), submit("j", stage("main", 2)))
	l.ok(0, warning(l.s.Leases.Get(l.one("j", 0, 0)), 0, task.Warning{Kind: task.Survivors, Name: "first"}))
	l.ok(0, warning(l.s.Leases.Get(l.one("j", 0, 1)), 0, task.Warning{Kind: task.Survivors}))
	l.wantWarnings("j", Warning{Kind: WarnReported, Node: "a", Reported: task.Survivors, Name: "first"})
}

func TestStageKeepsTheFirstReportedWarningOfEachKind(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j", stage("main", 2)))
	l.ok(0, warning(l.s.Leases.Get(l.one("j", 0, 0)), 1, task.Warning{Kind: "one", Name: "first"}))
	l.ok(0, warning(l.s.Leases.Get(l.one("j", 0, 1)), 0, task.Warning{Kind: "one", Name: "second"}, task.Warning{Kind: "doubt"}))
	l.wantWarnings("j",
		Warning{Kind: WarnReported, Node: "a", Reported: "one", Name: "first"},
		Warning{Kind: WarnReported, Node: "a", Reported: "doubt"})
	if level := l.s.NeededLevel(); level != task.ReportedWarnings.Level {
		t.Errorf("the state needs level %d", level)
	}
}

func TestReportedWarningsAreBounded(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j", stage("main", 1)))
	var many []task.Warning
	for i := range 2 * maxReportedKinds {
		long := fmt.Sprint(i, strings.Repeat("x", 1000))
		many = append(many, task.Warning{Kind: task.WarningKind(long), Name: long})
	}
	l.ok(0, warning(l.s.Leases.Get(l.one("j", 0, 0)), 0, many...))
	kept := l.s.Jobs.Get("j").Warnings
	if len(kept) != maxReportedKinds || len(kept[0].Name) > maxReportedName || len(kept[0].Reported) > maxKindLength {
		t.Errorf("the job keeps %d warnings, such as %+v", len(kept), kept[0])
	}
}

// dropping returns the report of an attempt that has made something in vain.
func dropping(l *Lease, exit int, d task.Dropped) *Report {
	r := leaving(l, "")
	r.Ended[0].Outcome.ExitCode = exit
	r.Ended[0].Dropped = d
	return r
}

// dropped adds a job whose task has dropped a file and a value.
func (w laterWork) dropped() {
	w.must(submit("jdropped", stage("main", 1)))
	w.must(dropping(w.lease("jdropped", 0), 0, task.Dropped{File: "backups/docs.tgz", Output: "clip"}))
}

// containerLosses adds a job whose task has left files in its container.
func (w laterWork) containerLosses() {
	w.must(submit("jcontained", stage("main", 1)))
	w.must(dropping(w.lease("jcontained", 0), 0, task.Dropped{Unmounted: "/home/anna/backup.tar", Rescued: "/scans/.lanjobs-replaced/undated/a"}))
}

func TestRescuedOriginalWarnsAlsoAfterAFailure(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j", stage("main", 2)))
	l.ok(0, dropping(l.s.Leases.Get(l.one("j", 0, 0)), 1, task.Dropped{Unmounted: "/half", Rescued: "/kept"}))
	l.ok(0, dropping(l.s.Leases.Get(l.one("j", 0, 1)), 0, task.Dropped{Unmounted: "/whole"}))
	l.wantWarnings("j", Warning{Kind: WarnRescued, Node: "a", Name: "/kept"}, Warning{Kind: WarnUnmounted, Node: "a", Name: "/whole"})
	if level := l.s.NeededLevel(); level != task.ContainerLosses.Level {
		t.Errorf("the state needs level %d", level)
	}
}

func TestFirstSuccessThatDropsAFileWarns(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j", stage("main", 4)))
	end := func(shard, exit int, file string) {
		l.ok(0, dropping(l.s.Leases.Get(l.one("j", 0, shard)), exit, task.Dropped{File: file}))
	}
	end(0, 0, "")
	end(1, 1, "failed.tgz")
	l.wantWarnings("j")
	end(2, 0, "first.tgz")
	end(3, 0, "second.tgz")
	l.wantWarnings("j", Warning{Kind: WarnDroppedFile, Node: "a", Name: "first.tgz"})
	if level := l.s.NeededLevel(); level != task.DroppedResults.Level {
		t.Errorf("the state needs level %d", level)
	}
}

func TestFileOfAShardWithOutputsWarnsOnlyIfOneNamesIt(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j", stage("main", 2)))
	end := func(shard int, value, file string) {
		lease := l.s.Leases.Get(l.one("j", 0, shard))
		l.ok(0, &PutOutput{Ref: lease.Ref, Fence: lease.Fence, Output: task.KV{Name: "n", Value: value}}, dropping(lease, 0, task.Dropped{File: file}))
	}
	end(0, "12", "list")
	end(1, "./backups", "backups/docs.tgz")
	l.wantWarnings("j", Warning{Kind: WarnDroppedFile, Node: "a", Name: "backups/docs.tgz"})
}

// ending returns the report that the attempt with a fence has ended with an outcome.
func (l *ledger) ending(fence task.Fence, o task.Outcome, changed ...int64) *Report {
	lease := l.s.Leases.Get(fence)
	r := task.Report{Job: lease.Ref.Job, Stage: lease.Ref.Stage, Shard: lease.Ref.Shard, Fence: fence, Outcome: o, Changed: changed}
	return &Report{Node: lease.Node, Ended: []task.Report{r}}
}

// wantRepeats compares the warnings of job j1 with a text such as "started-over [{1 2}]".
func (l *ledger) wantRepeats(want ...string) {
	l.t.Helper()
	got := task.Map(l.s.Jobs.Get("j1").Warnings, func(w Warning) string { return fmt.Sprint(w.Kind, " ", w.Work.Ranges) })
	if !slices.Equal(got, want) {
		l.t.Errorf("warnings %q, want %q", got, want)
	}
	level := task.RepeatedWork.Level
	if l.s.Jobs.Get("j1").storesFailedBatches() {
		level = namingFailedBatches.Level
	}
	if len(got) > 0 && l.s.NeededLevel() != level {
		l.t.Errorf("the state needs level %d", l.s.NeededLevel())
	}
}

func inWorkdir(st task.StageSpec) task.StageSpec {
	st.Workdir, st.Results = "/music", nil
	return st
}

var (
	yielded     = task.Outcome{End: task.EndDrained, RunMillis: 500}
	exitedWith1 = task.Outcome{End: task.EndExited, ExitCode: 1, RunMillis: 500}
)

func TestWhichSecondAttemptsInAWorkdirWarn(t *testing.T) {
	startedOver, ranAgain := []string{"started-over [{1 2}]"}, []string{"ran-again [{1 2}]"}
	for name, c := range map[string]struct {
		first task.Outcome
		want  []string
	}{
		"yield":             {yielded, startedOver},
		"move":              {task.Outcome{End: task.EndMoved, RunMillis: 1}, startedOver},
		"shutdown":          {task.Outcome{End: task.EndShutdown, RunMillis: 1}, startedOver},
		"lost lease":        {task.Outcome{End: task.EndLeaseLost}, startedOver},
		"dead guard":        {task.Outcome{End: task.EndGuardDied}, startedOver},
		"machine's memory":  {task.Outcome{End: task.EndOutOfMemory, RunMillis: 1, Lacks: task.Need{Kind: task.NeedMemory}}, startedOver},
		"failure":           {exitedWith1, ranAgain},
		"timeout":           {task.Outcome{End: task.EndTimeout, RunMillis: 1}, ranAgain},
		"no slot":           {task.NoSlot(), nil},
		"could not start":   {task.Outcome{End: task.EndStartFailed}, nil},
		"missing program":   {task.Outcome{End: task.EndExited, ExitCode: 127, Lacks: task.Need{Kind: task.NeedProgram}}, nil},
		"put off":           {task.Outcome{End: task.EndDeferred, RunMillis: 1}, nil},
		"put off by a code": {task.Outcome{End: task.EndExited, ExitCode: task.TempFail, RunMillis: 1}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger(t)
			l.ok(0, newest("a"), submit("j1", inWorkdir(stage("main", 2))))
			l.ok(0, l.ending(l.one("j1", 0, 1), c.first))
			l.wantRepeats()
			for l.s.Jobs.Get("j1").NextReady(0, 1) < 0 {
				l.ok(MaxElapsed)
			}
			l.ok(0, exit("j1", 0, 1, l.one("j1", 0, 1), 0))
			l.wantRepeats(c.want...)
		})
	}
}

func TestACrashWarnsOnlyOfWorkThatStartsOverInAWorkdir(t *testing.T) {
	for name, c := range map[string]struct {
		stage      task.StageSpec
		level      int
		checkpoint bool
		want       []string
	}{
		"workdir":        {inWorkdir(stage("main", 1)), Level, false, []string{"started-over [{0 1}]"}},
		"checkpoint":     {inWorkdir(stage("main", 1)), Level, true, nil},
		"private folder": {stage("main", 1), Level, false, nil},
		"older machine":  {inWorkdir(stage("main", 1)), task.RepeatedWork.Level - 1, false, nil},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger(t)
			l.ok(0, nodeAt("a", 1, c.level), submit("j1", c.stage))
			fence := l.one("j1", 0, 0)
			if c.checkpoint {
				l.ok(0, &Checkpoint{Ref: task.ShardRef{Job: "j1"}, Fence: fence, Seq: 1})
			}
			again := grant("j1", 0, 0)
			again.Incarnation = 2
			l.ok(0, nodeAt("a", 2, c.level), again)
			l.wantRepeats(c.want...)
		})
	}
}

func TestOnlyTheInterruptedItemsOfABatchStartOver(t *testing.T) {
	l, fence := startBatch(t, inWorkdir(batchStage(9, 9)), 2)
	l.ok(0, l.ending(fence, yielded))
	fence = l.one("j1", 0, 0)
	for at := int64(2); at <= 5; at++ {
		l.ok(0, next(0, 0, fence, at))
	}
	l.ok(0, l.ending(fence, yielded))
	l.one("j1", 0, 0)
	l.wantRepeats("started-over [{2 3} {5 6}]")

	l = submitArguments(t, Level, 8, 4, func(st *task.StageSpec) { *st = inWorkdir(*st) })
	l.ok(0, l.ending(l.one("j1", 0, 1), yielded))
	l.one("j1", 0, 1)
	l.wantRepeats("started-over [{4 8}]")
}

func TestHalvingInAWorkdirWarns(t *testing.T) {
	l := submitArguments(t, Level, 8, 4, func(st *task.StageSpec) { *st = inWorkdir(*st) })
	l.runBatches(func(item int64) bool { return item == 6 })
	l.wantRepeats("ran-again [{4 8}]")
}

func TestPositionsAreMergedAndBounded(t *testing.T) {
	p := &Positions{}
	for _, start := range []int64{6, 0, 2, 4, 3, 3} {
		p = p.with(task.ShardRange{Start: start, End: start + 1})
	}
	if got := fmt.Sprint(*p); got != "{[{0 1} {2 5} {6 7}] false}" {
		t.Errorf("merged to %s", got)
	}
	for n := range int64(maxPositionRanges) {
		p = p.with(task.ShardRange{Start: 10 + 2*n, End: 11 + 2*n})
	}
	if len(p.Ranges) != maxPositionRanges || !p.IsCut {
		t.Errorf("%d ranges, cut: %t", len(p.Ranges), p.IsCut)
	}
}

// repeats adds work that starts over in a workdir, and a failed batch that has changed two of its files.
func (w laterWork) repeats() {
	w.must(submit("jstartedover", inWorkdir(stage("main", 1))))
	w.end(w.lease("jstartedover", 0), yielded)
	w.lease("jstartedover", 0)
	batch := inWorkdir(batchStage(5, 5))
	batch.Run, batch.Command, batch.Retry.Attempts = "", []string{"work", "${LANJOBS_ITEMS}"}, 1
	w.must(submit("jchanged", batch))
	l := w.lease("jchanged", 0)
	w.must(&Report{Node: l.Node, Ended: []task.Report{{Job: l.Ref.Job, Fence: l.Fence, Outcome: exitedWith1, Changed: []int64{1, 3}}}})
}

// reserving returns a stage with resources.memory.
func reserving(memoryMB, shards int) task.StageSpec {
	st := stage("main", shards)
	st.Resources.MemoryMB = memoryMB
	return st
}

// overruns adds a task that has used six times its memory.
func (w laterWork) overruns() {
	w.must(submit("joverrun", reserving(5, 1)))
	w.must(measured(exitOf(w.lease("joverrun", 0), 0), someUsage))
}

func TestAStageNamesItsLargestOverrun(t *testing.T) {
	for name, c := range map[string]struct {
		level, limitMB int
		peaks          []int
		want           Overrun
	}{
		"the largest":     {Level, 20, []int{50, 120, 60}, Overrun{Shard: 1, PeakMB: 120, LimitMB: 20}},
		"just twice":      {Level, 20, []int{40}, Overrun{}},
		"no stated limit": {Level, 0, []int{9000}, Overrun{}},
		"an older member": {namingOverruns.Level - 1, 20, []int{120}, Overrun{}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger(t)
			node := newest("a")
			node.Info.Level = c.level
			l.ok(0, node, submit("j1", reserving(c.limitMB, len(c.peaks))))
			for k, peak := range c.peaks {
				l.ok(1, measured(exit("j1", 0, k, l.one("j1", 0, k), 0), task.Usage{Run: 5, PeakMB: peak}))
			}
			got, found := reread(t, l.s).Jobs.Get("j1").Stages[0].Overrun()
			if got != c.want || found != (c.want != Overrun{}) {
				t.Errorf("got %+v, %t", got, found)
			}
			if needsLevel := l.s.NeededLevel() >= namingOverruns.Level; needsLevel != found {
				t.Errorf("the state needs level %d", l.s.NeededLevel())
			}
		})
	}
}
