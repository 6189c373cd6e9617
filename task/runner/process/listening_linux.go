package process

import (
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
)

// The states of a TCP socket, from Linux's include/net/tcp_states.h.
const (
	stateEstablished = 1
	stateListen      = 10
)

// acceptsConnections is the flag of a Unix socket that listens.
const acceptsConnections = 1 << 16

// onlyListens reports whether a tree of processes listens on a socket, and has neither a TCP connection nor a file that it writes. It is
// false if that cannot be told.
func onlyListens(tree []Info) bool {
	tables, err := procfs.NewFS("/proc/" + strconv.Itoa(tree[0].PID)) // it may have a network of its own
	if err != nil || slices.ContainsFunc(tree, writesFile) {
		return false
	}
	own := socketsOf(tree)
	//lint:ignore SA1019 netlink is faster, but shows only the network of the caller
	tcp, _ := tables.NetTCP()
	//lint:ignore SA1019 see above
	tcp6, _ := tables.NetTCP6() // missing without IPv6
	states := map[uint64]bool{}
	for _, socket := range append(tcp, tcp6...) {
		if own[socket.Inode] {
			states[socket.St] = true
		}
	}
	listens := func(socket *procfs.NetUNIXLine) bool {
		return own[socket.Inode] && socket.Flags&acceptsConnections != 0
	}
	local, err := tables.NetUNIX()
	return err == nil && !states[stateEstablished] && (states[stateListen] || slices.ContainsFunc(local.Rows, listens))
}

// socketsOf returns the inodes of the sockets that some processes have.
func socketsOf(procs []Info) map[uint64]bool {
	inodes := map[uint64]bool{}
	for _, p := range procs {
		dir := "/proc/" + strconv.Itoa(p.PID) + "/fd/"
		descriptors, _ := os.ReadDir(dir) // none if the process has ended
		for _, fd := range descriptors {
			target, _ := os.Readlink(dir + fd.Name()) // empty if it was closed just now
			number, isSocket := strings.CutPrefix(target, "socket:[")
			if isSocket {
				inode, _ := strconv.ParseUint(strings.TrimSuffix(number, "]"), 10, 64)
				inodes[inode] = true
			}
		}
	}
	return inodes
}
