package storage

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/files/filestore"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/node/leader/timeouts"
	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/output"
	"lanjobs/transport"
)

// handClock moves only when a test says so. It has no wall clock, so a clean-up that reads one panics.
type handClock struct {
	task.Clock
	now time.Duration
}

func (c *handClock) Awake() time.Duration { return c.now }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// house is a real ledger with the node "a". Its methods stand in for the leader and the worker.
type house struct {
	t        *testing.T
	ledger   *fsm.State
	clock    *handClock
	wall     int64
	searches int // how often a machine has asked for forgotten attempts
}

func newHouse(t *testing.T) *house {
	node := plantest.Node("a")
	node.Level = fsm.Level
	h := &house{t: t, ledger: plantest.NewLedger(t, node), clock: &handClock{}, wall: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()}
	h.pass(task.Minute)
	return h
}

func (h *house) apply(commands ...fsm.Command) []fsm.Result {
	return plantest.ApplyEntry(h.t, h.ledger, &fsm.Entry{Leader: "a", Wall: h.wall, Commands: commands})
}

// pass lets the cluster run idly.
func (h *house) pass(d task.Millis) {
	h.wall += int64(d)
	h.clock.now += d.Duration()
	plantest.ApplyEntry(h.t, h.ledger, &fsm.Entry{Leader: "a", Wall: h.wall, Idle: d})
}

// collect deletes the jobs whose time is over, as the leader does.
func (h *house) collect() {
	for more := true; more; {
		var commands []fsm.Command
		commands, more = timeouts.CollectJobs(&plan.View{State: h.ledger, Uptime: h.ledger.Uptime})
		h.apply(commands...)
	}
}

// specOf returns a job of one task with results, which is kept for the default time.
func specOf(name string) task.Spec {
	stage := plantest.Stage("main", 1, task.Minute)
	stage.Results = []string{"out"}
	spec := plantest.Job(stage)
	spec.Name = name
	spec.Retain = 30 * task.Day
	return spec
}

func (h *house) submit(id task.JobID, spec task.Spec) {
	data, err := json.Marshal(spec)
	check(h.t, err)
	h.apply(&fsm.SubmitJob{RequestID: task.RequestID(id), Job: id, Spec: data, Digest: data})
}

func (h *house) start(id task.JobID) task.Fence {
	h.apply(&fsm.Grant{Node: "a", Incarnation: 1, Job: id, Shards: []int{0}})
	return h.ledger.Jobs.Get(id).Shard(0, 0).Fence
}

// end lets a task succeed, and gives its output to some machines.
func (h *house) end(id task.JobID, fence task.Fence, machines ...*machine) {
	h.apply(&fsm.Report{Node: "a", Ended: []task.Report{{Job: id, Fence: fence, Outcome: task.Outcome{End: task.EndExited}}}})
	for _, m := range machines {
		m.logs.Add(fence.Execution(), fmt.Appendf(nil, "%-200s", secretOf(fence)))
	}
}

func secretOf(fence task.Fence) string { return fmt.Sprintf("<secret %d>", fence) }

// answer answers a Remover as the leader does.
func (h *house) answer(_ context.Context, _ transport.Method, request, reply any) error {
	s := h.ledger
	switch r := reply.(type) {
	case *transport.RemovalsReply:
		*r = transport.RemovalsReply{Count: s.Removals.Count, Fence: s.NewestFence(), Deleted: s.Jobs.Deleted(), Uptime: s.Uptime}
	case *transport.Attempts:
		h.searches++
		r.Fences = s.ForgottenFences(request.(*transport.Attempts).Fences)
	}
	return nil
}

func (h *house) orphans(_ context.Context, sums []task.Sum, _ bool) (filestore.Orphans, error) {
	at := filestore.LedgerTime{Generation: h.ledger.Cluster.Generation, Uptime: h.ledger.Uptime}
	return filestore.Orphans{At: at, Sums: h.ledger.Orphans(sums)}, nil
}

// machine is a real data folder with its clean-ups.
type machine struct {
	*house
	dir     string
	logs    *output.Folder
	store   *filestore.Store
	arrived filestore.Group
	remover *Remover
}

func (h *house) newMachine() *machine {
	m := &machine{house: h, dir: h.t.TempDir()}
	m.boot()
	return m
}

// boot forgets all that is not on the disk.
func (m *machine) boot() {
	m.logs = &output.Folder{Dir: files.LogDir(filepath.Join(m.dir, "runner"))}
	check(m.t, os.MkdirAll(m.logs.Dir, 0o700))
	var err error
	m.store, err = filestore.Open(filestore.Config{Dir: filepath.Join(m.dir, "files"), Cache: filestore.DefaultCache, Clock: m.clock, Orphans: m.orphans})
	check(m.t, err)
	m.remover = OpenRemover(RemoverConfig{
		Path:    filepath.Join(m.dir, "removals"),
		Clock:   m.clock,
		Leader:  m.answer,
		Folders: func() ([]*output.Folder, error) { return []*output.Folder{m.logs}, nil },
		Runs:    func(task.ExecutionID) bool { return false },
		Discard: func([]transport.RemovedFile, time.Duration) time.Duration { return 0 },
	})
}

// putResult stores the result of a running task, and records it in the ledger.
func (m *machine) putResult(id task.JobID, fence task.Fence, size int) {
	content := string(id) + strings.Repeat(".", size-len(id))
	result := task.File{Name: "out", Size: int64(size), Sum: filestore.SumOfText(content)}
	in, err := m.store.Begin(result.Sum)
	check(m.t, err)
	check(m.t, in.Append(m.t.Context(), strings.NewReader(content), result.Size))
	check(m.t, m.arrived.Add(m.t.Context(), in))
	m.apply(&fsm.PutResults{Ref: task.ShardRef{Job: id}, Fence: fence, Files: []task.File{result}, Keepers: []task.NodeID{"a"}, Final: true})
}

// cleanUp writes what waits in memory, and runs the clean-ups. It returns when the remover wants to run again.
func (m *machine) cleanUp() time.Duration {
	check(m.t, m.arrived.Commit())
	check(m.t, m.logs.Flush())
	again, err := m.remover.CarryOut(m.t.Context())
	check(m.t, err)
	check(m.t, m.store.Expire(m.t.Context()))
	return again
}

// printed returns the attempts whose output is anywhere in the bytes of the machine's logs.
func (m *machine) printed() map[task.Fence]bool {
	entries, err := os.ReadDir(m.logs.Dir)
	check(m.t, err)
	found := map[task.Fence]bool{}
	for _, e := range entries {
		text, err := os.ReadFile(filepath.Join(m.logs.Dir, e.Name()))
		check(m.t, err)
		for _, rest := range strings.Split(string(text), "<secret ")[1:] {
			number, _, _ := strings.Cut(rest, ">")
			fence, err := strconv.ParseUint(number, 10, 64)
			check(m.t, err)
			found[task.Fence(fence)] = true
		}
	}
	return found
}

func (h *house) snapshot() []byte {
	var data bytes.Buffer
	check(h.t, h.ledger.Snapshot().Write(&data))
	return data.Bytes()
}

func (h *house) restore(snapshot []byte) {
	var err error
	h.ledger, err = fsm.Decode(snapshot)
	check(h.t, err)
}
