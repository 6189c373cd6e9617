//go:build !linux

package web

import "net"

// ownConnection always returns true, because the user behind a connection cannot be checked on this system. Only the login link
// and the cookie protect the dashboard.
func ownConnection(net.Conn) bool { return true }
