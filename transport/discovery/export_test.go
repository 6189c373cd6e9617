package discovery

import (
	"net/netip"
	"time"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// SetRejoin changes how often missing peers are dialled.
func (g *Gossip) SetRejoin(d time.Duration) { g.timing.rejoin = d }

// SetProbe overrides memberlist's probe interval and suspicion multiplier.
func (g *Gossip) SetProbe(interval time.Duration, suspicion int) {
	g.timing.probe, g.timing.suspicion = interval, suspicion
}

// SealQuery and OpenQuery write and read the queries of a cluster's members.
func SealQuery(key []byte, cluster string, id task.NodeID, s identity.Session, addrs []netip.AddrPort) []byte {
	seal, err := newQuerySeal(key, cluster)
	if err != nil {
		panic(err)
	}
	return seal.query(missingMember{id, s, addrs})
}

func OpenQuery(key []byte, cluster string, packet []byte) (task.NodeID, identity.Session, []netip.AddrPort, bool) {
	seal, err := newQuerySeal(key, cluster)
	if err != nil {
		panic(err)
	}
	m, ok := seal.open(packet)
	return m.Node, m.Session, m.Addrs, ok
}

// QueryTargets returns the destination and source address of each search query, separated by a space.
func QueryTargets(table []Interface, listen netip.Addr, ports []uint16) (out []string) {
	for _, t := range queryTargets(table, listen, ports) {
		out = append(out, t.To.String()+" "+t.From.String())
	}
	return out
}

// SearchWaits returns the backoff before each of n unsuccessful queries.
func SearchWaits(clock task.Clock, alone bool, n int) []time.Duration {
	w := searchBackoff{clock: clock}
	out := []time.Duration{w.restart()}
	for range n - 1 {
		out = append(out, w.next(alone))
	}
	return out
}

// The limits for members' search queries.
const (
	FirstWait     = firstWait
	MaxWaitUrgent = maxWaitUrgent
	MaxWait       = maxWait
)

// Search queries and answers, exported for tests.
var (
	IsQuery    = isQuery
	NewQuery   = newQuery
	ReadAnswer = readAnswer
)

// AnswerTo returns the response to an unencrypted search query, or nil for any other packet.
func AnswerTo(query []byte, a Announcement) []byte {
	n, ok := readQuery(query)
	if !ok {
		return nil
	}
	return newAnswer(n, a)
}

// ResponseLimit exposes the rate limit for search responses to tests.
type ResponseLimit struct{ p responseLimit }

func (p *ResponseLimit) Allow(from netip.Addr, now time.Duration) bool { return p.p.allow(from, now) }

// SealGossip encrypts a memberlist packet, as any holder of the gossip key can.
func SealGossip(key []byte, cluster string, packet []byte) []byte {
	keyring, err := newKeyring(key, cluster, stoppedClock{})
	if err != nil {
		panic(err)
	}
	return keyring.seal(packet)
}

type stoppedClock struct{ task.Clock }

func (stoppedClock) Awake() time.Duration { return 0 }

// Kept returns the number of gossip sessions that memberlist tracks.
func (g *Gossip) Kept() int { return g.running.Load().list.NumMembers() }

// AllowedPacket reports whether a packet is given to memberlist.
var AllowedPacket = allowedPacket

// ReadAdapters does for the tunnels what a running Gossip does every few seconds.
func (t *Tunnels) ReadAdapters(table []Interface) { t.read(table, nil) }
