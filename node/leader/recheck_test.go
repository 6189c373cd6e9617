package leader

import (
	"context"
	"encoding/json"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

// submitFlac submits a job that needs the program flac.
func (o *office) submitFlac() task.JobID { return o.submitStage(flacStage()) }

func flacStage() task.StageSpec {
	return task.StageSpec{Name: "main", Shards: 1, When: task.WhenSuccess, Run: "x", Programs: []string{"flac"},
		Lease: task.DefaultLease(task.Minute), Retry: task.DefaultRetry()}
}

func (o *office) submitStage(st task.StageSpec) task.JobID {
	o.t.Helper()
	data, _ := json.Marshal(task.Spec{Name: "x", Queue: "default", Retain: task.Day, Stages: []task.StageSpec{st}})
	r, err := o.hand(fsm.SubmitJob{Spec: data, Digest: data})
	if err != nil || r.Err != nil {
		o.t.Fatal(err, r.Err)
	}
	return r.Job
}

func (o *office) mustCommit(c fsm.Command) {
	o.t.Helper()
	r, err := o.l.Propose(context.Background(), c)
	if err != nil || r.Err != nil {
		o.t.Fatal(err, r.Err)
	}
}

// getsWork lets a machine ask for work for five seconds. It gives back what it gets, because it lacks flac.
func (o *office) getsWork(node task.NodeID) bool {
	o.t.Helper()
	r := &transport.PollReply{}
	o.call(node, transport.MethodPoll, &transport.PollRequest{Incarnation: 1, Want: 1, Hold: 5 * task.Second}, r)
	for _, a := range r.Assignments {
		unmet := task.Outcome{End: task.EndUnmet, Lacks: task.Need{Kind: task.NeedProgram, Name: "flac"}}
		o.mustCommit(&fsm.Report{Node: node, Reports: []task.Report{{Job: a.Job, Shard: a.Shard, Fence: a.Fence, Outcome: unmet}}})
	}
	return len(r.Assignments) > 0
}

// lackingFlac returns a cancelled job that b has given back.
func (o *office) lackingFlac() task.JobID {
	o.t.Helper()
	job := o.submitFlac()
	if !o.getsWork("b") {
		o.t.Fatal("b does not get the first job")
	}
	o.mustCommit(&fsm.CancelJob{Job: job, RequestID: "cancel"})
	return job
}

func (o *office) addMachine(id task.NodeID) {
	info := task.NodeInfo{ID: id, Name: string(id), Slots: 4, Level: fsm.Level}
	o.call(id, transport.MethodRegister, &transport.RegisterRequest{Info: info, Incarnation: 1}, &transport.RegisterReply{})
}

// Somebody installs the missing program, and types the command again.
func TestNewJobAsksItsOnlyMachineAgainAndOnce(t *testing.T) {
	for name, again := range map[string]func(*office, task.JobID){
		"submit": func(o *office, _ task.JobID) { o.submitFlac() },
		"retry":  func(o *office, job task.JobID) { o.mustCommit(&fsm.RetryJob{Job: job, RequestID: "retry"}) },
	} {
		lead(t, func(o *office) {
			again(o, o.lackingFlac())
			begin := time.Now()
			if !o.getsWork("b") || time.Since(begin) > time.Second {
				t.Errorf("%s: the job waits for what b lacked before", name)
			}
			if o.getsWork("b") {
				t.Errorf("%s: b is asked a second time", name)
			}
		})
	}
}

func TestMachineThatLackedSomethingIsAskedLast(t *testing.T) {
	lead(t, func(o *office) {
		o.lackingFlac()
		o.addMachine("c")
		o.submitFlac()
		if o.getsWork("b") {
			t.Error("b is asked, although c may have the program")
		}
		if !o.getsWork("c") {
			t.Fatal("c does not get the job")
		}
		if !o.getsWork("b") {
			t.Error("no other machine is left, but b is not asked")
		}
		if o.getsWork("b") || o.getsWork("c") {
			t.Error("a machine is asked a second time")
		}
	})
}

func TestNewBroadcastAsksEachMachineAgain(t *testing.T) {
	lead(t, func(o *office) {
		o.lackingFlac()
		o.addMachine("c")
		st := flacStage()
		st.Broadcast, st.Shards = true, 0
		o.submitStage(st)
		if !o.getsWork("b") {
			t.Error("the shard of b waits for what b lacked before")
		}
	})
}

// lanjobs run ends its job when each machine has refused it, so another job must not take all the refusals.
func TestEachRecentJobGetsItsOwnRefusal(t *testing.T) {
	for jobs, want := range map[int]int{3: 3, 200: 1 + 64} { // the oldest job is first in line
		lead(t, func(o *office) {
			for range jobs {
				o.submitFlac()
			}
			refusals := 0
			for refusals <= jobs && o.getsWork("b") {
				refusals++
			}
			asked := 0
			o.log.Read(func(s *fsm.State) {
				s.Jobs.Each(func(j *fsm.Job) bool {
					asked += min(int(j.Shard(0, 0).Tries), 1)
					return true
				})
			})
			if asked != want || refusals != want {
				t.Errorf("of %d jobs, %d have asked, with %d refusals; want %d", jobs, asked, refusals, want)
			}
		})
	}
}
