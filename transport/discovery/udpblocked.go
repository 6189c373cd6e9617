package discovery

import (
	"maps"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"
)

// This file notices a firewall that blocks UDP. A probe that is answered only over TCP is a sign of one, but a short loss of Wi-Fi causes
// that too. So failures are kept for each member, and an answer by UDP clears them.

const (
	// blockedFor is how long datagrams must be lost before a firewall is suspected. They are also lost for some seconds while the machines
	// change to a new gossip key.
	blockedFor = 20 * time.Second
	// failedProbesKept is how long the failed probes of a member count after the last one.
	failedProbesKept = time.Minute
)

// failedProbes says when a member first and last answered a probe only over TCP, by Clock.Awake.
type failedProbes struct{ first, last time.Duration }

// UDPBlocked reports whether peers have recently responded over TCP but not over UDP, which usually indicates a firewall.
func (g *Gossip) UDPBlocked() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	now := g.Clock.Awake()
	g.expireFailedProbes(now)
	all := failedProbes{first: now} // in a large cluster, each single member is probed too seldom
	for _, failed := range g.failedProbes {
		all.first = min(all.first, failed.first)
		all.last = max(all.last, failed.last)
	}
	return all.last-all.first >= blockedFor
}

// expireFailedProbes needs g.mu.
func (g *Gossip) expireFailedProbes(now time.Duration) {
	maps.DeleteFunc(g.failedProbes, func(_ string, failed failedProbes) bool { return now-failed.last >= failedProbesKept })
}

// noteFailedProbe takes memberlist's log line "Was able to connect to NAME over TCP but UDP probes failed".
func (g *Gossip) noteFailedProbe(line string) {
	_, rest, _ := strings.Cut(line, "connect to ")
	name, _, _ := strings.Cut(rest, " ")
	g.mu.Lock()
	defer g.mu.Unlock()
	now := g.Clock.Awake()
	g.expireFailedProbes(now)
	failed, known := g.failedProbes[name]
	if !known {
		failed.first = now
	}
	failed.last = now
	g.failedProbes[name] = failed
}

// NotifyPingComplete implements memberlist.PingDelegate. memberlist calls it when a member has answered a probe by UDP.
func (s *gossipSession) NotifyPingComplete(n *memberlist.Node, _ time.Duration, _ []byte) {
	s.gossip.mu.Lock()
	defer s.gossip.mu.Unlock()
	delete(s.gossip.failedProbes, n.Name)
}

// AckPayload implements memberlist.PingDelegate.
func (*gossipSession) AckPayload() []byte { return nil }
