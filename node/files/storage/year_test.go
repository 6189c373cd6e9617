package storage

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

const (
	runEvery  = 5 * task.Minute
	runsInDay = int(task.Day / runEvery)
	// fillDays is when all must have its level: after the 30 days of retain, two weeks of cache, and the time that the power cuts take.
	fillDays = 46
	// periodDays is the length of a period whose peaks are compared. The cache has two rounds in it.
	periodDays = 14
)

// scheduledHouse has three schedules. The NAS runs them, and a laptop that is off for weeks has copies of their output.
type scheduledHouse struct {
	*house
	nas, laptop *machine
	runs        int
}

func newScheduledHouse(t *testing.T) *scheduledHouse {
	h := &scheduledHouse{house: newHouse(t)}
	h.nas = h.newMachine()
	h.laptop = h.newMachine()
	for name, cron := range map[string]string{"check": "*/5 * * * *", "watch": "*/5 * * * *", "nightly": "0 3 * * *"} {
		spec := specOf(name)
		spec.Schedule = &task.Schedule{Cron: cron, Timezone: "UTC", Overlap: task.OverlapSkip, Missed: task.MissedOnce}
		if name == "watch" {
			stage := &spec.Stages[0]
			stage.Run = ""
			stage.Results = nil
			stage.Command = task.LauncherCommand
			stage.Resources.NoSlot = true
		}
		h.submit(task.JobID(name), spec)
	}
	return h
}

func (h *scheduledHouse) newID() task.JobID {
	h.runs++
	return task.JobID(fmt.Sprintf("j%08d", h.runs))
}

func (h *scheduledHouse) fire(schedule string) (task.JobID, task.Fence) {
	id := h.newID()
	h.apply(&fsm.FireSchedule{Name: schedule, Nominal: fmt.Sprint(h.wall), Due: h.wall, Job: id})
	return id, h.start(id)
}

// playDay plays a day. Each check leaves a new result of 100 bytes, which is fetched. The watch folder has a new file every two hours, with a
// result of 2 kB. Nobody fetches the 100 kB of the nightly job.
func (h *scheduledHouse) playDay(awake ...*machine) {
	finish := func(id task.JobID, fence task.Fence, size int) {
		h.nas.putResult(id, fence, size)
		h.end(id, fence, awake...)
	}
	for run := range runsInDay {
		h.pass(runEvery)
		id, fence := h.fire("check")
		finish(id, fence, 100)
		h.apply(&fsm.SetJob{Job: id, Action: fsm.JobFetched})

		id, fence = h.fire("watch")
		if run%24 == 0 {
			child, spec := h.newID(), specOf("scans")
			spec.Parent = task.Parent{Job: id, Fence: fence}
			h.submit(child, spec)
			finish(child, h.start(child), 2000)
			h.apply(&fsm.SetJob{Job: child, Action: fsm.JobFetched})
		}
		h.apply(&fsm.PutState{Ref: task.ShardRef{Job: id}, Fence: fence, Key: task.CountsKey, Value: []byte(`{"done":1,"waiting":0,"failed":0}`)})
		h.end(id, fence, awake...)
	}
	id, fence := h.fire("nightly")
	finish(id, fence, 100_000)
	h.collect()
	for _, m := range awake {
		m.cleanUp()
	}
}

// cutPower stops all machines for three hours. Only their disks remain.
func (h *scheduledHouse) cutPower() {
	h.restore(h.snapshot())
	h.wall += int64(3 * task.Hour)
	h.nas.boot()
	h.laptop.boot()
}

// checkStored checks that the NAS has the output and the results of each stored job, and that no machine has other output.
func (h *scheduledHouse) checkStored(day int, awake ...*machine) {
	printed := h.nas.printed()
	stored := map[task.Fence]bool{}
	for j := range h.ledger.Jobs.Each {
		shard := j.Shard(0, 0)
		stored[shard.Fence] = true
		if !printed[shard.Fence] {
			h.t.Fatalf("day %d: the output of %s is gone", day, j.ID)
		}
		for _, result := range shard.Accepted() {
			if _, whole := h.nas.store.Arrived(result.Sum); !whole {
				h.t.Fatalf("day %d: the result of %s is gone", day, j.ID)
			}
		}
	}
	for _, m := range awake {
		for fence := range m.printed() {
			if !stored[fence] {
				h.t.Fatalf("day %d: the output of attempt %d has outlived its job", day, fence)
			}
		}
	}
}

// levels returns all that must level off.
func (h *scheduledHouse) levels() map[string]int64 {
	levels := map[string]int64{"jobs": int64(h.ledger.Jobs.Len()), "snapshot bytes": int64(len(h.snapshot()))}
	meter := Meter{DataDir: h.nas.dir, Clock: h.clock}
	kinds, err := meter.Measure(h.t.Context(), func(context.Context) []apitype.StoredKind {
		entries, err := os.ReadDir(filepath.Join(h.nas.dir, "files"))
		check(h.t, err)
		return []apitype.StoredKind{{Kind: apitype.StoredFiles, Files: len(entries), Bytes: h.nas.store.Size()}}
	})
	check(h.t, err)
	for _, kind := range kinds {
		if kind.Files > 0 {
			levels[kind.Kind+" count"] = int64(kind.Files)
			levels[kind.Kind+" bytes"] = kind.Bytes
		}
	}
	var memory runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&memory)
	levels["heap bytes"] = int64(memory.HeapAlloc)
	return levels
}

// TestSchedulesLevelOff plays a year with LANJOBS_SEEDS (make sim), and otherwise until two periods can be compared. With -v it prints the
// levels of DESIGN.md.
func TestSchedulesLevelOff(t *testing.T) {
	tier.Long(t)
	systemtest.SkipUnderWine(t, "needs many minutes for the files of 40,000 runs")
	days := fillDays + 2*periodDays
	if tier.AskedSeeds() > 0 {
		days = 365
	}
	h := newScheduledHouse(t)
	first, later := map[string]int64{}, map[string]int64{}
	for day := range days {
		// The second half has a power cut only at its end, because restarts would hide a leak of memory.
		if day%5 == 4 && day < days/2 || day == days-3 {
			h.cutPower()
		}
		awake := []*machine{h.nas}
		if day%50 < 10 { // all jobs that the laptop knows expire while it is off
			awake = append(awake, h.laptop)
		}
		h.playDay(awake...)
		if day%10 == 0 {
			h.checkStored(day, awake...)
		}
		if day < fillDays {
			continue
		}
		peaks := later
		if day < fillDays+periodDays {
			peaks = first
		}
		for name, level := range h.levels() {
			peaks[name] = max(peaks[name], level)
		}
	}
	t.Logf("peaks after %d days, with %d runs: %v", days, h.runs, later)
	for name, peak := range later {
		if peak > first[name]+first[name]/10 {
			t.Errorf("%s: the peak has grown from %d to %d", name, first[name], peak)
		}
	}
}
