package cli

import (
	"context"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/system/async"
)

// interruptible returns a context that the first Ctrl-C cancels. The second Ctrl-C cancels Host.Abort, which aborts any cleanup. The third
// kills the process.
func interruptible(ctx context.Context, w *command.World) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) { // under nohup, SIGHUP must stay ignored
		signal.Notify(signals, syscall.SIGHUP)
	}
	again, abort := context.WithCancel(context.Background())
	in := &interrupts{clock: w.Clock, interrupt: func() { cancel(exit.ErrInterrupted) }, abort: abort}
	w.Host.Abort = again
	w.Host.HungUp = in.hungUp.Load
	w.Host.CatchBrokenPipes = catchBrokenPipes
	stop := client.Background(context.Background(), func(watching context.Context) {
		defer signal.Stop(signals)
		in.count(watching, signals)
	})
	return ctx, func() {
		stop()
		cancel(nil)
	}
}

// sameSignalWithin is how long after a signal further ones count as the same. A closing terminal sends two, and so does timeout.
const sameSignalWithin = time.Second

// interrupts turns signals into the first and the second Ctrl-C.
type interrupts struct {
	clock            task.Clock
	interrupt, abort func()
	hungUp           atomic.Bool // the first signal was SIGHUP
}

// count returns when ctx ends, or when the next signal may kill the process. SIGHUP never aborts, because no person has asked for that.
func (in *interrupts) count(ctx context.Context, signals <-chan os.Signal) {
	var first time.Duration
	select {
	case s := <-signals:
		first = in.clock.Awake()
		in.hungUp.Store(s == syscall.SIGHUP)
		in.interrupt()
	case <-ctx.Done():
		return
	}
	for {
		select {
		case s := <-signals:
			if s != syscall.SIGHUP && in.clock.Awake()-first >= sameSignalWithin {
				in.abort()
				async.Sleep(ctx, in.clock, sameSignalWithin)
				return
			}
		case <-ctx.Done():
			return
		}
	}
}

func catchBrokenPipes() (stop func()) {
	caught := make(chan os.Signal, 1)
	signal.Notify(caught, syscall.SIGPIPE)
	return func() { signal.Stop(caught) }
}
