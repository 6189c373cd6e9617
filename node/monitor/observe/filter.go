package observe

import (
	"bytes"
	"encoding/json"
	"math"
	"slices"
	"strings"
	"time"

	"lanjobs/task"
)

// Filter selects events. A field with its zero value does not restrict them.
type Filter struct {
	From   uint64   // selects events from this ledger index on
	After  Position // selects events after this position
	Oldest uint64   // search hint: no matching event has a lower ledger index
	Job    task.JobID
	Stage  string
	Shards []task.Range
	Node   string           // the id or name of a node
	Kinds  []task.EventKind // kinds such as "lease.grant", or prefixes such as "lease"
	Since  time.Time        // earliest event time, by the leader's wall clock
	Until  time.Time        // latest event time; a Tail query may miss events if the clock was set back
	Limit  int              // maximum number of events; 0 = no limit
	Tail   bool             // with Limit: return the newest matching events instead of the oldest
}

// matcher is a Filter compiled for fast matching against the lines of the audit log.
type matcher struct {
	Filter
	needles [][][]byte // substring prefilter: a line needs one string of each group, unless it records a gap
}

func (f Filter) prepare() *matcher {
	w := &matcher{Filter: f}
	if from := max(f.From, f.Oldest); from > 0 {
		w.After = later(w.After, Position{from - 1, math.MaxInt})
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

func later(a, b Position) Position {
	if a.Less(b) {
		return b
	}
	return a
}

// need requires a matching audit line to contain one of the given byte strings. Other lines are skipped without decoding their JSON.
func (w *matcher) need(any ...[]byte) {
	if len(any) > 0 {
		w.needles = append(w.needles, any)
	}
}

var gapNeedle = field("event", string(EventGap))

// field returns the search pattern for a JSON field in an audit line. It drops the leading quote and a leading "e", because a
// search is slow when its first byte is frequent.
func field(name, value string) []byte {
	text, _ := json.Marshal(value) // encoding a string cannot fail
	return append([]byte(strings.TrimPrefix(name, "e")+`":`), text...)
}

// mayMatch reports whether any of the audit lines could match the filter. It searches for substrings and decodes no JSON.
func (w *matcher) mayMatch(lines []byte) bool {
	for _, group := range w.needles {
		if !slices.ContainsFunc(group, func(n []byte) bool { return bytes.Contains(lines, n) }) {
			return bytes.Contains(lines, gapNeedle)
		}
	}
	return true
}

// matchLine decodes an audit line and reports whether its event matches the filter.
func (w *matcher) matchLine(line []byte) (e task.Event, ok bool) {
	isTooOld := w.Since.UnixMilli() > 0 && parseWall(line) < w.Since.UnixMilli()
	if isTooOld || !w.mayMatch(line) || json.Unmarshal(line, &e) != nil {
		return e, false
	}
	return e, w.match(&e)
}

// match reports whether an event matches the filter. A gap in the requested time range always matches, because it may hide matching events.
func (w *matcher) match(e *task.Event) bool {
	switch {
	case !w.Since.IsZero() && e.Wall < w.Since.UnixMilli(), !w.Until.IsZero() && e.Wall > w.Until.UnixMilli():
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

// overlap reports whether an event's shard ranges overlap the wanted ranges.
func overlap(wanted []task.Range, shards string) bool {
	if shards == "" {
		return false
	}
	rs, err := task.ParseRanges(shards)
	return err == nil && slices.ContainsFunc(rs, func(r task.Range) bool {
		return slices.ContainsFunc(wanted, func(w task.Range) bool { return r.First <= w.Last && w.First <= r.Last })
	})
}
