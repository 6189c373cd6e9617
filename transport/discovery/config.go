package discovery

import (
	"log/slog"
	"net"
	"net/netip"
	"time"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// Gossip timing, tuned for Wi-Fi and a few dozen machines. A probe waits 1 s for a UDP answer and then 1 s for the TCP fallback. The
// interval must exceed the timeout, or the fallback gets no time and nodes flap on a network without UDP. A silent node is declared dead
// after 6 s.
const (
	probeTimeout     = 1 * time.Second
	probeInterval    = 2 * time.Second
	suspicionMult    = 3
	pushPullInterval = 15 * time.Second
	leaveTimeout     = 1 * time.Second
	checkInterval    = 5 * time.Second  // between checks of this machine's interfaces
	rejoinInterval   = 10 * time.Second // memberlist never reconnects by itself
)

// gone calls Gone, or returns false if it is nil.
func (c *Config) gone(id task.NodeID) bool { return c.Gone != nil && c.Gone(id) }

// Config configures Gossip.
type Config struct {
	Self    task.NodeID
	Cluster string // labels all packets and streams, to separate clusters on one network
	Key     []byte // of its datagrams, 32 bytes; see Gossip.ChangeKey
	// SearchKey encrypts the search queries on the local network. It never changes: a machine that was away while the gossip key and all
	// addresses changed is found again by it.
	SearchKey []byte
	// NextSession makes a session greater than all before it on this machine, also over restarts.
	NextSession func() (identity.Session, error)
	About       func() About
	Listen      netip.AddrPort // a specified address is announced as the only one; else see RankAddrs
	UDP         net.PacketConn // closed by Run
	Streams     StreamSource   // closed by Run if it has a Close method
	Book        *Book
	// Seeds are addresses to try while nobody known answers.
	Seeds func() []string
	// Gone reports whether a node was removed from the cluster: it is forgotten, and neither called nor heard. nil = none was.
	Gone func(id task.NodeID) bool
	// Announce returns the answer for machines that search for a cluster; Gossip adds the port. If it is nil or has no CA, no answer is
	// sent.
	Announce func() Announcement
	// Interfaces and Toward look at this machine: SystemInterfaces, LocalToward.
	Interfaces func() ([]Interface, error)
	Toward     func(peer netip.AddrPort) (netip.Addr, bool)
	// Changed is called from Run when a node appears or disappears; it may be nil. This is only a hint: Raft decides membership, and leases
	// decide who may work.
	Changed func(id task.NodeID, alive bool)
	Clock   task.Clock
	Log     *slog.Logger
}
