package commands

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
)

// TestLikelyMistakes: likely mistakes, with their exit codes and messages.
func TestLikelyMistakes(t *testing.T) {
	for name, c := range map[string]struct {
		set  func(*fakeMachine)
		line string
		code int
	}{
		"no node": {func(b *fakeMachine) { b.up = false }, "status", 3},
		"peer refuses": {func(b *fakeMachine) {
			b.up, b.joinErr = false, task.NewProblem(task.ErrNoLeader, "cannot reach mini-1:7420 (connection refused). If you have no cluster yet, first type \"lanjobs init\" on mini-1.",
				"Otherwise see whether lanjobs runs there (lanjobs status). A firewall must let in TCP and UDP 7420.")
		}, "join mini-1 --token LJ1-x", 6},
		"member elsewhere": {func(b *fakeMachine) {
			b.api.view.Name = "garage"
			b.api.add(task.Spec{Name: "a"})
			b.api.add(task.Spec{Name: "b"})
		}, "join mini-1 --token LJ1-x", 7},
		"other CA": {func(b *fakeMachine) {
			b.up, b.joinErr = false, task.NewProblem(task.ErrNotAllowed, "mini-1 is not the cluster this token was made for (token: CA 3F9A-7C21…, mini-1: CA 81C0-44D2…).", "Nothing was sent. Create a new token on a member: lanjobs token create")
		}, "join mini-1 --token LJ1-x", 4},
		"old token": {func(b *fakeMachine) {
			b.up, b.joinErr = false, task.NewProblem(task.ErrNotAllowed, "this token ended at 14:02 (tokens last 1h, 1 use). On a member: lanjobs token create", "")
		}, "join mini-1 --token LJ1-x", 4},
		"unknown key": {func(b *fakeMachine) { b.write("video.yaml", "name: v\nrun: x\nretry:\n  atempts: 3\n") }, "submit video.yaml", 2},
		"no machine": {func(b *fakeMachine) {
			b.write("job.yaml", helloFile)
			b.api.note = "no machine can run it now: gpu=true, 0 of 4 (pc-win has gpu=yes)"
		}, "submit job.yaml", 0},
		"same key": {func(b *fakeMachine) {
			b.write("job.yaml", helloFile)
			b.api.refuse = task.NewProblem(task.ErrConflict, `idempotency key "invoices-2026-11" was used 3h ago by j7h2aa with a different file. Other work needs another key.`, "")
		}, "submit job.yaml", 7},
		"no such job":  {func(b *fakeMachine) { j := b.api.add(task.Spec{Name: "transcode"}); j.view.State = task.JobRunning }, "show transcod", 5},
		"no such flag": {nil, "submit --wiat job.yaml", 2},
		"not yours":    {func(b *fakeMachine) { b.denied = true }, "status", 4},
		"other version": {func(b *fakeMachine) {
			b.up, b.joinErr = false, task.NewProblem(task.ErrConflict, `this is lanjobs 1.7, "home" runs 1.4; 1.7 works with 1.6 and 1.7 only. Nothing was changed.`, "Use 1.4 here, or upgrade the cluster one minor version at a time.")
		}, "join mini-1 --token LJ1-x", 7},
	} {
		t.Run(name, func(t *testing.T) {
			b := newFakeMachine(t)
			if c.set != nil {
				c.set(b)
			}
			b.expect(c.code, strings.Fields(c.line)...)
			b.says(name)
		})
	}
}

// TestNoQuorum: a write is retried for 30 s with the same request id. Then the error names the voters that are missing.
func TestNoQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.api.leader = false
		b.write("job.yaml", helloFile)
		start := time.Now()
		b.expect(exit.Unreachable, "submit", "job.yaml")
		b.wants("stderr", b.err.String(), "lanjobs: "+noQuorumText+"\n      "+noQuorumHint+"\n")
		if took := time.Since(start); took < 30*time.Second || took > 35*time.Second {
			t.Errorf("gave up after %s", took)
		}
		ids := map[string]int{}
		for _, r := range b.api.Requests {
			if r.Path == "/v1/jobs" {
				ids[r.ID]++
			}
		}
		if len(ids) != 1 || len(b.api.Requests) < 10 {
			t.Errorf("request ids of the tries: %v", ids)
		}
	})
}

// TestLeaderChange: a write during an election happens exactly once.
func TestLeaderChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.write("job.yaml", helloFile)
		b.expect(exit.Done, "status")
		b.api.outages = 4
		b.expect(exit.Done, "submit", "job.yaml")
		if len(b.api.jobs) != 1 || b.out.String() != "j000001\n" {
			t.Errorf("%d jobs, output %q", len(b.api.jobs), b.out)
		}
	})
}

// TestTimeoutWithoutLeader: if --timeout passes without any answer, the missing leader is the error.
func TestTimeoutWithoutLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.api.leader = false
		b.write("job.yaml", helloFile)
		b.expect(exit.Unreachable, "submit", "job.yaml", "--timeout", "3s")
	})
}

func TestUsageErrors(t *testing.T) {
	b := newFakeMachine(t)
	b.write("job.yaml", helloFile)
	b.write("night.yaml", nightFile)
	for _, line := range []string{
		"submit",
		"logs",
		"logs a b",
		"node label nas",
		"node label nas x",
		"sbmit job.yaml",
		"node drian nas",
		"node",
		"ls -fq",
		"ls -o jsn",
		"ls --timeout 5",
		"ls --timeout",
		"logs j --tail x",
		"ls -l a=b=c",
		"ls --state done",
		"ls --wait",
		"show hello/main/x",
		"show j --why --shards",
		"cancel hello/main",
		"retry j#1",
		"retry j --all --dead",
		"submit --set X=1 job.yaml",
		"submit --key a job.yaml job.yaml",
		"submit missing.yaml",
		"run",
		"run --",
		"run job.yaml -- x",
		"run job.yaml --shards 3",
		"run --each *.mov --shards 3 -- x",
		"run --local --detach -- x",
		"run --shards 0 -- x",
		"run --each nothing* -- x",
		"init --name Home!",
		"init --listen mini-1",
		"init --listen 1.2.3.4:x",
		"join m n",
		"join m --token= ",
		"events --job=",
		"ls --data-dir=",
		"logs j --tail 99999999999999999999",
		"join m --token a --token-file b",
		"join http://m --token a",
		"join m --token a --label x",
		"token create --uses 0",
		"approve K7QF-2M9X",
		"approve --role leader",
		"alerts akc",
		"schedule",
		"schedule sohw x",
		"schedule show",
		"schedule show x --next 101",
		"queue set",
		"queue set video --max -1",
		"queue set video --max two",
		"queue set video --balance modulus",
		"pause hello/main",
		"init --cluster garage",
		"priority hello",
		"priority hello high",
		"priority hello 101",
		"ls --dead --state failed",
		"ls --label a=b=c",
		"ls --limit 0",
		"show hello --dead --why",
		"submit night.yaml --wait",
		"completion tcsh",
		"help nonsense",
		"task info",
		"serve --log-format xml --data-dir /nonexistent",
		"serve --slots 5000",
		"cancel hello hello",
		"node drain",
		"node drain nas --self",
	} {
		t.Run(line, func(t *testing.T) {
			b.t, b.api.jobs = t, nil
			b.api.add(task.Spec{Name: "hello"})
			b.expect(exit.BadUsage, strings.Fields(line)...)
			b.says()
			if b.out.String() != "" {
				t.Errorf("standard output of a usage fault: %q", b.out)
			}
		})
	}
}
