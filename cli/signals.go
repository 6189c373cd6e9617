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
func interruptible(ctx context.Context, w *command.World, how command.Attachment) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, interrupting(how)...)
	again, abort := context.WithCancel(context.Background())
	in := &interrupts{clock: w.Clock, interrupt: func() { cancel(exit.ErrInterrupted) }, abort: abort}
	w.Host.Abort = again
	w.Host.HungUp = func() bool { return in.signal() == syscall.SIGHUP }
	w.Host.Signal = in.signal
	w.Host.Raise = func(s syscall.Signal) { raise(w.Clock, s) }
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

// interrupting returns the signals that interrupt a command.
func interrupting(how command.Attachment) []os.Signal {
	signals := []os.Signal{syscall.SIGTERM}
	isAttached := how != command.Unattached
	if !signal.Ignored(syscall.SIGHUP) { // under nohup, SIGHUP must stay ignored
		signals = append(signals, syscall.SIGHUP)
	}
	if !isAttached || !signal.Ignored(os.Interrupt) { // a script starts "command &" with SIGINT ignored, and the program would survive it
		signals = append(signals, os.Interrupt)
	}
	if isAttached { // it would end the process, and leave the job
		signals = append(signals, syscall.SIGQUIT)
	}
	return signals
}

// sameSignalWithin is how long after a signal further ones count as the same. A closing terminal sends two, and so does timeout.
const sameSignalWithin = time.Second

// interrupts turns signals into the first and the second Ctrl-C.
type interrupts struct {
	clock            task.Clock
	interrupt, abort func()
	first            atomic.Value // a syscall.Signal
}

// signal returns the first signal, or 0.
func (in *interrupts) signal() syscall.Signal {
	s, _ := in.first.Load().(syscall.Signal)
	return s
}

// count returns when ctx ends, or when the next signal may kill the process. SIGHUP never aborts, because no person has asked for that.
func (in *interrupts) count(ctx context.Context, signals <-chan os.Signal) {
	var first time.Duration
	select {
	case s := <-signals:
		first = in.clock.Awake()
		in.first.Store(s)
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
