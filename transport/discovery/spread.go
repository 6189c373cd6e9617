package discovery

import (
	"maps"
	"net"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"

	"lanjobs/task/system/async"
)

// After news, a node pings spreadTo members spreadRounds times. The interval and the number of members are memberlist's defaults for gossip.
const (
	spreadEvery  = 200 * time.Millisecond
	spreadRounds = 3
	spreadTo     = 3
)

// spread passes news on quickly, until the session ends. memberlist's own gossip has a fixed interval, and a short one would wake an idle
// machine all day. It adds its pending news to each ping.
func (s *gossipSession) spread() {
	for async.Wait(s.ended, s.gossip.hasNews) {
		for range spreadRounds {
			if !s.gossip.busy() { // late answers are news too, so the pings would feed themselves
				s.pingSome()
			}
			if !async.Sleep(s.ended, s.gossip.Clock, spreadEvery) {
				return
			}
		}
	}
}

// pingSome pings up to spreadTo random members, and does not wait for their answers.
func (s *gossipSession) pingSome() {
	s.mu.Lock()
	defer s.mu.Unlock()
	names := slices.Sorted(maps.Keys(s.peers))
	async.Dice(s.gossip.Clock).Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	for _, name := range names[:min(len(names), spreadTo)] {
		go s.list.Ping(name, s.peers[name]) // the regular probes find the members that do not answer
	}
}

// track records where a member can be pinged. memberlist's own list cannot be read safely while it changes. The caller holds mu.
func (s *gossipSession) track(n *memberlist.Node, gone bool) {
	if gone || n.Name == s.name {
		delete(s.peers, n.Name)
		return
	}
	s.peers[n.Name] = &net.UDPAddr{IP: slices.Clone(n.Addr), Port: int(n.Port)}
}
