package memnet

import "lanjobs/task"

// This file has paths that drop large packets, and send no error for them.

const (
	// ethernetSegment is the data in a TCP packet of 1,500 bytes.
	ethernetSegment = 1448
	// The headers of a packet, with IPv6.
	tcpHeaders = 72
	udpHeaders = 48
)

// DropLargePackets drops the packets above a size between two hosts, in both directions. A size of 0 ends that.
func (n *Network) DropLargePackets(a, b task.NodeID, largest int) {
	n.note("the link between %s and %s passes packets up to %d bytes (0: all)", a, b, largest)
	n.change(func() { n.mtu[link{a, b}], n.mtu[link{b, a}] = largest, largest })
}

// LimitSegments limits the data in each TCP packet from and to the host, as the socket option TCP_MAXSEG does.
func (h *Host) LimitSegments(size int) { h.net.change(func() { h.segment = size }) }

// The callers of the following methods hold the network's mutex.

func (n *Network) passes(way link, packetSize int) bool {
	return n.mtu[way] == 0 || packetSize <= n.mtu[way]
}

// passes reports whether the packets of a chunk get through. If not, the chunk holds up all that follows it.
func (p *pipe) passes(c chunk) bool {
	segment := min(len(c.data), p.net.hosts[p.from].segment, p.net.hosts[p.to].segment)
	return p.net.passes(link{p.from, p.to}, segment+tcpHeaders)
}
