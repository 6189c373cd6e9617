package wake

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// wakeableMachine is a Machine that can be woken in both ways.
type wakeableMachine struct{ Machine }

func (wakeableMachine) State() State             { return State{} }
func (wakeableMachine) SetAlarm(time.Time) error { return nil }

// slowCluster is a Cluster in which the first report is on its way for 100 ms. The leader keeps the report that arrives last.
type slowCluster struct {
	Cluster
	asked  atomic.Bool
	stored atomic.Pointer[task.WakeReport]
}

func (*slowCluster) Busy() bool { return false }

func (c *slowCluster) AskLeader(_ context.Context, _ transport.Method, request, _ any) error {
	if !c.asked.Swap(true) {
		time.Sleep(100 * time.Millisecond)
	}
	c.stored.Store(&request.(*transport.WakePlanRequest).Report)
	return nil
}

func TestEarlierReportDoesNotUndoAWithdrawal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := &slowCluster{}
		never := func() bool { return false }
		s := NewSleeper(Config{Clock: memnet.NewClock(), Log: slog.New(slog.DiscardHandler), Cluster: cluster, Machine: wakeableMachine{},
			Battery: never, Asleep: never})
		var reporting sync.WaitGroup
		reporting.Go(func() { s.Prepare(t.Context()) })
		synctest.Wait()
		s.Withdraw(t.Context())
		reporting.Wait()
		if cluster.stored.Load().Allowed {
			t.Error("the leader may wake a machine whose node was stopped")
		}
	})
}
