package wakeplan_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/why"
	"lanjobs/task"
)

// wakeFor wakes b, gives it work, and lets it sleep again after a time. It releases its tasks, or keeps them until their leases expire.
func (h *home) wakeFor(awake task.Millis, keeps bool) {
	h.do(&fsm.WakeNode{Node: "b"})
	h.wantCalls("")
	h.do(&fsm.SetOnline{Node: "b", Online: true})
	for _, grant := range plan.PlaceIfAwake(h.waking().View, []*fsm.Node{h.s.Nodes.Get("b")}, nil) {
		slices.Sort(grant.Shards)
		h.do(grant)
	}
	var fences []task.Fence
	var reports []task.Report
	for _, l := range h.s.Leases.Of("b") {
		fences = append(fences, l.Fence)
		if h.savesCheckpoints {
			h.do(&fsm.Checkpoint{Ref: l.Ref, Fence: l.Fence, Seq: uint64(l.Fence), Data: []byte("further")})
		}
		slept := task.Outcome{End: task.EndDrained, Message: task.WentToSleep}
		reports = append(reports, task.Report{Job: l.Ref.Job, Shard: l.Ref.Shard, Fence: l.Fence, Outcome: slept})
	}
	h.do(&fsm.Renew{Node: "b", Incarnation: 1, Fences: fences})
	h.pass(awake)
	if !keeps {
		h.do(&fsm.Report{Node: "b", Ended: reports})
	}
	h.sleep("b")
	if keeps {
		h.pass(task.Minute)
		h.do(&fsm.Expire{Fences: fences})
	}
}

// pass lets time pass in the ledger, so that it also counts for leases.
func (h *home) pass(d task.Millis) {
	for ; d > 0; d -= fsm.MaxElapsed {
		h.s.ApplyEntry(h.s.Index+1, &fsm.Entry{Leader: "a", Elapsed: min(d, fsm.MaxElapsed), Wall: h.s.Wall})
	}
}

func TestMachineThatDoesNotStayAwakeIsWokenLessAndLess(t *testing.T) {
	for name, keeps := range map[string]bool{"release": false, "keep": true} {
		t.Run(name, func(t *testing.T) {
			h, long := newHome(t), only(shards(100), "b")
			long.Retry = task.DefaultRetry()
			h.sleep("b")
			h.job("j", nil, long)
			wakings := 0
			for morning := h.s.Uptime + 10*task.Hour; h.s.Uptime < morning; h.after(task.Minute) {
				if len(h.waking().Calls()) > 0 {
					h.wakeFor(20*task.Second, keeps)
					wakings++
				}
			}
			const want = task.WakeTries + 3 // after 1, 3 and 7 hours
			if wakings != want {
				t.Errorf("%d wakings in a night, want %d", wakings, want)
			}
			if state := h.s.Jobs.Get("j").Shard(0, 0).State; state != task.ShardPending {
				t.Errorf("the first shard is %v", state)
			}
		})
	}
}

func TestBackOffSparesOtherMachinesAndOtherWork(t *testing.T) {
	for name, c := range map[string]struct {
		awake task.Millis
		then  func(*home)
		want  string
	}{
		"nothing changes":       {20 * task.Second, func(*home) {}, ""},
		"another machine fits":  {20 * task.Second, func(h *home) { h.says("c", task.WakeReport{}) }, "c"},
		"another job waits":     {20 * task.Second, func(h *home) { h.job("new", nil, only(shards(1), "b")) }, "b"},
		"a packet was lost":     {20 * task.Second, func(h *home) { h.do(&fsm.WakeNode{Node: "b"}); h.after(task.WakeWait) }, "b"},
		"it has worked a while": {10 * task.Minute, func(*home) {}, "b"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHome(t)
			h.says("c", task.WakeReport{Battery: true})
			h.sleep("b", "c")
			h.job("j", nil, only(shards(1), "b", "c"))
			for range task.WakeTries {
				h.wantCalls("b")
				h.wakeFor(c.awake, false)
			}
			c.then(h)
			h.wantCalls(c.want)
		})
	}
}

func TestATaskThatSavesCheckpointsGoesOnWakingItsMachine(t *testing.T) {
	h := newHome(t)
	h.savesCheckpoints = true
	h.sleep("b")
	h.job("j", nil, only(shards(1), "b"))
	for range 2 * task.WakeTries {
		h.wantCalls("b")
		h.wakeFor(20*task.Second, false)
	}
}

// ledgerOnly is a member that knows no more about the machines than the ledger does.
type ledgerOnly struct{}

func (ledgerOnly) Silent(n *fsm.Node) bool                 { return !n.Online }
func (ledgerOnly) Heard(task.NodeID) (time.Duration, bool) { return 0, false }
func (ledgerOnly) Ago(int64) time.Duration                 { return time.Minute }

func TestWhyNamesThePauseForAsLongAsNoMachineIsCalled(t *testing.T) {
	h := newHome(t)
	h.sleep("b")
	stage := only(shards(100), "b")
	for weight := range stage.Shards { // the last shards start first
		stage.Weights = append(stage.Weights, weight+1)
	}
	h.job("j", nil, stage)
	for range task.WakeTries {
		h.wakeFor(20*task.Second, false)
	}
	for _, c := range []struct{ called, reason string }{{"", "for another 5"}, {"b", "wakes for its work"}} {
		h.wantCalls(c.called)
		for _, shard := range []int{0, 99} { // the first one has never run, and waits behind the others
			reason, _ := why.New(h.waking().View, ledgerOnly{}).Stage(h.s.Jobs.Get("j"), 0).Shard(shard)
			if !strings.Contains(reason, c.reason) {
				t.Errorf("shard %d: %q lacks %q", shard, reason, c.reason)
			}
		}
		h.after(task.Hour)
	}
}
