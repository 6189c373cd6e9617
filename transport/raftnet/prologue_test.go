package raftnet

import (
	"bytes"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

func TestPrologueAndAnswerRoundTrip(t *testing.T) {
	p := prologue{Version: 1, Generation: 7, Cluster: "c", From: "a", Session: "3-00000004", To: "b"}
	b, err := p.encode()
	if err != nil {
		t.Fatal(err)
	}
	got, err := readPrologue(bytes.NewReader(b))
	if err != nil || got != p {
		t.Errorf("%+v, %v", got, err)
	}
	for n := range b {
		if _, err := readPrologue(bytes.NewReader(b[:n])); err == nil {
			t.Fatalf("a prologue cut at %d was read", n)
		}
	}
	if _, err := (prologue{Cluster: strings.Repeat("c", 2000)}).encode(); err == nil {
		t.Error("an overlong field was written")
	}
}

func FuzzReadPrologue(f *testing.F) {
	b, _ := prologue{Version: 1, Cluster: "c", From: "a", To: "b"}.encode()
	f.Add(b)
	f.Fuzz(func(t *testing.T, b []byte) {
		if p, err := readPrologue(bytes.NewReader(b)); err == nil {
			if _, err := p.encode(); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestEntriesAreTrimmedByBytes(t *testing.T) {
	entry := func(n int) *raft.Log { return &raft.Log{Data: make([]byte, n)} }
	for _, c := range []struct {
		sizes []int
		want  int
	}{
		{nil, 0},
		{[]int{10, 10}, 2},
		{[]int{maxAppendBytes / 2, maxAppendBytes / 2, 1}, 2},
		{[]int{2 * maxAppendBytes, 1}, 1}, // a single oversized entry is still sent
	} {
		req := &raft.AppendEntriesRequest{}
		for _, n := range c.sizes {
			req.Entries = append(req.Entries, entry(n))
		}
		if trimEntries(req); len(req.Entries) != c.want {
			t.Errorf("%v: %d entries, not %d", c.sizes, len(req.Entries), c.want)
		}
	}
}
