package view

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/node/leader/why"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/termtext"
)

// maxDeadScanned limits how many shards one request for failed shards scans, because the ledger is locked during the scan.
const maxDeadScanned = 2_000_000

// maxDeadItems limits how many work items, such as file names, are listed for one group of failed shards.
const maxDeadItems = 10

// Limits of DeadGroup.Messages: how many there are, and the characters of each.
const (
	maxDeadMessages = 3
	maxDeadLine     = 300
)

// DeadGroups groups the failed shards of jobs by stage and by how their last attempt ended. It returns at most limit groups.
func (v *View) DeadGroups(jobs iter.Seq[*fsm.Job], limit int) []apitype.DeadGroup {
	out, scanned := []apitype.DeadGroup{}, 0
	for j := range jobs {
		for i := range j.Stages {
			for _, group := range deadGroups(v.State, j, i, &scanned) {
				if v.withholdsTails(j) {
					group.Tail = ""
					group.Messages = nil
				}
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
	var shards []task.Numbers   // the shard numbers of each group in out
	var messages []deadMessages // the same for their last lines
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
			messages = append(messages, nil)
			out = append(out, apitype.DeadGroup{Job: j.ID, Name: j.Spec.Name, Stage: stage, Error: text + why.LastRedirection(&j.Spec.Stages[i], sh),
				Example: k, Node: lastMachine(state, sh), Tail: tail, NoRetry: true})
		}
		n := index[text]
		shards[n].Add(k)
		out[n].Nodes = why.WithMachinesOf(state, sh, out[n].Nodes)
		out[n].Items = withItem(out[n].Items, j.Item(i, k))
		out[n].NoRetry = out[n].NoRetry && why.IsOverLimit(sh)
		messages[n].add(lastLine(tail), k, j.Item(i, k))
	}
	for n := range out {
		g := &out[n]
		slices.Sort(g.Nodes)
		g.Count = shards[n].Len
		g.Shards = shards[n].String()
		g.Messages = messages[n].view(g.Count)
		g.NoRetry = g.NoRetry || j.Spec.IsExec() || isStopping(j)
		g.Ref = fmt.Sprintf("%s/%s", j.ID, stage)
		if len(out) > 1 && shards[n].Complete() {
			g.Ref += "/" + g.Shards
		}
		g.Retry = paste.Command("lanjobs retry %s", g.Ref)
	}
	return out
}

// withItem adds an item to a list, unless it is empty or the list is full.
func withItem(items []string, item string) []string {
	if item == "" || len(items) == maxDeadItems {
		return items
	}
	return append(items, item)
}

// deadMessages sorts the shards of one group by the last line of their output.
type deadMessages []*deadMessage

type deadMessage struct {
	apitype.DeadMessage
	shards task.Numbers
}

// add counts a shard for its line. It ignores an empty line, and a new one once the list is full.
func (all *deadMessages) add(line string, shard int, item string) {
	i := slices.IndexFunc(*all, func(m *deadMessage) bool { return m.Line == line })
	if i < 0 {
		if line == "" || len(*all) == maxDeadMessages {
			return
		}
		i = len(*all)
		*all = append(*all, &deadMessage{Line: line, Example: shard})
	}
	m := (*all)[i]
	m.shards.Add(shard)
	m.Items = withItem(m.Items, item)
}

// view returns DeadGroup.Messages for a group of so many shards.
func (all deadMessages) view(count int) (out []apitype.DeadMessage) {
	for _, m := range all {
		if m.shards.Len == count {
			return nil
		}
		m.Line = clip.Middle(m.Line, maxDeadLine)
		m.Count = m.shards.Len
		m.Shards = m.shards.String()
		out = append(out, m.DeadMessage)
	}
	return out
}

// lastLine returns the last line of some output that shows anything. It converts no earlier line, because the ledger is locked.
func lastLine(output string) string {
	for output != "" {
		start := strings.LastIndexByte(output[:len(output)-1], '\n') + 1
		if line := strings.TrimSpace(termtext.Plain(output[start:])); line != "" {
			return line
		}
		output = output[:start]
	}
	return ""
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
