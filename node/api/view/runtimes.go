package view

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// maxSample limits how many shards of a stage are used for run time statistics. Larger stages are sampled evenly.
const maxSample = 10_000

// runTimes returns the run times of a stage's successful shards. It samples up to limit shards evenly, and ignores skipped shards.
func runTimes(st *fsm.Stage, limit int) []task.Millis {
	if st.Counts[task.ShardSucceeded] == 0 {
		return nil
	}
	step := max((st.Len()+limit-1)/limit, 1)
	out := make([]task.Millis, 0, min(st.Counts[task.ShardSucceeded], int32(limit)))
	for k := 0; k < st.Len(); k += step {
		if sh := st.At(k); sh.State == task.ShardSucceeded && sh.Tries > 0 && sh.Skipped() == "" {
			out = append(out, sh.Worked(sh.Ended))
		}
	}
	return out
}

// percentile returns a percentile of sorted values, by the nearest-rank method.
func percentile(sorted []task.Millis, percent int) task.Millis {
	return sorted[(len(sorted)*percent+99)/100-1]
}

// spread returns the median and 99th percentile of run times, and a suggested timeout; nil if there are none.
func spread(times []task.Millis) (p50, p99, timeout *float64) {
	if len(times) == 0 {
		return nil, nil, nil
	}
	slices.Sort(times)
	return new(percentile(times, 50).Seconds()), new(percentile(times, 99).Seconds()), new(suggestTimeout(percentile(times, 99)))
}

// roundTimeouts are the round timeouts, in seconds, that lanjobs may suggest. Each is at most 1.5 times the previous one, so rounding up to
// one of them adds at most half.
var roundTimeouts = []float64{10, 12, 15, 20, 25, 30, 40, 50, 60, 75, 90, 120, 150, 180, 240, 300, 360, 480, 600, 720, 900, 1200, 1500, 1800, 2400, 3000,
	3600, 4500, 5400, 7200, 9000, 10800, 14400, 18000, 21600, 28800, 36000, 43200, 57600, 72000, 86400, 129600}

// suggestTimeout returns 2 to 3 times the 99th percentile of run times. It returns at least 10 s, because a slow disk could delay a short
// task beyond a smaller timeout.
func suggestTimeout(p99 task.Millis) float64 {
	want := 2 * p99.Seconds()
	if i, _ := slices.BinarySearch(roundTimeouts, want); i < len(roundTimeouts) {
		return roundTimeouts[i]
	}
	const day = 86400
	return float64((int64(want)/day + 1) * day)
}

// addRunTimes adds the run times of a job's shards to its view. It suggests no timeout that some task may exceed.
func addRunTimes(out *apitype.JobView, j *fsm.Job, now task.Instant) {
	var all []task.Millis
	var slowest float64
	var longestUnfinished task.Millis
	var allHidden []hiddenWork
	isInDoubt := false
	for i := range j.Stages {
		times := runTimes(&j.Stages[i], maxSample)
		hidden := hiddenWorkOf(&j.Stages[i], now)
		all = append(all, times...)
		allHidden = append(allHidden, hidden)
		longestUnfinished = max(longestUnfinished, hidden.longestUnfinished)
		st := &out.Stages[i]
		st.TimedOut = hidden.timedOut.Len
		st.P50Seconds, st.P99Seconds, st.SuggestedTimeout = spread(times)
		switch {
		case st.SuggestedTimeout == nil:
		case hidden.refutes(*st.SuggestedTimeout):
			st.SuggestedTimeout = nil
			isInDoubt = true
		default:
			slowest = max(slowest, *st.SuggestedTimeout)
		}
	}
	nameTimedOut(out, allHidden)
	out.P50Seconds, out.P99Seconds, _ = spread(all)
	// The job's timeout is for all stages, also for one in which every task has timed out.
	if !isInDoubt && slowest > longestUnfinished.Seconds() {
		out.SuggestedTimeout = &slowest
	}
}

const (
	// enoughDone is how many shards of a stage must have succeeded before their run times are used to estimate the rest.
	enoughDone = 3
	// leftSample limits how many shards of a stage are sampled to estimate the remaining time. It is small, because a list has many jobs.
	leftSample = 500
	// usualLooks limits how many jobs are searched for an earlier run, from which a job's usual run time is taken.
	usualLooks = 10_000
)

// estimator estimates the remaining and the usual run time of jobs.
type estimator struct {
	*fsm.State
	successes map[string]*fsm.Job // caches the newest successful job of each name, among the jobs that were searched
	searched  int                 // how many of the newest jobs that are
	oldest    int                 // the sequence number of the last of them
}

// lastSuccess returns the newest successful job of a name, or nil. It searches only as far back as it must, because every command that waits
// for a job asks for this. The next call goes on from there.
func (e *estimator) lastSuccess(name string) *fsm.Job {
	if e.successes == nil {
		e.successes, e.oldest = map[string]*fsm.Job{}, e.Jobs.NextSeq()
	}
	found := e.successes[name]
	var known *fsm.Spec // the runs of a frequent schedule share one, and need no look at the map
	e.Jobs.Before(e.oldest, func(j *fsm.Job) bool {
		if found != nil || e.searched == usualLooks {
			return false
		}
		e.searched++
		e.oldest = j.Seq
		if j.Spec != known && j.State == task.JobSucceeded {
			known = j.Spec
			e.successes[j.Spec.Name] = cmp.Or(e.successes[j.Spec.Name], j)
			found = e.successes[name]
		}
		return true
	})
	return found
}

// estimate sets how long a job still takes, and how long it usually takes.
func (e *estimator) estimate(out *apitype.JobView, j *fsm.Job, forecast *plan.TimeEstimator) {
	if j.State.Final() {
		return
	}
	earlier := e.lastSuccess(j.Spec.Name)
	if earlier != nil && earlier.Started > 0 && !hadBreakUntil(earlier, earlier.Ended, earlier.EndedUptime) {
		out.UsualSeconds = new(float64(earlier.Ended-earlier.Started) / 1000)
	}
	standsStill := j.Active() == 0 || j.IsHeld() || len(out.Absent) > 0 // nobody can say for how long
	if j.State != task.JobRunning || j.Cancelling || standsStill {
		return
	}
	var left float64
	for i := range j.Stages {
		if j.Stages[i].State.Done() {
			continue
		}
		rest, known := e.stageLeft(out, j, i, earlier, forecast)
		if !known {
			return
		}
		left += rest
	}
	if left >= 1 { // less means that shards take longer than expected, or that the job is about to end
		out.LeftSeconds = &left
	}
}

// stageLeft returns the seconds that a stage still takes. Where the forecast cannot tell, as for very short tasks, that is: waiting shards
// × median run time ÷ parallel shards. The median comes from this job or the earlier one.
func (e *estimator) stageLeft(out *apitype.JobView, j *fsm.Job, i int, earlier *fsm.Job, forecast *plan.TimeEstimator) (seconds float64, known bool) {
	if j.Batched(i) {
		return e.itemsLeft(j, i, out.Stages[i].Work())
	}
	if earlier != nil && earlier.Spec.Stage(j.Spec.Stages[i].Name) != i {
		earlier = nil
	}
	st := &j.Stages[i]
	times, pending := runTimes(st, leftSample), int(st.Counts[task.ShardPending])
	least := e.leastLeft(j, i, times).Seconds()
	seconds, known = forecast.Stage(j, i, earlier)
	if known {
		return max(seconds, least), seconds >= least/2 // if the two are far apart, either may be wrong
	}
	if len(times) < enoughDone {
		if earlier == nil {
			return 0, false
		}
		times = runTimes(&earlier.Stages[i], leftSample)
		if st.Len() == 0 { // the stage gets its shards only when it starts
			pending = earlier.Stages[i].Len()
		}
	}
	if len(times) == 0 {
		return 0, false
	}
	slices.Sort(times)
	median := percentile(times, 50)
	atOnce := max(out.Shards.Active(), 1)
	atOnce = min(atOnce, cmp.Or(j.Spec.Stages[i].Parallelism, atOnce), max(pending+st.Active(), 1))
	work := median*task.Millis(pending) + e.remaining(st, median)
	return max(work.Seconds()/float64(atOnce), least), true
}

// leastLeft returns how long the youngest running shard of a stage still needs, if it takes the median of times. It returns 0 if there are
// too few times to tell.
func (e *estimator) leastLeft(j *fsm.Job, stage int, times []task.Millis) (least task.Millis) {
	if len(times) < enoughDone {
		return 0
	}
	slices.Sort(times)
	median := percentile(times, 50)
	e.Leases.Each(func(l *fsm.Lease) {
		if l.Seq == j.Seq && l.Ref.Stage == stage {
			least = max(least, median-j.Shard(stage, l.Ref.Shard).Worked(e.Clock))
		}
	})
	return least
}

// itemsLeft returns the seconds that the items of a stage still take, from the rate at which its running batches finish theirs. Batches
// that get all items at once have no such rate, so the stage's own is used.
func (e *estimator) itemsLeft(j *fsm.Job, stage int, items apitype.Counts) (seconds float64, known bool) {
	var perSecond float64
	e.Leases.Each(func(l *fsm.Lease) {
		if l.Seq != j.Seq || l.Ref.Stage != stage {
			return
		}
		if x := j.Shard(stage, l.Ref.Shard).Extra; x != nil && x.Taken != nil && e.Clock > x.Pace.Began {
			perSecond += float64(x.Taken.Current-x.Pace.Position) / e.Clock.Sub(x.Pace.Began).Seconds()
		}
	})
	if since := e.Clock.Sub(j.Stages[stage].Opened).Seconds(); since > 0 {
		perSecond = max(perSecond, float64(items.Succeeded)/since)
	}
	if items.Succeeded < enoughDone || perSecond == 0 {
		return 0, false
	}
	return float64(items.Pending+items.Active()) / perSecond, true
}

// remaining returns the total remaining time of a stage's running shards. median is the expected run time of a shard.
func (e *estimator) remaining(st *fsm.Stage, median task.Millis) (sum task.Millis) {
	step, seen := max((st.Len()+leftSample-1)/leftSample, 1), 0
	for k := 0; k < st.Len() && seen < st.Active(); k += step {
		if sh := st.At(k); sh.State == task.ShardRunning || sh.State == task.ShardAssigned {
			sum += max(median-sh.Worked(e.Clock), 0)
			seen++
		}
	}
	if seen == 0 {
		return median * task.Millis(st.Active()) / 2
	}
	return sum * task.Millis(st.Active()) / task.Millis(seen)
}
