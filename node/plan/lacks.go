package plan

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"lanjobs/task"
)

// LackFor is how long the leader avoids a node for shards that need a path or program that was missing there.
const LackFor = 30 * time.Second

// Lacks records which paths, programs, users and shells were recently missing on which nodes. Shards that need them go to other nodes until
// the record expires. It is not replicated, so a new leader starts with an empty map.
type Lacks map[lackKey]Lack

type lackKey struct {
	node task.NodeID
	what task.Need
}

// Lack records that a path, program, user or shell is missing on a node.
type Lack struct {
	Until   time.Duration // when this record expires, on the leader's monotonic clock
	message string        // the node's error text
}

// Note records that an attempt could not start on a node. It searches the node's error message for the missing path or program. If it finds
// none, everything that the stage requires counts as missing.
func (l Lacks) Note(node task.NodeID, spec *task.StageSpec, message string, awake time.Duration) {
	found := task.MissingNeed(message, needs(spec))
	for _, what := range needs(spec) {
		if found == "" || what == found {
			l[lackKey{node, what}] = Lack{awake + LackFor, cmp.Or(message, string(what))}
		}
	}
}

// Expire deletes the expired records of missing paths and programs.
func (l Lacks) Expire(awake time.Duration) {
	maps.DeleteFunc(l, func(_ lackKey, lack Lack) bool { return lack.Until <= awake })
}

// of returns a node's error text if the node lacks something that a stage needs, and "" otherwise.
func (l Lacks) of(spec *task.StageSpec, node task.NodeID) string {
	if len(l) == 0 {
		return ""
	}
	for _, what := range needs(spec) {
		if lack, ok := l[lackKey{node, what}]; ok {
			return lack.message
		}
	}
	return ""
}

// needs returns the paths, programs, user and shell that a stage requires on a machine.
func needs(spec *task.StageSpec) (out []task.Need) {
	for _, what := range slices.Concat(spec.Paths, spec.Programs) {
		out = append(out, task.Need(what))
	}
	if spec.MissingWorkdir == task.WorkdirElsewhere {
		out = append(out, task.Need(spec.Workdir))
	}
	if spec.Image != "" {
		out = append(out, task.RuntimeNeed)
	}
	if spec.User != "" {
		out = append(out, task.UserNeed(spec.User))
	}
	if shell := spec.AsksShell(); shell != "" {
		out = append(out, task.ShellNeed(shell))
	}
	return out
}
