//go:build unix

package process

import (
	"slices"
	"testing"
)

// Pid 10 is the guard process. Attempt x runs as pid 20, and attempt y as pid 30.
func TestFindProcessesOfAnAttempt(t *testing.T) {
	procs := []Info{
		{PID: 1}, {PID: 10, PPID: 1, SID: 10},
		{PID: 20, PPID: 10, pgrp: 20, SID: 20}, // first process of attempt x
		{PID: 21, PPID: 20, pgrp: 20, SID: 20}, // child of x
		{PID: 22, PPID: 21, pgrp: 22, SID: 22}, // grandchild of x in a new session
		{PID: 23, PPID: 10, pgrp: 20, SID: 20}, // orphan in the session of x
		{PID: 24, PPID: 10, pgrp: 24, SID: 24}, // orphan with the LANJOBS_DIR of x
		{PID: 25, PPID: 24, pgrp: 24, SID: 24}, // child of pid 24 without LANJOBS_DIR
		{PID: 26, PPID: 10, pgrp: 26, SID: 26}, // orphan that nothing links to an attempt
		{PID: 27, PPID: 1, pgrp: 27, SID: 27},  // has the LANJOBS_DIR of x, but is no descendant of pid 10
		{PID: 30, PPID: 10, pgrp: 30, SID: 30}, // first process of attempt y
		{PID: 31, PPID: 30, pgrp: 31, SID: 31}, // child of y with the LANJOBS_DIR of x
		{PID: 32, PPID: 10, pgrp: 32, SID: 32}, // orphan with the LANJOBS_DIR of y
		{PID: 33, PPID: 10, pgrp: 30, SID: 30}, // orphan in the session of y
		{PID: 40, PPID: 1, pgrp: 40, SID: 40},  // unrelated process
	}
	marks := map[int]string{24: "x", 27: "x", 31: "x", 32: "y"}
	q := Query{Guard: 10, Main: 20, Mains: map[int]bool{20: true, 30: true},
		Marked: func(pid int) bool { return marks[pid] == "x" }}
	isUnclaimed := func(orphan Info) bool { return marks[orphan.PID] == "" }
	for _, c := range []struct {
		name   string
		change func(q Query) Query
		want   []int
	}{
		{"agent in place of the guard", func(q Query) Query { return q }, []int{20, 21, 22, 23, 24, 25}},
		{"guard", func(q Query) Query { q.Adopt = isUnclaimed; return q }, []int{20, 21, 22, 23, 24, 25, 26}},
		{"wide", func(q Query) Query { q.Wide = true; return q }, []int{20, 21, 22, 23, 24, 25, 27}},
		{"own process gone", func(q Query) Query { q.Mains = map[int]bool{30: true}; return q }, []int{20, 21, 23, 24, 25}},
		{"y's end", func(q Query) Query {
			q.Main = 30
			q.Marked = func(pid int) bool { return marks[pid] == "y" }
			return q
		}, []int{30, 31, 32, 33}},
	} {
		var got []int
		for _, p := range Find(procs, c.change(q)) {
			got = append(got, p.PID)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
	ring := []Info{{PID: 50, PPID: 51}, {PID: 51, PPID: 50}}
	if got := Find(ring, q); len(got) != 0 {
		t.Errorf("a ring: %v", got)
	}
}

func TestMarks(t *testing.T) {
	const mark = "LANJOBS_DIR=/d/attempt/x1"
	for env, want := range map[string]bool{
		mark + "\x00A=1\x00": true, "A=1\x00" + mark + "\x00": true, "A=1\x00" + mark: true, mark: true,
		"": false, mark + "2\x00": false, "X" + mark + "\x00": false, "A=" + mark + "\x00": false,
	} {
		if containsEntry(env, mark) != want {
			t.Errorf("%q: %v", env, !want)
		}
		if containsEntry(env, "") {
			t.Errorf("%q carries no mark at all", env)
		}
	}
}
