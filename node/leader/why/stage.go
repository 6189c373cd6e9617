package why

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// Stage explains the shards of one stage.
type Stage struct {
	*Explainer
	job   *fsm.Job
	index int
	stage *fsm.Stage
	spec  *task.StageSpec

	shared *answer // cached explanation that applies to most waiting shards of the stage
	ahead  *string // cached result of jobsAhead
}

// Stage returns the explainer for the shards of one stage of a job.
func (e *Explainer) Stage(j *fsm.Job, i int) *Stage {
	return &Stage{Explainer: e, job: j, index: i, stage: &j.Stages[i], spec: &j.Spec.Stages[i]}
}

// answer explains why a shard does not run, with either one general reason or one reason per machine.
type answer struct {
	why, fix string // why the shard waits and what the user can do; empty if the reason differs by machine
	machines []machine
}

// next reports whether some machine is about to start the shard.
func (a *answer) next() bool { return a.why == "" && slices.ContainsFunc(a.machines, machine.takes) }

// ready reports whether a shard is ready to be assigned to a machine.
func (s *Stage) ready(sh *fsm.Shard) bool {
	return s.stage.State == task.StageOpen && sh.State == task.ShardPending && sh.Due <= s.Clock && !s.job.State.Final()
}

// waits reports whether a shard waits for the time of its next attempt.
func (s *Stage) waits(sh *fsm.Shard) bool {
	return s.stage.State == task.StageOpen && sh.State == task.ShardPending && sh.Due > s.Clock
}

// ordinary reports whether a shard waits for the same reason as the rest of its stage, so that one explanation serves them all.
// In a waiting stage all shards do. A ready shard does unless it has failed before or must run on a particular machine.
func (s *Stage) ordinary(sh *fsm.Shard) bool {
	if s.stage.State == task.StageWaiting {
		return true
	}
	if !s.ready(sh) || sh.Fails > 0 || s.spec.Broadcast {
		return false
	}
	q := s.Queues.Get(s.job.Queue())
	return q == nil || !q.Balance.Fixed()
}

// ask asks the scheduler why shard k does not run. It caches the answer if it also applies to the stage's other shards.
func (s *Stage) ask(k int) *answer {
	ordinary := s.ordinary(s.stage.At(k))
	if ordinary && s.shared != nil {
		return s.shared
	}
	a := &answer{}
	reasons := s.order().Explain(s.job.ID, s.index, k)
	if len(reasons) == 1 && reasons[0].Node == "" {
		a.why, a.fix = s.generalReason(reasons[0].Kind, k)
	} else {
		if home := s.job.PinnedTo(s.index, k); home != "" { // for a pinned shard, only its own machine's reason matters
			reasons = slices.DeleteFunc(reasons, func(r plan.Reason) bool { return r.Node != home })
		}
		a.machines = s.describe(reasons, s.job.Queue(), s.spec, s.firstInLine(k))
	}
	if ordinary {
		s.shared = a
	}
	return a
}

// firstInLine returns the shard that a machine would get first: the stage's next one if shard k waits behind it, and otherwise k itself.
func (s *Stage) firstInLine(k int) *fsm.Shard {
	sh := s.stage.At(k)
	if !s.ready(sh) || !s.ordinary(sh) {
		return sh
	}
	next, _ := s.job.NextToGrant(s.index, 0)
	return s.stage.At(max(next, 0))
}

// generalReason returns the text and the fix for a reason that keeps a shard from running on any machine.
func (s *Stage) generalReason(kind plan.Kind, k int) (why, fix string) {
	j, q := s.job, s.Queues.Get(s.job.Queue())
	switch kind {
	case plan.KindStageDone:
		return fmt.Sprintf("stage %s is %s", s.spec.Name, s.stage.State), paste.Command("lanjobs retry %s", j.ID)
	case plan.KindCancelling:
		return "the job is being cancelled: " + j.CancelReason, ""
	case plan.KindNeeds:
		return "waits for " + s.needed(), ""
	case plan.KindBackoff:
		return s.retryIn(s.stage.At(k)) + s.attemptsUsed(s.stage.At(k)), paste.Command("lanjobs retry %s", j.ID)
	case plan.KindJobPaused:
		return "the job is paused", paste.Command("lanjobs resume %s", j.ID)
	case plan.KindTurn:
		other := s.CurrentRun(j.Schedule)
		return fmt.Sprintf("waits for run %s of its schedule", other), "wait, or stop that run: " + paste.Command("lanjobs cancel %s", other)
	case plan.KindQueuePaused:
		return "queue " + q.Name + " is paused", paste.Command("lanjobs queue resume %s", q.Name)
	case plan.KindQueueFull:
		return fmt.Sprintf("queue %s is full: %d of %d", q.Name, q.Active, q.Max), paste.Command("lanjobs queue set %s --max N", q.Name)
	case plan.KindParallelism:
		return fmt.Sprintf("%d of %d tasks of stage %s run at once (parallelism)", s.stage.Active(), s.spec.Parallelism, s.spec.Name) + s.absentHolderNote(), ""
	case plan.KindNoMachine:
		return "the cluster has no machine", paste.Command("lanjobs join")
	}
	return "is " + s.stage.At(k).State.String(), ""
}

// needed describes the unfinished stages that this stage depends on.
func (s *Stage) needed() string {
	var texts []string
	for _, i := range s.job.Awaited(s.index) {
		st := &s.job.Stages[i]
		done := st.Counts[task.ShardSucceeded] + st.Counts[task.ShardFailed] + st.Counts[task.ShardCancelled]
		texts = append(texts, fmt.Sprintf("stage %s (%d of %d tasks done)", s.job.Spec.Stages[i].Name, done, st.Len()))
	}
	return strings.Join(texts, " and ")
}

// absentHolderNote returns a note if a broadcast stage is held up by a machine that is away but still has a lease. The note says when the lease
// ends.
func (s *Stage) absentHolderNote() string {
	if !s.spec.Broadcast {
		return ""
	}
	for _, n := range s.Nodes.Members() {
		if n.Online && !s.absent(n) {
			continue
		}
		for _, l := range s.Leases.Of(n.Info.ID) {
			if l.Seq == s.job.Seq && l.Ref.Stage == s.index {
				return fmt.Sprintf("; %s is offline, but its task counts as running for another %s (lease.ttl)", n.Name(), duration.Long(l.Due.Sub(s.Clock).Seconds()))
			}
		}
	}
	return ""
}

// Shard says in one sentence why a shard does not run or makes no progress, and what would help. "" means that all is well.
func (s *Stage) Shard(k int) (why, fix string) {
	switch sh := s.stage.At(k); {
	case sh.State.Leased() && s.isFrozen(s.Nodes.At(sh.Node)):
		n := s.Nodes.At(sh.Node)
		return sayFrozen(n), "wake " + n.Name()
	case sh.State.Leased() && s.absent(s.Nodes.At(sh.Node)):
		return s.explainAbsent(k)
	case sh.State == task.ShardCancelled:
		return s.explainGivenUp(k), ""
	case sh.State.Leased():
		if why, fix, frozen := s.explainFrozen(sh); frozen {
			return why, fix
		}
		return s.explainLeased(sh), ""
	case sh.State == task.ShardSucceeded:
		return unusualSuccess(sh), ""
	case sh.State == task.ShardFailed:
		how := s.Last(sh)
		if s.job.Spec.IsExec() || IsOverLimit(sh) { // a retry is impossible, or of no use
			return apitype.Dead(how), ""
		}
		if how != "" {
			how += s.attemptsUsed(sh) + s.noSecondStart(k)
		}
		return apitype.Dead(how), paste.Command("lanjobs retry %s", s.job.ID)
	case s.stage.State == task.StageWaiting, s.ready(sh), s.waits(sh):
		return s.sentence(s.ask(k), sh)
	}
	return "", ""
}

// sentence summarizes in one sentence why a shard does not run.
func (s *Stage) sentence(a *answer, sh *fsm.Shard) (why, fix string) {
	if a.why != "" {
		return a.why, a.fix
	}
	if a.next() {
		return "is next", ""
	}
	if i := slices.IndexFunc(a.machines, machine.isSlower); i >= 0 {
		return "waits for a faster machine: " + a.machines[i].name + " " + a.machines[i].why, ""
	}
	var others []string
	failed := false
	for _, m := range a.machines {
		failed = failed || m.kind == plan.KindFailed
		if m.kind != plan.KindFailed && !m.comesLast() && m.able() {
			others = append(others, m.name+" "+m.why)
		}
	}
	if failed && len(others) > 0 {
		return "waits for a machine that it has not failed on: " + wording.FirstFew(others, maxNamed, ", ") + "; " + s.Last(sh) + s.attemptsUsed(sh), ""
	}
	if slices.ContainsFunc(a.machines, machine.isBusy) {
		return s.sayBusy(a), ""
	}
	return "no machine: " + obstacles(a.machines, s.spec), ""
}

// note explains why no shard of a started stage is running.
func (s *Stage) note() string {
	if pending := s.stage.Counts[task.ShardPending]; pending > 0 && s.stage.Waits == pending {
		if k := s.firstRetry(); k >= 0 {
			return s.retryIn(s.stage.At(k))
		}
		return ""
	}
	k := s.job.NextReady(s.index, 0)
	if k < 0 || s.notes >= maxNotes {
		return ""
	}
	s.notes++
	a := s.ask(k)
	if a.next() {
		return ""
	}
	text, _ := s.sentence(a, s.stage.At(k))
	return text
}

// firstRetry returns the shard that will be retried first, or -1. It checks only the first thousand shards.
func (s *Stage) firstRetry() int {
	first := -1
	for k := range min(s.stage.Len(), 1000) {
		if sh := s.stage.At(k); s.waits(sh) && (first < 0 || sh.Due < s.stage.At(first).Due) {
			first = k
		}
	}
	return first
}

// retryIn returns a text such as "retry in 18s: exit 1 on pc-win".
func (s *Stage) retryIn(sh *fsm.Shard) string {
	text := "retry in " + duration.Long(sh.Due.Sub(s.Clock).Seconds())
	if last := s.Last(sh); last != "" {
		text += ": " + last
	}
	return text + s.deferNote(sh)
}

// deferNote says why a shard's last exit code did not count: it meant "try again later", or the machine had just woken. Otherwise it
// returns "".
func (s *Stage) deferNote(sh *fsm.Shard) string {
	h := sh.History()
	if len(h) == 0 || h[len(h)-1].Counted || h[len(h)-1].Outcome.End != task.EndExited {
		return ""
	}
	if last := h[len(h)-1]; s.Nodes.Get(last.Node).Wake.Allowed && s.spec.Retry.Judge(last.Outcome) != task.VerdictDefer {
		return " does not count, because the machine had just woken"
	}
	return fmt.Sprintf(` means "later" (exit_codes), try %d of %d`, sh.Defers, task.MaxDefers)
}

// attemptsUsed says how many of the allowed attempts are used up.
func (s *Stage) attemptsUsed(sh *fsm.Shard) string {
	return apitype.AttemptsUsed(int(sh.Fails), s.spec.Retry.Attempts)
}

// assignedLong is how long a machine may take to confirm an assigned shard before users are told about the delay.
const assignedLong = 10 * task.Second

// explainLeased explains why a leased shard makes no normal progress, for example because its machine is draining. It returns "" if all is well.
func (s *Stage) explainLeased(sh *fsm.Shard) string {
	n := s.Nodes.At(sh.Node)
	name, left := n.Name(), duration.Long(sh.Due.Sub(s.Clock).Seconds())
	held := s.Clock.Sub(max(sh.Renewed, sh.Granted))
	reason, stopping := s.job.Stages[s.index].Reason, s.job.Stages[s.index].Stopping
	if !stopping && s.job.Stops(s.index) {
		stopping = true
		if s.job.Expired {
			reason = s.job.CancelReason
		}
	}
	switch {
	case sh.WasCancelled():
		return name + " is stopping the task: " + task.CancelledBy(sh.Cancel().By)
	case stopping && reason != "":
		return name + " is stopping the task: " + reason
	case stopping:
		return name + " is stopping the task (cancelled)"
	case n.Draining && s.failsIfStopped(sh):
		return name + " is draining: if the task is stopped for that, it fails (on_stop: fail)"
	case n.Draining && n.DrainUntil > s.Clock:
		return fmt.Sprintf("%s is draining: the task will be stopped in %s and run again elsewhere", name, duration.Long(n.DrainUntil.Sub(s.Clock).Seconds()))
	case n.Draining:
		return name + " is draining: the task is being stopped and will run again elsewhere"
	case sh.State == task.ShardAssigned && held >= assignedLong:
		return fmt.Sprintf("assigned to %s %s ago and not confirmed: will be reassigned in %s", name, duration.Long(held.Seconds()), left)
	case s.members.Silent(n) || sh.State == task.ShardRunning && held > 3*s.spec.Lease.HeartbeatFor(sh.Due.Sub(sh.Renewed)):
		next := "another machine takes over"
		if s.failsIfStopped(sh) {
			next = "the task fails"
		}
		return fmt.Sprintf("%s has not renewed its lease for %s: %s in %s", name, duration.Long(held.Seconds()), next, left)
	case s.Progress != nil && strings.HasPrefix(s.Progress(sh.Fence), task.WaitingForRoom):
		return s.Progress(sh.Fence)
	case s.Progress != nil && strings.HasPrefix(s.Progress(sh.Fence), task.WaitingForSurvivors):
		return s.Progress(sh.Fence)
	case sh.Fails > 0:
		return fmt.Sprintf("runs again after %s%s", s.Last(sh), s.attemptsUsed(sh))
	}
	return ""
}
