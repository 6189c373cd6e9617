package reading_test

import (
	"context"
	"errors"
	"io/fs"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task/system/reading"
	"lanjobs/transport/memnet"
)

func TestCallThatCannotBeEndedIsMadeOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, answer, began := reading.New(memnet.NewClock()), make(chan struct{}), time.Now()
		var calls atomic.Int32
		read := func(context.Context) (int, error) {
			calls.Add(1)
			<-answer
			return 7, nil
		}
		var callers sync.WaitGroup
		for range 5 {
			callers.Go(func() {
				if _, err := reading.Ask(t.Context(), r, "x", read); !errors.Is(err, reading.ErrNoAnswer) || time.Since(began) != reading.Timeout {
					t.Errorf("%v after %s", err, time.Since(began))
				}
			})
		}
		callers.Wait()
		time.Sleep(time.Hour)
		if _, err := reading.Ask(t.Context(), r, "x", read); !errors.Is(err, reading.ErrNoAnswer) || calls.Load() != 1 || len(r.Failures()) != 1 {
			t.Errorf("%v after %d calls; failures: %v", err, calls.Load(), r.Failures())
		}
		close(answer)
		synctest.Wait()
		if got, err := reading.Ask(t.Context(), r, "x", read); got != 7 || err != nil || len(r.Failures()) != 0 {
			t.Errorf("after the answer: %d, %v; failures: %v", got, err, r.Failures())
		}
	})
}

func TestCallThatHasTimedOutIsCancelledAndPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := reading.New(memnet.NewClock())
		_, _ = reading.Ask(t.Context(), r, "x", func(ctx context.Context) (int, error) {
			<-ctx.Done()
			return 0, ctx.Err()
		})
		synctest.Wait()
		refuses := func(context.Context) (int, error) { return 0, fs.ErrPermission }
		if _, err := reading.Ask(t.Context(), r, "x", refuses); !errors.Is(err, reading.ErrNoAnswer) || len(r.Failures()) != 1 {
			t.Errorf("during the pause: %v; failures: %v", err, r.Failures())
		}
		time.Sleep(30 * time.Second)
		if _, err := reading.Ask(t.Context(), r, "x", refuses); !errors.Is(err, fs.ErrPermission) || len(r.Failures()) != 0 {
			t.Errorf("after the pause: %v; failures: %v", err, r.Failures())
		}
	})
}

func TestWaitingForTheTurnCostsNoTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := reading.New(memnet.NewClock())
		var callers sync.WaitGroup
		for i := range 5 {
			callers.Go(func() {
				got, err := reading.Ask(t.Context(), r, "x", func(context.Context) (int, error) {
					time.Sleep(reading.Timeout / 2)
					return i, nil
				})
				if got != i || err != nil {
					t.Errorf("caller %d: %d, %v", i, got, err)
				}
			})
		}
		callers.Wait()
	})
}
