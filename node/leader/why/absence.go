package why

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/wording"
)

// fate is what happens to a shard when the lease of its absent machine ends.
type fate uint8

const (
	fateMoves fate = iota // another machine runs the shard
	fateWaits             // no other machine can run the shard
	fateFails             // the shard has on_stop: fail or has lost too many leases, or its only machine was removed
	fateStops             // the shard is being cancelled
	fates
)

// fateOf returns what happens to a shard if its machine does not come back.
func (s *Stage) fateOf(k int) fate {
	sh, pinned := s.stage.At(k), s.job.PinnedTo(s.index, k) != ""
	switch {
	case s.stage.Stopping || s.job.Stops(s.index) || sh.WasCancelled():
		return fateStops
	case s.failsIfStopped(sh):
		return fateFails
	case int(sh.Losses)+1 >= s.spec.Retry.LeaseLosses || pinned && s.Nodes.At(sh.Node).Gone != "":
		return fateFails
	case pinned || !s.movable():
		return fateWaits
	}
	return fateMoves
}

// movable reports whether a machine that answers can run the stage's shards.
func (s *Stage) movable() bool {
	can, known := s.movables[s.stage]
	if !known {
		can = slices.ContainsFunc(s.machinesFor(s.job.Queue(), s.spec), func(m machine) bool { return m.able() && !s.absent(m.node) })
		s.movables[s.stage] = can
	}
	return can
}

func (e *Explainer) absent(n *fsm.Node) bool {
	_, is := e.Unheard[n.Info.ID]
	return is
}

// isFrozen reports whether a machine runs, but is stopped again and again without notice. It may still renew its leases.
func (e *Explainer) isFrozen(n *fsm.Node) bool {
	return n.Online && n.Gone == "" && e.plan.Nodes[n.Info.ID].Frozen
}

// sayFrozen says why the tasks of a frozen machine take long.
func sayFrozen(n *fsm.Node) string { return n.Name() + " is " + Frozen + ", so its tasks hardly run" }

// sayFate returns a text such as "fail in 4m", for one shard or for several. left is the time until the last of their leases ends.
func (e *Explainer) sayFate(f fate, shards int, left task.Millis) string {
	verb := func(one, many string) string {
		if shards == 1 {
			return one
		}
		return many
	}
	when := " in " + duration.Long(left.Seconds())
	if e.Leaderless {
		when = " " + duration.Long(left.Seconds()) + " after the cluster has a leader again"
	}
	switch f {
	case fateWaits:
		return verb("waits, because no other machine can run it", "wait, because no other machine can run them")
	case fateFails:
		return verb("fails", "fail") + when
	case fateStops:
		return verb("counts", "count") + " as stopped" + when
	}
	return "can move to a free slot" + when
}

// sayAbsent returns a text such as "pc does not answer".
func sayAbsent(n *fsm.Node) string {
	switch {
	case n.Gone != "":
		return n.Name() + " is no longer a member"
	case n.Asleep():
		return n.Name() + " is asleep"
	}
	return n.Name() + " does not answer"
}

// Fates says what happens to the shards of an absent machine: "its 2 tasks fail in 4m". It returns "" if the machine holds none.
func (e *Explainer) Fates(n *fsm.Node) string { return e.sayFates(e.Leases.Of(n.Info.ID)) }

func (e *Explainer) sayFates(leases []*fsm.Lease) string {
	var shards [fates]int
	var left [fates]task.Millis
	for _, l := range leases {
		f := e.Stage(e.Jobs.BySeq(l.Seq), l.Ref.Stage).fateOf(l.Ref.Shard)
		shards[f], left[f] = shards[f]+1, max(left[f], l.Due.Sub(e.Clock))
	}
	var texts []string
	for f := range fates {
		subject := wording.Count(shards[f], "task")
		switch {
		case shards[f] == 0:
			continue
		case len(leases) == 1:
			subject = "its task"
		case len(leases) == shards[f]:
			subject = "its " + subject
		}
		texts = append(texts, subject+" "+e.sayFate(f, shards[f], left[f]))
	}
	return strings.Join(texts, " and ")
}

// absence describes some leases of an absent machine. It returns nil if there are none.
func (e *Explainer) absence(n *fsm.Node, leases []*fsm.Lease) *apitype.Absence {
	if len(leases) == 0 {
		return nil
	}
	last := slices.MaxFunc(leases, func(a, b *fsm.Lease) int { return cmp.Compare(a.Due, b.Due) })
	text := sayAbsent(n) + "; " + e.sayFates(leases)
	if e.isFrozen(n) {
		text = sayFrozen(n)
	}
	return &apitype.Absence{Node: n.Info.ID, NodeName: n.Name(), Shards: len(leases), SeenSeconds: e.Unheard[n.Info.ID].Seconds(),
		LeaseSeconds: max(last.Due.Sub(e.Clock).Seconds(), 0), Text: text}
}

// AbsenceOf describes the work that an absent machine holds. It returns nil if the machine answers or holds nothing.
func (e *Explainer) AbsenceOf(n *fsm.Node) *apitype.Absence {
	if !e.absent(n) {
		return nil
	}
	return e.absence(n, e.Leases.Of(n.Info.ID))
}

// Absences returns the absent machines that hold shards of a job.
func (e *Explainer) Absences(j *fsm.Job) (out []apitype.Absence) {
	if len(e.Unheard) == 0 || j.Active() == 0 {
		return nil
	}
	for _, n := range e.Nodes.All() {
		if !e.absent(n) {
			continue
		}
		var leases []*fsm.Lease
		for _, l := range e.Leases.Of(n.Info.ID) {
			if l.Seq == j.Seq {
				leases = append(leases, l)
			}
		}
		if a := e.absence(n, leases); a != nil {
			out = append(out, *a)
		}
	}
	return out
}

// explainAbsent explains a shard that is leased to an absent machine.
func (s *Stage) explainAbsent(k int) (why, fix string) {
	sh := s.stage.At(k)
	n, f := s.Nodes.At(sh.Node), s.fateOf(k)
	why = fmt.Sprintf("%s (last contact %s ago); the task %s", sayAbsent(n), duration.Long(s.Unheard[n.Info.ID].Seconds()), s.sayFate(f, 1, sh.Due.Sub(s.Clock)))
	if n.Gone == "" && f != fateStops {
		fix = "start or wake " + n.Name()
	}
	return why, fix
}

// explainGivenUp says why the cancelled shard of a broadcast did not run on its machine. It returns "" for shards of other stages.
func (s *Stage) explainGivenUp(k int) string {
	pin := s.job.PinnedTo(s.index, k)
	if pin == "" {
		return ""
	}
	verb := "run"
	if s.stage.At(k).Tries > 0 {
		verb = "finish"
	}
	return fmt.Sprintf("did not %s on %s: %s", verb, s.Nodes.NameOf(pin), cmp.Or(s.job.StageReason(s.index), s.job.CancelReason, "cancelled"))
}

// givenUpNote returns why a broadcast of a job has left out machines, or "" if none has.
func givenUpNote(j *fsm.Job) string {
	for i := range j.Stages {
		if st := &j.Stages[i]; st.State == task.StagePartial && st.Counts[task.ShardCancelled] > 0 {
			return st.Reason
		}
	}
	return ""
}
