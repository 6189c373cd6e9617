package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

// audit rebuilds the leases and the states of jobs and stages from the audit log alone.
type audit struct {
	holds  map[task.Fence]string
	states map[string]string
}

func newAudit() *audit { return &audit{map[task.Fence]string{}, map[string]string{}} }

func holding(job task.JobID, stage string, shard int, node task.NodeID) string {
	return fmt.Sprintf("%s/%s/%d on %s", job, stage, shard, node)
}

// read applies one audit event.
func (a *audit) read(e task.Event) error {
	switch e.Kind {
	case task.EventJobSubmit, task.EventJobState, task.EventStageState:
		what := string(e.Job) + "/" + e.Stage
		if before, known := a.states[what]; e.From != before && (known || e.From != "waiting") || e.From == e.To {
			return fmt.Errorf("%s goes from %q to %q, and was %q", what, e.From, e.To, before)
		}
		a.states[what] = e.To
		return nil
	case task.EventJobCollect:
		for what := range a.states {
			if strings.HasPrefix(what, string(e.Job)+"/") {
				delete(a.states, what)
			}
		}
		return nil
	case task.EventLeaseGrant, task.EventLeaseRelease, task.EventLeaseExpire, task.EventLeaseConfirm, task.EventLeaseRenew:
	default:
		return nil
	}
	ranges, err := task.ParseRanges(e.Shards)
	if err != nil {
		return err
	}
	t, n := e.Fence, 0
	for _, r := range ranges {
		for k := r.First; k <= r.Last; k++ {
			what, held := holding(e.Job, e.Stage, k, e.Node), a.holds[t]
			switch {
			case e.Kind == task.EventLeaseGrant && held != "":
				return fmt.Errorf("token %d is granted, and held already: %s, %s", t, what, held)
			case e.Kind == task.EventLeaseGrant:
				a.holds[t] = what
			case held != what:
				return fmt.Errorf("%s of token %d: %s, which was granted as %q", e.Kind, t, what, held)
			case e.Kind != task.EventLeaseConfirm && e.Kind != task.EventLeaseRenew:
				delete(a.holds, t)
			}
			if e.NodeName != string(e.Node) || e.JobName == "" {
				return fmt.Errorf("%+v does not name its node and job", e)
			}
			t++
			n++
		}
	}
	last := e.LastFence
	if n == 1 {
		last = e.Fence
	}
	if last != t-1 || (n == 1) != (e.Attempt > 0) || e.Execution != e.Fence.Execution() {
		return fmt.Errorf("%+v names %d shards", e, n)
	}
	if (e.Kind == task.EventLeaseRelease || e.Kind == task.EventLeaseExpire) && e.Reason == "" {
		return fmt.Errorf("%+v gives no reason", e)
	}
	return nil
}

// compare returns an error if the audit log and the state disagree.
func (a *audit) compare(s *State) error {
	if len(a.holds) != s.Leases.Len() {
		return fmt.Errorf("the audit log shows %d leases, there are %d", len(a.holds), s.Leases.Len())
	}
	for what, state := range a.states {
		id, stage, _ := strings.Cut(what, "/")
		j := s.Jobs.Get(task.JobID(id))
		if j == nil {
			return fmt.Errorf("the audit log knows job %s", id)
		}
		have := string(j.State)
		if stage != "" {
			have = j.Stages[j.Spec.Stage(stage)].State.String()
		}
		if have != state {
			return fmt.Errorf("%s is %s, in the audit log %s", what, have, state)
		}
	}
	for t, what := range a.holds {
		l := s.Leases.Get(t)
		if l == nil {
			return fmt.Errorf("the audit log shows token %d held: %s", t, what)
		}
		j := s.Jobs.BySeq(l.Seq)
		if have := holding(l.Ref.Job, j.Spec.Stages[l.Ref.Stage].Name, l.Ref.Shard, l.Node); have != what {
			return fmt.Errorf("token %d: %s, in the audit log %s", t, have, what)
		}
	}
	return nil
}

func TestAuditLogRecordsDurations(t *testing.T) {
	st := stage("main", 2)
	st.Retry.Attempts = 2
	l := newLedger(t)
	l.do(0, node("a", 1), submit("j1", st))
	_, events := l.do(3000, grant("j1", 0, 1))
	if e := events[0]; e.Kind != task.EventLeaseGrant || e.Waited != 3000 {
		t.Errorf("the grant is %+v", e)
	}
	_, events = l.do(4000, exit("j1", 0, 1, 1, 1))
	if e := events[0]; e.Took != 4000 || e.End != task.EndExited || e.To != "pending" {
		t.Errorf("the end is %+v", e)
	}
	l.lead(task.Hour)
	_, events = l.do(0, grant("j1", 0, 0, 1))
	if e := events[0]; e.Waited != 7000+task.Hour {
		t.Errorf("the second grant is %+v", e)
	}
	// Both shards fail in the same way, but only one has a retry left.
	_, events = l.do(0, &Report{Node: "a", Ended: []task.Report{
		{Job: "j1", Shard: 0, Fence: 2, Outcome: task.Outcome{End: task.EndExited, ExitCode: 1}},
		{Job: "j1", Shard: 1, Fence: 3, Outcome: task.Outcome{End: task.EndExited, ExitCode: 1}}}})
	if events[0].To != "pending" || events[0].Shards != "0" || events[1].To != "failed" || events[1].Shards != "1" {
		t.Errorf("the ends are %+v", events[:2])
	}
}

func TestAuditLogRecordsJobLifecycle(t *testing.T) {
	st := stage("main", 4)
	st.Retry.Attempts = 1
	l := newLedger(t)
	var got []string
	note := func(elapsed task.Millis, cs ...Command) {
		t.Helper()
		_, events := l.do(elapsed, cs...)
		for _, e := range events {
			line := fmt.Sprintf("%s %s/%s/%s", e.Kind, e.Job, e.Stage, e.Shards)
			if e.Fence != 0 {
				line += fmt.Sprintf(" %d-%d", e.Fence, e.LastFence)
			}
			if e.From+e.To != "" {
				line += fmt.Sprintf(" %s>%s", e.From, e.To)
			}
			if e.Reason != "" {
				line += " " + e.Reason
			}
			if e.Expiry != 0 {
				line += fmt.Sprintf(" until %d, ttl %d, renewed %d", e.Expiry, e.TTL, e.LastRenewal)
			}
			got = append(got, line)
		}
	}
	note(0, node("a", 1), submit("j1", st))
	note(5, grant("j1", 0, 0, 1, 2, 3))
	note(5, &Renew{Node: "a", Incarnation: 1, Fences: []task.Fence{1}})
	done := &Report{Node: "a"}
	for k := range 3 { // the two successes share one audit event, and the failure gets its own
		code := k / 2
		done.Ended = append(done.Ended, task.Report{Job: "j1", Shard: k, Fence: task.Fence(k + 1), Outcome: task.Outcome{End: task.EndExited, ExitCode: code}})
	}
	note(0, done)
	l.lead(task.AssignTTL)
	note(0, &Expire{Fences: []task.Fence{4}}, exit("j1", 0, 3, 4, 0))
	note(0, &CancelJob{Job: "j1", Reason: "enough", By: "anna"})
	want := []string{
		"node.register //",
		"job.submit j1// >pending",
		"stage.state j1/main/ waiting>open",
		"lease.grant j1/main/0-3 1-4 until 30005, ttl 30000, renewed 0",
		"job.state j1// pending>running",
		"lease.confirm j1/main/0 1-0 until 300010, ttl 300000, renewed 0",
		"lease.release j1/main/0-1 1-2 >succeeded exit 0",
		"lease.release j1/main/2 3-0 >failed exit 1",
		"shard.state j1/main/2 3-0 running>failed exit 1, attempt 1 of 1",
		"lease.expire j1/main/3 4-0 >pending assignment never confirmed until 30005, ttl 0, renewed 0",
		"lease.refuse j1/main/3 4-0 result (exit 0) refused: the attempt no longer holds the shard",
		"job.cancel j1// enough",
		"stage.state j1/main/ open>cancelled enough",
		"job.state j1// running>cancelled enough",
	}
	for i := range max(len(got), len(want)) {
		if i >= len(got) || i >= len(want) || got[i] != want[i] {
			t.Fatalf("line %d:\n%s\nwant\n%s", i, fmt.Sprint(got[min(i, len(got)):]), fmt.Sprint(want[min(i, len(want)):]))
		}
	}
}

func TestConsecutiveLeaseReleasesShareAuditEvent(t *testing.T) {
	for _, c := range []struct {
		shards []int // in the order of their reports; shard k has token k+1
		codes  []int
		want   string
	}{
		{[]int{0, 1, 2}, []int{0, 0, 0}, "0-2 "},
		{[]int{0, 2, 3}, []int{0, 0, 0}, "0 2-3 "},
		{[]int{1, 0}, []int{0, 0}, "1 0 "},
		{[]int{0, 1, 2}, []int{0, 1, 1}, "0 1-2 "},
	} {
		l := newLedger(t)
		_, log := l.do(0, node("a", 1), submit("j1", stage("main", 4)), grant("j1", 0, 0, 1, 2, 3))
		r := &Report{Node: "a"}
		for i, k := range c.shards {
			r.Ended = append(r.Ended, task.Report{Job: "j1", Shard: k, Fence: task.Fence(k + 1), Outcome: task.Outcome{End: task.EndExited, ExitCode: c.codes[i]}})
		}
		_, events := l.do(0, r)
		a, got := newAudit(), ""
		for _, e := range append(log, events...) {
			if err := a.read(e); err != nil {
				t.Errorf("%v: %v", c.shards, err)
			}
			if e.Kind == task.EventLeaseRelease {
				got += e.Shards + " "
			}
		}
		if err := a.compare(l.s); err != nil || got != c.want {
			t.Errorf("%v ended with %v: %q, %v", c.shards, c.codes, got, err)
		}
	}
}

func TestReleaseEventsCarryTheExitCodeAndSleep(t *testing.T) {
	l := newLedger(t)
	l.do(0, node("a", 1), submit("j1", stage("main", 3)), grant("j1", 0, 0, 1, 2))
	r := &Report{Node: "a"}
	for k, o := range []task.Outcome{{End: task.EndExited, ExitCode: 3}, {End: task.EndDrained, Message: task.WentToSleep}, {End: task.EndDrained, ExitCode: 143}} {
		r.Ended = append(r.Ended, task.Report{Job: "j1", Shard: k, Fence: task.Fence(k + 1), Outcome: o})
	}
	_, events := l.do(0, r)
	got := ""
	for _, e := range events {
		if e.Kind == task.EventLeaseRelease {
			got += fmt.Sprint(e.ExitCode, " ", e.Slept, "; ")
		}
	}
	if want := "3 false; 0 true; 0 false; "; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// Each action of a user or leader appears in the audit log exactly once, with its author.
func TestEveryActionIsAudited(t *testing.T) {
	l := newLedger(t)
	for _, c := range []struct {
		c    Command
		want []task.EventKind
	}{
		{node("a", 1), []task.EventKind{task.EventNodeRegister}},
		{node("a", 1), nil},
		{&Elected{Node: "a", Term: 1}, []task.EventKind{task.EventLeaderElected}},
		{&InitCluster{ID: "c", By: "anna"}, []task.EventKind{task.EventClusterInit}},
		{&CreateToken{ID: "t", Hash: []byte("h"), TTL: task.Hour, Uses: 1, By: "anna"}, []task.EventKind{task.EventTokenCreate}},
		{&AdmitNode{TokenHash: []byte("h"), Node: "b", Name: "b"}, []task.EventKind{task.EventTokenUse, task.EventNodeJoin}},
		{&AdmitNode{TokenHash: []byte("h"), Node: "b", Name: "b"}, nil},
		{&RemoveToken{ID: "t", By: "anna"}, []task.EventKind{task.EventTokenRemove}},
		{&SetOnline{Node: "a"}, []task.EventKind{task.EventNodeOffline}},
		{&SetOnline{Node: "a"}, nil},
		{&SetOnline{Node: "a", Online: true}, []task.EventKind{task.EventNodeOnline}},
		{&SetNode{Node: "a", Action: NodeDrain, By: "anna"}, []task.EventKind{task.EventNodeDrain}},
		{&SetNode{Node: "a", Action: NodeResume, By: "anna"}, []task.EventKind{task.EventNodeResume}},
		{&SetNode{Node: "a", Action: NodeLabel, By: "anna"}, []task.EventKind{task.EventNodeRegister}},
		{&NewGeneration{By: "anna"}, []task.EventKind{task.EventClusterInit}},
		{submit("j1", stage("main", 1)), []task.EventKind{task.EventJobSubmit, task.EventStageState}},
		{submit("j1", stage("main", 1)), nil},
		{grant("j1", 0, 0), []task.EventKind{task.EventLeaseGrant, task.EventJobState}},
		{&Checkpoint{Ref: task.ShardRef{Job: "j1"}, Fence: 1<<task.GenerationBits + 1, Seq: 1}, []task.EventKind{task.EventCheckpoint}},
		{&PutOutput{Ref: task.ShardRef{Job: "j1"}, Fence: 1<<task.GenerationBits + 1, Output: task.KV{Name: "n"}}, []task.EventKind{task.EventOutput}},
		{&PutState{Ref: task.ShardRef{Job: "j1"}, Fence: 1<<task.GenerationBits + 1, Key: "k"}, []task.EventKind{task.EventState}},
		{&CancelJob{Job: "j1", By: "anna"}, []task.EventKind{task.EventJobCancel}},
		{exit("j1", 0, 0, 1<<task.GenerationBits+1, 1), []task.EventKind{task.EventLeaseRelease, task.EventStageState, task.EventJobState}},
		{&RetryJob{Job: "j1", By: "anna"}, []task.EventKind{task.EventJobRetry, task.EventJobState, task.EventStageState, task.EventStageState}},
		{&SetJob{Job: "j1", Action: JobPause, By: "anna"}, []task.EventKind{task.EventJobPause}},
		{&SetJob{Job: "j1", Action: JobPause, By: "anna"}, nil},
		{&SetJob{Job: "j1", Action: JobResume, By: "anna"}, []task.EventKind{task.EventJobResume}},
		{&SetJob{Job: "j1", Action: JobPriority, Priority: 7, By: "anna"}, []task.EventKind{task.EventJobPriority}},
		{&SetQueue{Name: "q", By: "anna"}, []task.EventKind{task.EventQueueSet}},
		{&SetQueue{Name: "q", By: "anna"}, nil},
		{&SetQueue{Name: "q", Remove: true, By: "anna"}, []task.EventKind{task.EventQueueRemove}},
		{scheduled("s", task.OverlapQueue, stage("main", 1)), []task.EventKind{task.EventScheduleSet}},
		{due("s", 100), []task.EventKind{task.EventScheduleFire, task.EventJobSubmit, task.EventStageState}},
		{due("s", 200), []task.EventKind{task.EventScheduleQueue}},
		{due("s", 300), []task.EventKind{task.EventScheduleSkip}},
		{&SkipSchedule{Name: "s", Due: 400}, []task.EventKind{task.EventScheduleSkip}},
		{&CancelJob{Job: "s-100", By: "anna"}, []task.EventKind{task.EventJobCancel, task.EventStageState, task.EventJobState, task.EventScheduleFire, task.EventJobSubmit, task.EventStageState}},
		{&SetSchedule{Name: "s", Action: SchedulePause, By: "anna"}, []task.EventKind{task.EventSchedulePause}},
		{&SetSchedule{Name: "s", Action: ScheduleResume, By: "anna"}, []task.EventKind{task.EventScheduleResume}},
		{&SetSchedule{Name: "s", Action: ScheduleRemove, By: "anna"}, []task.EventKind{task.EventScheduleRemove}},
		{opened("silent"), []task.EventKind{task.EventAlertOpen}},
		{opened("silent"), nil},
		{&SetAlert{Alert: task.Alert{ID: "a1"}, Action: AlertAck, By: "anna"}, []task.EventKind{task.EventAlertAck}},
		{&SetChannel{Name: "phone", URL: new("https://example.com"), By: "anna"}, []task.EventKind{task.EventChannelSet}},
		{&StartNotification{Channel: "phone", Kind: task.NotifyOpened, Group: "machines", Alerts: []string{"a1"}}, []task.EventKind{task.EventNotifyStart}},
		{&FinishNotification{Channel: "phone", Number: messageIDGapAfterRestore + 1}, []task.EventKind{task.EventNotifyEnd}},
		{closed("silent"), []task.EventKind{task.EventAlertClose}},
		{&SetChannel{Name: "phone", Remove: true, By: "anna"}, []task.EventKind{task.EventChannelRemove}},
		{&SetSilence{Only: "node=a", Until: 1 << 60, By: "anna"}, []task.EventKind{task.EventSilenceSet}},
		{&SetSilence{ID: "s1", End: true, By: "anna"}, []task.EventKind{task.EventSilenceEnd}},
		{&SetAlertRule{Rule: "stuck", Severity: new(task.SeverityOff), By: "anna"}, []task.EventKind{task.EventRuleSet}},
		{&SetNode{Node: "b", Action: NodeLeave, By: "anna"}, []task.EventKind{task.EventNodeLeave}},
		{&SetNode{Node: "a", Action: NodeRemove, By: "anna"}, []task.EventKind{task.EventNodeRemove}},
	} {
		_, events := l.do(0, c.c)
		var got []task.EventKind
		by := "anna"
		for _, e := range events {
			got = append(got, e.Kind)
			if e.By != "" {
				by = e.By
			}
		}
		if fmt.Sprint(got) != fmt.Sprint(c.want) || by != "anna" || len(events) > 0 && events[0].Index != l.i {
			t.Errorf("%T %+v: %v, want %v", c.c, c.c, got, c.want)
		}
	}
}

// Old machines write "drained" into their audit logs, and all logs must agree.
func TestEventsNameAYieldWhenNoMachineIsOld(t *testing.T) {
	for level, want := range map[int]string{5: "drained", 6: "released: its machine yields"} {
		l, register := newLedger(t), node("a", 1)
		register.Info.Level = level
		l.do(0, register, submit("j1", stage("main", 1)), grant("j1", 0, 0))
		_, events := l.do(0, &Report{Node: "a", Ended: []task.Report{{Job: "j1", Fence: 1, Outcome: task.Outcome{End: task.EndDrained, Message: "its machine yields"}}}})
		if !slices.ContainsFunc(events, func(e task.Event) bool { return e.End == task.EndDrained && e.Reason == want }) {
			t.Errorf("level %d: %+v, want %q", level, events, want)
		}
	}
}
