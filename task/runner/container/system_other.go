//go:build !linux

package container

import (
	"net"
	"os/exec"
)

// InitMain fails, because containers run only on Linux.
func InitMain(string) int { return 2 }

// StandInMain fails, because containers run only on Linux.
func StandInMain(string) int { return 2 }

// IsMountedReadOnly returns false, because containers run only on Linux.
func IsMountedReadOnly(string) bool { return false }

func tieToNode(*exec.Cmd) {}

func peerPid(net.Conn) int { return 0 }
