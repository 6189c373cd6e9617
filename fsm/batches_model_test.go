package fsm

import (
	"fmt"
	"math/rand"
	"slices"
	"strconv"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// itemModel knows only items, and nothing of the shards into which the ledger divides them.
type itemModel struct {
	*ledger
	rand     *rand.Rand
	spec     task.StageSpec
	bad      []bool
	doneBy   []task.Fence // the attempt that finished each item
	failures []int
	tasks    []*itemTask
	past     []Command
}

// itemTask is a running attempt. It believes only what the ledger has told it.
type itemTask struct {
	ref   task.ShardRef
	fence task.Fence
	given task.ShardRange // at its start
	hand  int64           // -1 before its first item
}

const modelAttempts = 2

func newItemModel(t *testing.T, seed int64) *itemModel {
	r := rand.New(rand.NewSource(seed))
	n, size := 1+r.Intn(40), 1+r.Intn(15)
	m := &itemModel{ledger: newLedger(t), rand: r, spec: batchStage(n, size), doneBy: make([]task.Fence, n), failures: make([]int, n)}
	switch seed % 3 {
	case 1:
		m.spec.Run, m.spec.Command = "", []string{"work", "${LANJOBS_ITEMS}"}
	case 2:
		m.spec.Items, m.spec.Size, m.spec.Range = nil, 0, &task.RangeSpec{End: int64(n), Size: int64(size)}
	}
	m.spec.Retry.Attempts, m.spec.Retry.LeaseLosses = modelAttempts, maxRetries
	for range n {
		m.bad = append(m.bad, r.Intn(10) == 0)
	}
	m.ok(0, newest("a"), submit("j1", m.spec))
	return m
}

func (m *itemModel) job() *Job { return m.s.Jobs.Get("j1") }

// made returns what an attempt makes of some items. It differs for each attempt, so that a result shows which one was accepted.
func made(fence task.Fence, items task.ShardRange) (files []task.File, outputs []task.KV) {
	var lines []string
	for i := items.Start; i < items.End; i++ {
		files = append(files, task.File{Name: fmt.Sprintf("%03d", i), Sum: task.Sum(fmt.Sprintf("%064d", fence))})
		lines = append(lines, fmt.Sprint(i, " by ", fence))
	}
	return files, []task.KV{{Name: "made", Value: strings.Join(lines, "\n")}}
}

func (tk *itemTask) currentItem(spec *task.StageSpec) task.ShardRange {
	if spec.TakesAllItems() {
		return tk.given
	}
	return task.ShardRange{Start: tk.hand, End: tk.hand + 1}
}

func (m *itemModel) finish(tk *itemTask) {
	for i, items := int64(0), tk.currentItem(&m.spec); i < items.Len(); i++ {
		if m.doneBy[items.Start+i] != 0 {
			m.t.Fatalf("item %d is finished twice", items.Start+i)
		}
		m.doneBy[items.Start+i] = tk.fence
	}
}

func (m *itemModel) end(tk *itemTask, o task.Outcome, outputs ...task.KV) {
	c := &Report{Node: "a", Ended: []task.Report{{Job: "j1", Shard: tk.ref.Shard, Fence: tk.fence, Outcome: o, Outputs: outputs}}}
	if codes := m.ok(1, c)[0].Codes; codes[0] != "" {
		m.t.Fatalf("%+v: %v", c, codes)
	}
	m.past, m.tasks = append(m.past, c), slices.DeleteFunc(m.tasks, func(other *itemTask) bool { return other == tk })
}

// work lets a task do one step: it fails at a bad item, and otherwise asks for the next or succeeds.
func (m *itemModel) work(tk *itemTask) {
	items, step := tk.currentItem(&m.spec), task.Step{Position: tk.given.Start}
	if items.Start >= 0 {
		if slices.Contains(m.bad[items.Start:items.End], true) {
			if items.Len() == 1 {
				m.failures[items.Start]++
			}
			m.end(tk, task.Outcome{End: task.EndExited, ExitCode: 1})
			return
		}
		step = task.Step{Position: items.End}
		step.Results, step.Outputs = made(tk.fence, items)
	}
	if !m.spec.TakesAllItems() {
		c := &Next{Ref: tk.ref, Fence: tk.fence, Step: step}
		if got := m.ok(1, c)[0]; step.Position < got.Range.End {
			if m.past = append(m.past, c); tk.hand >= 0 {
				m.finish(tk)
			}
			if m.spec.Size > 0 && got.Item != m.spec.Items[step.Position] || m.doneBy[step.Position] != 0 ||
				slices.ContainsFunc(m.tasks, func(other *itemTask) bool { return other.hand == step.Position }) {
				m.t.Fatalf("position %d (%q) is handed out, but it is finished or in another hand", step.Position, got.Item)
			}
			tk.hand = step.Position
			return
		}
	}
	m.ok(1, &PutResults{Ref: tk.ref, Fence: tk.fence, Files: step.Results, Final: true})
	m.finish(tk)
	m.end(tk, task.Outcome{End: task.EndExited}, step.Outputs...)
}

func (m *itemModel) step() {
	var tk *itemTask
	if len(m.tasks) > 0 {
		tk = m.tasks[m.rand.Intn(len(m.tasks))]
	}
	switch dice := m.rand.Intn(40); {
	case tk == nil || dice < 6:
		if k := m.job().NextReady(0, 0); k < 0 {
			m.ok(MaxElapsed)
		} else if fence := m.ok(1, grant("j1", 0, k))[0].Fences[0]; fence != 0 {
			given, _ := m.job().RangeOf(0, k)
			m.tasks = append(m.tasks, &itemTask{task.ShardRef{Job: "j1", Shard: k}, fence, given, -1})
		}
	case dice < 9: // the machine is lost, perhaps while it saves the results of its last item
		if items := tk.currentItem(&m.spec); items.Start >= 0 {
			files, _ := made(tk.fence, items)
			m.ok(1, &PutResults{Ref: tk.ref, Fence: tk.fence, Files: files, Final: true})
		}
		m.end(tk, task.Outcome{End: []task.End{task.EndLeaseLost, task.EndDrained, task.EndNoFile, task.EndDeferred}[m.rand.Intn(4)]})
	case dice < 12:
		m.do(1, &SplitShard{Ref: tk.ref, Fence: tk.fence})
	case dice < 15 && len(m.past) > 0: // a delayed duplicate
		m.do(1, m.past[m.rand.Intn(len(m.past))])
	case dice < 17:
		before := m.s.Digest()
		if m.s = reread(m.t, m.s); m.s.Digest() != before {
			m.t.Fatal("the snapshot differs")
		}
	case dice == 17 && m.rand.Intn(5) == 0:
		m.ok(1, &CancelJob{Job: "j1"})
		for len(m.tasks) > 0 {
			m.end(m.tasks[0], task.Outcome{End: task.EndCancelled})
		}
		m.ok(1, &RetryJob{Job: "j1"})
		clear(m.failures)
	default:
		m.work(tk)
	}
}

// See "each item counts once" in docs/internals/laws.md.
func TestEachItemCountsOnce(t *testing.T) {
	tier.Slow(t)
	for seed := range int64(150) {
		t.Run(strconv.FormatInt(seed, 10), func(t *testing.T) {
			m := newItemModel(t, seed)
			for steps := 0; !m.job().State.Final(); steps++ {
				m.step()
				done := len(without(m.doneBy, func(f task.Fence) bool { return f == 0 }))
				if work := m.job().Tally(0, m.s.Clock); steps > 5000 || m.job().Batched(0) && (work.In[task.ShardSucceeded] != int64(done) || work.Total != int64(len(m.bad))) {
					t.Fatalf("step %d: %+v, but %d of %d items are finished", steps, work, done, len(m.bad))
				}
			}
			m.compareEnd()
		})
	}
}

func (m *itemModel) compareEnd() {
	var wantFiles []task.File
	var want, got []string
	for i, fence := range m.doneBy {
		files, outputs := made(fence, task.ShardRange{Start: int64(i), End: int64(i) + 1})
		if m.bad[i] != (fence == 0) || m.bad[i] && m.failures[i] != modelAttempts {
			m.t.Fatalf("item %d: bad %v, finished by %d, failed %d times", i, m.bad[i], fence, m.failures[i])
		} else if m.bad[i] {
			want = append(want, fmt.Sprint(i, " failed"))
		} else {
			wantFiles, want = append(wantFiles, files...), append(want, outputs[0].Value)
		}
	}
	j := m.job()
	for _, k := range j.InOrder(0) {
		if r, _ := j.RangeOf(0, k); j.Shard(0, k).State == task.ShardFailed && r.Len() == 1 {
			got = append(got, fmt.Sprint(r.Start, " failed"))
		}
		for _, kv := range j.Shard(0, k).Outputs() {
			got = append(got, strings.Split(kv.Value, "\n")...)
		}
	}
	if !slices.Equal(got, want) || fmt.Sprint(j.Stages[0].Results()) != fmt.Sprint(wantFiles) || (j.State == task.JobFailed) != slices.Contains(m.bad, true) {
		m.t.Fatalf("the job is %s, with\n%q, not\n%q\n%v, not\n%v", j.State, got, want, j.Stages[0].Results(), wantFiles)
	}
}
