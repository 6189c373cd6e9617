package fsm

import (
	"fmt"
	"strings"
	"testing"

	"lanjobs/task"
)

func cluster(t *testing.T) *ledger {
	l := newLedger(t)
	l.ok(0, node("a", 1), &InitCluster{ID: "c", Name: "home"}, &CreateToken{ID: "t1", Hash: []byte("h1"), TTL: task.Hour, Uses: 1, By: "anna"})
	return l
}

// A token must not admit a node under an existing id: ids are public, and the node would get a certificate for that id.
func TestJoinTokenCannotImpersonateMember(t *testing.T) {
	l := cluster(t)
	join := &AdmitNode{TokenHash: []byte("h1"), Node: "b", Name: "b"}
	l.ok(0, join)
	if r := l.ok(0, join)[0]; !r.Existed {
		t.Fatal("a repeat of the admission was not known for one")
	}
	l.ok(0, &CreateToken{ID: "t2", Hash: []byte("h2"), TTL: task.Hour, Uses: 5})
	if r := l.ok(0, join)[0]; !r.Existed {
		t.Fatal("a repeat was refused after another token was made")
	}
	l.ok(0, &CreateToken{ID: "t4", Hash: []byte("login"), TTL: task.Hour, Uses: 1, Role: RoleAdmin}) // a login token, which must not admit a machine
	for _, c := range []struct {
		hash string
		node task.NodeID
	}{{"h1", "a"}, {"h2", "a"}, {"h2", "b"}, {"h1", "c"}, {"h3", "d"}, {"login", "d"}} {
		admit := &AdmitNode{TokenHash: []byte(c.hash), Node: c.node}
		if admit.Refusal(l.s) == nil {
			t.Errorf("%+v would be written to the log", c)
		}
		if r, ev := l.do(0, admit); r[0].Err == nil || len(ev) != 0 {
			t.Errorf("%+v was accepted: %+v", c, r[0])
		}
	}
	l.lead(task.Hour)
	if r, _ := l.do(0, join); r[0].Err == nil {
		t.Error("a token that has ended admits again")
	}
	if r, _ := l.do(0, &AdmitNode{TokenHash: []byte("h2"), Node: "e"}); r[0].Err == nil {
		t.Error("a token that has ended admits")
	}
	if r := l.ok(0, &AdmitNode{Node: "f", Worker: true})[0]; r.Existed || !l.s.Nodes.Get("f").WorkerOnly {
		t.Error("a person's approval does not admit")
	}
	l.ok(0, &SetNode{Node: "f", Action: NodeRemove})
	if r, _ := l.do(0, &AdmitNode{Node: "f"}); r[0].Err == nil {
		t.Error("a removed node was admitted under its old identity")
	}
}

// An id is bound to one key, because several machines may know the same token.
func TestNodeIDIsBoundToKey(t *testing.T) {
	l := cluster(t)
	join := &AdmitNode{TokenHash: []byte("h1"), Node: "b", Name: "b", Key: []byte("key of b")}
	l.ok(0, join)
	thief := &AdmitNode{TokenHash: []byte("h1"), Node: "b", Name: "b", Key: []byte("key of a thief")}
	for _, c := range []*AdmitNode{thief, {TokenHash: []byte("h1"), Node: "b"}, {Node: "b", Key: thief.Key}} {
		if r, ev := l.do(0, c); r[0].Err == nil || !strings.Contains(r[0].Err.Error(), "another key") || len(ev) != 0 {
			t.Errorf("%+v: %+v", c, r[0])
		}
	}
	if r := l.ok(0, join)[0]; !r.Existed {
		t.Error("the same key was not known again")
	}
	if again := reread(t, l.s); string(again.Nodes.Get("b").Key) != "key of b" {
		t.Errorf("a snapshot keeps the key as %q", again.Nodes.Get("b").Key)
	}
	if r, _ := l.do(0, &AdmitNode{Node: "x", Key: make([]byte, maxIDLength+1)}); r[0].Err == nil {
		t.Error("a key of any length is kept")
	}
}

func TestOnlyMembersRegister(t *testing.T) {
	l := cluster(t)
	if r, _ := l.do(0, node("b", 1)); r[0].Err == nil || l.s.Nodes.Get("b") != nil {
		t.Fatal("an unknown node registered")
	}
	l.ok(0, &AdmitNode{TokenHash: []byte("h1"), Node: "b", Worker: true})
	n := node("b", 1)
	n.Info.Voter = true
	n.Info.Labels = []task.KV{{Name: "zone", Value: "1"}, {Name: "gpu", Value: "true"}}
	l.ok(0, n)
	if b := l.s.Nodes.Get("b"); b.Info.Voter {
		t.Fatal("a worker became a voter")
	} else if v, ok := b.Info.Label("gpu"); !ok || v != "true" {
		t.Fatalf("labels that came unsorted are not found: %v", b.Info.Labels)
	}
	n.Info.Labels[0].Value = "changed" // the ledger must not share the caller's slice
	if v, _ := l.s.Nodes.Get("b").Info.Label("zone"); v != "1" {
		t.Fatal("the state keeps what the command holds")
	}
	if r, _ := l.do(0, &SetNode{Node: "b", Action: NodeLeave}, node("b", 2)); r[1].Err == nil {
		t.Fatal("a node that left registered")
	}
}

func TestMemberCommandsAreBounded(t *testing.T) {
	l := cluster(t)
	var many []task.KV
	for i := range maxLabels + 1 {
		many = append(many, task.KV{Name: fmt.Sprint("label", i), Value: "x"})
	}
	labelled, wide := node("a", 2), node("a", 2)
	labelled.Info.Labels, wide.Info.Slots = many, task.MaxSlots+1
	for _, c := range []Command{
		&InitCluster{}, &InitCluster{ID: "d"}, node("", 1), node("a", 0), labelled, wide,
		&SetNode{Node: "a", Action: NodeLabel, Labels: many}, &SetNode{Node: "x", Action: NodeDrain}, &SetNode{Node: "a", Action: "paint"},
		&CreateToken{ID: "t", Hash: nil, TTL: 1, Uses: 1}, &CreateToken{ID: "t1", Hash: []byte("other"), TTL: 1, Uses: 1}, &CreateToken{ID: "other", Hash: []byte("h1"), TTL: 1, Uses: 1},
		&RemoveToken{ID: "none"}, &AdmitNode{}, &SetOnline{Node: "x"}, &RenewGossipKey{Removed: 9}, &RenewGossipKey{Key: make([]byte, maxIDLength+1), Removed: 9},
	} {
		before := l.s.Digest()
		r, events := l.s.ApplyEntry(l.s.Index, &Entry{Wall: l.s.Wall, Commands: []Command{c}})
		if r[0].Err == nil || len(events) != 0 || l.s.Digest() != before {
			t.Errorf("%T %+v: %+v", c, c, r[0])
		}
	}
	if r := l.ok(0, &InitCluster{ID: "c", Name: "home"})[0]; !r.Existed {
		t.Error("a repeated init was not known for one")
	}
	l.ok(0, &SetNode{Node: "a", Action: NodeLabel, Labels: []task.KV{{Name: "b", Value: "1"}, {Name: "a", Value: "2"}}}, &SetNode{Node: "a", Action: NodeLabel, Labels: []task.KV{{Name: "b"}}})
	if info := l.s.Nodes.Get("a").Labelled(); len(info.Labels) != 1 || info.Labels[0].Name != "a" {
		t.Errorf("%v", info.Labels)
	}
}

func TestJobIsKeptWhileSubmitMayBeRetried(t *testing.T) {
	l := newLedger(t)
	c := submit("j1", stage("main", 1))
	c.Spec = []byte(`{"name":"x","stages":[{"name":"main","shards":1,"when":"success","lease":{"ttl":2000},"retry":{"attempts":1,"lease_losses":1}}]}`)
	l.ok(0, c, &CancelJob{Job: "j1"}, &CollectJobs{Jobs: []task.JobID{"j1"}})
	again := *c
	again.Job = "j2"
	if r := l.ok(0, &again)[0]; !r.Existed || r.Job != "j1" {
		t.Fatalf("a job that is kept for no time was collected before a repeat of its submit, which ran it again: %+v", r)
	}
	l.lead(requestWindow)
	l.ok(0, &CollectJobs{Jobs: []task.JobID{"j1"}})
	if l.s.Jobs.Get("j1") != nil {
		t.Fatal("it is never collected")
	}
	c = submit("j3", stage("main", 1)) // key_window has no effect without an idempotency key
	c.Spec = []byte(strings.Replace(string(c.Spec), `"retain":86400000`, `"retain":0,"key_window":86400000`, 1))
	l.ok(0, c, &CancelJob{Job: "j3"})
	l.lead(requestWindow)
	l.ok(0, &CollectJobs{Jobs: []task.JobID{"j3"}})
	if l.s.Jobs.Get("j3") != nil {
		t.Fatal("a job without a key is kept for its window")
	}
}

// A gossip key created before the latest removal does not cover that removal, and a delayed key does not replace a newer one.
func TestGossipKeyCoversOnlyEarlierRemovals(t *testing.T) {
	l := cluster(t)
	l.ok(0, &RenewGossipKey{Key: []byte("second"), Removed: 2}, &RenewGossipKey{Key: []byte("first"), Removed: 1}, &RenewGossipKey{Key: []byte("again"), Removed: 2})
	for _, s := range []*State{l.s, reread(t, l.s)} {
		if c := s.Cluster; string(c.GossipKey) != "second" || c.KeyedAfter != 2 {
			t.Errorf("key %q, made after %d removals", c.GossipKey, c.KeyedAfter)
		}
	}
	if l.s.Digest() != reread(t, l.s).Digest() {
		t.Error("the snapshot lacks something")
	}
}

func TestShortenedTokenNeverLastsLonger(t *testing.T) {
	l := cluster(t)
	upgraded := node("a", 2)
	upgraded.Info.Level = Level
	l.ok(0, upgraded, &ShortenToken{ID: "t1", Until: task.Minute}, &ShortenToken{ID: "t1", Until: task.Hour}, &ShortenToken{ID: "none"})
	if at, _ := l.s.Tokens.NextExpiry(l.s.Uptime); at != task.Minute {
		t.Fatalf("the token ends at %d", at)
	}
	l.ok(0, &ShortenToken{ID: "t1", Until: l.s.Uptime})
	if r, _ := l.do(0, &AdmitNode{TokenHash: []byte("h1"), Node: "b"}); r[0].Err == nil {
		t.Error("a token that has ended admits")
	}
}

// tokens adds a token that has lost a part of its time.
func (w laterWork) tokens() {
	w.must(&CreateToken{ID: "tshort", Hash: []byte("short"), TTL: task.Hour, Uses: 1}, &ShortenToken{ID: "tshort", Until: w.s.Uptime + task.Minute})
}
