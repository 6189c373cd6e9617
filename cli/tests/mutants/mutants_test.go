//go:build mutants

package mutants

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/repo"
)

// mutants each break one rule by inserting statements at the start of a function. A test of that rule must then fail.
var mutants = []struct{ law, dir, function, statements string }{
	{"one holder per shard", "task", "LeaseTerms.HolderDeadlines", "end := sent.Add(2 * ttl.Duration()); return Deadlines{Term: end, Kill: end, End: end}"},
	{"one holder per shard", "fsm", "Leases.Get", "for _, l := range ls.byFence { return l }"},
	{"the holder stops first", "node/worker", "lease.extend", "sent = sent.Add(ttl.Duration())"},
	{"no task outlives its lease", "task/runner/guard", "attempt.due", "return 0, \"\""},
	{"a task's end harms no other", "task/runner/guard", "rivals.mayOwn", "return \"\""},
	{"a task's end harms no other", "task/runner/process", "IsSharedAgent", "return false"},
	{"a task's end harms no other", "task/runner/process", "pipeUseOf", "return pipeUse{}"},
	{"succeeded means finished", "task/runner/process", "MayNoticeTerm", "return false"},
	{"succeeded means finished", "task/runner", "Runner.isItemCut", "return false"},
	{"succeeded means finished", "fsm", "shardEdit.stopsItself", "return false"},
	{"deadlines before everything", "node/worker", "renewer.enforce", "time.Sleep(3 * time.Second)"},
	{"a renewal beats an expiry", "fsm", "Expire.apply", "for _, t := range c.Fences { if l := s.Leases.Get(t); l != nil { l.Due = 0 } }"},
	{"renewals go first", "node/leader", "queue.add", "if _, renews := r.cmd.(*fsm.Renew); renews { q.others = append(q.others, r); return true }"},
	{"nothing expires without a fault", "task", "RenewRetry", "return ttl"},
	{"a new start frees what was lost", "fsm", "RegisterNode.apply", "for _, l := range s.Leases.Of(c.Info.ID) { c.Held = append(c.Held, l.Fence) }"},
	{"removal frees nothing early", "fsm", "SetNode.apply", "for _, l := range slices.Clone(s.Leases.Of(c.Node)) { s.editLeased(l).endAttempt(task.Outcome{End: task.EndLeaseExpired}, nil) }"},
	{"fences only grow", "fsm", "Cluster.newFence", "c.Fence = 0"},
	{"an old fence changes nothing", "fsm", "State.holder", "if j := s.Jobs.Get(ref.Job); j != nil && j.Shard(ref.Stage, ref.Shard) != nil { fence = j.Shard(ref.Stage, ref.Shard).Fence }"},
	{"sleep counts", "task", "Deadlines.Later", "return d"},
	{"schedules follow the median", "node/leader/wallclock", "Median", "return own, true"},
	{"repeating is harmless", "fsm", "acts.find", "return act{}, false"},
	{"who has lost its log does not vote", "node/raft/raftstore", "Stores.checkMark", "return nil"},
	{"histories do not mix", "transport", "callServer.checkGeneration", "return nil"},
	{"unknown entries stop a node", "fsm", "DecodeEntry", "return &Entry{}, nil"},
	{"done stays done", "fsm", "shardEdit.succeed", "e.move(task.ShardPending); return"},
	{"needs come first", "fsm", "stageEdit.mustWait", "return e.j.hasUnfinishedNeed(e.i)"},
	{"cleanup is not dropped", "fsm", "Job.hasUnstartedCleanup", "return false"},
	{"work is prepared", "fsm", "addPreparations", "return false"},
	{"a retry keeps its word", "fsm", "RetryJob.Preview", "return nil, nil"},
	{"a retry keeps its word", "fsm", "findUnchanged", "return nil"},
	{"a retry keeps its word", "fsm", "Job.inputsOf", "return items"},
	{"lost machines are no failures", "fsm", "shardEdit.fail", "verdict = task.VerdictRetry"},
	{"waiting for a slot costs nothing", "task", "SlotQueue.Overdue", "return nil"},
	{"waiting for a slot costs nothing", "fsm", "GiveBack.apply", "for _, f := range c.Fences { if l := s.Leases.Get(f); l != nil { s.editLeased(l).endAttempt(task.NoSlot(), nil) } }"},
	{"dangerous shards stop", "fsm", "shardEdit.countNodeDown", "return false"},
	{"one run per planned time", "fsm", "Schedules.undecided", "i, _ := ss.find(name); return i, nil"},
	{"one run per success", "fsm", "Schedules.noteEnd", "if j.State.Successful() { ss.successes = append(ss.successes, success{j.Spec.Name, j.ID, 0}) }"},
	{"one run per success", "fsm", "Schedules.index", "ss.runs, ss.followers = map[string][]int{}, map[string][]string{}; return"},
	{"queue limits always hold", "fsm", "Queue.Room", "return math.MaxInt"},
	{"queue limits always hold", "fsm", "State.roomOn", "return true"},
	{"no GPU is booked beyond its size", "fsm", "Card.Takes", "return c.IsLargeEnough(s)"},
	{"no GPU is booked beyond its size", "fsm", "MayOverlap", "return SameCard(a, b)"},
	{"whole GPUs do not starve", "node/leader/plan", "placer.keepRoom", "return"},
	{"every number once", "fsm", "shardEdit.divide", "give.End++"},
	{"a slow link is slow, not fatal", "transport/raftnet", "peer.excused", "return false"},
	{"a member talks to a few", "transport/discovery", "Gossip.Contacts", "return slices.DeleteFunc(g.Book.IDs(), func(id task.NodeID) bool { return id == g.Self })"},
	{"overload ends by itself", "transport", "turns.take", "limit = 1 << 20"},
	{"overload ends by itself", "transport", "throttle.pauseBefore", "return 0"},
	{"overload ends by itself", "transport", "Client.noteAsked", "return"},
	{"a slow machine keeps its connections", "transport", "noteDelay", "return"},
	{"a lagging voter does not count", "node/api/view", "voterState.spare", "return e.answering - e.needed()"},
	{"who goes away hands over", "node/raft/voters", "Manager.Registered", "return"},
	{"only a woken machine is put to sleep", "node/machine/wake/hardware", "Machine.begin", "w.by = byAlarm"},
	{"a sleeper that can call is left alone", "transport/sleepers", "Table.obstacle", "return nil"},
	{"a dark wake is no waking", "node/machine/sleepwatch", "Watch.ask", "return fullyAwake"},
	{"finding each other comes first", "transport/sleepers", "Table.stopWaiting", "return"},
	{"finding each other comes first", "transport/sleepers", "Table.willCall", "return true"},
	{"the ledger is bounded", "fsm", "State.exceeds", "return nil"},
	{"the log is bounded", "node/raft/consensus", "boundedLog.trimIsDue", "return false"},
	{"a slow machine delays no known work", "node/leader/plan", "finish.isOutrunBy", "return false"},
	{"no shard starves for an estimate", "node/leader/plan", "placer.startsAnyway", "return false"},
	{"a machine's failure uses no attempt", "node/leader/plan", "View.othersMayTry", "return false"},
	{"a machine's failure uses no attempt", "node/leader/plan", "View.noteOverload", "return"},
	{"a broken machine is held back", "node/leader/plan", "standing.probation", "return probation{}"},
	{"a task moves once", "fsm", "Job.MayStopToMove", "return true"},
	{"large jobs do not starve", "node/leader/plan", "member.delays", "return nil"},
	{"an expired token stays expired", "node/leader", "uptimeDue", "return 0, false"},
	{"each item counts once", "fsm", "shardEdit.keepFinished", "return"},
	{"each item counts once", "fsm", "shardEdit.isolate", "return"},
	{"each item counts once", "fsm", "shardEdit.printsAgain", "return false"},
	{"output is safe before it counts", "node/worker", "logCopier.copyShort", "return"},
	{"output is whole or named", "transport/stream", "pager.take", "for s := range pieces { pieces[s].Cut = false; if pieces[s].Err != nil { pieces[s] = Piece{Done: true} } }"},
	{"output is whole or named", "transport/stream", "pager.inListOrder", "return false"},
	{"keys that succeeded are skipped", "fsm", "Keys.find", "return \"\""},
	{"one message per problem", "fsm", "State.Notification", "m = new(*m); m.Number += s.Cluster.Term"},
	{"a schedule succeeds or says so", "node/monitor/alerts", "scan.isNextDue", "return false"},
	{"a schedule succeeds or says so", "node/monitor/alerts", "scheduleHealth.wasCutShort", "return false"},
	{"resolved means ended", "node/monitor/alerts", "scan.keep", "return"},
	{"one schedule cannot stop another", "node/leader/plan", "member.hasItsShare", "return false"},
	{"a healthy house is quiet", "node/monitor/alerts", "scan.isOffDuty", "return false"},
	{"a healthy house is quiet", "node/monitor/alerts", "scan.progressOf", "return 0"},
	{"a broken cleanup alerts", "fsm", "Job.BrokenCleanup", "return 0, false"},
	{"reasons come from the plan", "node/leader/plan", "placer.judgeShard", "return \"\""},
	{"a name means a whole file", "node/files/filestore", "Part.Finish", "return p.grow()"},
	{"no command destroys what it cannot make again", "cli/files/syncer", "owners.canMakeAgain", "return true"},
	{"no command destroys what it cannot make again", "cli/files/syncer", "entry.forgetContent", "return"},
	{"a line expires only its own files", "cli/files/syncer", "Replaced.ownTest", "return func(replaced.File) bool { return true }"},
	{"moving changes nothing", "cli/files/syncer", "mover.followMoves", "return pending"},
	{"moving changes nothing", "cli/files/syncer", "mounts.missing", "return \"\""},
	{"up to date means whole", "cli/files/syncer", "sealOf", "return 1"},
	{"one more run equals a fresh run", "cli/files/syncer", "scanner.isAsSent", "return true"},
	{"two copies of a result", "node/files/transfer", "copier.askToKeep", "return nil"},
	{"needed files stay", "node/files/filestore", "Store.dropNeeded", "sure = false"},
	{"needed files stay", "node/files/filestore", "Store.remove", "allowed = func(*entry) bool { return true }"},
	{"needed files stay", "fsm", "State.EachNeeded", "return"},
}

// testFailure matches the output of a test that has failed or crashed, but not of one that the system has killed.
var testFailure = regexp.MustCompile(`(?m)^(--- FAIL|panic|fatal error): `)

// TestMutantsAreCaught changes nothing in the tree: the go command reads the broken file through an overlay.
func TestMutantsAreCaught(t *testing.T) {
	t.Setenv("RAPID_NOFAILFILE", "true") // or each failure of a property test leaves a file in testdata
	all := repo.Laws(t)
	controls := controlRuns{}
	for _, m := range mutants {
		t.Run(m.law+"/"+m.function, func(t *testing.T) {
			i := slices.IndexFunc(all, func(l repo.Law) bool { return l.Name == m.law })
			if i < 0 {
				t.Fatalf("%s has no law %q", repo.LawsFile, m.law)
			}
			overlay := repo.BreakFunction(t, repo.Root+"/"+m.dir, m.function, m.statements)
			for _, test := range all[i].Tests {
				run := play(test, "-overlay", overlay)
				switch {
				case run.err == nil:
					continue
				case strings.Contains(run.output, "[build failed]"), strings.Contains(run.output, "[setup failed]"):
					t.Fatalf("the mutant does not compile:\n%s", run.output)
				case strings.Contains(run.output, "panic: test timed out"):
					t.Fatalf("the mutant makes %s hang, which does not show that the test checks the law", test.Name)
				case !testFailure.MatchString(run.output):
					t.Fatalf("%s has ended without a result: %v\n%s", test.Name, run.err, run.output)
				}
				controls.mustPass(t, test)
				return // the test has caught the mutant
			}
			t.Errorf("%v pass although %s is broken", all[i].Tests, m.function)
		})
	}
}

// testRun is the result of go test.
type testRun struct {
	output string
	err    error
}

func play(test repo.LawTest, flags ...string) testRun {
	args := slices.Concat([]string{"test", "-vet=off", "-count=1", "-timeout=5m"}, flags, []string{"-run", "^" + test.Name + "$", test.Dir})
	out, err := exec.Command("go", args...).CombinedOutput()
	return testRun{string(out), err}
}

// controlRuns has the results of tests on the unchanged code. Each test runs once, however many mutants it catches.
type controlRuns map[repo.LawTest]testRun

func (c controlRuns) mustPass(t *testing.T, test repo.LawTest) {
	t.Helper()
	run, hasRun := c[test]
	if !hasRun {
		t.Logf("control run of %s", test.Name)
		run = play(test)
		c[test] = run
	}
	if run.err != nil {
		t.Fatalf("%s fails without the mutant too:\n%s", test.Name, run.output)
	}
}
