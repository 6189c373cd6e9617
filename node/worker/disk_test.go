package worker

import (
	"testing"
	"time"

	"lanjobs/task"
)

// A machine whose disk fails kills its tasks before their leases end, and other machines take over.
func TestNodeWithAHungDiskRenewsNoLeases(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		l.g.job("j1", 1, task.DefaultLease(task.Minute))
		n := l.node(1, 1, stubborn)
		l.runs(n, 1)
		l.confirmed(1)
		n.disk.Store(task.DiskHangs)
		l.until(time.Minute, "killed", func() bool { return len(n.r.alive()) == 0 })
		if len(l.g.expired) > 0 {
			t.Fatal("the granter ended the lease before the holder did")
		}
		l.sleep(10 * time.Minute)
		if len(n.r.alive()) > 0 {
			t.Error("it was given work again")
		}
		l.runs(l.node(1, 1, endless), 1)
	})
}

func TestNodeWithAFullDiskKeepsItsTasksButTakesNoMore(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		l.g.job("j1", 1, task.DefaultLease(task.Minute))
		n := l.node(2, 1, endless)
		l.runs(n, 1)
		l.confirmed(1)
		n.disk.Store(task.DiskFull)
		l.sleep(time.Minute)
		l.g.job("j2", 1, task.DefaultLease(task.Minute))
		l.sleep(10 * time.Minute)
		if alive := n.r.alive(); len(alive) != 1 || len(l.g.expired) != 0 {
			t.Errorf("%d run, %d leases have ended", len(alive), len(l.g.expired))
		}
		n.disk.Store(task.DiskTrouble(""))
		l.runs(n, 2)
	})
}
