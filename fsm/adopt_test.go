package fsm

import (
	"bytes"
	"encoding/json"
	"reflect"
	"slices"
	"testing"

	"lanjobs/task"
)

func madeStrict(old *task.Spec) *task.Spec {
	spec := *old
	spec.Stages = task.Map(old.Stages, func(st task.StageSpec) task.StageSpec {
		st.Strict = true
		return st
	})
	return &spec
}

// adoption returns a command for the users of a spec, who are still to be named.
func adoption(old *Spec) *AdoptSpec {
	data, _ := json.Marshal(madeStrict(&old.Spec))
	return &AdoptSpec{Replaces: []byte(old.Digest), Spec: data, Digest: data, Changes: []string{"a pipe can fail"}}
}

// ledgerWithOldSchedule has a schedule with a finished run, a running one and a queued one. Its members have today's level.
func ledgerWithOldSchedule(t *testing.T) (l *ledger, running task.Fence) {
	l = newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), scheduled("night", task.OverlapQueue, stage("main", 1)), due("night", 100))
	l.run("night-100")
	l.ok(0, due("night", 200), due("night", 300))
	return l, l.one("night-200", 0, 0)
}

func TestAdoptionChangesOnlyTheSpec(t *testing.T) {
	l, running := ledgerWithOldSchedule(t)
	want := *l.s.Schedules.Get("night")
	c := adoption(want.Spec)
	c.Schedule = "night"
	c.Jobs = []task.JobID{"night-100", "night-200", "gone"}
	l.refused("conflict", c) // no leader has stated the level
	l.ok(0, &RaiseLevel{Level: Level})
	_, events := l.do(0, c)
	got := *l.s.Schedules.Get("night")
	want.Spec = got.Spec
	if !got.Spec.Stages[0].Strict || !reflect.DeepEqual(got, want) {
		t.Errorf("got the schedule %+v, want a strict spec and otherwise %+v", got, want)
	}
	told := task.Map(events, func(e task.Event) string { return string(e.Kind) + " " + e.To + " " + string(e.Job) })
	if want := []string{"defaults.change schedule ", "defaults.change job night-200"}; !slices.Equal(told, want) {
		t.Errorf("got the events %q, want %q", told, want)
	}
	l.refused("conflict", c)
	l.ok(0, exit("night-200", 0, 0, running, 0))
	restored := reread(t, l.s)
	for id, want := range map[task.JobID]bool{"night-100": true, "night-200": true, "night-300": false} {
		if j := restored.Jobs.Get(id); j.MayHaveUnmaskedTails() != want || !j.Spec.Stages[0].Strict {
			t.Errorf("%s may have unmasked tails: %t, want %t and a strict spec", id, !want, want)
		}
	}
}

func TestAdoptionSparesWhatHasChangedMeanwhile(t *testing.T) {
	l, _ := ledgerWithOldSchedule(t)
	c := adoption(l.s.Schedules.Get("night").Spec)
	c.Schedule = "night"
	l.ok(0, &RaiseLevel{Level: Level})
	otherShape := *c
	otherShape.Spec = bytes.Replace(c.Spec, []byte(`"shards":1`), []byte(`"shards":2`), 1)
	l.refused("conflict", &otherShape)
	l.ok(0, edited(scheduled("night", task.OverlapQueue, stage("main", 1)), func(s *task.Spec) { s.Stages[0].Run = "corrected" }))
	l.refused("conflict", c)
}

func TestAdoptedScheduleOutlastsAClockThatWasSetBack(t *testing.T) {
	l, _ := ledgerWithOldSchedule(t)
	old := l.s.Schedules.Get("night").Spec
	l.s.Cluster.Rewind = &Rewind{From: 1 << 40, Schedules: []rewoundSchedule{{Name: "night", Digest: old.Digest}}}
	c := adoption(old)
	c.Schedule = "night"
	l.ok(0, &RaiseLevel{Level: Level}, c)
	if got := l.s.Cluster.Rewind.Schedules[0].Digest; got != string(c.Digest) {
		t.Error("the schedule will count as changed when the clock returns, and skip runs")
	}
}

func TestChannelIsAdoptedOnce(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), &SetChannel{Name: "page", URL: new("job:old")}, &RaiseLevel{Level: Level})
	c := &AdoptChannel{Name: "page", Replaces: ChannelDigest(l.s.Alerts.Channel("page")), URL: "job:old"}
	l.refused("conflict", &AdoptChannel{Name: "page", Replaces: []byte("other"), URL: "job:new"})
	l.ok(0, c, &SetChannel{Name: "new", URL: new("job:new")})
	l.refused("conflict", c)
	for _, ch := range reread(t, l.s).Alerts.Channels {
		if ch.AwaitsAdoption() {
			t.Errorf("the channel %s would be adopted again", ch.Name)
		}
	}
}

// adopt returns the adoption of a random job, and of its schedule. It returns nil if there is nothing to adopt.
func (w *world) adopt() Command {
	j := w.s.Jobs.Get(w.job())
	if j == nil || j.Spec.Stages[0].Strict || !w.s.Nodes.MayAdopt() {
		return nil
	}
	c := adoption(j.Spec)
	c.Jobs = []task.JobID{j.ID}
	if sc := w.s.Schedules.Get(j.Schedule); sc != nil && sc.Spec == j.Spec {
		c.Schedule = sc.Name
	}
	return c
}

func (m *model) adopt(c *AdoptSpec) (adopted bool) {
	isMeant := func(old *task.Spec) bool {
		data, _ := json.Marshal(madeStrict(old))
		return !old.Stages[0].Strict && bytes.Equal(data, c.Spec)
	}
	if sc := m.schedules[c.Schedule]; sc != nil && isMeant(sc.spec) {
		sc.spec, sc.json = madeStrict(sc.spec), string(c.Spec)
		adopted = true
	}
	if j := m.jobs[c.Jobs[0]]; j != nil && isMeant(j.spec) {
		j.spec, j.digest = madeStrict(j.spec), string(c.Digest)
		adopted = true
	}
	return adopted
}

// beforeAdoption adds what adopted needs. The level must not be stated yet.
func (w laterWork) beforeAdoption() {
	w.must(&SetChannel{Name: "oldjob", URL: new("job:run: x")}, scheduled("oldnight", task.OverlapSkip, stage("main", 1)), submit("jadopted", stage("main", 1)))
}

// adopted gives today's defaults to a channel, a schedule and a job, and adds a channel that has them.
func (w laterWork) adopted() {
	schedule, job := adoption(w.s.Schedules.Get("oldnight").Spec), adoption(w.s.Jobs.Get("jadopted").Spec)
	schedule.Schedule = "oldnight"
	job.Jobs = []task.JobID{"jadopted"}
	channel := &AdoptChannel{Name: "oldjob", Replaces: ChannelDigest(w.s.Alerts.Channel("oldjob")), URL: "job:run: x\nshell: sh", Changes: []string{"one attempt"}}
	w.must(schedule, job, channel, &SetChannel{Name: "newjob", URL: new("job:run: y")})
}
