package fsm

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/task/policy/speed"
)

var someUsage = task.Usage{Run: 900, CPU: 700, PeakMB: 30, Concurrency: 150, Fetch: task.Transfer{Bytes: 5, Took: 20, Rate: 250}, Save: task.Transfer{Bytes: 6, Took: 3, Rate: 2000}}

// measured adds a usage to the report of one attempt.
func measured(c *Report, u task.Usage) *Report {
	c.Ended[0].Usage = u
	return c
}

// newsOf returns a command with one entry of each kind.
func newsOf(node task.NodeID, core int) *NoteSpeeds {
	sample := speed.Sample{Node: node, At: 1, Lag: 0.1, PriorLag: 0.2, Attempts: 3, Cores: 4, Size: 5, Time: 6, SizeSize: 7, SizeTime: 8, TimeTime: 9}
	return &NoteSpeeds{speed.Book{
		Machines: []speed.Machine{{Node: node, Probe: task.Probe{Core: core, MilliCPU: 2000}}},
		Links:    []speed.Link{{From: node, To: "home", Rate: int64(core), At: 1}},
		Records: []*speed.Record{{Key: speed.Key{Work: 1, Spec: uint64(core)}, Level: -1.5, Slope: 0.9, PriorSlope: 1, Busy: 0.8, Threads: 2, Power: 3, General: 0.5, Results: 7,
			Samples: []speed.Sample{sample}}},
	}}
}

// speed returns a random NoteSpeeds or MoveShard.
func (w *world) speed() Command {
	if w.one(5) {
		return newsOf(w.node(), 1+w.Intn(30))
	}
	return &MoveShard{Fence: w.held().fence, Stop: !w.one(3)}
}

// measure often gives a report a usage, and lets an attempt that was asked to move do so.
func (w *world) measure(r *task.Report) {
	r.Usage = pick(w, task.Usage{}, someUsage, task.Usage{Run: 5, PeakMB: 280})
	if l := w.s.Leases.Get(r.Fence); l != nil && !w.one(4) && w.s.Jobs.BySeq(l.Seq).Shard(l.Ref.Stage, l.Ref.Shard).Move().Asked == r.Fence {
		r.Outcome = task.Outcome{End: task.EndMoved}
	}
}

// addUsage counts an accepted report.
func (m *model) addUsage(node task.NodeID, r task.Report) {
	if r.Usage == (task.Usage{}) {
		return
	}
	st, u := &m.jobs[r.Job].stages[r.Stage], r.Usage
	if st.shares == nil {
		st.shares = map[task.NodeID]Share{}
	}
	s := st.shares[node]
	if st.shards[r.Shard].state == "done" {
		s.Succeeded++
		s.SumMB += int64(u.PeakMB)
	}
	job := m.jobs[r.Job]
	limitMB := job.spec.Stages[r.Stage].Resources.MemoryMB
	if job.orderly && limitMB > 0 && u.PeakMB > max(2*limitMB, s.Overrun.PeakMB) {
		s.Overrun = Overrun{r.Shard, u.PeakMB, limitMB}
	}
	st.shares[node] = Share{node, s.Succeeded, s.Run + u.Run, s.CPU + u.CPU, s.Transfer + u.Fetch.Took + u.Save.Took, max(s.PeakMB, u.PeakMB), m.clock, s.SumMB, s.Overrun}
}

func (m *mStage) compareShares(st *Stage) error {
	if len(st.Shares) != len(m.shares) || slices.ContainsFunc(st.Shares, func(s Share) bool { return s != m.shares[s.Node] }) {
		return fmt.Errorf("shares %v, model %v", st.Shares, m.shares)
	}
	return nil
}

func (m *model) compareProbes(s *State) error {
	have := map[task.NodeID]task.Probe{}
	for _, machine := range s.Speeds.Machines {
		have[machine.Node] = machine.Probe
	}
	if len(have) != len(s.Speeds.Machines) || !maps.Equal(have, m.probes) {
		return fmt.Errorf("probes %v, model %v", s.Speeds.Machines, m.probes)
	}
	return nil
}

// speeds adds more records of one work than the book keeps, a shard that has moved and succeeded, and one that is asked to move.
func (w laterWork) speeds() {
	w.must(submit("jspeeds", movable(2)))
	l := w.lease("jspeeds", 0)
	for core := range 20 {
		w.must(newsOf(l.Node, core+1))
	}
	w.must(&MoveShard{Fence: l.Fence, Stop: true}, measured(moved(l), someUsage))
	w.must(measured(exitOf(w.lease("jspeeds", 0), 0), someUsage), &MoveShard{Fence: w.lease("jspeeds", 1).Fence})
	w.must(submit("jfaults", stage("main", 2)))
	killed := exitOf(w.lease("jfaults", 0), 137)
	killed.Ended[0].Outcome.Lacks = task.Need{Kind: task.NeedMemory}
	w.must(killed, exitOf(w.lease("jfaults", 1), 1))
}

// scores adds a machine with scores, and a list whose items get heavier.
func (w laterWork) scores() {
	news := newsOf(w.s.Nodes.Members()[0].Info.ID, 21)
	probe, record := &news.News.Machines[0].Probe, news.News.Records[0]
	probe.Score, probe.TotalScore, probe.Model = 30, 40, 50
	record.Growth = 0.5
	s := &record.Samples[0]
	s.Place, s.PlacePlace, s.PlaceSize, s.PlaceTime = 1, 2, 3, 4
	w.must(news)
}

func TestSharesCountEachMeasuredAttemptOnce(t *testing.T) {
	l := newLedger(t)
	l.ok(0, newest("a"), newest("b"), submit("j1", stage("main", 4)))
	first := measured(exit("j1", 0, 0, l.one("j1", 0, 0), 0), someUsage)
	l.ok(1, first, first)
	snapshot, digest := l.s.Snapshot(), l.s.Digest()
	l.ok(1, measured(exit("j1", 0, 1, l.one("j1", 0, 1), 1), task.Usage{Run: 100, CPU: -5, PeakMB: 10}))
	want := []Share{{Node: "a", Succeeded: 1, Run: 1000, CPU: 700, Transfer: 23, PeakMB: 30, Ended: l.s.Clock, SumMB: 30}}
	l.ok(1, exitOf(l.s.Leases.Get(l.at("j1", "b", 2)), 0), measured(exit("j1", 0, 3, 99, 0), someUsage)) // not measured, and stale
	st := &reread(t, l.s).Jobs.Get("j1").Stages[0]
	if !slices.Equal(st.Shares, want) || st.ShareOf("a") != want[0] || st.ShareOf("b") != (Share{}) {
		t.Errorf("got %+v, want %+v", st.Shares, want)
	}
	if snapshot.s.Digest() != digest {
		t.Error("a report changed an earlier snapshot")
	}
}

func TestARetryCountsNoSuccessTwice(t *testing.T) {
	l := newLedger(t)
	run := func(shard, code, want int) {
		t.Helper()
		l.ok(0, measured(exit("j1", 0, shard, l.one("j1", 0, shard), code), someUsage))
		if got := l.s.Jobs.Get("j1").Stages[0].ShareOf("a").Succeeded; got != want {
			t.Fatalf("%d have succeeded, want %d", got, want)
		}
	}
	l.ok(0, newest("a"), submit("j1", stage("main", 2)))
	run(0, 0, 1)
	run(1, task.DataError, 1)
	l.ok(0, &RetryJob{Job: "j1"})
	run(1, 0, 2)
	l.ok(0, &RetryJob{Job: "j1", All: true})
	run(0, 0, 1)
}

func TestLateSuccessOfABroadcastHasItsShare(t *testing.T) {
	l, st := newLedger(t), stage("main", 0)
	st.Broadcast = true
	l.ok(0, newest("a"), submit("j1", st))
	fence := l.one("j1", 0, 0)
	l.lead(task.DefaultTTL)
	l.expire()
	l.ok(0, measured(exit("j1", 0, 0, fence, 0), someUsage))
	if s := l.s.Jobs.Get("j1").Stages[0].ShareOf("a"); s.Succeeded != 1 || s.Run != someUsage.Run {
		t.Errorf("%+v", s)
	}
}

func TestSpeedsSurviveASnapshot(t *testing.T) {
	l := newLedger(t)
	l.ok(0, newest("a"), newsOf("a", 1))
	snapshot := l.s.Snapshot()
	l.ok(0, newsOf("a", 2))
	if got := reread(t, l.s).Speeds; !reflect.DeepEqual(got, newsOf("a", 1).News.With(newsOf("a", 2).News)) {
		t.Errorf("%+v", got)
	}
	if !reflect.DeepEqual(snapshot.s.Speeds, newsOf("a", 1).News) {
		t.Error("news changed an earlier snapshot")
	}
}

func TestSpeedsWaitForTheLastMachine(t *testing.T) {
	for name, command := range map[string]func(*Lease) Command{
		"speeds": func(*Lease) Command { return newsOf("a", 1) },
		"usage":  func(l *Lease) Command { return measured(exitOf(l, 0), someUsage) },
		"move":   func(l *Lease) Command { return &MoveShard{Fence: l.Fence} },
	} {
		t.Run(name, func(t *testing.T) {
			l, level := newLedger(t), task.Speeds.Level
			l.ok(0, newest("a"), nodeAt("b", 1, level-1), submit("j1", stage("main", 1)))
			lease := l.s.Leases.Get(l.one("j1", 0, 0))
			l.refused("conflict", command(lease), moved(lease))
			l.ok(0, nodeAt("b", 2, level), command(lease))
			if got := reread(t, l.s).NeededLevel(); got != level {
				t.Errorf("the state needs level %d", got)
			}
			l.refused("conflict", nodeAt("c", 1, level-1))
		})
	}
}
