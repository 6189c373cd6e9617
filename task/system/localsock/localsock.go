package localsock

import (
	"context"
	"errors"
	"net"
	"syscall"
)

// errNoUnixSockets is WSAEAFNOSUPPORT. No Unix uses this number.
const errNoUnixSockets = syscall.Errno(10047)

// Listen listens at a path that does not exist yet. Closing the listener removes the path.
func Listen(path string) (net.Listener, error) {
	l, err := net.Listen("unix", path)
	if errors.Is(err, errNoUnixSockets) {
		return listenOnPort(path)
	}
	return l, err
}

// Dial connects to the process that listens at a path.
func Dial(ctx context.Context, path string) (net.Conn, error) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "unix", path)
	if errors.Is(err, errNoUnixSockets) {
		return dialPort(ctx, path)
	}
	return conn, err
}
