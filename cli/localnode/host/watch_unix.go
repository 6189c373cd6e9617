//go:build unix

package host

import (
	"context"
	"errors"
	"slices"

	"golang.org/x/sys/unix"

	"lanjobs/task/runner/process"
	"lanjobs/transport"
)

// WatchProcess returns a function that reports whether the process that now listens on a socket has ended, or nil if that cannot be seen.
// It asks the kernel for the pid, because a process in a container calls itself by another one.
func WatchProcess(ctx context.Context, socket string, _ int) (hasEnded func() bool) {
	conn, err := transport.DialSocket(ctx, socket)
	if err != nil {
		return nil
	}
	defer conn.Close()
	pid := process.PeerOf(conn)
	all, _ := process.List() // empty after an error
	at := slices.IndexFunc(all, func(p process.Info) bool { return p.PID == pid })
	endsThisProcessToo := pid == 1
	if at < 0 || endsThisProcessToo {
		return nil
	}
	isSame := func(p process.Info) bool { return p.PID == pid && p.Start == all[at].Start }
	return func() bool {
		if errors.Is(unix.Kill(pid, 0), unix.ESRCH) {
			return true
		}
		living, err := process.List() // leaves out a process that only waits to be reaped
		return err == nil && !slices.ContainsFunc(living, isSame)
	}
}
