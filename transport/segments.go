package transport

import (
	"net"
	"syscall"
)

// MaxSegment is the most data that a TCP packet between members carries on Linux. With its headers, the packet fits into the 1,280 bytes that
// IPv6 and nearly every VPN pass.
const MaxSegment = 1200

// CheckSegmentLimit returns the error with which the system refuses to limit a listener's segments, or nil.
func CheckSegmentLimit(l net.Listener) error {
	conn, isSocket := l.(syscall.Conn)
	if !isSocket {
		return nil
	}
	socket, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	return LimitSegments(socket)
}
