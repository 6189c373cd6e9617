//go:build !linux

package web

import "net"

// ownConnection cannot check the peer's user on this system, so only the ticket and the cookie protect the dashboard.
func ownConnection(net.Conn) bool { return true }
