package peers

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"lanjobs/node/machine/doctor"
	"lanjobs/node/members/network"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// The doctor checks each member for at most peerTimeout, and sends it this many UDP echoes to measure packet loss.
const (
	peerTimeout = 15 * time.Second
	echoes      = 20
	timedPings  = 5 // for the median round trip
	fewEchoes   = 3 // for a member that has not answered by TCP
)

// Config is what a Tester needs of its node.
type Config struct {
	Self  task.NodeID
	Net   *network.Network
	Clock task.Clock

	Known     func() map[task.NodeID]doctor.Peer                   // returns a new map of the members, as this node's ledger describes them
	Leader    func() task.NodeID                                   // returns the leader, or "" if none is known
	IsTooOld  func(task.NodeID) bool                               // reports whether a member's version was too old when it last ran
	Try       func(context.Context, task.NodeID) error             // calls a member, even if it sleeps or has vanished
	AskClock  func(context.Context, task.NodeID) (time.Time, bool) // returns what a member's wall clock shows, if it answers
	CheckDisk func() task.DiskTrouble                              // tests this machine's disk
}

// Tester tests the connections between this node and the other members. It is safe for concurrent use.
type Tester struct {
	Config
	tries tries
}

// New returns a Tester.
func New(cfg Config) *Tester { return &Tester{Config: cfg} }

// CheckAll describes all other members, and tests the connections to them in parallel. Without q.EveryPeer, a member of a large cluster
// tests only its contacts.
func (t *Tester) CheckAll(ctx context.Context, fromLeader []apitype.NodeView, q *transport.DoctorRequest) []doctor.Peer {
	known := t.Known()
	for _, v := range fromLeader {
		isAsleep := v.State == apitype.NodeAsleep
		hasCalled := v.Load != nil // a new leader takes all members for ready at first
		isHeard := hasCalled && !isAsleep && v.State != apitype.NodeSilent
		known[v.ID] = doctor.Peer{Name: v.Name, OS: v.OS, Version: v.Version, Asleep: isAsleep, Heard: isHeard, Frozen: v.Frozen, Stopped: v.Stopped}
	}
	delete(known, t.Self)
	out := make([]doctor.Peer, len(known))
	contacts := t.Net.Contacts()
	onlyContacts := !q.EveryPeer && t.Net.IsLarge()
	var all sync.WaitGroup
	for i, id := range slices.Sorted(maps.Keys(known)) {
		peer := known[id]
		peer.Untested = onlyContacts && !slices.Contains(contacts, id)
		all.Go(func() { out[i] = t.checkPeer(ctx, id, peer, q.Tried[id]) })
	}
	all.Wait()
	return out
}

// checkPeer completes what the ledger or the leader says about a member. tried is the result of TryAbsent on the node that was asked.
func (t *Tester) checkPeer(ctx context.Context, id task.NodeID, peer doctor.Peer, tried transport.TryResult) doctor.Peer {
	peer.TooOld = t.IsTooOld(id)
	info, _ := t.Net.Book.Peer(id)
	peer.Name = cmp.Or(info.Name, peer.Name, string(id))
	peer.Version = cmp.Or(info.Version, peer.Version)
	for _, text := range info.Addrs {
		if addr, err := netip.ParseAddrPort(text); err == nil {
			peer.Port = int(addr.Port())
		}
	}
	peer.WasBlocked = t.Net.Incoming(id) == apitype.IncomingBlocked
	peer.ThroughVPN = t.Net.ThroughVPN(id)
	peer.Leads = id == t.Leader()
	peer.Sought = t.Net.Sleepers.Seeks(id)
	switch {
	case t.isLeftAlone(id):
		peer.Err = errLeftAlone
		peer.Untested = tried == transport.NotTried
		peer.SaysAsleep = tried == transport.SaysAsleep
		peer.Down = tried == transport.PortRefuses
	case peer.Untested:
		peer.Blocked = peer.WasBlocked
	default:
		peer = t.testPeer(ctx, id, peer)
	}
	hasFailed := peer.Err != nil && !peer.Untested && !peer.Late
	if hasFailed { // only an answer by UDP would show that the fault is in the way to its TCP port
		peer.Sent, peer.Got = t.Net.Gossip.Echo(ctx, id, fewEchoes)
	}
	peer.Stalls = t.Net.Dialer.Stalls(id)
	peer.CutOff = slices.Contains(t.Net.CutOffFrom(t.Self), id)
	peer.Away = t.Net.Away(id)
	// The ledger's word is for a member whose announcement this node has missed. It is out of date if that member answers or is heard.
	isQuiet := peer.Away > 0 && (peer.Err != nil || peer.Untested)
	peer.Asleep = t.Net.Sleepers.Asleep(id) || peer.Asleep && isQuiet
	isUnexplained := hasFailed && peer.Got == 0 && !peer.Asleep && !peer.Down // the leader may hear a frozen member twice a minute
	if isUnexplained && !peer.Frozen {
		port := knock(ctx, t.Clock, info.Addrs)
		peer.Frozen = port == portHangs || port == portHangsUp && t.mayHaveResumed(ctx, id)
	}
	return peer
}

var errLeftAlone = errors.New("it has not answered for a while")

// isLeftAlone reports whether a member sleeps or has vanished, so that only TryAbsent dials it.
func (t *Tester) isLeftAlone(id task.NodeID) bool {
	isAbsent := t.Net.Sleepers.Asleep(id) || t.Net.Away(id) > 0
	return isAbsent && !t.Net.Sleepers.MayReach(id)
}

// testPeer tests the connections to and from a member.
func (t *Tester) testPeer(ctx context.Context, id task.NodeID, peer doctor.Peer) doctor.Peer {
	ctx, cancel := transport.WithTimeout(ctx, t.Clock, peerTimeout)
	defer cancel()
	var warm transport.PingReply // connect first, so that the handshake does not distort the clock comparison
	pingCtx, wasLate := t.watchLateness(ctx)
	warm, peer.Err = transport.Ping(pingCtx, t.Net.Caller, id)
	if peer.Err != nil {
		refusal, isRefused := errors.AsType[*transport.Refusal](peer.Err)
		peer.Heard = peer.Heard || isRefused && refusal.By == id
		peer.SaysAsleep = errors.Is(peer.Err, transport.ErrAsleep)
		peer.Down = transport.PortClosed(peer.Err)
		peer.Late = wasLate(peer.Err)
		return peer
	}
	peer.Frozen = warm.Frozen
	if shown, ok := t.AskClock(ctx, id); ok {
		peer.Ahead, peer.HasClock = shown.Sub(t.Clock.Wall()), true
	}
	peer.Disk = warm.Disk
	peer.RoundTrip = t.roundTrip(ctx, id)
	// The ping may have used a connection that is older than a firewall, so only a new one tests the port. A frozen member may miss that
	// by chance, and a large cluster is spared the handshakes.
	needsDetour := t.Net.NeedsDetour(id)
	if needsDetour || !peer.Frozen && !t.Net.IsLarge() {
		tried, isLate := t.probe(ctx, id)
		isTested := needsDetour || len(tried) > 0
		isConclusive := peer.WasBlocked || !isLate
		peer.Blocked = isTested && !anyAnswered(tried) && isConclusive
	}
	var back transport.ProbeReply
	if t.Net.Caller.Call(ctx, id, transport.MethodProbe, &transport.ProbeRequest{}, &back) == nil {
		peer.Disk, peer.Detour = back.Disk, back.Detour
		peer.Probed = true
		peer.BackSent = back.Sent
		peer.BackGot = back.Got
		for _, a := range back.TCP {
			if a.Err == "" {
				peer.Reached++
			} else {
				peer.Failed = append(peer.Failed, doctor.Failed{Addr: a.Addr, Why: a.Err})
			}
		}
	}
	peer.Sent, peer.Got = t.Net.Gossip.Echo(ctx, id, echoes)
	return peer
}

// roundTrip returns the median time of some pings on the open connection to a member. It returns 0 if the first one fails.
func (t *Tester) roundTrip(ctx context.Context, id task.NodeID) time.Duration {
	ctx, cancel := transport.WithTimeout(ctx, t.Clock, peerTimeout/4) // leaves time for the other tests
	defer cancel()
	var times []time.Duration
	for range timedPings {
		began := t.Clock.Awake()
		if _, err := transport.Ping(ctx, t.Net.Caller, id); err != nil {
			break
		}
		times = append(times, t.Clock.Awake()-began)
	}
	if len(times) == 0 {
		return 0
	}
	slices.Sort(times)
	return times[len(times)/2]
}

// BelieveTests replaces what gossip says about each voter by the result of its test, if there was one.
// A leader that has answered the doctor's request counts, even if only an old connection still reaches it.
func BelieveTests(n *doctor.Node) {
	hasAnswered := func(p doctor.Peer) bool { return p.Leads && !n.LeaderFailed }
	for i, p := range n.Peers {
		if hasAnswered(p) {
			n.Peers[i].Away = 0
		}
	}
	for i, v := range n.Voters {
		for _, p := range n.Peers {
			hasResult := p.Asleep || !p.Untested
			if p.Name == v.Name && hasResult {
				n.Voters[i].Answers = (p.Err == nil || hasAnswered(p)) && p.Disk == ""
			}
		}
	}
}
