package clustertest

import (
	"slices"
	"testing"
	"time"

	"lanjobs/node/files/transfer"
	"lanjobs/task/system/async"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// closePortAbruptly puts a computer behind the firewall of a Linux that has not tracked its connections so far. The firewall takes what
// arrives on an open connection for a new one and drops it, until the computer itself sends on that connection.
func (pc *computer) closePortAbruptly() {
	pc.closePort()
	for _, s := range pc.meter.streams() {
		s.untracked.Store(true)
	}
}

// firstRetransmission is when TCP on Linux first repeats a lost packet. Each further pause is twice as long.
const firstRetransmission = 200 * time.Millisecond

// Read holds back what arrives on an untracked connection, until a retransmission gets through.
func (s *stream) Read(b []byte) (int, error) {
	n, err := s.Conn.Read(b)
	for pause := firstRetransmission; err == nil && s.untracked.Load(); pause *= 2 {
		if !async.Sleep(s.wire.power, s.wire.clock, pause) {
			break
		}
	}
	return n, err
}

// twoStrangers returns two computers without a vote, of which neither is a contact of the other.
func (r *classroom) twoStrangers() (a, b *computer) {
	others := r.nonVoters()
	a = others[0]
	i := slices.IndexFunc(others, func(pc *computer) bool {
		return pc != a && !slices.Contains(a.net.Contacts(), pc.id) && !slices.Contains(pc.net.Contacts(), a.id)
	})
	return a, others[i]
}

// A download goes on for transfer.RetrySilentFor while gossip finds its sender. That must be enough to reach the sender.
func TestNewlyFirewalledMembersMeetBeforeADownloadGivesUp(t *testing.T) {
	tier.Medium(t)
	const signOfLife = 10 * time.Second // how often a control connection carries one
	inClassrooms(t, func(r *classroom) {
		r.grow(12)
		receiver, sender := r.twoStrangers()
		time.Sleep(async.UntilTick(sender.clock, signOfLife) + 100*time.Millisecond) // the worst moment
		receiver.closePortAbruptly()
		sender.closePortAbruptly()
		began := time.Now()
		for {
			conn, err := receiver.net.Dialer.Dial(r.t.Context(), sender.id, transport.ALPNRPC)
			if err == nil {
				r.t.Logf("they meet after %s", time.Since(began))
				_ = conn.Close()
				return
			}
			isAlive := receiver.net.Gossip.Alive(sender.id)
			if !isAlive || time.Since(began) >= transfer.RetrySilentFor {
				r.t.Fatalf("after %s (alive in gossip: %v): %v", time.Since(began), isAlive, err)
			}
			time.Sleep(time.Second)
		}
	})
}
