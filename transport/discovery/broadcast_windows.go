package discovery

import (
	"strings"
	"syscall"
)

// allowBroadcast lets a UDP socket send to broadcast addresses. Go does so by itself except for IPv6 sockets on Windows, which carry IPv4
// here.
func allowBroadcast(network, _ string, c syscall.RawConn) error {
	if !strings.HasPrefix(network, "udp") {
		return nil
	}
	// Ignore a failure to set the option. It only disables discovery by broadcast.
	return c.Control(func(fd uintptr) {
		_ = syscall.SetsockoptInt(syscall.Handle(fd), syscall.SOL_SOCKET, syscall.SO_BROADCAST, 1)
	})
}
