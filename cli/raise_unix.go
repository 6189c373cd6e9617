//go:build unix

package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// raise ends this process with a signal. A shell ends a loop only if its command has died of SIGINT, and not for exit code 130. raise
// returns if it cannot do that.
func raise(clock task.Clock, s syscall.Signal) {
	if s == syscall.SIGQUIT { // Go would print its goroutines, and exit with 2
		return
	}
	signal.Reset(s)
	if s == syscall.SIGPIPE {
		breakPipe()
	} else if syscall.Kill(os.Getpid(), s) == nil {
		async.Sleep(context.Background(), clock, time.Second) // another thread may get the signal
	}
}

// breakPipe writes to a standard output that has no reader. Go ignores any other SIGPIPE.
func breakPipe() {
	r, w, err := os.Pipe()
	if err != nil {
		return
	}
	r.Close()
	if unix.Dup2(int(w.Fd()), syscall.Stdout) == nil {
		// Not through os.Stdout, which a write to a full pipe may still hold.
		_, _ = os.NewFile(uintptr(syscall.Stdout), "stdout").WriteString("\n")
	}
}
