package memnet

import (
	"time"

	"lanjobs/task"
)

// CPU does the work of one or more hosts, in the order in which it is asked for. The zero value is idle.
type CPU struct {
	busy time.Time // when all work so far is done; the network's mutex guards it
}

// RunOn makes a host use a CPU. Several hosts may share one.
func (h *Host) RunOn(cpu *CPU) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.cpu = cpu
}

// Work queues work on the host's CPU, and returns when it will be done. The work cannot be taken back. Stream data and datagrams that are
// sent to the host meanwhile wait behind it.
func (h *Host) Work(cost time.Duration) (done time.Time) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.cpu.busy = time.Now().Add(h.net.queued(h.id) + cost)
	return h.cpu.busy
}

// queued returns how long the CPU of a host is still busy. The caller holds the network's mutex.
func (n *Network) queued(id task.NodeID) time.Duration {
	return max(time.Until(n.hosts[id].cpu.busy), 0)
}
