package discovery

import (
	"log/slog"
	"net"
	"net/netip"
	"time"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// Gossip timing, tuned for Wi-Fi. A probe waits 1 s for a UDP answer and then 1 s for the TCP fallback. The
// interval must exceed the timeout, or the fallback gets no time and nodes flap on a network without UDP. A silent node is declared dead
// after 6 s, and in a cluster of 100 after 12 s.
const (
	probeTimeout     = 1 * time.Second
	probeInterval    = 2 * time.Second
	suspicionMult    = 3
	pushPullInterval = 3 * time.Minute // each full exchange needs a TLS handshake, and only repairs what datagrams have missed
	leaveTimeout     = 1 * time.Second
	checkInterval    = 5 * time.Second  // how often this machine's network interfaces are checked
	rejoinInterval   = 10 * time.Second // how often lost peers are dialled; memberlist never reconnects by itself
)

// gone reports whether a node was removed from the cluster.
func (c *Config) gone(id task.NodeID) bool { return c.Gone != nil && c.Gone(id) }

// busy reports whether gossip should hold back. In a small cluster it is too little work for that to help.
func (c *Config) busy() bool { return c.Busy != nil && c.Busy() && c.Book.IsLarge() }

// Config configures Gossip.
type Config struct {
	Self    task.NodeID
	Cluster string // labels all packets and streams, to separate clusters on one network
	Key     []byte // the 32-byte key that encrypts gossip datagrams
	// SearchKey encrypts the search queries on the local network. It never changes, so a machine can still find the cluster if the gossip key
	// and all addresses changed while it was away.
	SearchKey []byte
	// NextSession returns the id for a new run of gossip. It must be higher than all earlier ids of this node, even across
	// restarts.
	NextSession func() (identity.Session, error)
	About       func() About
	Listen      netip.AddrPort // if the IP address is not a wildcard, it is the only one announced
	UDP         net.PacketConn // Run closes the socket when it returns
	Streams     StreamSource   // Run closes the listener when it returns
	Detours     Detours        // optional
	Sleepers    Sleepers       // optional
	Book        *Book
	// Busy, if not nil, reports whether handshakes are slow at present. Gossip then dials less.
	Busy func() bool
	// Seeds returns the addresses or host names, with ports, to try while no node in the address book responds.
	Seeds func() []string
	// VPN is this machine's address and network in the VPN that its user has chosen. It is invalid if there is none.
	VPN netip.Prefix
	// Gone, if not nil, reports whether a node was removed from the cluster. Gossip does not dial such a node and deletes its addresses.
	Gone func(id task.NodeID) bool
	// Announce returns the answer for machines that search for a cluster; Gossip adds the port. If it is nil or has no CA, no answer is
	// sent.
	Announce func() Announcement
	// Interfaces and Toward read this machine's network interfaces and routing table. Outside tests they are SystemInterfaces and
	// LocalToward.
	Interfaces func() ([]Interface, error)
	Toward     func(peer netip.AddrPort) (netip.Addr, bool)
	// Changed is called from Run when a node appears or disappears; it may be nil. This is only a hint: Raft decides membership, and leases
	// decide who may work.
	Changed func(id task.NodeID, alive bool)
	Clock   task.Clock
	Log     *slog.Logger
}
