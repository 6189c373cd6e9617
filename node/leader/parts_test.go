package leader

import (
	"context"
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

// longJob returns a job whose spec has somewhat more than size bytes.
func longJob(name string, size int) fsm.SubmitJob {
	st := task.StageSpec{Name: "main", Shards: size / 1000, When: task.WhenSuccess, Run: "x", Lease: task.DefaultLease(task.Minute), Retry: task.DefaultRetry()}
	for i := range st.Shards {
		st.Items = append(st.Items, strconv.Itoa(i)+strings.Repeat("x", 1000))
	}
	spec := &task.Spec{Name: name, Queue: "default", Retain: task.Day, Stages: []task.StageSpec{st}}
	data, _ := json.Marshal(spec)
	return fsm.NewSubmitJob(spec, data, []byte(name))
}

// Each of the two lists needs over half a minute on this link.
func TestLeasesAreRenewedWhileLongListsAreSent(t *testing.T) {
	lead(t, func(o *office) {
		o.submit(1)
		fence := o.poll(1).Assignments[0].Fence
		o.log.perByte.Store(int64(time.Second / (128 << 10)))
		var both sync.WaitGroup
		for _, name := range []string{"one", "two"} {
			both.Go(func() {
				job := longJob(name, task.MaxSpecBytes)
				r, err := o.hand(job)
				if err := fsm.ErrorOf(r, err); err != nil {
					t.Error(err)
					return
				}
				o.log.Read(func(s *fsm.State) {
					if s.Jobs.Get(r.Job).Spec.JSON != string(job.Spec) {
						t.Errorf("%s has another spec", name)
					}
				})
			})
		}
		for range 20 {
			time.Sleep(2 * time.Second)
			start, reply := time.Now(), &transport.RenewReply{}
			o.call("b", transport.MethodRenew, &transport.RenewRequest{Incarnation: 1, Fences: []task.Fence{fence}}, reply)
			if took := time.Since(start); took > 3*time.Second {
				t.Errorf("a renewal took %s", took)
			}
		}
		both.Wait()
	})
}

func TestAnAbandonedListLeavesNothing(t *testing.T) {
	lead(t, func(o *office) {
		ctx, cancel := context.WithTimeout(context.Background(), 9*time.Millisecond)
		defer cancel()
		if _, errs := o.l.SubmitAll(ctx, []fsm.SubmitJob{longJob("long", task.MaxSpecBytes)}); !errors.Is(errs[0], task.ErrNoLeader) {
			t.Fatal(errs)
		}
		synctest.Sleep(time.Second)
		o.log.Read(func(s *fsm.State) {
			if s.Jobs.NextSeq() != 0 || s.NeededLevel() != task.FirstLevel {
				t.Errorf("%d jobs, level %d", s.Jobs.NextSeq(), s.NeededLevel())
			}
		})
	})
}

func TestJobsKeepTheirOrderAroundALongList(t *testing.T) {
	lead(t, func(o *office) {
		results, errs := o.l.SubmitAll(context.Background(), []fsm.SubmitJob{longJob("0", 1000), longJob("1", 1<<20), longJob("2", 1<<20), longJob("3", 1000)})
		o.log.Read(func(s *fsm.State) {
			for i, r := range results {
				if j := s.Jobs.Get(r.Job); errs[i] != nil || j == nil || j.Seq != i || j.Spec.Name != strconv.Itoa(i) {
					t.Errorf("job %d: %v, %v", i, errs[i], r.Err)
				}
			}
		})
	})
}

func TestAWorkerGetsItsItemButNotTheList(t *testing.T) {
	lead(t, func(o *office) {
		job := longJob("long", 1<<20)
		r, err := o.hand(job)
		if err != nil {
			t.Fatal(err)
		}
		var short transport.SpecReply
		o.call("b", transport.MethodSpec, &transport.SpecRequest{Job: r.Job}, &short)
		if len(short.JSON) > 1000 || short.Digest != "long" {
			t.Errorf("%d bytes with the digest %q", len(short.JSON), short.Digest)
		}
		if item := o.poll(1).Assignments[0].Item; !strings.HasPrefix(item, "0x") {
			t.Errorf("the item is %q", item)
		}
	})
}
