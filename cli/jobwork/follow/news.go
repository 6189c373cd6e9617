package follow

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/termtext"
)

// news turns events into sentences such as "segments/9 moved mini-2 → nas: lease was not renewed; resumes at checkpoint 3".
type news struct {
	many        bool                   // several jobs are shown, so each sentence includes the job's name
	lost        map[ShardKey]lostLease // the last failed or lost attempt of each shard that has not restarted yet
	checkpoints map[ShardKey]uint64    // the number of each shard's latest checkpoint
	absences    absences
	faults      machineFailures
	notes       []note
	list        shardLister // nil if shards are named by their numbers only
	items       items
	repeats     *repeats // nil if equal news are all told
	quotes      bool     // the news of a failed shard quotes its output, which the person does not see otherwise
}

// note is a sentence that waits to be printed.
type note struct {
	job                    task.JobID
	jobName, stage, shards string
	text                   string // what follows the name of the shards
	cause                  string // equal in notes that tell the same
	restart                string // for a task that starts again: why, and where
	move                   string // for a task that has left a machine through no fault of its own: from where, and why
	movedTo                string
	dead                   bool
}

type ShardKey struct {
	Job   task.JobID
	Stage string
	Shard int
}

type lostLease struct {
	node, reason string
	end          task.End
}

// cause returns the note.cause of a sentence of some kind about the lease. An error of the task is the same news wherever it happens, and
// whatever follows it.
func (l lostLease) cause(kind string) string {
	if l.end == task.EndExited {
		return l.reason
	}
	return kind + " " + l.node + " " + l.reason
}

// wasInterrupted reports whether the task had begun its work, and has neither failed nor asked for a delay.
func (l lostLease) wasInterrupted() bool {
	hasBegun := !l.end.GivenBack() && l.end != task.EndNotConfirmed
	return l.end.Interrupted() && hasBegun && l.end != task.EndDeferred && l.end != task.EndCancelled
}

// newsLimit limits how many shards are tracked, to bound the memory for very large jobs. Above the limit, all are forgotten.
const newsLimit = 10_000

func newNews() *news {
	return &news{lost: map[ShardKey]lostLease{}, checkpoints: map[ShardKey]uint64{}, absences: absences{}, faults: machineFailures{}}
}

// take returns the sentences that wait to be printed.
func (n *news) take() (out []string) {
	for _, x := range n.notes {
		short := func() string { item, number := n.names(x); return cmp.Or(item, number) }
		if n.repeats == nil || !n.repeats.hold(x, short) {
			out = append(out, Named(n.names(x))+" "+x.text+screen.Optional(" · last output: %s", n.lastOutput(x)))
		}
	}
	n.notes = nil
	return out
}

// lastOutput returns the last line that a failed shard has printed, if that is to be told.
func (n *news) lastOutput(x note) string {
	if !x.dead || !n.quotes || n.list == nil {
		return ""
	}
	for _, v := range n.list(x.job, url.Values{"stage": {x.stage}, "shards": {x.shards}, "attempts": {"1"}}) {
		if len(v.History) > 0 {
			return LastLine(v.History[len(v.History)-1].Tail)
		}
	}
	return ""
}

// LastLine returns the last line of a task's output, fit for a message.
func LastLine(output string) string {
	const columns = 120
	output = strings.TrimSpace(termtext.Plain(output))
	return screen.ClipMiddle(screen.OneLine(output[strings.LastIndexByte(output, '\n')+1:]), columns)
}

// names returns the items of a note's shards, and their numbers.
func (n *news) names(x note) (items, numbers string) {
	shards := ShardsOf(task.Event{Job: x.job, Stage: x.stage, Shards: x.shards})
	var some []string
	for _, k := range shards[:min(len(shards), namesShown)] {
		if item := n.items.of(n.list, k).text; item != "" {
			some = append(some, item)
		}
	}
	numbers = x.stage + "/" + x.shards
	if n.many {
		numbers = x.jobName + "/" + numbers
	}
	return SomeOf(some, len(shards)), numbers
}

// SomeOf joins the first names of a list that has count entries.
func SomeOf(names []string, count int) string {
	if len(names) == 0 {
		return ""
	}
	return strings.Join(names, ", ") + screen.Optional(" and %d more", count-len(names))
}

func (n *news) event(e task.Event) {
	if len(n.lost)+len(n.checkpoints) > newsLimit {
		clear(n.lost)
		clear(n.checkpoints)
	}
	switch e.Kind {
	case task.EventCheckpoint:
		for _, k := range ShardsOf(e) {
			n.checkpoints[k] = e.Seq
		}
	case task.EventLeaseExpire, task.EventLeaseRelease:
		n.released(e)
	case task.EventLeaseGrant:
		n.granted(e)
	case task.EventShardState:
		if e.To == task.ShardFailed.String() {
			for _, k := range ShardsOf(e) {
				n.drop(endedOn(e, e.Shards, n.lost[k]))
			}
			x := noteOn(e, e.Shards, "failed: "+screen.OneLine(apitype.NameSignal(e.Reason)))
			x.dead = true
			n.notes = append(n.notes, x)
		}
	}
}

func noteOn(e task.Event, shards, text string) note {
	return note{job: e.Job, jobName: e.JobName, stage: e.Stage, shards: shards, text: text, cause: text}
}

func (n *news) released(e task.Event) {
	if e.End == task.EndUnstarted || n.faults.note(e) {
		return
	}
	succeeded, l := e.To == task.ShardSucceeded.String(), lostLease{e.NodeName, screen.OneLine(apitype.NameSignal(e.Reason)), e.End}
	if succeeded && e.ExitCode != 0 {
		n.notes = append(n.notes, noteOn(e, e.Shards, "succeeded ("+l.reason+")"))
	}
	for _, k := range ShardsOf(e) {
		if succeeded {
			delete(n.checkpoints, k)
		} else {
			n.lost[k] = l
		}
	}
	if !succeeded && e.End != task.EndCancelled {
		n.notes = append(n.notes, endedOn(e, e.Shards, l))
	}
}

func endedOn(e task.Event, shards string, l lostLease) note {
	x := noteOn(e, shards, fmt.Sprintf("ended on %s: %s", l.node, l.reason))
	x.cause = l.cause("ended")
	return x
}

func (n *news) granted(e task.Event) {
	for _, k := range ShardsOf(e) {
		l, again := n.lost[k]
		if !again {
			continue
		}
		delete(n.lost, k)
		shard, text := strconv.Itoa(k.Shard), "again on "+e.NodeName
		if l.node != e.NodeName {
			text = fmt.Sprintf("moved %s → %s: %s", l.node, e.NodeName, l.reason)
			if l.end == task.EndMoved {
				text = fmt.Sprintf("moved %s → %s, which will finish it sooner", l.node, e.NodeName)
			}
			// The "moved" message replaces the "ended" message of the same shard, if that is not printed yet.
			n.drop(endedOn(e, shard, l))
		}
		x := noteOn(e, shard, text+screen.Optional("; resumes at checkpoint %d", n.checkpoints[k]))
		x.cause = l.cause("again")
		x.restart = fmt.Sprintf("%s on %s, so it runs again on %s", l.reason, l.node, e.NodeName) + screen.Optional(", from checkpoint %d", n.checkpoints[k])
		if l.node != e.NodeName && l.wasInterrupted() {
			x.move = fmt.Sprintf("%s (%s)", l.node, l.reason)
			x.movedTo = e.NodeName
		}
		n.notes = append(n.notes, x)
	}
}

// drop removes a note from those that wait to be printed.
func (n *news) drop(x note) {
	if i := slices.Index(n.notes, x); i >= 0 {
		n.notes = slices.Delete(n.notes, i, i+1)
	}
}

// ShardsOf returns the shards of an event.
func ShardsOf(e task.Event) []ShardKey {
	ranges, err := task.ParseRanges(e.Shards)
	if err != nil {
		return nil
	}
	var out []ShardKey
	for _, r := range ranges {
		for i := r.First; i <= r.Last && len(out) < task.MaxShards; i++ {
			out = append(out, ShardKey{e.Job, e.Stage, i})
		}
	}
	return out
}
