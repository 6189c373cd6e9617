package view

import (
	"fmt"
	"iter"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/leader/why"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// maxDeadScanned limits how many shards one request for failed shards scans, because the ledger is locked during the scan.
const maxDeadScanned = 2_000_000

// maxDeadItems limits how many work items, such as file names, are listed for one group of failed shards.
const maxDeadItems = 10

// DeadGroups groups the failed shards of jobs by stage and by how their last attempt ended. It returns at most limit groups.
func (v *View) DeadGroups(jobs iter.Seq[*fsm.Job], limit int) []apitype.DeadGroup {
	out, scanned := []apitype.DeadGroup{}, 0
	for j := range jobs {
		for i := range j.Stages {
			for _, group := range deadGroups(v.State, j, i, &scanned) {
				group.Tail = v.ShownTail(j, group.Tail)
				out = append(out, group)
			}
		}
		if len(out) >= limit || scanned >= maxDeadScanned {
			break
		}
	}
	return out[:min(len(out), limit)]
}

// deadGroups groups the failed shards of stage i. It adds the number of shards that it has checked to looks.
func deadGroups(state *fsm.State, j *fsm.Job, i int, scanned *int) (out []apitype.DeadGroup) {
	st, stage := &j.Stages[i], j.Spec.Stages[i].Name
	var shards []task.Numbers // the shard numbers of each group in out
	index := map[string]int{}
	for k, left := 0, st.Counts[task.ShardFailed]; k < st.Len() && left > 0 && *scanned < maxDeadScanned; k++ {
		*scanned++
		sh := st.At(k)
		if sh.State != task.ShardFailed {
			continue
		}
		left--
		text, tail := deadError(sh)
		if _, known := index[text]; !known && len(out) >= why.MaxReasons {
			text, tail = "further errors", ""
		}
		if _, known := index[text]; !known {
			index[text], shards = len(out), append(shards, task.Numbers{})
			out = append(out, apitype.DeadGroup{Job: j.ID, Name: j.Spec.Name, Stage: stage, Error: text + why.LastRedirection(&j.Spec.Stages[i], sh),
				Example: k, Node: lastMachine(state, sh), Tail: tail})
		}
		n := index[text]
		shards[n].Add(k)
		out[n].Nodes = why.WithMachinesOf(state, sh, out[n].Nodes)
		if item := j.Item(i, k); item != "" && len(out[n].Items) < maxDeadItems {
			out[n].Items = append(out[n].Items, item)
		}
	}
	for n := range out {
		g := &out[n]
		slices.Sort(g.Nodes)
		g.Count = shards[n].Len
		g.Shards = shards[n].String()
		g.Ref = fmt.Sprintf("%s/%s", j.ID, stage)
		if len(out) > 1 && shards[n].Complete() {
			g.Ref += "/" + g.Shards
		}
		g.Retry = paste.Command("lanjobs retry %s", g.Ref)
	}
	return out
}

// lastMachine returns the machine of a failed shard, or "" if it was cancelled before it had one.
func lastMachine(state *fsm.State, sh *fsm.Shard) string {
	if sh.WasCancelled() && sh.Tries == 0 {
		return ""
	}
	return state.Nodes.At(sh.Node).Name()
}

// deadError returns how the last attempt of a failed shard ended, and the end of its output.
func deadError(sh *fsm.Shard) (text, tail string) {
	h := sh.History()
	text = "not recorded"
	if len(h) > 0 {
		o := &h[len(h)-1].Outcome
		text, tail = paste.Stored(o.Full()), o.Tail
	}
	if sh.ChangedByBatch() {
		text = why.ChangedByBatch
	}
	if sh.WasCancelled() {
		text = task.CancelledBy(sh.Cancel().By)
	}
	return text, tail
}
