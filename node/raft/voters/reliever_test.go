package voters

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/raft/consensus"
	"lanjobs/task"
	"lanjobs/transport/memnet"
)

type emptyLedger struct{ fsm.State }

func (l *emptyLedger) Read(f func(*fsm.State)) { f(&l.State) }

// c has a slow link only in the first minute, and is passed over for a day.
func TestFailedReliefIsRepeatedAfterADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tries []string
		began := time.Now()
		r := newReliever(Config{Clock: memnet.NewClock(), Log: slog.New(slog.DiscardHandler), Ledger: &emptyLedger{},
			HandOver: func(_ context.Context, to task.NodeID) error {
				tries = append(tries, string(to)+" "+time.Since(began).String())
				return consensus.ErrNoSuccessor
			}})
		for minute := range 30 * 60 {
			ss := unequal()
			if minute == 0 {
				ss[2].Rate = 2 << 20
			}
			r.consider(t.Context(), ss, 0)
			time.Sleep(time.Minute)
		}
		if want := []string{"b 5m0s", "c 24h5m0s"}; !slices.Equal(tries, want) {
			t.Errorf("tried %q, want %q", tries, want)
		}
	})
}
