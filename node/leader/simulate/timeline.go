package simulate

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// printTick writes the events of a tick, one per line. It writes nothing if machines only renewed their leases.
func (r *run) printTick(t int) {
	label := "t=" + strconv.Itoa(t)
	line := func(format string, args ...any) {
		fmt.Fprintf(&r.text, "%-6s%s\n", label, fmt.Sprintf(format, args...))
		label = ""
	}
	perWorker := func(kind task.EventKind, format string) {
		for _, w := range r.Workers {
			if shards := r.shardsOf(func(e *task.Event) bool { return e.Kind == kind && e.NodeName == w }); len(shards) > 0 {
				line(format, w, formatShards(shards))
			}
		}
	}
	for _, w := range r.Workers {
		if slices.Contains(r.Lost[w], t) {
			line("%s is lost", w)
		}
		if slices.Contains(r.Back[w], t) {
			line("%s is back", w)
		}
	}
	perWorker(task.EventLeaseRelease, "%s has done %s")
	perWorker(task.EventLeaseExpire, "the leases of %s end: %s")
	granted := false
	for _, e := range r.events {
		switch {
		case e.Kind == task.EventNodeOffline:
			line("%s is silent", e.NodeName)
		case e.Kind == task.EventJobSubmit:
			line("triggered: %s", e.Job)
			if skipped := r.shardsOf(func(s *task.Event) bool { return s.Kind == task.EventShardSkip && s.Job == e.Job }); len(skipped) > 0 {
				line("%s of %s skipped by key", wording.Count(len(skipped), "task"), e.Job)
			}
		case e.Kind == task.EventLeaseGrant && !granted: // print all new leases of a tick together
			perWorker(task.EventLeaseGrant, "%s gets %s")
			granted = true
		case e.Kind == task.EventJobState && task.JobState(e.To).Final():
			line("%s %s", e.Job, e.To)
		}
	}
}

// printSummary writes the final state of each job.
func (r *run) printSummary() {
	r.text.WriteByte('\n')
	for _, id := range r.jobs {
		j := r.state.Jobs.Get(id)
		st, ran := &j.Stages[0], map[string]int{}
		for k := range st.Len() {
			if sh := st.At(k); sh.State == task.ShardSucceeded && sh.Skipped() == "" {
				ran[r.state.Nodes.At(sh.Node).Info.Name]++
			}
		}
		fmt.Fprintf(&r.text, "%s: %s, %d of %d done", id, j.State, st.Counts[task.ShardSucceeded], st.Len())
		for _, w := range r.Workers {
			if ran[w] > 0 {
				fmt.Fprintf(&r.text, ", %s ran %d", w, ran[w])
			}
		}
		r.text.WriteByte('\n')
	}
}

// formatShards lists up to twelve shard numbers one by one, as in "1 4 7", and more as ranges.
func formatShards(shards []int) string {
	if len(shards) > 12 {
		return task.FormatRanges(shards)
	}
	return strings.Trim(fmt.Sprint(shards), "[]")
}

// shardsOf returns the sorted numbers of the shards in those events of the current simulation step for which match returns true.
func (r *run) shardsOf(match func(*task.Event) bool) (shards []int) {
	for i := range r.events {
		if !match(&r.events[i]) {
			continue
		}
		ranges, _ := task.ParseRanges(r.events[i].Shards) // cannot fail: audit events contain only valid ranges
		for _, part := range ranges {
			for k := part.First; k <= part.Last; k++ {
				shards = append(shards, k)
			}
		}
	}
	slices.Sort(shards)
	return shards
}
