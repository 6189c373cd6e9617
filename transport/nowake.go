package transport

import (
	"syscall"

	"lanjobs/task/system/reading"
)

// NoWake asks the system not to wake the machine for the packets of a socket. A Mac otherwise wakes for each packet to an open port. The
// socket works without that, so a failure only shows in lanjobs doctor.
func NoWake(socket syscall.RawConn) {
	_ = socket.Control(func(fd uintptr) { // fails only for a socket that is closed
		reading.Process.Note("the socket option against waking by packets", setNoWake(fd))
	})
}
