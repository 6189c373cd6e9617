package process

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// This file distinguishes a server without clients from a program that waits for an answer.

// inodes is a set of sockets.
type inodes map[uint64]bool

// The states of a socket, from Linux's include/net/tcp_states.h. UDP uses them too.
const (
	stateEstablished = 1
	stateClosed      = 7
	stateCloseWait   = 8 // the other side has closed the connection
	stateListen      = 10
)

// acceptsConnections is the flag of a Unix socket that listens.
const acceptsConnections = 1 << 16

// onlyListens reports whether a tree of processes listens on a socket, and has neither a connection nor a file of its own to write. It is
// false if that cannot be told.
func onlyListens(tree []Info) bool {
	own := inodes{}
	for _, p := range tree {
		if err := own.addSocketsOf(p.PID); err != nil || writesOwnFile(p.PID) {
			return false
		}
	}
	if len(own) == 0 {
		return false
	}
	tables, err := procfs.NewFS("/proc/" + strconv.Itoa(tree[0].PID)) // it may have a network of its own
	if err != nil {
		return false
	}
	var use socketUse
	err = errors.Join(use.addInternet(tables, own), use.addUnix(tables, own))
	return err == nil && use.listens && !use.isConnected
}

func (set inodes) addSocketsOf(pid int) error {
	dir := "/proc/" + strconv.Itoa(pid) + "/fd/"
	descriptors, err := os.ReadDir(dir)
	for _, fd := range descriptors {
		target, _ := os.Readlink(dir + fd.Name()) // empty if it was closed just now
		number, isSocket := strings.CutPrefix(target, "socket:[")
		if isSocket {
			inode, _ := strconv.ParseUint(strings.TrimSuffix(number, "]"), 10, 64)
			set[inode] = true
		}
	}
	return err
}

// socketUse is what a program does with its sockets.
type socketUse struct {
	listens     bool
	isConnected bool
}

func (u *socketUse) addInternet(tables procfs.FS, own inodes) error {
	//lint:ignore SA1019 netlink is faster, but shows only the network of the caller
	tcp, tcpErr := tables.NetTCP()
	udp, udpErr := tables.NetUDP()
	//lint:ignore SA1019 see above
	tcp6, _ := tables.NetTCP6() // missing without IPv6
	udp6, _ := tables.NetUDP6()
	for _, socket := range append(tcp, tcp6...) {
		switch {
		case !own[socket.Inode], socket.St == stateClosed, socket.St == stateCloseWait:
		case socket.St == stateListen:
			u.listens = true
		default:
			u.isConnected = true
		}
	}
	// A UDP socket without a connection does not count as listening, because a client may have one too.
	for _, socket := range append(udp, udp6...) {
		if own[socket.Inode] && socket.St == stateEstablished {
			u.isConnected = true
		}
	}
	return errors.Join(tcpErr, udpErr)
}

func (u *socketUse) addUnix(tables procfs.FS, own inodes) error {
	table, err := tables.NetUNIX()
	if err != nil {
		return err
	}
	for _, socket := range table.Rows {
		switch {
		case !own[socket.Inode], socket.Type == unix.SOCK_DGRAM: // such as that of syslog
		case socket.Flags&acceptsConnections != 0:
			u.listens = true
		default:
			peer, err := unixPeer(socket.Inode)
			if err != nil {
				return err
			}
			// Many servers talk to themselves through a pair of sockets.
			u.isConnected = u.isConnected || peer != 0 && !own[peer]
		}
	}
	return nil
}

// peerRequest is a netlink message with a struct unix_diag_req; see sock_diag(7).
type peerRequest struct {
	Header   unix.NlMsghdr
	Family   uint8
	Protocol uint8
	_        uint16
	States   uint32
	Inode    uint32
	Show     uint32
	Cookie   uint64
}

// peerAnswer is a netlink message with a struct unix_diag_msg and its first attribute.
type peerAnswer struct {
	Header    unix.NlMsghdr
	_         [16]byte
	Attribute unix.RtAttr
	Value     uint32
}

const (
	showPeer      = 4 // UDIAG_SHOW_PEER
	peerAttribute = 2 // UNIX_DIAG_PEER
)

// unixPeer returns the socket at the other end of a Unix socket, or 0 if there is none. /proc does not show it.
func unixPeer(inode uint64) (uint64, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return 0, err
	}
	defer unix.Close(fd)
	const anyCookie = math.MaxUint64
	request := peerRequest{Family: unix.AF_UNIX, Inode: uint32(inode), Show: showPeer, Cookie: anyCookie}
	request.Header = unix.NlMsghdr{Len: uint32(binary.Size(request)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST}
	message, _ := binary.Append(nil, binary.NativeEndian, request) // fails only for a type without a fixed size
	if _, err := unix.Write(fd, message); err != nil {
		return 0, err
	}
	var answer peerAnswer
	message = make([]byte, binary.Size(answer))
	if _, _, err := unix.Recvfrom(fd, message, unix.MSG_DONTWAIT); err != nil { // the kernel has answered during the write
		return 0, err
	}
	_, _ = binary.Decode(message, binary.NativeEndian, &answer) // it has the right size
	if answer.Header.Type != unix.SOCK_DIAG_BY_FAMILY {
		return 0, fmt.Errorf("the kernel does not describe socket %d", inode)
	}
	if answer.Attribute.Type != peerAttribute {
		return 0, nil
	}
	return uint64(answer.Value), nil
}
