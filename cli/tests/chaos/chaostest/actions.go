package chaostest

import (
	"strconv"
	"time"

	"lanjobs/task"
)

// The shards of a job of Tended, by what its owner does to them.
const (
	UntouchedShard = iota // succeeds at once
	RerunShard            // succeeds at once, and is run again
	ResumedShard          // hangs, is cancelled, and is retried
	HopelessShard         // hangs, is cancelled, and is passed over
	SlowShard             // hangs until the job's gate opens; it gets more time, is measured, and has an exec beside it
	TendedShards          // how many there are
)

const (
	// FirstTimeout is the timeout with which a job of Tended is submitted, and TendedGrace is its stop_grace.
	FirstTimeout = 3 * time.Second
	TendedGrace  = time.Second
	// OutlastsAfter is when FirstTimeout would have killed even a task that ignores SIGTERM.
	OutlastsAfter = FirstTimeout + TendedGrace + time.Second
	// FenceFile is the file in which a task that hangs has left its fence, for an exec to read.
	FenceFile = "fence"
	// TargetVar is the environment variable that tells an exec the fence of its target.
	TargetVar = "TARGET"
)

// Action is what the owner of a job of Tended does to one of its shards. The test repeats a request with the same id until it is
// confirmed. So an action happens once, at some moment between its lines Asks and Gets, however many answers are lost.
type Action string

// The values of Action.
const (
	Cancel   Action = "cancel"
	Retry    Action = "retry"
	Rerun    Action = "retry-all"
	Lengthen Action = "longer-timeout"
	PassOver Action = "lower-at-least"
)

// countedActions says how confirmed actions are counted. Lengthen counts only if a task shows its effect.
var countedActions = map[Action]Count{Cancel: Cancels, Retry: Retries, Rerun: Reruns, PassOver: PassedOver}

func (l Line) is(verb Verb, action Action) bool { return l.Verb == verb && Action(l.Name) == action }

// countActions counts the actions that were confirmed, and the running tasks that a longer timeout has reached.
func (v *Verdict) countActions(lines []Line) {
	hasLongerTimeout := map[task.JobID]bool{}
	beganWithFirst := map[task.Fence]bool{}
	for _, l := range saying(lines, Asks, Gets, Hangs, Outlasts, Calm) {
		count, isCounted := countedActions[Action(l.Name)]
		switch {
		case l.Verb == Calm:
			return
		case l.Verb == Gets && isCounted:
			v.Counts[count]++
		case l.is(Asks, Lengthen):
			hasLongerTimeout[l.Job] = true
		case l.Verb == Hangs:
			beganWithFirst[l.Fence] = !hasLongerTimeout[l.Job]
		case l.Verb == Outlasts && beganWithFirst[l.Fence]:
			v.Counts[Lengthened]++
		}
	}
}

// asked returns the shards for which the test has asked for an action.
func asked(lines []Line, action Action) map[shardID]bool {
	shards := map[shardID]bool{}
	for _, l := range lines {
		if l.is(Asks, action) {
			shards[l.shard()] = true
		}
	}
	return shards
}

// checkCancelledStay checks that a cancelled shard does not start before the test has asked for its retry. An attempt that was granted
// before the cancel may start after it, because its machine need not have heard of it.
func (v *Verdict) checkCancelledStay(lines []Line, events []task.Event) {
	isCancelled := map[shardID]bool{}
	grantedAfterCancel := map[task.Fence]bool{}
	for _, e := range events {
		for i, shard := range shardsOf(e) {
			if e.Kind == task.EventShardCancel {
				isCancelled[shard] = true
			}
			if e.Kind == task.EventLeaseGrant && isCancelled[shard] {
				grantedAfterCancel[e.Fence+task.Fence(i)] = true
			}
		}
	}
	isRetried := map[shardID]bool{}
	for _, l := range saying(lines, Asks, Starts) {
		if l.is(Asks, Retry) {
			isRetried[l.shard()] = true
		}
		if l.Verb == Starts && grantedAfterCancel[l.Fence] && !isRetried[l.shard()] {
			v.violate(StaysCancelled, "%s: fence %d starts on %s after the cancel, and before a retry", l.shard(), l.Fence, l.Machine)
		}
	}
}

// checkOthersGoOn checks that a cancel hits only the shards that it names. No fault ends a hanging task as cancelled. Any other new start
// is either granted while the shard is held (checkAudit), or after its success (checkSucceededStay).
func (v *Verdict) checkOthersGoOn(lines []Line, events []task.Event) {
	named := asked(lines, Cancel)
	hangs := map[task.Fence]bool{}
	for _, l := range saying(lines, Hangs, Makes) {
		hangs[l.Fence] = l.Verb == Hangs
	}
	for _, e := range events {
		for i, shard := range shardsOf(e) {
			isStopped := e.Kind == task.EventLeaseRelease && e.End == task.EndCancelled && hangs[e.Fence+task.Fence(i)]
			if (isStopped || e.Kind == task.EventShardCancel) && !named[shard] {
				v.violate(OthersGoOn, "%s is cancelled in entry %d, although nobody has named it", shard, e.Index)
			}
		}
	}
}

// checkReruns checks that each confirmed Rerun has made a new result. It needs the lines of jobs that have ended.
func (v *Verdict) checkReruns(lines []Line) {
	last := map[shardID]task.Fence{}
	for _, l := range saying(lines, Makes) {
		last[l.shard()] = max(last[l.shard()], l.Fence)
	}
	for _, l := range saying(lines, Gets) {
		if l.is(Gets, Rerun) && last[l.shard()] <= task.Fence(l.N) {
			v.violate(NothingLost, "%s: its rerun was confirmed, but it has not run after fence %d", l.shard(), l.N)
		}
	}
}

// checkLooks checks that execs and live facts have reached the attempt that they were meant for.
func (v *Verdict) checkLooks(lines []Line) {
	hanging := map[task.Fence]Line{}
	lastLine := map[task.Fence]int{}
	for i, l := range lines {
		lastLine[l.Fence] = i
		if l.Verb == Hangs {
			hanging[l.Fence] = l
		}
	}
	for i, l := range lines {
		target, isKnown := hanging[task.Fence(l.N)]
		switch {
		case !isKnown:
		case l.Verb == Visits:
			v.checkVisit(l, target, lastLine[target.Fence] > i)
		case l.Verb == Measures && l.Name != strconv.FormatInt(target.N, 10):
			v.violate(RightTarget, "%s: fence %d is process %d, but its live facts name process %s", target.shard(), target.Fence, target.N, l.Name)
		}
	}
}

// checkVisit checks that an exec has run in its target's folder. An exec may outlive its target, whose files may then be gone.
func (v *Verdict) checkVisit(visit, target Line, targetLives bool) {
	isOwnFile := visit.Name == strconv.FormatInt(visit.N, 10)
	isCleanedUp := visit.Name == "" && !targetLives
	if visit.Machine != target.Machine || !isOwnFile && !isCleanedUp {
		v.violate(RightTarget, "exec %s is for fence %d on %s, but finds the fence %q on %s", visit.Job, target.Fence, target.Machine, visit.Name, visit.Machine)
	}
}
