package leader

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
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
		o.mustCommit(&fsm.Report{Node: node, Ended: []task.Report{{Job: a.Job, Shard: a.Shard, Fence: a.Fence, Outcome: unmet}}})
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

// workshop is a cluster whose machines ask for work all the time. They give back each shard for which they do not find flac.
type workshop struct {
	*office
	stop     func()
	mu       sync.Mutex
	flacIn   map[string]bool // the values of PATH with which flac is found; "" is the machine's own
	refusals int
	refused  map[task.JobID]map[task.NodeID]bool
	started  map[task.JobID]bool
}

var workshopMachines = []task.NodeID{"b", "c", "d"}

func inWorkshop(t *testing.T, f func(*workshop)) {
	lead(t, func(o *office) {
		w := &workshop{office: o, flacIn: map[string]bool{}, refused: map[task.JobID]map[task.NodeID]bool{}, started: map[task.JobID]bool{}}
		o.addMachine("c")
		o.addMachine("d")
		w.start()
		defer func() { w.stop() }()
		f(w)
	})
}

// start lets the machines ask for work, until stop is called.
func (w *workshop) start() {
	var stopped atomic.Bool
	var machines sync.WaitGroup
	for _, node := range workshopMachines {
		machines.Go(func() {
			for !stopped.Load() {
				w.work(node)
			}
		})
	}
	w.stop = func() {
		stopped.Store(true)
		machines.Wait()
	}
}

func (w *workshop) work(node task.NodeID) {
	reply := &transport.PollReply{}
	w.call(node, transport.MethodPoll, &transport.PollRequest{Incarnation: 1, Want: 4, Hold: 5 * task.Second}, reply)
	if len(reply.Assignments) == 0 {
		return
	}
	time.Sleep(10 * time.Millisecond)
	report := &fsm.Report{Node: node}
	for _, a := range reply.Assignments {
		report.Ended = append(report.Ended, task.Report{Job: a.Job, Shard: a.Shard, Fence: a.Fence, Outcome: w.outcome(node, a.Job)})
	}
	w.mustCommit(report)
}

func (w *workshop) outcome(node task.NodeID, job task.JobID) task.Outcome {
	path := ""
	w.log.Read(func(s *fsm.State) {
		for _, variable := range s.Jobs.Get(job).Spec.Stages[0].Env {
			if variable.Name == "PATH" {
				path = variable.Value
			}
		}
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.flacIn[path] {
		w.started[job] = true
		return task.Outcome{End: task.EndExited}
	}
	w.refusals++
	if w.refused[job] == nil {
		w.refused[job] = map[task.NodeID]bool{}
	}
	w.refused[job][node] = true
	return task.Outcome{End: task.EndUnmet, Lacks: task.Need{Kind: task.NeedProgram, Name: "flac"}}
}

// after lets some time pass, and then calls f while no machine acts.
func (w *workshop) after(d time.Duration, f func()) {
	time.Sleep(d)
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *workshop) install(path string) { w.after(0, func() { w.flacIn[path] = true }) }

// submitAtOnce submits jobs that need flac. They have different values of a variable that has nothing to do with it.
func (w *workshop) submitAtOnce(n int, typed bool) []task.JobID {
	jobs := make([]fsm.SubmitJob, n)
	for i := range jobs {
		st := flacStage()
		st.Env = []task.KV{{Name: "N", Value: strconv.Itoa(i)}}
		data, _ := json.Marshal(task.Spec{Name: "x", Queue: "default", Retain: task.Day, FromCommand: typed, Stages: []task.StageSpec{st}})
		jobs[i] = fsm.SubmitJob{Spec: data, Digest: data}
	}
	results, errs := w.l.SubmitAll(context.Background(), jobs)
	ids := make([]task.JobID, n)
	for i, r := range results {
		err := fsm.ErrorOf(r, errs[i])
		if err != nil {
			w.t.Fatal(err)
		}
		ids[i] = r.Job
	}
	return ids
}

// changeLeader ends the term while the machines are stopped, and begins the next.
func (w *workshop) changeLeader() {
	w.end()
	w.begin()
}

// lanjobs run ends its job when each machine has refused it, so older jobs must not take all the refusals.
func TestEachOfManyTypedCommandsHearsFromEachMachine(t *testing.T) {
	inWorkshop(t, func(w *workshop) {
		w.submitAtOnce(30, false)
		time.Sleep(time.Minute)
		w.stop()
		runs := w.submitAtOnce(100, true)
		w.work("b") // some runs have one answer from before the change
		w.changeLeader()
		w.start()
		w.after(2*time.Second, func() {
			waiting := slices.DeleteFunc(runs, func(job task.JobID) bool { return len(w.refused[job]) == len(workshopMachines) })
			if len(waiting) > 0 {
				t.Errorf("%d of 100 runs still wait for the answer of a machine", len(waiting))
			}
		})
	})
}

func TestWaitingJobsCostFewAttemptsAndStartWhenTheyCan(t *testing.T) {
	tier.Medium(t)
	const jobs = 1200
	round := 4 * len(workshopMachines) // an attempt in each slot
	inWorkshop(t, func(w *workshop) {
		w.submitAtOnce(jobs, false)
		time.Sleep(time.Minute)
		w.stop()
		w.changeLeader()
		w.start()
		w.after(time.Minute, func() {
			if w.refusals > 8*round {
				t.Errorf("%d attempts were refused in two minutes", w.refusals)
			}
		})
		w.install("")
		w.after(plan.LackFor+5*time.Second, func() {
			if len(w.started) != jobs {
				t.Errorf("%d of %d jobs have started after the installation", len(w.started), jobs)
			}
		})
	})
}

// Commands with --detach wait for the program, like job files.
func TestTypedCommandsAskOutOfTurnOnlyOnce(t *testing.T) {
	tier.Medium(t)
	const jobs = 200
	machines := len(workshopMachines)
	inWorkshop(t, func(w *workshop) {
		w.submitAtOnce(jobs, true)
		const rounds = 22
		w.after(rounds*plan.LackFor, func() {
			if w.refusals > machines*(jobs+4*rounds) {
				t.Errorf("%d attempts were refused", w.refusals)
			}
		})
	})
}

func TestJobWithItsOwnPathDoesNotWaitBehindOthers(t *testing.T) {
	own := flacStage()
	own.Env = []task.KV{{Name: "PATH", Value: "/opt/bin"}}
	for name, isInstalled := range map[string]bool{"the program is there": true, "it is installed later": false} {
		inWorkshop(t, func(w *workshop) {
			w.stop()
			w.flacIn["/opt/bin"] = isInstalled
			w.submitAtOnce(100, false)
			job := w.submitStage(own)
			w.submitAtOnce(100, false)
			w.start()
			w.after(time.Second, func() {
				if w.started[job] != isInstalled {
					t.Errorf("%s: started is %v after a second", name, w.started[job])
				}
			})
			w.install("/opt/bin")
			w.after(plan.LackFor, func() {
				if !w.started[job] {
					t.Errorf("%s: the job still waits", name)
				}
			})
		})
	}
}

// The share was mounted before the job came, so the older refusal must not make the job ask again and again.
func TestLatestRefusalAnswersAStageWithSeveralNeeds(t *testing.T) {
	lead(t, func(o *office) {
		st := flacStage()
		st.Paths = []string{"/mnt/music"}
		first := o.submitStage(st)
		a := o.poll(1).Assignments[0]
		unmounted := task.Outcome{End: task.EndUnmet, Lacks: task.Need{Kind: task.NeedFolder, Name: "/mnt/music"}}
		o.mustCommit(&fsm.Report{Node: "b", Ended: []task.Report{{Job: a.Job, Fence: a.Fence, Outcome: unmounted}}})
		o.mustCommit(&fsm.CancelJob{Job: first, RequestID: "cancel"})
		o.submitStage(st)
		if !o.getsWork("b") || o.getsWork("b") {
			t.Error("b is not asked exactly once")
		}
	})
}
