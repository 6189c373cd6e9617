package alerts

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// This file plays a week of a household, from Monday at 09:00. Its laptop is away from 22:00 to 08:00, and over the weekend.

const oneDay = 24 * time.Hour

// week is a home with a plan. It has a third machine, pc, for long jobs.
type week struct {
	*home
	began time.Time
	plan  map[time.Duration][]func() // by the time since the start
}

func newWeek(t *testing.T) *week {
	w := &week{home: newHome(t, 5*time.Minute), plan: map[time.Duration][]func(){}}
	w.began = w.wall
	w.do(&fsm.AdmitNode{Node: "pc", Name: "pc"})
	w.boot("pc")
	for day := range 5 {
		morning := time.Duration(day)*oneDay - time.Hour
		w.at(morning+14*time.Hour+w.tick, func() { w.leave(day) })
		switch {
		case day == 0:
		case day%2 == 1:
			w.at(morning, func() { w.boot("laptop") })
		default:
			w.at(morning, func() { w.online("laptop", true) })
		}
	}
	w.at(4*oneDay+time.Hour, func() { w.w = &Watch{} }) // a new leader
	return w
}

// leave shuts the laptop down on some evenings. On the others it sleeps, and the leases of imported lines end.
func (w *week) leave(day int) {
	if day%2 == 0 {
		w.shutDown("laptop")
		return
	}
	w.sleep("laptop")
	for _, ls := range slices.Clone(w.s.Leases.Of("laptop")) {
		if w.s.Jobs.BySeq(ls.Seq).Spec.StartWithin > 0 {
			w.end(ls, task.Outcome{End: task.EndLeaseLost, RunMillis: task.Second})
		}
	}
}

func (w *week) at(after time.Duration, f func()) { w.plan[after] = append(w.plan[after], f) }

// during makes the jobs of a name run another program for some time.
func (w *week) during(from, length time.Duration, name string, p program) {
	w.at(from, func() { w.runs(name, p) })
	w.at(from+length, func() { w.runs(name, program{}) })
}

// play lives through the week, and returns the messages about each name, such as "opened job_failed".
func (w *week) play() map[string][]string {
	for passed := time.Duration(0); passed < 7*oneDay; passed += w.tick {
		for _, f := range w.plan[passed] {
			f()
		}
		w.live(w.tick)
	}
	told := map[string][]string{}
	for _, n := range w.sent {
		for _, al := range n.Alerts {
			told[al.Subject.Name()] = append(told[al.Subject.Name()], fmt.Sprint(n.Kind, " ", al.Rule))
		}
	}
	return told
}

// render fills all slots of pc with a job.
func (w *week) render(at time.Duration, id task.JobID, shards int, p program) {
	w.at(at, func() {
		w.runs(strings.Trim(string(id), "0123456789"), p)
		w.submit(id, shards, runsOn("pc"))
	})
}

// fileThat returns the program of a watched folder with one waiting file.
func fileThat(state func() task.WaitingFile) program {
	return program{waiting: func() []task.WaitingFile { return []task.WaitingFile{state()} }}
}

func withoutSlot(s *task.Spec) { s.Stages[0].Resources.NoSlot = true }

func withRetries(s *task.Spec) {
	s.Stages[0].Retry = task.RetryPolicy{Attempts: 10_000, LeaseLosses: 10}
}

// household has schedules that all do what their owners want, by their names.
var household = map[string]func(w *week, name string){
	"nightly": func(w *week, name string) { w.schedule(name, "nas", oneDay, task.OverlapSkip, withoutSlot) },
	"slow-with-progress": func(w *week, name string) {
		w.schedule(name, "nas", time.Hour, task.OverlapSkip, withoutSlot)
		w.during(oneDay, time.Hour, name, program{takes: 30 * time.Hour, reports: forever})
	},
	"slow-night-with-progress": func(w *week, name string) {
		w.schedule(name, "nas", oneDay, task.OverlapSkip, withoutSlot)
		w.during(3*oneDay, oneDay, name, program{takes: 40 * time.Hour, reports: forever})
	},
	"long-and-quiet": func(w *week, name string) {
		w.schedule(name, "nas", oneDay, task.OverlapSkip, withoutSlot)
		w.during(3*oneDay, oneDay, name, program{takes: 14 * time.Hour})
	},
	"slow-beside-later-runs": func(w *week, name string) { // as with flock -n, which lets the later ones succeed at once
		w.schedule(name, "nas", time.Hour, "", imported)
		w.during(oneDay, time.Hour, name, program{takes: 5 * time.Hour})
	},
	"defers-with-new-progress": func(w *week, name string) {
		w.schedule(name, "nas", time.Hour, task.OverlapSkip, withoutSlot, withRetries)
		for i := range 36 {
			w.at(oneDay+time.Duration(i)*w.tick, func() { w.runs(name, program{says: fmt.Sprint("part ", i), defers: i < 35}) })
		}
	},
	"defers-until-evening": func(w *week, name string) {
		w.schedule(name, "nas", oneDay, task.OverlapSkip, withoutSlot, withRetries)
		w.runs(name, program{says: "no disk", defers: true})
		w.at(oneDay, func() { w.runs(name, program{}) })
		w.during(4*oneDay, 7*time.Hour, name, program{says: "no disk", defers: true})
	},
	"idle-folder": func(w *week, name string) { w.schedule(name, "nas", 15*time.Minute, task.OverlapSkip, watched) },
	"folder-behind-renders": func(w *week, name string) {
		w.schedule(name, "pc", 15*time.Minute, task.OverlapSkip, watched)
		w.runs(name, program{submits: 2})
		w.render(2*time.Hour, "frames1", 4*40, program{takes: 45 * time.Minute})
		w.render(2*oneDay, "film1", 4, program{takes: 40 * time.Hour, reports: forever})
		w.render(5*oneDay, "quiet1", 4, program{takes: 9 * time.Hour})
	},
	"nightly-behind-renders": func(w *week, name string) { w.schedule(name, "pc", oneDay, task.OverlapSkip) },
	"behind-a-full-queue": func(w *week, name string) {
		inQueue := func(s *task.Spec) {
			s.Queue = "video"
			runsOn("nas")(s)
		}
		w.do(&fsm.SetQueue{Name: "video", Max: new(1)})
		w.schedule(name, "nas", time.Hour, task.OverlapQueue, inQueue)
		w.runs("encode", program{takes: 8 * time.Hour, reports: forever})
		w.at(oneDay+30*time.Minute, func() { w.submit("encode1", 1, inQueue) })
	},
	"recordings": func(w *week, name string) { // around the clock, and four hours in each file
		w.schedule(name, "nas", 15*time.Minute, task.OverlapSkip, watched)
		w.runs(name, fileThat(func() task.WaitingFile {
			passed := w.wall.Sub(w.began)
			return task.WaitingFile{Name: fmt.Sprintf("%d.ts", passed/(4*time.Hour)), Size: int64(passed % (4 * time.Hour)), Modified: w.wall.UnixMilli()}
		}))
	},
	"file-open-over-a-night": func(w *week, name string) {
		w.schedule(name, "laptop", 15*time.Minute, task.OverlapSkip, watched, withRetries)
		w.during(oneDay+12*time.Hour+45*time.Minute, 10*time.Hour+30*time.Minute, name, fileThat(func() task.WaitingFile { return task.WaitingFile{Name: "letter.odt"} }))
	},
	"line-on-a-laptop": func(w *week, name string) { // each evening cuts a run
		w.schedule(name, "laptop", 30*time.Minute, "", imported)
		w.runs(name, program{takes: 35 * time.Minute, reports: forever})
	},
	"backup-of-a-laptop": func(w *week, name string) {
		w.schedule(name, "laptop", oneDay, task.OverlapSkip, withRetries)
		w.runs(name, program{takes: time.Hour})
	},
	"on-every-machine": func(w *week, name string) {
		w.schedule(name, "nas", 6*time.Hour, task.OverlapSkip, withoutSlot, withRetries, func(s *task.Spec) {
			s.Stages[0].Require, s.Stages[0].Broadcast, s.Stages[0].Shards = nil, true, 0
		})
	},
	"after-another": func(w *week, name string) {
		w.schedule(name, "nas", 0, task.OverlapAllow, func(s *task.Spec) { s.Schedule = &task.Schedule{After: "nightly", Overlap: task.OverlapAllow} })
	},
	"paused-for-an-afternoon": func(w *week, name string) { // it has outlasted its interval, but the pause costs no run
		w.schedule(name, "nas", oneDay, task.OverlapSkip, withoutSlot, func(s *task.Spec) {
			s.Schedule.Every, s.Schedule.Cron = 0, "0 0 * * *"
			s.Stages[0].Shards, s.Stages[0].Parallelism = 40, 1
		})
		w.during(0, 3*oneDay, name, program{takes: 45 * time.Minute, reports: forever})
		for at, action := range map[time.Duration]fsm.JobAction{41 * time.Hour: fsm.JobPause, 45 * time.Hour: fsm.JobResume} {
			w.at(at, func() { w.do(&fsm.SetJob{Job: w.s.Schedules.Get(name).LastJob, Action: action}) })
		}
	},
	"paused-for-a-holiday": func(w *week, name string) {
		w.schedule(name, "nas", time.Hour, task.OverlapSkip, withoutSlot)
		w.at(oneDay, w.later(&fsm.SetSchedule{Name: name, Action: fsm.SchedulePause}))
		w.at(5*oneDay, w.later(&fsm.SetSchedule{Name: name, Action: fsm.ScheduleResume}))
	},
}

// breaksWith returns a schedule whose runs follow a program from Tuesday on.
func breaksWith(p program, every time.Duration, changes ...func(*task.Spec)) func(*week, string) {
	return func(w *week, name string) {
		w.schedule(name, "nas", every, task.OverlapSkip, append(changes, withoutSlot)...)
		w.at(oneDay, func() { w.runs(name, p) })
	}
}

// brokenSchedules has schedules that stop doing their work, and are not fixed within the week.
var brokenSchedules = map[string]struct {
	rule  string
	begin func(w *week, name string)
}{
	"fails":                 {failedRule, breaksWith(program{exit: 1}, time.Hour)},
	"hangs":                 {skippedRule, breaksWith(program{takes: forever}, time.Hour)},
	"hangs-at-night":        {skippedRule, breaksWith(program{takes: forever}, oneDay)},
	"defers":                {skippedRule, breaksWith(program{says: "50%", defers: true}, time.Hour, withRetries)},
	"defers-after-the-same": {skippedRule, breaksWith(program{takes: 10 * time.Minute, reports: forever, defers: true}, time.Hour, withRetries)},
	"loses-its-service":     {task.RuleProgramsKilled, breaksWith(program{leaves: "wiki"}, time.Hour)},
	"open-database": {task.RuleFilesWaiting,
		breaksWith(fileThat(func() task.WaitingFile { return task.WaitingFile{Name: "home.db", Size: 4096} }), 15*time.Minute, watched)},
	"busy-database": {task.RuleFilesWaiting, func(w *week, name string) {
		breaksWith(fileThat(func() task.WaitingFile { return task.WaitingFile{Name: "home.db", Modified: w.wall.UnixMilli()} }), time.Hour, watched)(w, name)
	}},
	"hangs-beside-later-runs": {slowRule, func(w *week, name string) {
		w.schedule(name, "nas", time.Hour, "", imported)
		w.during(oneDay, time.Hour, name, program{takes: forever})
	}},
	"lacks-a-label": {waitingRule, func(w *week, name string) { w.schedule(name, "attic", oneDay, task.OverlapSkip) }},
	"behind-an-endless-render": {skippedRule, func(w *week, name string) {
		w.schedule(name, "pc", time.Hour, task.OverlapSkip)
		w.render(oneDay, "film1", 4, program{takes: forever, reports: forever})
	}},
	"fails-on-a-laptop": {failedRule, func(w *week, name string) {
		w.schedule(name, "laptop", time.Hour, "", imported)
		w.at(oneDay, func() { w.runs(name, program{exit: 1}) })
	}},
	"paused-run": {skippedRule, func(w *week, name string) {
		w.schedule(name, "nas", time.Hour, task.OverlapSkip, withoutSlot, func(s *task.Spec) { s.Stages[0].Shards, s.Stages[0].Parallelism = 30, 1 })
		w.at(oneDay+time.Hour, func() {
			w.do(&fsm.SetJob{Job: w.s.Schedules.Get(name).LastJob, Action: fsm.JobPause}, &fsm.SetSchedule{Name: name, Action: fsm.ScheduleResume})
		})
	}},
}

func TestHealthyHouseholdHearsNothing(t *testing.T) {
	tier.Medium(t)
	w := newWeek(t)
	for _, name := range slices.Sorted(maps.Keys(household)) {
		household[name](w, name)
	}
	for name, told := range w.play() {
		t.Errorf("%s: %q", name, told)
	}
	for _, sc := range w.s.Schedules.All() {
		if sc.Fired < 4 || w.wall.Sub(time.UnixMilli(sc.Succeeded)) > 4*oneDay {
			t.Errorf("%s has hardly worked: %d runs, the last success at %s", sc.Name, sc.Fired, time.UnixMilli(sc.Succeeded))
		}
	}
}

func TestEachBrokenScheduleSendsOneMessage(t *testing.T) {
	tier.Medium(t)
	w := newWeek(t)
	for _, name := range slices.Sorted(maps.Keys(brokenSchedules)) {
		brokenSchedules[name].begin(w, name)
	}
	told := w.play()
	for name, broken := range brokenSchedules {
		news := told[name]
		hasReminders := broken.rule != task.RuleFilesWaiting && broken.rule != task.RuleProgramsKilled
		if hasReminders {
			news = slices.DeleteFunc(news, func(text string) bool { return text == "reminder "+broken.rule })
		}
		if !slices.Equal(news, []string{"opened " + broken.rule}) || len(w.alertsOf(name)) != 1 {
			t.Errorf("%s: told %q, and has %d open alerts; want one of %s", name, news, len(w.alertsOf(name)), broken.rule)
		}
		delete(told, name)
	}
	if len(told) > 0 {
		t.Errorf("other messages: %q", told)
	}
}
