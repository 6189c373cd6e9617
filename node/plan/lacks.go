package plan

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// LackFor is how long the leader avoids a node for shards that need something that was missing there.
const LackFor = 30 * time.Second

// Lacks records what was recently missing on which nodes. Shards that need it go to other nodes until the record expires. It is not
// replicated, so a new leader starts with an empty map.
type Lacks map[lackKey]Lack

// lackKey names one of task.StageSpec.MachineNeeds. For what only single shards need, it has a stage and no name instead.
type lackKey struct {
	node  task.NodeID
	what  task.Need
	stage stageKey
}

func stageLack(j *fsm.Job, stage int, node task.NodeID, kind task.NeedKind) lackKey {
	return lackKey{node, task.Need{Kind: kind}, stageKey{j.ID, stage}}
}

// Lack records that something is missing on a node.
type Lack struct {
	Until   time.Duration // when this record expires, on the leader's monotonic clock
	What    task.Need
	Message string // the node's error text

	shard int // the shard whose exit code has told of it (missing.go)
}

// Note records that an attempt of a stage could not start on a node. If it is not known what was missing, everything that the stage needs
// counts as missing.
func (l Lacks) Note(node task.NodeID, spec *task.StageSpec, o task.Outcome, awake time.Duration) {
	missing := spec.MachineNeeds()
	if found := spec.Lacked(o.Lacks, o.Message); slices.Contains(missing, found) {
		missing = []task.Need{found}
	}
	for _, what := range missing {
		l[lackKey{node: node, what: what}] = Lack{Until: awake + LackFor, What: what, Message: cmp.Or(o.Message, what.String())}
	}
}

// NoteReport records what the attempts of a report have lacked. It also decides which of those with the exit code for a missing program
// go to another machine without using an attempt, and only these keep Outcome.Lacks.
func (v *View) NoteReport(report *fsm.Report, awake time.Duration) {
	for i := range report.Reports {
		r := &report.Reports[i]
		o, l := &r.Outcome, v.State.Leases.Get(r.Fence)
		if l == nil || l.Node != report.Node || o.End == task.EndExited && o.ExitCode == 0 {
			continue
		}
		j, stage := v.State.Jobs.BySeq(l.Seq), l.Ref.Stage
		switch spec := &j.Spec.Stages[stage]; {
		case o.End == task.EndUnmet && (o.Lacks.Kind == task.NeedFile || len(spec.MachineNeeds()) == 0): // Note would record nothing
			v.Lacks[stageLack(j, stage, l.Node, task.NeedFile)] = Lack{Until: awake + LackFor, What: o.Lacks, Message: o.Message}
		case o.End == task.EndUnmet:
			v.Lacks.Note(l.Node, spec, *o, awake)
		case spec.Retry.SaysMissing(*o) && v.othersMayTry(j, l):
			o.Lacks.Kind = task.NeedProgram
			v.Lacks[stageLack(j, stage, l.Node, task.NeedProgram)] = Lack{awake + MissingFor, o.Lacks, cmp.Or(o.Message, o.String()), l.Ref.Shard}
		default:
			o.Lacks = task.Need{}
		}
	}
}

// NoteSleep keeps what a machine lacks for longer while it sleeps, and forgets it when the machine wakes. Otherwise the machine would be
// woken every few minutes, only to lack the same again.
func (l Lacks) NoteSleep(s *fsm.State, c *fsm.SetOnline, awake time.Duration) {
	if n := s.Nodes.Get(c.Node); n == nil || !n.Wake.Allowed || n.Online == c.Online {
		return
	}
	for key, lack := range l {
		if key.node != c.Node {
			continue
		}
		if lack.Until = awake + task.WakeAgain.Duration(); c.Online {
			lack.Until = awake
		}
		l[key] = lack
	}
}

// Expire deletes the records whose time is over.
func (l Lacks) Expire(awake time.Duration) {
	maps.DeleteFunc(l, func(_ lackKey, lack Lack) bool { return lack.Until <= awake })
}

// of returns what a node lacks of the things that all shards of a stage need, or nil.
func (l Lacks) of(spec *task.StageSpec, node task.NodeID) *Lack {
	if len(l) == 0 {
		return nil
	}
	for _, what := range spec.MachineNeeds() {
		if lack := l.get(lackKey{node: node, what: what}); lack != nil {
			return lack
		}
	}
	return nil
}

func (l Lacks) get(key lackKey) *Lack {
	if lack, ok := l[key]; ok {
		return new(lack)
	}
	return nil
}

// lackedForShard returns why a machine gets no shard of a stage now, after it has lacked something for one of them. Otherwise it returns nil.
func (v *View) lackedForShard(j *fsm.Job, stage int, node task.NodeID) *Lack {
	if len(v.Lacks) == 0 {
		return nil
	}
	return cmp.Or(v.Lacks.get(stageLack(j, stage, node, task.NeedFile)), v.missedProgram(j, stage, node))
}
