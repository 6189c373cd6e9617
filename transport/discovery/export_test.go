package discovery

import (
	"net/netip"
	"time"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// SetRejoin changes how often missing peers are called; a control run sets it to never.
func (g *Gossip) SetRejoin(d time.Duration) { g.timing.rejoin = d }

// SetProbe lets a control run have the interval of memberlist's LAN profile.
func (g *Gossip) SetProbe(interval time.Duration, suspicion int) {
	g.timing.probe, g.timing.suspicion = interval, suspicion
}

// Replace takes over a socket that was exchanged in the configuration after NewGossip.
func (g *Gossip) Replace() { g.sockets.udp = g.UDP }

// SealQuestion and OpenQuestion write and read the questions of a cluster's members.
func SealQuestion(key []byte, cluster string, id task.NodeID, s identity.Session, addrs []netip.AddrPort) []byte {
	seal, err := newQuestionSeal(key, cluster)
	if err != nil {
		panic(err)
	}
	return seal.question(missingMember{id, s, addrs})
}

func OpenQuestion(key []byte, cluster string, packet []byte) (task.NodeID, identity.Session, []netip.AddrPort, bool) {
	seal, err := newQuestionSeal(key, cluster)
	if err != nil {
		panic(err)
	}
	m, ok := seal.open(packet)
	return m.Node, m.Session, m.Addrs, ok
}

// QuestionTargets tells where a question goes, as "to from".
func QuestionTargets(table []Interface, listen netip.Addr, ports []uint16) (out []string) {
	for _, t := range questionTargets(table, listen, ports) {
		out = append(out, t.To.String()+" "+t.From.String())
	}
	return out
}

// SearchWaits returns the waits before n questions that did not help.
func SearchWaits(alone bool, n int) []time.Duration {
	var w searchWait
	out := []time.Duration{w.restart()}
	for range n - 1 {
		out = append(out, w.next(alone))
	}
	return out
}

// The limits for members' search queries.
const (
	FirstWait     = firstWait
	MostWaitAlone = mostWaitAlone
	MostWait      = mostWait
)

// Search queries and answers, exported for tests.
var (
	IsQuestion  = isQuestion
	NewQuestion = newQuestion
	ReadAnswer  = readAnswer
)

// AnswerTo answers a question, if it is an open one.
func AnswerTo(question []byte, a Announcement) []byte {
	n, ok := readQuestion(question)
	if !ok {
		return nil
	}
	return newAnswer(n, a)
}

// AnswerPace is answerPace.
type AnswerPace struct{ p answerPace }

// Allow is answerPace.allow.
func (p *AnswerPace) Allow(from netip.Addr, now time.Duration) bool { return p.p.allow(from, now) }

// ReplaceStreams exchanges the streams after NewGossip.
func (g *Gossip) ReplaceStreams(s StreamSource) { g.Streams, g.sockets.streams = s, s }

// SealGossip makes a datagram of a packet of memberlist, as whoever has the key can.
func SealGossip(key []byte, cluster string, packet []byte) []byte {
	seals, err := newGossipSeals(key, cluster, stoppedClock{})
	if err != nil {
		panic(err)
	}
	return seals.seal(packet)
}

type stoppedClock struct{ task.Clock }

func (stoppedClock) Awake() time.Duration { return 0 }

// Kept is how many sessions memberlist keeps.
func (g *Gossip) Kept() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.echoes.NumMembers()
}

// AllowedPacket reports whether a packet is given to memberlist.
var AllowedPacket = allowedPacket
