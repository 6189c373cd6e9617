package view

import (
	"encoding/json"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/speed"
	"lanjobs/task/spec/jobfile"
)

func TestSpeedsAndSharesAreRelative(t *testing.T) {
	v := &View{State: fsm.New()}
	for i, id := range []task.NodeID{"nas", "pc"} {
		info := task.NodeInfo{ID: id, Name: string(id), Slots: 4, Level: fsm.Level}
		v.ApplyEntry(uint64(i+1), &fsm.Entry{Commands: []fsm.Command{&fsm.RegisterNode{Info: info, Incarnation: 1}}})
		v.Speeds = v.Speeds.With(v.Speeds.LearnProbes(speed.Machine{Node: id, Probe: task.Probe{Core: 100 << i, MilliCPU: 2000 << i}}))
	}
	if got := v.speedOf(v.Nodes.Get("nas")).Brief(); got != "50%/25%" {
		t.Errorf("speed of nas: %s", got)
	}
	j := &fsm.Job{Stages: make([]fsm.Stage, 2)}
	j.Stages[0].Shares = []fsm.Share{{Node: "nas", Succeeded: 1}, {Node: "pc", Succeeded: 2, CPU: task.Second, PeakMB: 9}}
	j.Stages[1].Shares = []fsm.Share{{Node: "pc", Succeeded: 1, CPU: task.Second, PeakMB: 5}}
	want := apitype.ShareView{Node: "pc", NodeName: "pc", Done: 3, Share: 0.75, CPUSeconds: 2, PeakMB: 9}
	if got := v.sharesOf(j, 4); len(got) != 2 || got[0] != want {
		t.Errorf("shares: %+v", got)
	}
	if got := v.sharesOf(j, 2); got[0].Share != 0.75 || got[1].Share != 0.25 {
		t.Errorf("shares after two tasks have run again: %+v", got)
	}
}

// disturbance is what happens to a job of two tasks, which run on pc one after the other for 10 seconds each.
type disturbance struct {
	beforeStart, between, leaderless task.Millis
	isInterrupted                    bool
}

func finishedJob(t *testing.T, d disturbance) (*View, *fsm.Job) {
	v := &View{State: fsm.New()}
	index, wall := uint64(0), int64(1)
	do := func(elapsed task.Millis, c fsm.Command) fsm.Result {
		index, wall = index+1, wall+int64(elapsed)
		results, _, err := v.Apply(index, (&fsm.Entry{Elapsed: elapsed, Wall: wall, Commands: []fsm.Command{c}}).Encode())
		if err != nil || results[0].Err != nil {
			t.Fatalf("%T: %v, %+v", c, err, results)
		}
		return results[0]
	}
	spec, _ := jobfile.Load("job.yaml", []byte("name: two\nshards: 2\nrun: echo\n"), jobfile.Options{})
	data, _ := json.Marshal(spec)
	do(0, &fsm.RegisterNode{Info: task.NodeInfo{ID: "pc", Name: "pc", OS: "linux", Slots: 2, Level: fsm.Level}, Incarnation: 1})
	do(0, &fsm.SubmitJob{RequestID: "r", Job: "j", Spec: data})
	run := func(wait task.Millis, shard int, end task.End) {
		fences := do(wait, &fsm.Grant{Node: "pc", Incarnation: 1, Job: "j", Shards: []int{shard}}).Fences
		do(0, &fsm.Renew{Node: "pc", Incarnation: 1, Fences: fences})
		report := task.Report{Job: "j", Shard: shard, Fence: fences[0], Outcome: task.Outcome{End: end}, Usage: task.Usage{Run: 10 * task.Second}}
		do(10*task.Second, &fsm.Report{Node: "pc", Ended: []task.Report{report}})
	}
	run(d.beforeStart, 0, task.EndExited)
	wall += int64(d.leaderless)
	if d.isInterrupted {
		run(0, 1, task.EndDrained)
	}
	run(d.between, 1, task.EndExited)
	return v, v.Jobs.Get("j")
}

func TestOnlyAnUndisturbedJobIsComparedWithOneMachine(t *testing.T) {
	const long = 5 * task.Second
	for _, d := range []disturbance{{beforeStart: long}, {between: long}, {leaderless: long}, {isInterrupted: true}} {
		if v, j := finishedJob(t, d); v.isComparable(j, "pc", 20) {
			t.Errorf("the job is compared despite %+v", d)
		}
	}
	v, j := finishedJob(t, disturbance{})
	if !v.isComparable(j, "pc", 20) {
		t.Error("an undisturbed job is not compared")
	}
	if v.isComparable(j, "nas", 20) {
		t.Error("the job is compared with a machine that has finished no task")
	}
	if v.isComparable(j, "pc", 9) {
		t.Error("the job is compared with a time below that of its longest task")
	}
}

func TestARecordedSuccessLastsAsLongAsItsProgram(t *testing.T) {
	v, j := finishedJob(t, disturbance{})
	acrossElection := task.AttemptRecord{Node: "pc", Ended: task.Instant(8 * task.Second), Outcome: task.Outcome{End: task.EndExited, RunMillis: 10 * task.Second}}
	if got := endedAttempt(v.State, j, 0, 0, &acrossElection).Seconds; got != 10 {
		t.Errorf("got %v s, want 10", got)
	}
}
