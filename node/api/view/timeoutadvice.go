package view

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// hiddenWork is what the run times of a stage's successful attempts leave out. It can make a suggested timeout too short.
type hiddenWork struct {
	hasResumed        bool         // a shard has succeeded from a checkpoint, so its last attempt did only a part of the work
	longestUnfinished task.Millis  // the longest attempt that still runs, or that a timeout has stopped
	timedOut          task.Numbers // the shards that have failed or wait because their last attempt timed out
	hasCancelled      bool         // somebody has cancelled a single shard
}

// hiddenWorkOf reads every shard of a stage, because a sample would miss the one slow item.
func hiddenWorkOf(st *fsm.Stage, now task.Instant) (w hiddenWork) {
	if st.State == task.StageWaiting {
		return w
	}
	for k := range st.Len() {
		sh := st.At(k)
		if sh.State == task.ShardFailed && sh.WasCancelled() {
			w.hasCancelled = true
		}
		if sh.State == task.ShardRunning {
			w.longestUnfinished = max(w.longestUnfinished, sh.Worked(now))
		}
		history := sh.History()
		if len(history) == 0 {
			continue
		}
		w.hasResumed = w.hasResumed || mayHaveResumed(sh)
		for i := range history {
			if a := &history[i]; a.Outcome.End == task.EndTimeout {
				w.longestUnfinished = max(w.longestUnfinished, cmp.Or(a.Outcome.RunMillis, a.Ended.Sub(a.Granted)))
			}
		}
		isUnfinished := sh.State == task.ShardFailed || sh.State == task.ShardPending
		if isUnfinished && !sh.WasCancelled() && history[len(history)-1].Outcome.End == task.EndTimeout {
			w.timedOut.Add(k)
		}
	}
	return w
}

// mayHaveResumed reports whether a shard has succeeded with a checkpoint, after an earlier attempt that had not finished. The ledger keeps
// only the last checkpoint, so it does not tell which attempt has made the first.
func mayHaveResumed(sh *fsm.Shard) bool {
	if sh.State != task.ShardSucceeded || sh.Checkpoint() == nil {
		return false
	}
	for _, a := range slices.Backward(sh.History()) {
		if a.Fence == sh.Fence || a.Outcome.End.GivenBack() {
			continue
		}
		hadSucceeded := a.Outcome.End == task.EndExited && a.Outcome.ExitCode == 0 // a retry then starts from the beginning
		return !hadSucceeded
	}
	return false
}

// nameTimedOut sets StageView.TimedOutShards. hidden has an entry for each stage.
func nameTimedOut(out *apitype.JobView, hidden []hiddenWork) {
	if !slices.ContainsFunc(hidden, func(w hiddenWork) bool { return w.hasCancelled }) {
		return
	}
	for i := range hidden {
		if numbers := &hidden[i].timedOut; numbers.Len > 0 && numbers.Complete() {
			out.Stages[i].TimedOutShards = numbers.String()
		}
	}
}

// refutes reports whether a timeout of so many seconds may be too short for the stage.
func (w hiddenWork) refutes(seconds float64) bool {
	return w.hasResumed || w.longestUnfinished.Seconds() >= seconds
}
