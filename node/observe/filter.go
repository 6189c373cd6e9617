package observe

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"lanjobs/task"
)

// Filter selects events. A field with its zero value does not restrict them.
type Filter struct {
	From   uint64   // events of this entry and later
	After  Position // events after this one
	Oldest uint64   // the caller knows that no matching event belongs to an earlier entry
	Job    task.JobID
	Stage  string
	Shards []task.Range
	Node   string           // id or name
	Kinds  []task.EventKind // "lease.grant"; a noun alone, "lease", means all of its events
	Since  time.Time        // by the leader's wall clock
	Until  time.Time        // likewise. Tail searches for it, and may miss events around a time when the clock was set back
	Limit  int              // maximum number of events; 0 = no limit
	Tail   bool             // with Limit: return the newest matching events instead of the oldest
}

// want is a Filter compiled for fast matching against the lines of the audit log.
type want struct {
	Filter
	since   int64
	needles [][][]byte // a matching line contains at least one text of each group, or is an EventGap
}

func (f Filter) prepare() *want {
	w := &want{Filter: f}
	if !f.Since.IsZero() {
		w.since = f.Since.UnixMilli()
	}
	if from := max(f.From, f.Oldest); from > 0 {
		w.After = later(w.After, Position{from - 1, maxN})
	}
	if f.Job != "" {
		w.need(field("job", string(f.Job)))
	}
	if f.Node != "" {
		w.need(field("node", f.Node), field("node_name", f.Node))
	}
	var kinds [][]byte
	for _, k := range f.Kinds {
		kinds = append(kinds, bytes.TrimSuffix(field("event", string(k)), []byte(`"`)))
	}
	w.need(kinds...)
	return w
}

// maxN is greater than the N of every event.
const maxN = int(^uint(0) >> 1)

func later(a, b Position) Position {
	if a.Less(b) {
		return b
	}
	return a
}

// need requires a matching audit line to contain one of the given byte strings. Other lines are skipped without decoding their JSON.
func (w *want) need(any ...[]byte) {
	if len(any) > 0 {
		w.needles = append(w.needles, any)
	}
}

var gapNeedle = field("event", string(EventGap))

// field returns the bytes to search for to find a JSON field in an audit line. The pattern never starts with a quote or "e", because the
// search is slow when its first byte is frequent.
func field(name, value string) []byte {
	text, _ := json.Marshal(value) // cannot fail for a string
	return append([]byte(strings.TrimPrefix(name, "e")+`":`), text...)
}

// mayMatch reports whether some of the lines may match, without decoding them.
func (w *want) mayMatch(lines []byte) bool {
	for _, group := range w.needles {
		if !slices.ContainsFunc(group, func(n []byte) bool { return bytes.Contains(lines, n) }) {
			return bytes.Contains(lines, gapNeedle)
		}
	}
	return true
}

// matchLine decodes a line if it matches.
func (w *want) matchLine(line []byte) (e task.Event, ok bool) {
	if !w.mayMatch(line) || json.Unmarshal(line, &e) != nil {
		return e, false
	}
	return e, w.match(&e)
}

// match reports whether an event matches. An EventGap always does, because matching events may be missing there.
func (w *want) match(e *task.Event) bool {
	switch {
	case w.since != 0 && e.Wall < w.since, !w.Until.IsZero() && e.Wall > w.Until.UnixMilli():
		return false
	case e.Kind == EventGap:
		return true
	case w.Job != "" && e.Job != w.Job,
		w.Stage != "" && e.Stage != w.Stage,
		w.Node != "" && string(e.Node) != w.Node && e.NodeName != w.Node,
		len(w.Kinds) > 0 && !slices.ContainsFunc(w.Kinds, func(k task.EventKind) bool { return ofKind(e.Kind, k) }),
		len(w.Shards) > 0 && !overlap(w.Shards, e.Shards):
		return false
	}
	return true
}

func ofKind(k, want task.EventKind) bool {
	rest, ok := strings.CutPrefix(string(k), string(want))
	return ok && (rest == "" || rest[0] == '.')
}

// overlap reports whether an event's shards include a wanted one.
func overlap(wanted []task.Range, shards string) bool {
	if shards == "" {
		return false
	}
	rs, err := task.ParseRanges(shards)
	if err != nil {
		return false
	}
	for _, r := range rs {
		for _, w := range wanted {
			if r.First <= w.Last && w.First <= r.Last {
				return true
			}
		}
	}
	return false
}
