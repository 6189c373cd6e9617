package api

import (
	"context"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// measuring is a cluster in which each of the four machines runs two tasks of one job.
type measuring struct {
	*cluster
	job task.JobID

	asking sync.Mutex
	asked  map[task.NodeID]int
	hangs  map[task.NodeID]bool
}

func newMeasuring(t *testing.T) *measuring {
	m := &measuring{cluster: newCluster(t), asked: map[task.NodeID]int{}, hangs: map[task.NodeID]bool{}}
	m.job = m.submit("name: solve\nshards: 9\ntimeout: 1m\nresources: {memory: 20Mi}\nrun: ./solve\n")
	for i, node := range []task.NodeID{"n1", "n2", "n3", "n4"} {
		m.confirm(node, m.grant(node, m.job, 0, 2*i, 2*i+1)...)
	}
	m.call = m.answer
	return m
}

func (m *measuring) answer(ctx context.Context, to task.NodeID, _ transport.Method, request, reply any) error {
	m.asking.Lock()
	m.asked[to]++
	m.asking.Unlock()
	if m.hangs[to] {
		<-ctx.Done()
		return ctx.Err()
	}
	out := reply.(*transport.LiveReply)
	for _, fence := range request.(*transport.LiveRequest).Fences {
		out.Attempts = append(out.Attempts, task.Live{Fence: fence, Phase: task.PhaseRunning, Folder: "/srv/secret", Pid: 4711, SinceStart: 20 * task.Second, Memory: 1 << 20})
	}
	return nil
}

func (m *measuring) live(path string) []apitype.LiveView {
	m.t.Helper()
	var l apitype.List[apitype.LiveView]
	m.get(path).ok(&l)
	return l.Items
}

func TestOnlyTheLiveRoutesAskMachines(t *testing.T) {
	m := newMeasuring(t)
	for _, path := range []string{"/v1/leases", "/v1/nodes/nas/leases", "/v1/jobs/solve", "/v1/jobs/solve/shards", "/v1/jobs/solve/shards/main/0"} {
		m.get(path).ok(new(map[string]any))
	}
	if len(m.live("/v1/jobs/solve/shards/main/8/live")) != 0 || len(m.asked) != 0 {
		t.Fatalf("asked %v", m.asked)
	}
	one := m.live("/v1/jobs/solve/shards/main/4/live")
	if len(one) != 1 || len(m.live("/v1/live?node=nas")) != 2 || !maps.Equal(m.asked, map[task.NodeID]int{"n3": 2}) {
		t.Fatalf("%+v, asked %v", one, m.asked)
	}
	l := one[0]
	if l.Pid != 4711 || l.Folder != "/srv/secret" || *l.CPUSeconds != 0 || l.OutputAgeSeconds != nil || *l.TimeoutLeftSeconds != 40 || l.MemoryLimitMB != 20 {
		t.Errorf("%+v", l)
	}
	m.get("/v1/live?node=nowhere").problem(404, "not_found", "nowhere")
}

func TestMachinesThatAreAwayAreNotAsked(t *testing.T) {
	m := newMeasuring(t)
	m.seen["n2"] = leader.Seen{Ago: time.Hour}
	all := m.live("/v1/live")
	if len(all) != 8 || !maps.Equal(m.asked, map[task.NodeID]int{"n1": 1, "n3": 1, "n4": 1}) {
		t.Fatalf("%+v, asked %v", all, m.asked)
	}
	if all[0].Problem != "" || all[2].Problem != "mini-2 does not answer" || all[2].CPUSeconds != nil {
		t.Errorf("%+v", all)
	}
}

func TestSilentMachinesCostTwoSecondsTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMeasuring(t)
		m.hangs = map[task.NodeID]bool{"n1": true, "n2": true, "n3": true}
		began := time.Now()
		all := m.live("/v1/live")
		if took := time.Since(began); took >= 2*time.Second || all[0].Problem != "mini-1 does not answer" || all[7].Pid != 4711 {
			t.Errorf("after %s: %+v", took, all)
		}
	})
}

func TestViewersGetNoFolder(t *testing.T) {
	m := newMeasuring(t)
	m.letIn()
	for _, path := range []string{"/v1/live", "/v1/jobs/solve/shards/main/0/live"} {
		for role, want := range map[string]string{"viewer": "", "operator": "/srv/secret"} {
			var l apitype.List[apitype.LiveView]
			m.asClient(role, role, "GET", path, "").ok(&l)
			if got := l.Items[0]; got.Folder != want || got.Pid == 0 {
				t.Errorf("%s gets %+v from %s", role, got, path)
			}
		}
	}
}

func TestAJobNamesTheTaskThatOverranItsMemory(t *testing.T) {
	m := newMeasuring(t)
	report := task.Report{Job: m.job, Shard: 1, Fence: m.state.Jobs.Get(m.job).Shard(0, 1).Fence, Outcome: task.Outcome{End: task.EndExited}, Usage: task.Usage{Run: 5, PeakMB: 120}}
	m.do(0, &fsm.Report{Node: "n1", Ended: []task.Report{report}})
	var j apitype.JobView
	m.get("/v1/jobs/solve").ok(&j)
	if o := j.Stages[0].MemoryOverrun; o == nil || *o != (apitype.OverrunView{Shard: 1, PeakMB: 120, LimitMB: 20}) || len(j.Warnings) > 0 {
		t.Errorf("%+v, warnings %q", o, j.Warnings)
	}
}
