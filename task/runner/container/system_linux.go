package container

import (
	"net"
	"os/exec"
	"syscall"

	"lanjobs/task/runner/process"
)

// tieToNode ends a call of a runtime with the node, and keeps the signals of the node's terminal from it. SIGTERM lets it clean up.
func tieToNode(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGTERM}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
}

func peerPid(conn net.Conn) int { return process.PeerOf(conn) }
