package why

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// Members provides facts about machines that are not in the replicated state, such as the age of their last heartbeat.
type Members interface {
	// Silent reports whether a machine does not answer.
	Silent(n *fsm.Node) bool
	// Heard returns how long ago the leader last heard from a machine. It returns false if this member does not know.
	Heard(id task.NodeID) (ago time.Duration, known bool)
	// Ago returns the time since a timestamp of the leader, given in Unix milliseconds.
	Ago(millis int64) time.Duration
}

// Explainer explains why jobs and shards do not run. It keeps pointers into the replicated state, so use it only while that state is
// locked.
type Explainer struct {
	*fsm.State
	// Unheard has the time since the last contact with each machine that does not answer, even if the ledger does not know that yet.
	Unheard    map[task.NodeID]time.Duration
	Leaderless bool // the cluster has no leader, so no lease ends
	// Progress returns the progress text of an attempt. It may be nil.
	Progress func(task.Fence) string

	plan     *plan.View
	members  Members
	left     *plan.TimeEstimator  // created by Left on first use
	outlook  *plan.Outlook        // created by order on first use
	compared int                  // how many jobs were compared to count those that are ahead
	fits     map[string][]machine // caches which machines fit a set of requirements, because many jobs have the same
	movables map[*fsm.Stage]bool  // caches the results of Stage.movable
	notes    int                  // calls of Outlook.Explain made by Note
}

// New returns an Explainer for the state in a view.
func New(v *plan.View, m Members) *Explainer {
	return &Explainer{State: v.State, plan: v, members: m, fits: map[string][]machine{}, movables: map[*fsm.Stage]bool{}}
}

// order returns the one walk through the planner's order that serves all explanations.
func (e *Explainer) order() *plan.Outlook {
	if e.outlook == nil {
		e.outlook = plan.NewOutlook(e.plan)
	}
	return e.outlook
}

// ClockNow returns the cluster clock. On the leader it includes the time since the last entry, which State.Clock lacks.
func (e *Explainer) ClockNow() task.Instant { return max(e.Clock, e.plan.Now) }

// UptimeNow returns the cluster uptime, as far as this member knows it.
func (e *Explainer) UptimeNow() task.Millis { return max(e.Uptime, e.plan.Uptime) }

// maxNotes limits how many waiting jobs get an explanation from the scheduler in one API response.
const maxNotes = 500

// Note returns the most important thing to know about a job: why it waits, or what to do next. "" means that all is well.
func (e *Explainer) Note(j *fsm.Job) string {
	absent, note := e.Absences(j), e.stateNote(j)
	if hint := e.FailureHint(j); hint != "" && !j.IsHeld() {
		note = strings.TrimSuffix(hint+"; "+failureFix(j)+"; "+note, "; ")
	}
	if len(absent) == 0 {
		return note
	}
	texts := task.Map(absent[:min(len(absent), maxNamed)], func(a apitype.Absence) string { return a.Text })
	if more := len(absent) - len(texts); more > 0 {
		texts = append(texts, wording.Plural(more, "more machine does not answer", "more machines do not answer"))
	}
	return strings.TrimSuffix(strings.Join(texts, "; ")+"; "+note, "; ")
}

// lastEndOf says how the last attempt of a shard has ended, or returns "" if it has had none.
func lastEndOf(sh *fsm.Shard) string {
	history := sh.History()
	if len(history) == 0 {
		return ""
	}
	return history[len(history)-1].Outcome.Full()
}

// IsOverLimit reports whether a shard has failed because it left too many files. A retry would fail in the same way.
func IsOverLimit(sh *fsm.Shard) bool {
	history := sh.History()
	return sh.State == task.ShardFailed && len(history) > 0 && task.SaysTooManyFiles(history[len(history)-1].Outcome.Message)
}

// HasTaskOverLimit reports whether IsOverLimit holds for a shard of a stage with results. Such a stage has few enough shards to scan.
func HasTaskOverLimit(j *fsm.Job) bool {
	for i := range j.Stages {
		st := &j.Stages[i]
		if len(j.Spec.Stages[i].Results) == 0 || st.Counts[task.ShardFailed] == 0 {
			continue
		}
		for k := range st.Len() {
			if IsOverLimit(st.At(k)) {
				return true
			}
		}
	}
	return false
}

// stateNote returns what a job's own state has to say.
func (e *Explainer) stateNote(j *fsm.Job) string {
	active, failed := j.Active(), j.Dead()
	endedWithFailures := j.State == task.JobFailed || j.State == task.JobPartial
	switch {
	case j.Spec.IsExec() && failed > 0:
		return lastEndOf(j.Shard(0, 0))
	case endedWithFailures && failed > 0 && !HasTaskOverLimit(j):
		return paste.Command("lanjobs retry %s", j.ID)
	case j.State.Final():
		return cmp.Or(givenUpNote(j), firstWarning(j))
	case j.Closing:
		return "was stopped: " + cmp.Or(j.CancelReason, "cancelled") + "; its cleanup stages are still running"
	case j.Cancelling:
		return fmt.Sprintf("is being cancelled: %s to stop", wording.Count(active, "task"))
	case j.Paused:
		return "is paused: " + paste.Command("lanjobs resume %s", j.ID)
	case j.AwaitsTurn():
		return fmt.Sprintf("waits for run %s of its schedule", e.CurrentRun(j.Schedule))
	case active > 0 && failed > 0:
		return strings.TrimSuffix(apitype.DeadShards(failed)+"; "+e.frozenNote(j), "; ")
	case active > 0:
		return e.frozenNote(j)
	}
	for i := range j.Stages {
		if j.Stages[i].State == task.StageOpen {
			if note := e.Stage(j, i).note(); note != "" {
				return note
			}
		}
	}
	return ""
}

// CannotRun returns a warning if a job has a stage that no machine can run, even with free slots. It returns "" if every stage has a
// suitable machine.
func (e *Explainer) CannotRun(spec *task.Spec) string {
	for i := range spec.Stages {
		st := &spec.Stages[i]
		machines := e.machinesFor(spec.Queue, st)
		problem := e.noShell(st, machines)
		if problem == "" {
			if anyAble(machines) {
				continue
			}
			problem = obstacles(machines, st)
		}
		what := "it"
		if len(spec.Stages) > 1 {
			what = "stage " + st.Name
		}
		return "no machine can run " + what + " now: " + problem
	}
	return ""
}

// CannotRunNew is like CannotRun, for a job that has just been submitted. What machines have lacked for other jobs does not count, because
// the job asks them again.
func (e *Explainer) CannotRunNew(spec *task.Spec) string {
	v := *e.plan
	v.Lacks = nil
	fresh := *e
	fresh.plan = &v
	fresh.fits = map[string][]machine{}
	return fresh.CannotRun(spec)
}

// Last says how the last attempt of a shard ended: "exit 1 on pc-win". "" means that none has ended.
func (e *Explainer) Last(sh *fsm.Shard) string { return e.lastEnding(sh).String() }

// ending is how an attempt has ended, and where.
type ending struct {
	how string
	on  string // one or several machines; "" if how is complete
}

func (end ending) String() string {
	if end.on == "" {
		return end.how
	}
	return end.how + " on " + end.on
}

func (e *Explainer) lastEnding(sh *fsm.Shard) ending {
	if sh.State == task.ShardSucceeded && sh.Tries > 0 && unusualSuccess(sh) == "" { // a shard's history does not record attempts that exit with 0
		return ending{how: "exit 0", on: e.Nodes.At(sh.Node).Name()}
	}
	if sh.WasCancelled() && sh.State.Done() {
		return ending{how: task.CancelledBy(sh.Cancel().By)}
	}
	if sh.ChangedByBatch() {
		return ending{how: ChangedByBatch}
	}
	h := sh.History()
	if len(h) == 0 {
		return ending{}
	}
	a := &h[len(h)-1]
	end := a.Outcome.End
	if end == task.EndNoFile || end == task.EndNoRoom || end == task.EndBadResults || IsOverLimit(sh) { // the messages of these outcomes are complete sentences
		return ending{how: paste.Stored(a.Outcome.Message)}
	}
	name := e.Nodes.NameOf(a.Node)
	how := strings.TrimSuffix(a.Outcome.Brief(), " on "+name) // some stored messages already end with the machine's name
	if end == task.EndGuardDied && strings.HasPrefix(how, name+" ") {
		return ending{how: paste.Stored(how)}
	}
	return ending{how: paste.Stored(how), on: name}
}

// Failure says how a job failed: "failed: exit 12 on nas", "failed: 2 of 20 shards of segments, the first with exit 1 on pc-win".
func (e *Explainer) Failure(j *fsm.Job) string {
	if j.State == task.JobExpired {
		return "was stopped: " + cmp.Or(j.CancelReason, "out of time")
	}
	for _, child := range e.Jobs.Children(j) { // a launcher only passes the failure on, so its own machine is not to blame
		if child.State == task.JobFailed && child.Spec.Parent.Fence == j.Shard(0, 0).Fence {
			return e.Failure(child)
		}
	}
	for i := range j.Stages {
		st, name := &j.Stages[i], j.Spec.Stages[i].Name
		failed := int(st.Counts[task.ShardFailed])
		if failed == 0 {
			if st.State == task.StageFailed {
				return "failed: stage " + name + ": " + cmp.Or(j.StageReason(i), e.SetupReason(j, i))
			}
			continue
		}
		for k := range st.Len() {
			if sh := st.At(k); sh.State == task.ShardFailed {
				return "failed: " + e.failedWork(j, i, k, cmp.Or(e.lastOnAll(sh), "no attempt")) + LastRedirection(&j.Spec.Stages[i], sh)
			}
		}
	}
	return "failed"
}

// failedWork says how much of a stage has failed. k is its first failed shard, and last says how that has ended.
func (e *Explainer) failedWork(j *fsm.Job, i, k int, last string) string {
	n := j.Tally(i, e.Clock)
	noun := "tasks"
	first := "the first"
	if j.Batched(i) {
		noun = "items"
	}
	if item := Item(j, i, k); item != "" && n.Total == 1 {
		return item + " with " + last
	} else if n.Total == 1 {
		return last
	} else if item != "" && n.In[task.ShardFailed] == 1 {
		first = item
	} else if item != "" {
		first = "among them " + item
	}
	return fmt.Sprintf("%d of %d %s of %s, %s with %s", n.In[task.ShardFailed], n.Total, noun, j.Spec.Stages[i].Name, first, last)
}

// unusualSuccess returns "succeeded (exit 1)" for a shard that has succeeded with an exit code other than 0, and "" for all others.
func unusualSuccess(sh *fsm.Shard) string {
	h := sh.History()
	if sh.State != task.ShardSucceeded || len(h) == 0 {
		return ""
	}
	if last := &h[len(h)-1]; last.Fence == sh.Fence && last.Outcome.End == task.EndExited && last.Outcome.ExitCode != 0 {
		return "succeeded (" + last.Outcome.String() + ")"
	}
	return ""
}

// firstWarning names the first shard of a job that has a warning. It looks at the first thousand of each stage.
func firstWarning(j *fsm.Job) string {
	for i := range j.Stages {
		spec := &j.Spec.Stages[i]
		for k := 0; len(spec.Retry.ExitCodes) > 0 && k < min(j.Stages[i].Len(), 1000); k++ {
			if text := unusualSuccess(j.Shard(i, k)); text != "" {
				return ShardName(j, i, k) + " " + text
			}
		}
	}
	return ""
}
