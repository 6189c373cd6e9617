package alerts

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

var overlaps = []task.Overlap{task.OverlapSkip, task.OverlapQueue, task.OverlapReplace, task.OverlapAllow}

// troubles are the ways in which the schedule "backup" stops succeeding. Each returns what ends it.
var troubles = []struct {
	name  string
	begin func(*home) (end func())
}{
	{"hangs", func(h *home) func() { return h.breakWith(program{takes: forever}) }},
	{"hangs after progress", func(h *home) func() { return h.breakWith(program{takes: forever, reports: 2 * h.tick}) }},
	{"fails", func(h *home) func() { return h.breakWith(program{exit: 1}) }},
	{"fails late", func(h *home) func() { return h.breakWith(program{takes: 25 * time.Minute, exit: 1}) }},
	{"waits", func(h *home) func() {
		label := func(place string) {
			h.do(&fsm.SetNode{Node: "nas", Action: fsm.NodeLabel, Labels: []task.KV{{Name: "disk", Value: place}}})
		}
		label("gone")
		return func() { label("usb") }
	}},
	{"loses its machine", func(h *home) func() {
		h.online("nas", false)
		return func() { h.boot("nas") }
	}},
}

// breakWith makes the runs of "backup" run a program. The function that it returns lets them all succeed.
func (h *home) breakWith(p program) func() {
	h.runs("backup", p)
	return func() {
		h.runs("backup", program{})
		for _, a := range h.attempts {
			a.program = program{}
		}
	}
}

// story is a seeded schedule that works, has a trouble, and works again. It runs beside a schedule that has none.
type story struct {
	*home
	random  *rand.Rand
	every   time.Duration
	trouble int
}

// eachStory plays every trouble with every overlap setting. The seed chooses the rest.
func eachStory(t *testing.T, play func(*story)) {
	for seed := range int64(max(plantest.Seeds(t, 0), len(troubles)*len(overlaps))) {
		seed += tier.FirstSeed()
		overlap, trouble := overlaps[int(seed)%len(overlaps)], int(seed)/len(overlaps)%len(troubles)
		t.Run(fmt.Sprint(seed, " ", overlap, " ", troubles[trouble].name), func(t *testing.T) {
			s := &story{home: newHome(t, 2*time.Minute), random: rand.New(rand.NewPCG(uint64(seed), 0)), trouble: trouble}
			s.every = []time.Duration{2, 6, 30}[s.random.IntN(3)] * time.Minute
			s.do(&fsm.SetNode{Node: "nas", Action: fsm.NodeLabel, Labels: []task.KV{{Name: "disk", Value: "usb"}}})
			noSlot := s.random.IntN(2) == 0
			s.schedule("backup", "nas", s.every, overlap, func(spec *task.Spec) {
				st := &spec.Stages[0]
				st.Require = append(st.Require, task.Requirement{Label: "disk", Op: task.OpEqual, Values: []string{"usb"}})
				st.Resources.NoSlot = noSlot
				spec.Retain = []task.Millis{task.Minute, task.Day}[s.random.IntN(2)]
				spec.StartWithin = []task.Millis{0, 0, task.Minute}[s.random.IntN(3)]
				spec.Schedule.Missed = []task.Missed{task.MissedSkip, task.MissedOnce, task.MissedAll}[s.random.IntN(3)]
			})
			s.schedule("neighbour", "nas", 10*time.Minute, task.OverlapSkip, func(spec *task.Spec) { spec.Stages[0].Resources.NoSlot = noSlot })
			s.live(time.Duration(s.random.IntN(4)) * s.every)
			s.expect("", "")
			play(s)
		})
	}
}

// patience is the longest that a schedule may fail in silence: until two runs are due, and for ten minutes beyond its usual time.
func (s *story) patience() time.Duration { return 2*s.every + 10*time.Minute + 5*s.tick }

func (s *story) mostMessages() int {
	if troubles[s.trouble].name == "fails late" {
		return 2 // it is overdue first, and the failure is news
	}
	return 1
}

func TestScheduleSucceedsOrSaysSo(t *testing.T) {
	eachStory(t, func(s *story) {
		troubles[s.trouble].begin(s.home)
		if s.random.IntN(2) == 0 {
			s.live(4 * s.tick)
			s.w = &Watch{} // a new leader
		}
		s.live(s.patience())
		if len(s.alertsOf("backup")) != 1 || len(s.sent) == 0 || len(s.sent) > s.mostMessages() {
			s.t.Fatalf("open: %q, told: %q", s.open(), s.told())
		}
	})
}

func TestResolvedMeansEnded(t *testing.T) {
	tier.Slow(t)
	eachStory(t, func(s *story) {
		end := troubles[s.trouble].begin(s.home)
		s.live(s.patience())
		for range 35 {
			if s.random.IntN(10) == 0 {
				s.w = &Watch{}
			}
			s.live(s.tick)
			if len(s.alertsOf("backup")) == 0 {
				s.t.Fatalf("no alert is open; told: %q", s.told())
			}
		}
		for _, n := range s.sent {
			for _, al := range n.Alerts {
				if !al.Open() {
					s.t.Errorf("called resolved: %s", al.Text)
				}
			}
		}
		if len(s.sent) > s.mostMessages() {
			s.t.Errorf("told: %q", s.told())
		}
		end()
		s.live(s.every + 10*s.tick)
		if last := s.sent[len(s.sent)-1]; s.open() != "" || last.Kind != task.NotifyClosed {
			s.t.Errorf("after a success, open: %q, told: %q", s.open(), s.told())
		}
	})
}

func TestOneScheduleCannotStopAnother(t *testing.T) {
	tier.Slow(t)
	eachStory(t, func(s *story) {
		troubles[s.trouble].begin(s.home)
		if !s.s.Nodes.Get("nas").Online {
			s.boot("nas")
		}
		s.live(150 * time.Minute)
		if last := time.UnixMilli(s.s.Schedules.Get("neighbour").Succeeded); s.wall.Sub(last) > 10*time.Minute || len(s.alertsOf("neighbour")) > 0 {
			s.t.Errorf("the neighbour last succeeded %s ago; open: %q", s.wall.Sub(last), s.open())
		}
	})
}

func TestHealthyMonthSendsNothing(t *testing.T) {
	tier.Slow(t)
	h := newHome(t, 30*time.Minute)
	days := 30
	for _, overlap := range overlaps {
		h.schedule("sync-"+string(overlap), "laptop", 3*time.Hour, overlap)
		h.runs("sync-"+string(overlap), program{takes: 30 * time.Minute})
	}
	h.schedule("line", "laptop", 2*time.Hour, "", imported)
	h.schedule("everywhere", "nas", 3*time.Hour, task.OverlapSkip, func(s *task.Spec) {
		s.Stages[0].Require, s.Stages[0].Broadcast, s.Stages[0].Shards = nil, true, 0
	})
	h.schedule("photos", "nas", 2*time.Hour, task.OverlapSkip)
	h.runs("photos", program{takes: 20 * time.Hour, reports: forever})
	h.schedule("documents", "laptop", 24*time.Hour, task.OverlapSkip)
	h.runs("documents", program{takes: 16 * time.Hour}) // in silence, and over a night
	random := rand.New(rand.NewPCG(uint64(tier.FirstSeed()), 0))
	for day := range days {
		if day == 2 {
			h.runs("photos", program{})
			h.runs("documents", program{takes: time.Hour})
		}
		awake := time.Duration(12+random.IntN(12)) * h.tick
		if isWeekend := day%7 >= 5; isWeekend {
			awake = 0
		} else {
			h.online("laptop", true)
		}
		if day%7 == 0 {
			h.failAtATerminal(task.JobID(fmt.Sprint("tests", day)))
		}
		h.live(awake)
		h.sleep("laptop")
		h.w = &Watch{}
		h.live(24*time.Hour - awake)
	}
	for _, al := range h.s.Alerts.List {
		t.Errorf("%s at %s: %s", al.Rule, al.Since.Time(), al.Text)
	}
	if sc := h.s.Schedules.Get("documents"); sc.Fired < 4 || h.wall.Sub(time.UnixMilli(sc.Succeeded)) > 4*24*time.Hour {
		t.Errorf("the laptop has hardly worked: %+v", sc)
	}
}

// failAtATerminal plays a line of lanjobs run on nas whose tests all fail.
func (h *home) failAtATerminal(id task.JobID) {
	h.submit(id, 24, func(s *task.Spec) { s.Reader = task.ReaderLive })
	for k := range 24 {
		grant := &fsm.Grant{Node: "nas", Incarnation: h.s.Nodes.Get("nas").Incarnation, Job: id, Shards: []int{k}}
		h.end(h.s.Leases.Get(h.do(grant)[0].Fences[0]), task.Outcome{End: task.EndExited, ExitCode: 1})
	}
	h.do(&fsm.SetJob{Job: id, Action: fsm.JobSeen})
}
