package fsm

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"lanjobs/fsm/cow"
	"lanjobs/task"
	"lanjobs/task/format/wire"
	"lanjobs/task/system/systemtest/tier"
)

func TestCountersDoNotWrap(t *testing.T) {
	tier.Slow(t)
	st := stage("main", 1)
	st.Retry.LeaseLosses, st.Retry.Attempts, st.Retry.Initial = maxRetries, maxRetries, 0
	l := &ledger{t: t, s: New()}
	l.ok(0, node("a", 1), submit("j1", st))
	drained := task.Outcome{End: task.EndDrained}
	for range math.MaxUint16 + 2 {
		r, _ := l.s.ApplyEntry(0, &Entry{Commands: []Command{grant("j1", 0, 0)}})
		l.s.ApplyEntry(0, &Entry{Commands: []Command{&Report{Node: "a", Ended: []task.Report{{Job: "j1", Fence: r[0].Fences[0], Outcome: drained}}}}})
	}
	sh := l.s.Jobs.write(0).Stages[0].shards.Write(0)
	if sh.Tries != math.MaxUint16+2 {
		t.Fatalf("%+v", sh)
	}
	sh.Tries, sh.Fails, sh.Losses = math.MaxInt32, math.MaxUint16, math.MaxUint16
	l.one("j1", 0, 0)
	if sh := reread(t, l.s).Jobs.Get("j1").Shard(0, 0); sh.Tries != math.MaxInt32 || sh.Fence == 0 {
		t.Fatalf("%+v", sh)
	}
	c := exit("j1", 0, 0, l.shard("j1", 0, 0).Fence, 1)
	l.ok(0, c)
	if sh := l.shard("j1", 0, 0); sh.Fails != math.MaxUint16 || sh.State != task.ShardFailed {
		t.Fatalf("%+v", sh)
	}
}

func TestDurationsDoNotOverflow(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	c := exit("j1", 0, 0, l.one("j1", 0, 0), 0)
	c.Ended[0].Outcome = task.Outcome{End: task.EndDeferred, Wait: math.MaxInt64}
	l.ok(0, c, &SetNode{Node: "a", Action: NodeDrain, After: math.MaxInt64}, &CreateToken{ID: "t", Hash: []byte("h"), Uses: 1, TTL: math.MaxInt64})
	if sh, n := l.shard("j1", 0, 0), l.s.Nodes.Get("a"); sh.Due <= l.s.Clock || n.DrainUntil <= l.s.Clock || l.s.Tokens[0].Until <= l.s.Uptime {
		t.Fatalf("%+v, %+v", sh, n)
	}
	last := l.s.Uptime
	for _, b := range []*Entry{{Idle: math.MaxInt64}, {Elapsed: math.MinInt64, Idle: math.MinInt64}, {Elapsed: math.MaxInt64}} {
		l.s.ApplyEntry(1, b)
		if l.s.Uptime < last || l.s.Clock > task.Instant(MaxElapsed) {
			t.Fatalf("after %+v: led %d, clock %d", b, l.s.Uptime, l.s.Clock)
		}
		last = l.s.Uptime
	}
	if l.s.Uptime = maxUptime - 1; l.s.Clock != task.Instant(MaxElapsed) {
		t.Fatal(l.s.Clock)
	}
	l.s.ApplyEntry(1, &Entry{Idle: math.MaxInt64})
	if l.s.Uptime != maxUptime {
		t.Fatal(l.s.Uptime)
	}
}

func TestReportedTextsAreCut(t *testing.T) {
	long := strings.Repeat("é", 10_000)
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	c := exit("j1", 0, 0, l.one("j1", 0, 0), 1)
	c.Ended[0].Outcome.Tail, c.Ended[0].Outcome.Message = "x"+long, "x"+long
	l.ok(0, c)
	o := l.shard("j1", 0, 0).History()[0].Outcome
	if len(o.Tail) > task.MaxTailBytes || len(o.Message) > task.MaxMessageLength || !utf8.ValidString(o.Tail) || !utf8.ValidString(o.Message) || len(o.Tail) < task.MaxTailBytes-1 {
		t.Fatalf("%d, %d bytes", len(o.Tail), len(o.Message))
	}
	_, events := l.do(0, &CancelJob{Job: "j1", Reason: long, By: long}, &CancelJob{Job: task.JobID(long)}, &Checkpoint{Ref: task.ShardRef{Job: task.JobID(long)}, Seq: 1, Fence: 9})
	for _, e := range events {
		if data, _ := json.Marshal(e); len(data) > 4096 {
			t.Errorf("an event has %d bytes", len(data))
		}
	}
}

func TestOutputLimitsApplyToWritesAndReports(t *testing.T) {
	big := strings.Repeat("v", task.MaxShardOutputBytes/2)
	many := func(n int, value string) (kvs []task.KV) {
		for i := range n {
			kvs = append(kvs, task.KV{Name: fmt.Sprint("n", i), Value: value})
		}
		return kvs
	}
	for name, c := range map[string]struct {
		outputs []task.KV
		code    string
	}{
		"one too large":  {[]task.KV{{Name: "a", Value: big + big + "v"}}, "too_large"},
		"no name":        {[]task.KV{{Value: "v"}}, "too_large"},
		"too many":       {many(task.MaxOutputs+1, ""), "too_large"},
		"too many bytes": {many(2, big), "too_large"},
		"just enough":    {many(1, big), ""},
	} {
		l := newLedger(t)
		l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
		r := exit("j1", 0, 0, l.one("j1", 0, 0), 0)
		r.Ended[0].Outputs = c.outputs
		if got := l.ok(0, r)[0].Codes[0]; got != c.code {
			t.Errorf("%s: %q", name, got)
		}
		if sh := l.shard("j1", 0, 0); (sh.State == task.ShardSucceeded) != (c.code == "") || c.code != "" && sh.Outputs() != nil {
			t.Errorf("%s: %+v", name, sh)
		}
	}
}

func TestAFullHistoryKeepsTheNewestAttempts(t *testing.T) {
	st := stage("main", 2)
	st.Retry.Attempts, st.Retry.Initial = maxRetries, 0
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", st))
	fail := func(shard int) {
		c := exit("j1", 0, shard, l.one("j1", 0, shard), 1)
		c.Ended[0].Outcome.Tail = "tail"
		l.ok(0, c)
	}
	for range task.MaxHistory + 5 {
		fail(0)
		if n := len(l.shard("j1", 0, 0).History()); n > task.MaxHistory {
			t.Fatalf("%d attempts are kept", n)
		}
	}
	if h := l.shard("j1", 0, 0).History(); len(h) != task.MaxHistory || h[len(h)-1].Number != task.MaxHistory+5 {
		t.Fatalf("%d attempts are kept", len(h))
	}
	j := l.s.Jobs.write(0)
	jobEdit{l.s, j}.addWeight(historyTrimThreshold) // simulate the memory use of 100,000 failed shards
	c := exit("j1", 0, 0, l.s.mustGrant(t, 0), 1)
	c.Ended[0].Outcome.Tail = "tail"
	l.s.ApplyEntry(9, &Entry{Commands: []Command{c}})
	jobEdit{l.s, l.s.Jobs.write(0)}.addWeight(-historyTrimThreshold)
	if h := l.shard("j1", 0, 0).History(); len(h) != 1 || h[0].Outcome.Tail != "" || h[0].Number != task.MaxHistory+6 {
		t.Fatalf("%+v", h)
	}
	if err := l.s.Check(); err != nil {
		t.Fatal(err)
	}
}

func (s *State) mustGrant(t *testing.T, shard int) task.Fence {
	r, _ := s.ApplyEntry(9, &Entry{Commands: []Command{grant("j1", 0, shard)}})
	if r[0].Err != nil || r[0].Fences[0] == 0 {
		t.Fatalf("%+v", r)
	}
	return r[0].Fences[0]
}

func TestMemoryLimitsAreEnforced(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	tok := l.one("j1", 0, 0)
	ref := task.ShardRef{Job: "j1"}
	l.ok(0, &Checkpoint{Ref: ref, Fence: tok, Seq: 1, Data: make([]byte, 1000)})
	l.s.Jobs.shards += maxTotalShards - 1
	if r, _ := l.s.ApplyEntry(9, &Entry{Commands: []Command{submit("j2", stage("main", 1)), submit("j3", stage("main", 1))}}); r[0].Err == nil || r[0].Err.Code != "too_large" || r[1].Err == nil {
		t.Fatalf("%+v", r)
	}
	l.s.Jobs.shards -= maxTotalShards - 1
	more := int64(maxWeight) - l.s.weight()
	l.s.Jobs.weight += more
	r, _ := l.s.ApplyEntry(9, &Entry{Commands: []Command{
		submit("j2", stage("main", 1)),
		&Checkpoint{Ref: ref, Fence: tok, Seq: 2, Data: make([]byte, 1001)},
		&PutOutput{Ref: ref, Fence: tok, Output: task.KV{Name: "a", Value: "b"}},
		&PutState{Ref: ref, Fence: tok, Key: "k"},
		&Checkpoint{Ref: ref, Fence: tok, Seq: 3, Data: make([]byte, 10)},
	}})
	l.s.Jobs.weight -= more
	for i, r := range r {
		if refused := r.Err != nil && r.Err.Code == "too_large"; refused != (i < 4) {
			t.Errorf("command %d: %+v", i, r.Err)
		}
	}
	if err := l.s.Check(); err != nil {
		t.Fatal(err)
	}
}

// Outputs in reports count towards the memory limit. A million shards with a few KiB each would not fit.
func TestReportedOutputsCountTowardsMemoryLimit(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 2)))
	c := exit("j1", 0, 0, l.one("j1", 0, 0), 0)
	c.Ended[0].Outputs = []task.KV{{Name: "a", Value: "b"}}
	plain := exit("j1", 0, 1, l.one("j1", 0, 1), 0)
	more := int64(maxWeight) - l.s.weight()
	l.s.Jobs.weight += more
	r, _ := l.s.ApplyEntry(9, &Entry{Commands: []Command{c, plain}})
	l.s.Jobs.weight -= more
	if got := r[0].Codes[0]; got != "too_large" || r[1].Codes[0] != "" {
		t.Errorf("%q, and %q without outputs", got, r[1].Codes[0])
	}
	if err := l.s.Check(); err != nil {
		t.Fatal(err)
	}
}

func TestSharedKeysAreBounded(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	tok := l.one("j1", 0, 0)
	put := func(key string, n int) *task.Problem {
		r, _ := l.do(0, &PutState{Ref: task.ShardRef{Job: "j1"}, Fence: tok, Key: key, Value: make([]byte, n)})
		return r[0].Err
	}
	for i := range 15 {
		if p := put(fmt.Sprint("k", i), task.MaxStateValueBytes); p != nil {
			t.Fatal(p)
		}
	}
	for _, c := range []struct {
		key string
		n   int
	}{{"", 1}, {strings.Repeat("k", maxKeyLength+1), 1}, {"k0", task.MaxStateValueBytes + 1}, {"k15", task.MaxStateValueBytes}} {
		if p := put(c.key, c.n); p == nil || p.Code != "too_large" {
			t.Errorf("key of %d bytes with %d: %v", len(c.key), c.n, p)
		}
	}
	if p := put("k0", 1); p != nil {
		t.Fatal(p)
	}
}

func TestSpecsOutOfBoundsAreRefused(t *testing.T) {
	for name, spoil := range map[string]func(*task.Spec){
		"no stages":            func(s *task.Spec) { s.Stages = nil },
		"two of a name":        func(s *task.Spec) { s.Stages[1].Name = "a" },
		"no name":              func(s *task.Spec) { s.Stages[1].Name = "" },
		"no shards":            func(s *task.Spec) { s.Stages[0].Shards = 0 },
		"too many shards":      func(s *task.Spec) { s.Stages[0].Shards = task.MaxShards },
		"shards that overflow": func(s *task.Spec) { s.Stages[0].Shards = math.MaxInt },
		"needs itself":         func(s *task.Spec) { s.Stages[1].Needs = []string{"b"} },
		"needs what is not":    func(s *task.Spec) { s.Stages[1].Needs = []string{"x"} },
		"needs one twice":      func(s *task.Spec) { s.Stages[1].Needs = []string{"a", "a"} },
		"needs a later":        func(s *task.Spec) { s.Stages[0].Needs = []string{"b"} },
		"priority":             func(s *task.Spec) { s.Priority = 101 },
		"retain":               func(s *task.Spec) { s.Retain = -1 },
		"ttl":                  func(s *task.Spec) { s.Stages[0].Lease.TTL = 1 },
		"attempts":             func(s *task.Spec) { s.Stages[0].Retry.Attempts = math.MaxUint16 },
		"losses":               func(s *task.Spec) { s.Stages[0].Retry.LeaseLosses = 0 },
		"factor":               func(s *task.Spec) { s.Stages[0].Retry.Factor = 1e300 },
		"wait":                 func(s *task.Spec) { s.Stages[0].Retry.Max = math.MaxInt64 },
		"percent":              func(s *task.Spec) { s.Stages[0].Success.Percent = math.MaxInt32 },
		"parallelism":          func(s *task.Spec) { s.Stages[0].Parallelism = -1 },
		"items":                func(s *task.Spec) { s.Stages[0].Items = []string{"x", "y"} },
		"when":                 func(s *task.Spec) { s.Stages[0].When = "later" },
		"too wide a number": func(s *task.Spec) {
			s.Stages[0].Retry.ExitCodes = task.ExitCodes{{From: 1, To: math.MaxInt, Means: task.ExitOK}}
		},
	} {
		spec := task.Spec{Name: "x", Priority: 50, Stages: []task.StageSpec{stage("a", 1), stage("b", 1, "a")}}
		spoil(&spec)
		data, _ := json.Marshal(spec)
		l := newLedger(t)
		if r, ev := l.do(0, &SubmitJob{Job: "j1", Spec: data}); r[0].Err == nil || r[0].Err.Code != "invalid" || len(ev) != 0 || len(l.s.specs.byJSON) != 0 {
			t.Errorf("%s: %+v", name, r[0])
		}
	}
}

func TestAForgedSpecTakesLittleMemory(t *testing.T) {
	tier.Slow(t)
	for _, forged := range []string{
		`{"stages":[` + strings.Repeat("{},", 300_000) + `{}]}`,
		`{"stages":[` + strings.Repeat("{},", 300_000) + `{}],"Stages":[{}]}`,
		`{"stages":{"a":[` + strings.Repeat("{},", 300_000) + `{}]}}`,
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		r, _ := New().ApplyEntry(1, &Entry{Commands: []Command{&SubmitJob{Job: "j", Spec: []byte(forged)}}})
		runtime.ReadMemStats(&after)
		if r[0].Err == nil {
			t.Fatal("accepted")
		}
		if n := after.TotalAlloc - before.TotalAlloc; n > 100<<20 {
			t.Errorf("%d MiB for a spec of %d bytes", n>>20, len(forged))
		}
	}
}

func TestAForgedLengthTakesLittleMemory(t *testing.T) {
	report := []byte{task.FirstLevel, 4, 0, 0, 0, 0, 1, byte(commandNumbers[reflect.TypeFor[*Report]()])}
	list := &wire.Codec{Data: slices.Clone(report)}
	list.Record(func() {
		list.Fields(new("a"), new(uint64(1<<20))) // a list of reports that is truncated in its first element
		list.Data = append(list.Data, make([]byte, 1<<20)...)
	})
	endless := &wire.Codec{Data: slices.Clone(report)}
	endless.Record(func() { endless.Fields(new("a"), new(uint64(1<<40))) })
	s := New()
	s.ApplyEntry(1, &Entry{Commands: []Command{submit("j1", stage("main", 1))}})
	table := &snapshotCodec{specIndex: map[*Spec]int{}}
	table.Data = wire.Append([]byte(snapshotMagic), new(uint64(task.FirstLevel)))
	table.head(s)
	table.allSpecs(s)
	table.Fields(new(1), new(maxJobSeq))
	table.job(s.Jobs.BySeq(0))
	for name, decode := range map[string]func() error{
		"a list":          func() error { _, err := DecodeEntry(list.Data); return err },
		"a longer list":   func() error { _, err := DecodeEntry(endless.Data); return err },
		"a table of jobs": func() error { _, err := Decode(table.Data); return err },
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		err := decode()
		runtime.ReadMemStats(&after)
		if n := after.TotalAlloc - before.TotalAlloc; err == nil || n > 16<<20 {
			t.Errorf("%s: %d MiB, %v", name, n>>20, err)
		}
	}
}

func TestDamagedSnapshotsAreRefused(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 2)), submit("j2", stage("main", 1)))
	toks := l.ok(0, grant("j1", 0, 0, 1))[0].Fences
	l.ok(0, exit("j1", 0, 1, toks[1], 1))
	for name, damage := range map[string]func(*State){
		"a job twice":             func(s *State) { *s.Jobs.table.Write(1) = s.Jobs.write(0) },
		"an id twice":             func(s *State) { s.Jobs.write(1).ID = "j1" },
		"a request twice":         func(s *State) { s.Jobs.write(1).Request = "r-j1" },
		"a node twice":            func(s *State) { s.Nodes.list = append(s.Nodes.list, s.Nodes.list[0]) },
		"no node":                 func(s *State) { s.Nodes.list = nil },
		"another node":            func(s *State) { s.Jobs.write(0).Stages[0].shards.Write(0).Node = 1 },
		"a token never given":     func(s *State) { s.Cluster.Fence = 0 },
		"a generation too high":   func(s *State) { s.Cluster.Generation = maxGeneration + 1 },
		"a number too high":       func(s *State) { s.Cluster.Fence = maxFence + 1 },
		"two leases of a token":   func(s *State) { *s.Jobs.write(0).Stages[0].shards.Write(1) = *s.Jobs.write(0).Shard(0, 0) },
		"a lease without end":     func(s *State) { s.Jobs.write(0).Stages[0].shards.Write(0).Due += task.Instant(task.Day) },
		"a lease without a token": func(s *State) { s.Jobs.write(0).Stages[0].shards.Write(0).Fence = 0 },
		"a lease in a stage that is done": func(s *State) {
			j := s.Jobs.write(0)
			j.Stages[0].State, j.State = task.StageFailed, task.JobFailed
		},
		"a clock before its beginning": func(s *State) { s.Clock = -1 },
		"more clock than was led":      func(s *State) { s.Uptime = task.Millis(s.Clock) - 1 },
		"an unknown job state":         func(s *State) { s.Jobs.write(0).State = "odd" },
		"a job that nothing can end":   func(s *State) { s.Jobs.write(1).Stages[0].State = task.StageWaiting },
		"a final job with work":        func(s *State) { s.Jobs.write(1).State = task.JobFailed },
		"an unknown stage state":       func(s *State) { s.Jobs.write(1).Stages[0].State = 99 },
		"a stage less":                 func(s *State) { s.Jobs.write(1).Stages = nil },
		"a stage more":                 func(s *State) { j := s.Jobs.write(1); j.Stages = append(j.Stages, j.Stages[0]) },
	} {
		s := reread(t, l.s)
		damage(s)
		var buf bytes.Buffer
		if err := s.write(&buf); err != nil {
			t.Fatal(err)
		}
		if s, err := Decode(buf.Bytes()); err == nil || s != nil {
			t.Errorf("%s was read", name)
		}
	}
	var buf bytes.Buffer
	if err := l.s.write(&buf); err != nil {
		t.Fatal(err)
	}
	for cut := range buf.Bytes() {
		if _, err := Decode(buf.Bytes()[:cut]); err == nil {
			t.Errorf("cut at %d of %d it was read", cut, buf.Len())
		}
	}
}

func TestIdsAreBounded(t *testing.T) {
	long := strings.Repeat("x", maxIDLength+1)
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	tok := l.one("j1", 0, 0)
	id, request := submit("j2", stage("main", 1)), submit("j2", stage("main", 1))
	id.Job, request.RequestID = task.JobID(long), task.RequestID(long)
	for _, c := range []Command{id, request, &SubmitJob{Spec: id.Spec}, node(long, 1), &Elected{Node: task.NodeID(long)},
		&CancelJob{Job: "j1", RequestID: task.RequestID(long)}, &RetryJob{Job: "j1", RequestID: task.RequestID(long)},
		&PutOutput{Ref: task.ShardRef{Job: "j1"}, Fence: tok, Output: task.KV{Name: "a"}, RequestID: task.RequestID(long)},
		&PutState{Ref: task.ShardRef{Job: "j1"}, Fence: tok, Key: "a", RequestID: task.RequestID(long)},
		&InitCluster{ID: long}, &CreateToken{ID: long, Hash: []byte("h"), TTL: 1, Uses: 1}, &CreateToken{ID: "t", Hash: []byte(long), TTL: 1, Uses: 1}} {
		if r, ev := l.do(0, c); r[0].Err == nil || r[0].Err.Code != "invalid" || len(ev) != 0 {
			t.Errorf("%T: %+v", c, r[0])
		}
	}
}

func TestRangesAreVisitedOnce(t *testing.T) {
	for _, c := range []struct {
		in   []task.Range
		want string
	}{
		{nil, "[{0 9}]"},
		{[]task.Range{{First: 3, Last: 4}, {First: 0, Last: 3}}, "[{0 3} {4 4}]"},
		{[]task.Range{{First: -5, Last: 100}, {First: 2, Last: 3}, {First: math.MinInt, Last: math.MaxInt}}, "[{0 9}]"},
		{[]task.Range{{First: 5, Last: 2}, {First: 10, Last: 20}}, "[]"},
	} {
		if got := fmt.Sprint(normalizeRanges(c.in, 10)); got != c.want {
			t.Errorf("%v: %s, want %s", c.in, got, c.want)
		}
	}
}

func TestJobTableShrinksAfterDeletion(t *testing.T) {
	l := newLedger(t)
	last := task.JobID("")
	for i := range 5000 {
		id := task.JobID(fmt.Sprint("j", i))
		b := &Entry{Idle: task.Minute, Commands: []Command{submit(string(id), stage("main", 1)), &CancelJob{Job: id}, &CollectJobs{Jobs: []task.JobID{last}}}}
		if i == 0 {
			b.Commands = append(b.Commands, node("a", 1))
		}
		l.s.ApplyEntry(uint64(i), b)
		if i%100 == 99 {
			l.s.ApplyEntry(uint64(i), &Entry{Idle: 2 * task.Day})
			var ids []task.JobID
			l.s.Jobs.Each(func(j *Job) bool { ids = append(ids, j.ID); return true })
			l.s.ApplyEntry(uint64(i), &Entry{Commands: []Command{&CollectJobs{Jobs: ids}}})
			if err := l.s.Check(); err != nil {
				t.Fatal(err)
			}
		}
		last = id
	}
	l.ok(0, submit("x", stage("main", 1)))
	twin := reread(t, l.s)
	for _, s := range []*State{l.s, twin} {
		if s.Jobs.table.Span() > 2*cow.PageSize || s.Jobs.NextSeq() != 5001 || s.Jobs.BySeq(7) != nil || s.Jobs.Get("x").Seq != 5000 || s.Jobs.shards != 1 || len(s.specs.byJSON) != 1 {
			t.Fatalf("room for %d, %d jobs", s.Jobs.table.Span(), s.Jobs.NextSeq())
		}
		s.ApplyEntry(9, &Entry{Commands: []Command{submit("y", stage("main", 2))}})
	}
	if l.s.Digest() != twin.Digest() {
		t.Fatal("the twins differ")
	}
	if s := reread(t, New()); s.Jobs.NextSeq() != 0 {
		t.Fatal("an empty state has jobs")
	}
}

func TestJobsAreRenumberedBeforeOverflow(t *testing.T) {
	w := newMachine(t, seeded(3))
	for range 60 {
		w.step(w.entry())
	}
	far := (maxJobSeq - w.s.Jobs.table.Len()) / cow.PageSize * cow.PageSize // simulate a cluster that has run 2^30 jobs
	shift := func(s *State) {
		snapshot, before := s.Snapshot(), s.Digest()
		old := s.Jobs.table
		s.Jobs.table = cow.From[*Job](far, far)
		for i := range old.Len() {
			j := *old.At(i)
			if j != nil {
				j = j.fork(s.Jobs.table.Epoch())
				j.Seq = far + i
			}
			s.Jobs.table.Push(j)
		}
		for s.Jobs.NextSeq() < maxJobSeq-10 {
			s.Jobs.table.Push(nil) // stands for a job that was submitted and deleted
		}
		s.index()
		if err := s.Check(); err != nil {
			t.Fatal(err)
		}
		if snapshot.s.Digest() != before {
			t.Fatal("an earlier snapshot changed")
		}
	}
	shift(w.s)
	shift(w.twin)
	w.restore()
	for range 60 {
		w.step(w.entry(w.submit(), w.command()))
	}
	w.restore()
	if w.s.Jobs.NextSeq() >= far {
		t.Fatalf("the next job has number %d", w.s.Jobs.NextSeq())
	}
}

func TestEqualSpecsAreStoredAndWrittenOnce(t *testing.T) {
	l := newLedger(t)
	spec := task.Spec{Name: "x", Source: strings.Repeat("s", 10_000), Retain: task.Day, Stages: []task.StageSpec{stage("main", 1)}}
	data, _ := json.Marshal(spec)
	for i := range 500 {
		l.s.ApplyEntry(1, &Entry{Commands: []Command{&SubmitJob{Job: task.JobID(fmt.Sprint("j", i)), Spec: data, Digest: []byte("d")}}})
	}
	var buf bytes.Buffer
	if err := l.s.Snapshot().Write(&buf); err != nil {
		t.Fatal(err)
	}
	if buf.Len() > len(data)+500*100 {
		t.Fatalf("500 jobs of one spec of %d bytes take %d", len(data), buf.Len())
	}
	s := reread(t, l.s)
	if s.Jobs.Get("j1").Spec != s.Jobs.Get("j499").Spec || s.Jobs.Get("j0").Spec.users != 500 || s.weight() != int64(len(data)+1) {
		t.Fatal("the spec is there more than once")
	}
}

func TestReadersSeeEachJob(t *testing.T) {
	l := newLedger(t)
	if l.s.Jobs.BySeq(-1) != nil || l.s.Jobs.BySeq(0) != nil {
		t.Fatal("a job that is not there")
	}
	for i := range 3*cow.PageSize + 5 {
		l.s.ApplyEntry(1, &Entry{Commands: []Command{submit(fmt.Sprint("j", i), stage("main", 1))}})
	}
	n := 0
	l.s.Jobs.Each(func(j *Job) bool { n++; return j.Seq == n-1 })
	l.s.Jobs.NewestFirst(func(j *Job) bool { n--; return j.Seq == n })
	if n != 0 {
		t.Fatal(n)
	}
	l.s.Jobs.NewestFirst(func(*Job) bool { n++; return n < 4 })
	if n != 4 {
		t.Fatalf("%d after being told to stop at 4", n)
	}
}
