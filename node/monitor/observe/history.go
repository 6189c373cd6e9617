package observe

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
)

const (
	sampleEvery = time.Minute
	maxSamples  = int(24 * time.Hour / sampleEvery)
	// maxSubjects limits how many queues and machines have their own counts in a sample. The rest count only towards the cluster's total.
	maxSubjects = 64
)

// History records the cluster's activity for each minute of the last day. It is kept in memory. It begins anew at a restart, and
// when this member has missed events.
type History struct {
	clock task.Clock

	mu      sync.Mutex
	now     map[Subject]*openMinute
	samples map[int]sample // past samples, keyed by minutes since boot
	began   time.Time      // no event has been missed since then
	// oldest has the time of the first attempt that has ended in each minute, by the ledger. A member that catches up counts old attempts.
	oldest map[int]time.Time
}

// Subject identifies the queue or machine whose activity is counted. The zero value means the whole cluster.
type Subject struct {
	Queue string
	Node  task.NodeID
}

// Activity holds the peak numbers of waiting and running shards, and the numbers of successful and failed attempts.
type Activity struct{ Waiting, Active, Done, Failed int }

type sample map[Subject]Activity

// add adds activity counts to the sample's entry for a queue, a machine or the cluster.
func (s sample) add(about Subject, a Activity) {
	was, known := s[about]
	findsNoRoom := !known && len(s) >= maxSubjects && about != (Subject{})
	if a == (Activity{}) || findsNoRoom {
		return
	}
	s[about] = Activity{max(was.Waiting, a.Waiting), max(was.Active, a.Active), was.Done + a.Done, was.Failed + a.Failed}
}

// openMinute is the activity of a queue, a machine or the cluster so far in the current minute.
type openMinute struct {
	Activity
	running int // shards that are running now
}

// NewHistory returns a history without samples.
func NewHistory(clock task.Clock) *History {
	return &History{clock: clock, now: map[Subject]*openMinute{}, samples: map[int]sample{}, began: clock.Wall(), oldest: map[int]time.Time{}}
}

// otherFailures are the failures for which the metrics have no outcome of their own.
var otherFailures = []task.End{task.EndNodeRestarted, task.EndNodeCrashed, task.EndGuardDied, task.EndBadResults, task.EndSetupFailed}

// Count adds a ledger event to the activity of the current minute.
func (h *History) Count(e *task.Event) {
	n := shardsOf(e)
	var ended Activity
	switch e.Kind {
	case task.EventLeaseGrant:
	case task.EventLeaseExpire, task.EventLeaseRelease:
		switch outcome := outcomeOf(e); {
		case outcome == succeeded:
			ended.Done = n
		case outcome == cancelled:
		case outcome != other || slices.Contains(otherFailures, e.End):
			ended.Failed = n
		}
		n = -n
	case EventGap:
		h.restart()
		return
	default:
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if minute := h.minute(); ended != (Activity{}) && e.Wall != 0 && h.oldest[minute].IsZero() {
		h.oldest[minute] = time.UnixMilli(e.Wall)
	}
	for _, about := range []Subject{{}, {Queue: cmp.Or(e.Queue, task.DefaultQueue)}, {Node: e.Node}} {
		m := h.now[about]
		if m == nil {
			m = &openMinute{}
			h.now[about] = m
		}
		m.running = max(m.running+n, 0)
		m.Active = max(m.Active, m.running)
		m.Done = m.Done + ended.Done
		m.Failed = m.Failed + ended.Failed
	}
}

// restart forgets all activity, because a total across missed events would be too low.
func (h *History) restart() {
	h.mu.Lock()
	defer h.mu.Unlock()
	clear(h.now)
	clear(h.samples)
	clear(h.oldest)
	h.began = h.clock.Wall()
}

// Run takes a sample each minute until ctx ends. look supplies the current numbers of waiting and running shards.
func (h *History) Run(ctx context.Context, look func(add func(Subject, Activity))) error {
	for async.Sleep(ctx, h.clock, sampleEvery) {
		seen := sample{}
		look(seen.add)
		h.take(seen)
	}
	return nil
}

// take stores the sample of the past minute. seen has the numbers of waiting and running shards at the end of that minute.
func (h *History) take(seen sample) {
	h.mu.Lock()
	defer h.mu.Unlock()
	minute := h.minute()
	h.samples[minute] = h.withOpenMinute(nil)
	clear(h.now)
	for about, a := range seen {
		h.samples[minute].add(about, a)
		h.now[about] = &openMinute{running: a.Active}
	}
	maps.DeleteFunc(h.samples, func(old int, _ sample) bool { return old <= minute-maxSamples })
	maps.DeleteFunc(h.oldest, func(old int, _ time.Time) bool { return old < minute-maxSamples })
}

// withOpenMinute returns a copy of a sample, to which it has added the activity since the last sample. The caller holds mu.
func (h *History) withOpenMinute(s sample) sample {
	sum := sample{}
	maps.Copy(sum, s)
	for about, m := range h.now {
		sum.add(about, m.Activity)
	}
	return sum
}

// countsSince returns the time from which the samples after the minute first have every attempt. The caller holds mu.
func (h *History) countsSince(first int, start time.Time) time.Time {
	since := start
	if h.began.After(start) {
		since = h.began
	}
	for minute, oldest := range h.oldest {
		if minute >= first && oldest.Before(since) {
			since = oldest
		}
	}
	return since.UTC()
}

func (h *History) minute() int { return int(time.Duration(h.clock.Boot()) / sampleEvery) }

// Show returns the activity of the last 24 hours, divided into the given number of intervals.
func (h *History) Show(steps int) *apitype.History {
	h.mu.Lock()
	defer h.mu.Unlock()
	each := (maxSamples + steps - 1) / steps
	last := h.minute()
	first := last + 1 - each*steps
	known := make([]bool, steps)
	samples := maps.Clone(h.samples)
	samples[last] = h.withOpenMinute(samples[last])
	for minute := range samples {
		if minute >= first {
			known[(minute-first)/each] = true
		}
	}
	all := map[Subject]apitype.HistorySeries{{}: emptySeries(known)}
	for minute, s := range samples {
		step := (minute - first) / each
		for about, a := range s {
			if minute < first {
				break
			}
			line, found := all[about]
			if !found {
				line = emptySeries(known)
				all[about] = line
			}
			line.Waiting[step], line.Active[step] = max(line.Waiting[step], a.Waiting), max(line.Active[step], a.Active)
			line.Done[step], line.Failed[step] = line.Done[step]+a.Done, line.Failed[step]+a.Failed
		}
	}
	out := &apitype.History{Start: h.clock.Wall().UTC().Add(-time.Duration(each*steps) * sampleEvery), StepSeconds: each * int(sampleEvery.Seconds()),
		Cluster: all[Subject{}], Queues: map[string]apitype.HistorySeries{}, Nodes: map[task.NodeID]apitype.HistorySeries{}}
	out.Since = new(h.countsSince(first, out.Start))
	delete(all, Subject{})
	for about, line := range all {
		if about.Queue != "" {
			out.Queues[about.Queue] = line
		} else {
			out.Nodes[about.Node] = line
		}
	}
	return out
}

// emptySeries returns a time series with 0 for the intervals that have samples, and -1 for those without data.
func emptySeries(known []bool) apitype.HistorySeries {
	line := func() []int {
		out := make([]int, len(known))
		for i := range out {
			if !known[i] {
				out[i] = -1
			}
		}
		return out
	}
	return apitype.HistorySeries{Waiting: line(), Active: line(), Done: line(), Failed: line()}
}
