package view

import (
	"fmt"
	"iter"

	"lanjobs/fsm"
	"lanjobs/node/why"
	"lanjobs/task"
)

// maxDeadLooks bounds how many shards one request for dead shards checks, because the ledger cannot change in the meantime.
const maxDeadLooks = 2_000_000

// maxDeadItems bounds the items that one group names.
const maxDeadItems = 10

// DeadGroups groups the dead shards of jobs by stage and by how their last attempt ended. It returns at most limit groups.
func DeadGroups(state *fsm.State, jobs iter.Seq[*fsm.Job], limit int) []task.DeadGroup {
	out, looks := []task.DeadGroup{}, 0
	for j := range jobs {
		out = append(out, deadGroups(state, j, &looks)...)
		if len(out) >= limit || looks >= maxDeadLooks {
			break
		}
	}
	return out[:min(len(out), limit)]
}

func deadGroups(state *fsm.State, j *fsm.Job, looks *int) []task.DeadGroup {
	var out []task.DeadGroup
	for i := range j.Stages {
		st := &j.Stages[i]
		left := int(st.Counts[task.ShardFailed])
		at := map[string]int{}
		shards := map[string]*task.Numbers{}
		for k := 0; k < st.Len() && left > 0 && *looks < maxDeadLooks; k++ {
			*looks++
			sh := st.At(k)
			if sh.State != task.ShardFailed {
				continue
			}
			left--
			text, tail := deadError(sh)
			n, known := at[text]
			if !known {
				if len(at) >= why.MaxReasons {
					text = "further errors"
					if n, known = at[text]; !known {
						tail = ""
					}
				}
				if !known {
					n = len(out)
					at[text] = n
					shards[text] = &task.Numbers{}
					out = append(out, task.DeadGroup{Job: j.ID, Name: j.Spec.Name, Stage: j.Spec.Stages[i].Name, Error: text, Example: k, Node: state.Nodes.At(sh.Node).Name(), Tail: tail})
				}
			}
			shards[text].Add(k)
			out[n].Count++
			if item := j.Item(i, k); item != "" && len(out[n].Items) < maxDeadItems {
				out[n].Items = append(out[n].Items, item)
			}
		}
		for text, n := range at {
			g := &out[n]
			g.Shards = shards[text].String()
			g.Retry = fmt.Sprintf("lanjobs retry %s/%s/%s", j.ID, g.Stage, g.Shards)
			if len(at) == 1 || !shards[text].Complete() {
				g.Retry = fmt.Sprintf("lanjobs retry %s/%s", j.ID, g.Stage)
			}
		}
	}
	return out
}

// deadError returns how the last attempt of a dead shard ended, and the end of its output.
func deadError(sh *fsm.Shard) (text, tail string) {
	h := sh.History()
	if len(h) == 0 {
		return "not recorded", ""
	}
	o := &h[len(h)-1].Outcome
	return o.String() + o.Detail(), o.Tail
}
