package control

import (
	"context"
	"errors"
	"testing"

	"lanjobs/node/machine/local"
	"lanjobs/task"
	"lanjobs/task/system/sysclock"
	"lanjobs/transport"
)

// reopen simulates the next start of a node. told says whether the previous run stopped in order.
func reopen(t *testing.T, dir string, before *local.Store, told bool) *local.Store {
	t.Helper()
	if before != nil {
		if told {
			if err := before.RecordStop(); err != nil {
				t.Fatal(err)
			}
		}
		if err := before.Close(); err != nil {
			t.Fatal(err)
		}
	}
	s, err := local.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.RecordStart(local.Start{}); err != nil {
		t.Fatal(err)
	}
	return s
}

// registrar is a leader that counts the crashes that it is told of.
type registrar struct {
	transport.Caller
	told []int
	err  error
}

func (r *registrar) Call(_ context.Context, _ task.NodeID, _ transport.Method, request, _ any) error {
	r.told = append(r.told, request.(*transport.RegisterRequest).Crashes)
	return r.err
}

func TestUnrequestedExitCountsAsCrash(t *testing.T) {
	dir := t.TempDir()
	lead := &registrar{}
	register := func(s *local.Store) error {
		c := New(Config{Self: "a", Caller: lead, Clock: sysclock.New(), Known: func() task.NodeID { return "l" }, Crashes: s})
		_, err := c.Register(t.Context(), &transport.RegisterRequest{})
		return err
	}
	check := func(s *local.Store, want int) {
		t.Helper()
		lead.told = nil
		if err := register(s); !errors.Is(err, lead.err) || len(lead.told) != 1 || lead.told[0] != want {
			t.Fatalf("told %v (%v), want %d", lead.told, err, want)
		}
	}
	s := reopen(t, dir, nil, false)
	check(s, 0)
	s = reopen(t, dir, s, true)
	check(s, 0)
	s = reopen(t, dir, s, false)
	s = reopen(t, dir, s, false) // the node crashes again before it has registered
	lead.err = task.NewProblem(task.ErrNoLeader, "no", "")
	check(s, 2)
	check(s, 2)
	lead.err = nil
	check(s, 2)
	check(s, 0) // the leader has changed, or a reply came late
	s = reopen(t, dir, s, true)
	check(s, 0)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}
