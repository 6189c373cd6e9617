package filestore

import (
	"context"
	"os"
	"slices"
	"testing"
	"time"

	"lanjobs/task"
)

// ageing is a store with the files "old" and "kept", whose leader has a job with "kept".
type ageing struct {
	*Store
	t      *testing.T
	clock  *handClock
	ledger LedgerTime
	stored []task.Sum // the files of jobs
	hidden []task.Sum // the files of jobs that a deposed leader does not know
}

func newAgeing(t *testing.T) *ageing {
	a := &ageing{t: t, clock: &handClock{}, ledger: LedgerTime{Cluster: "home", Uptime: task.Hour}, stored: []task.Sum{SumOfText("kept")}}
	a.Store = open(t, Config{Clock: a.clock, Orphans: func(_ context.Context, sums []task.Sum, sure bool) (Orphans, error) {
		hasJob := func(sum task.Sum) bool {
			return slices.Contains(a.stored, sum) || sure && slices.Contains(a.hidden, sum)
		}
		return Orphans{a.ledger, slices.DeleteFunc(sums, hasJob)}, nil
	}})
	check(t, put(a.Store, "old", 3))
	check(t, put(a.Store, "kept", 4))
	return a
}

// days lets the cluster run, while the machine restarts each day and is on for a quarter of an hour.
func (a *ageing) days(n int, meanwhile func()) {
	for range n {
		a.ledger.Uptime += task.Day
		a.Store = open(a.t, a.cfg)
		a.clock.now += 15 * time.Minute
		meanwhile()
		check(a.t, a.Expire(a.t.Context()))
	}
}

func TestOrphanGoesAfterAWeekOfUptime(t *testing.T) {
	a := newAgeing(t)
	a.days(7, func() {})
	if a.Size() != 7 {
		t.Fatal("a file is gone within a week")
	}
	a.days(1, func() {})
	if a.Size() != 4 || !a.Has(t.Context(), SumOfText("kept")) {
		t.Fatalf("want only the file of the stored job, have %v", a.List())
	}
}

func TestOrphanStaysUnlessItsAgeIsCertain(t *testing.T) {
	old := SumOfText("old")
	for name, change := range map[string]func(*ageing){
		"a new job has it":             func(a *ageing) { a.stored = append(a.stored, old) },
		"the leader is deposed":        func(a *ageing) { a.hidden = append(a.hidden, old) },
		"a job is about to have it":    func(a *ageing) { a.Promise(old) },
		"a task reads it":              func(a *ageing) { a.Pin(old) },
		"a backup was restored":        func(a *ageing) { a.ledger.Generation = 1 },
		"the machine has a new ledger": func(a *ageing) { a.ledger.Cluster = "office" },
		"the note is damaged":          func(a *ageing) { check(a.t, os.Truncate(a.orphansPath(), 30)) },
	} {
		t.Run(name, func(t *testing.T) {
			a := newAgeing(t)
			a.days(7, func() {})
			a.days(1, func() { change(a) })
			if !a.Has(t.Context(), old) {
				t.Error("the file is gone")
			}
		})
	}
}
