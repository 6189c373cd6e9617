package plan

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"lanjobs/task"
)

// LackFor is how long a node gets no more shards that need something which the node lacked.
const LackFor = 30 * time.Second

// Lacks remembers which paths, programs, users and shells nodes lacked. An attempt that needs a missing one is given to another node. This
// counts neither as a failure nor as a lost attempt. The first node gets nothing that needs the same for LackFor. A new leader starts
// without this information.
type Lacks struct {
	now   time.Duration
	noted map[lack]lackNote
}

type lack struct {
	node task.NodeID
	what string // the path or program
}

type lackNote struct {
	until   time.Duration
	message string // the node's error text
}

// Note records why an attempt could not start. message is the text of the node, which names the missing path or program. If it names none
// of the stage, all of them count as missing.
func (l *Lacks) Note(node task.NodeID, spec *task.StageSpec, message string, awake time.Duration) {
	if l.noted == nil {
		l.noted = map[lack]lackNote{}
	}
	found := ""
	for _, what := range needs(spec) {
		if len(what) > len(found) && strings.Contains(message, what) {
			found = what
		}
	}
	for _, what := range needs(spec) {
		if found == "" || what == found {
			l.noted[lack{node, what}] = lackNote{awake + LackFor, cmp.Or(message, what)}
		}
	}
}

// Pass removes entries that are over at a time of the awake clock. It returns when the next of the others is over; ok is false if there is
// none.
func (l *Lacks) Pass(awake time.Duration) (next time.Duration, ok bool) {
	l.now = awake
	for k, note := range l.noted {
		switch until := note.until; {
		case until <= awake:
			delete(l.noted, k)
		case !ok || until < next:
			next, ok = until, true
		}
	}
	return next, ok
}

// of returns what a node said when it lacked something that a stage needs, or "".
func (l *Lacks) of(spec *task.StageSpec, node task.NodeID) string {
	if l == nil || len(l.noted) == 0 {
		return ""
	}
	for _, what := range needs(spec) {
		if note, ok := l.noted[lack{node, what}]; ok && note.until > l.now {
			return note.message
		}
	}
	return ""
}

// needs returns all paths and programs of a stage, its user, and the shell that it names.
func needs(spec *task.StageSpec) []string {
	if shell := spec.AsksShell(); spec.User != "" || shell != "" {
		out := slices.Concat(spec.Paths, spec.Programs)
		if spec.User != "" {
			out = append(out, "user "+spec.User)
		}
		if shell != "" {
			out = append(out, "shell "+shell)
		}
		return out
	}
	if len(spec.Programs) == 0 {
		return spec.Paths
	}
	return append(spec.Paths[:len(spec.Paths):len(spec.Paths)], spec.Programs...)
}

// Clone returns a copy that can be read while plans go on.
func (l *Lacks) Clone() *Lacks { return &Lacks{now: l.now, noted: maps.Clone(l.noted)} }
