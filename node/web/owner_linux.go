package web

import (
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
)

// ownConnection reports whether the process at the other end of a connection within this machine belongs to the user of this process.
// Where /proc does not list the connection (some containers), the ticket and the cookie alone protect the dashboard.
func ownConnection(c net.Conn) bool {
	remote, ok := c.RemoteAddr().(*net.TCPAddr)
	if !ok {
		return false
	}
	for _, file := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		table, err := os.ReadFile(file)
		if err != nil {
			continue
		}
		for line := range strings.Lines(string(table)) {
			cells := strings.Fields(line)
			if len(cells) > 7 && cells[1] == procAddress(remote, file == "/proc/net/tcp6") {
				return cells[7] == strconv.Itoa(os.Getuid())
			}
		}
	}
	return true
}

// procAddress formats an address as /proc/net/tcp does on little-endian machines: in hexadecimal, with each group of four bytes reversed.
func procAddress(a *net.TCPAddr, v6 bool) string {
	ip := a.IP.To4()
	if v6 {
		ip = a.IP.To16()
	}
	ip = slices.Clone(ip)
	for i := 0; i+4 <= len(ip); i += 4 {
		slices.Reverse(ip[i : i+4])
	}
	return fmt.Sprintf("%X:%04X", []byte(ip), a.Port)
}
