package leader

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/spec/adopt"
	"lanjobs/task/spec/adopt/adopttest"
	"lanjobs/task/spec/jobfile"
)

// storeOld stores a job file as 0.13.0 has done, after change has edited its spec.
func (o *office) storeOld(text string, change func(*task.Spec)) task.JobID {
	o.t.Helper()
	loaded, diags := jobfile.Load("job.yaml", []byte(text), jobfile.Options{})
	if len(diags) > 0 {
		o.t.Fatal(diags)
	}
	spec := adopttest.Old(loaded)
	change(spec)
	data, _ := spec.CanonicalJSON()
	r, err := o.hand(fsm.NewSubmitJob(spec, data, spec.LedgerDigest()))
	if err := fsm.ErrorOf(r, err); err != nil {
		o.t.Fatal(err)
	}
	return r.Job
}

// stillOld returns the names of all that lacks today's defaults, once the leader has come to rest.
func (o *office) stillOld() (names []string) {
	time.Sleep(time.Minute)
	o.log.Read(func(s *fsm.State) {
		specs := s.Schedules.Specs()
		for j := range s.Jobs.Each {
			specs = append(specs, &j.Spec.Spec)
		}
		for _, spec := range specs {
			if adopt.IsDue(spec) {
				names = append(names, spec.Name)
			}
		}
		for _, ch := range s.Alerts.Channels {
			if ch.AwaitsAdoption() {
				names = append(names, ch.Name)
			}
		}
	})
	return names
}

func TestLeaderAdoptsAllThatIsStoredWhenTheLevelRises(t *testing.T) {
	lead(t, func(o *office) {
		const small = 2*adoptAtOnce + 1
		for i := range small {
			o.storeOld(fmt.Sprintf("name: small%d\nrun: x", i), func(*task.Spec) {})
		}
		large := o.storeOld("name: large\nshards: {items: [a]}\nrun: x", func(s *task.Spec) {
			s.Stages[0].Items = []string{strings.Repeat("a", 1<<20)}
		})
		o.storeOld("name: night\nschedule: {every: 1d}\nrun: x", func(*task.Spec) {})
		o.must(&fsm.SetChannel{Name: "page", URL: new("job:name: page\nrun: x")})
		if old := o.stillOld(); len(old) != small+3 {
			t.Fatalf("before the level has risen, only these are old: %v", old)
		}
		o.must(&fsm.RaiseLevel{Level: fsm.Level})
		if old := o.stillOld(); len(old) > 0 {
			t.Errorf("these are still old: %v", old)
		}
		o.log.Read(func(s *fsm.State) {
			if item := s.Jobs.Get(large).Item(0, 0); len(item) != 1<<20 {
				t.Errorf("the item of the large job has %d bytes", len(item))
			}
		})

		o.storeOld("name: left\nrun: x", func(*task.Spec) {}) // as if the leader had failed halfway
		o.end()
		o.begin()
		if old := o.stillOld(); len(old) > 0 {
			t.Errorf("the next leader has left these: %v", old)
		}
	})
}

func TestAdoptedCommandKeepsTheMachineOnWhichItHasSucceeded(t *testing.T) {
	lead(t, func(o *office) {
		o.storeOld("name: typed\nschedule: {every: 1d}\nworkdir: /w\ncommand: [x]", func(s *task.Spec) { s.FromCommand = true })
		o.must(&fsm.FireSchedule{Name: "typed", Job: "jrun", Manual: true})
		fence := o.poll(1).Assignments[0].Fence
		o.must(&fsm.Report{Node: "b", Ended: []task.Report{{Job: "jrun", Fence: fence, Outcome: task.Outcome{End: task.EndExited}}}})
		o.must(&fsm.RaiseLevel{Level: fsm.Level})
		time.Sleep(time.Minute)
		o.log.Read(func(s *fsm.State) {
			if got := fmt.Sprint(s.Schedules.Get("typed").Spec.Stages[0].Require); got != "[node in (b)]" {
				t.Errorf("got the requirements %s, want only the machine b", got)
			}
		})
	})
}
