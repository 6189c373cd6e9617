package observe

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/transport/memnet"
)

func TestHistoryOfADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := NewHistory(memnet.NewClock())
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var active atomic.Int32
		go func() {
			_ = h.Run(ctx, func(add func(Subject, Activity)) {
				add(Subject{}, Activity{Active: int(active.Load())})
				add(Subject{Node: "n1"}, Activity{Active: int(active.Load())})
			})
		}()
		time.Sleep(2*time.Hour - time.Second)
		active.Store(3)
		h.Count(&task.Event{Kind: task.EventLeaseGrant, Queue: "video", Node: "n1", Fence: 1, LastFence: 5}) // these leases begin and end between two samples
		h.Count(&task.Event{Kind: task.EventLeaseRelease, Queue: "video", Node: "n1", Fence: 1, LastFence: 4, To: "succeeded"})
		h.Count(&task.Event{Kind: task.EventLeaseExpire, Queue: "video", Node: "n1", Fence: 9, End: task.EndLeaseExpired, To: "pending"})
		h.Count(&task.Event{Kind: task.EventLeaseRelease, Queue: "video", Node: "n1", Fence: 9, End: task.EndCancelled, To: "cancelled"})
		time.Sleep(time.Minute)
		active.Store(0)
		time.Sleep(time.Hour)

		got := h.Show(24)
		all := got.Cluster
		if last := []int{all.Active[22], all.Done[22], all.Failed[22], all.Done[23], all.Done[21]}; !slices.Equal(last, []int{5, 4, 1, 0, 0}) {
			t.Errorf("the cluster did %+v", all)
		}
		if all.Done[19] != -1 || all.Active[0] != -1 {
			t.Errorf("before the start there is %+v", all)
		}
		if q, n := got.Queues["video"], got.Nodes["n1"]; q.Done[22] != 4 || q.Active[22] != 5 || n.Active[22] != 5 || n.Failed[22] != 1 {
			t.Errorf("queue %+v, machine %+v", q, n)
		}
		if got.StepSeconds != 3600 || len(got.Queues) != 1 {
			t.Errorf("history is %+v", got)
		}
		time.Sleep(25 * time.Hour)
		if got := h.Show(24); len(got.Queues) != 0 || len(h.samples) != maxSamples {
			t.Errorf("%d samples, and old ones show in %+v", len(h.samples), got)
		}
	})
}

func TestSamplesHaveABound(t *testing.T) {
	s := sample{}
	for i := range 1000 {
		s.add(Subject{Queue: fmt.Sprint(i)}, Activity{Done: 1})
		s.add(Subject{}, Activity{Done: 1})
	}
	if len(s) > maxSubjects+1 || s[Subject{}].Done != 1000 {
		t.Errorf("%d subjects, %+v in all", len(s), s[Subject{}])
	}
}

func TestHistorySaysSinceWhenItCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		clock := memnet.NewClock()
		h := NewHistory(clock)
		succeed := func(ago time.Duration) {
			h.Count(&task.Event{Kind: task.EventLeaseRelease, To: "succeeded", Node: "n1", Wall: clock.Wall().Add(-ago).UnixMilli()})
		}
		want := func(when string, done int, ago time.Duration) {
			t.Helper()
			got := h.Show(1)
			if age := clock.Wall().Sub(*got.Since).Round(time.Second); got.Cluster.Done[0] != done || age != ago {
				t.Errorf("%s: %d attempts in %s, want %d in %s", when, got.Cluster.Done[0], age, done, ago)
			}
		}
		want("at the start", 0, 0)
		succeed(time.Hour)
		succeed(0)
		want("after catching up", 2, time.Hour)
		h.take(sample{})
		h.Count(&task.Event{Kind: EventGap})
		time.Sleep(time.Second)
		succeed(0)
		want("after a snapshot", 1, time.Second)
		h.take(sample{})
		time.Sleep(25 * time.Hour)
		want("a day later", 0, 24*time.Hour)
	})
}

func TestALostAttemptHasFailed(t *testing.T) {
	for end, want := range map[task.End]int{task.EndLeaseExpired: 1, task.EndNodeRestarted: 1, task.EndNodeCrashed: 1, task.EndDrained: 0} {
		h := NewHistory(memnet.NewClock())
		h.Count(&task.Event{Kind: task.EventLeaseExpire, Node: "n1", End: end, To: "pending"})
		if got := h.Show(1).Cluster.Failed[0]; got != want {
			t.Errorf("%s counts as %d failed attempts, want %d", end, got, want)
		}
	}
}
