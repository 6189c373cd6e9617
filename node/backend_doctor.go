package node

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/node/machine/doctor"
	"lanjobs/node/machine/gpus"
	"lanjobs/node/machine/local"
	"lanjobs/node/machine/upgrade"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/system/firewall"
	"lanjobs/task/system/reading"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
)

// The doctor checks each member for at most peerTimeout, and sends it this many UDP echoes to measure packet loss.
const (
	peerTimeout = 15 * time.Second
	echoes      = 20
	fewEchoes   = 3 // for a member that has not answered by TCP
)

// CheckHere runs the doctor's checks on a machine where no node is running.
func CheckHere(ctx context.Context, cfg local.Config) *apitype.DoctorView {
	f := doctor.Look(ctx, whereOf(cfg))
	f.Foreign, _ = errors.AsType[*task.Problem](local.CheckFolder(cfg.DataDir))
	f.Unreadable, _ = errors.AsType[*task.Problem](local.CheckReadable(cfg))
	_, err := identity.Read(cfg.DataDir)
	f.Stopped = err == nil
	rules, _ := local.StoredRules(cfg.DataDir) // without them, all GPUs are listed
	f.GPUs = *gpus.Find(ctx, gpus.ThisSystem(), rules.GPUs, cfg.Clock).Found()
	f.Failed = reading.Process.Failures()
	return &apitype.DoctorView{Name: cfg.Name, Findings: doctor.Judge(f)}
}

// FixHere applies the doctor's safe repairs to this machine. port is the cluster port.
func FixHere(ctx context.Context, cfg local.Config, goos string, port int, found []apitype.Finding) ([]string, error) {
	return doctor.Fix(ctx, goos, whereOf(cfg), port, found)
}

func whereOf(cfg local.Config) doctor.Where {
	return doctor.Where{DataDir: cfg.DataDir, Socket: transport.SocketPath(cfg.DataDir), Program: cfg.Exe, Version: cfg.Version, Clock: cfg.Clock, Host: doctor.System{},
		OpenTo: identity.SharedWith, Blocks: firewall.Blocks}
}

// Doctor implements api.Doctor. It checks this machine and its connections to the others.
func (m backend) Doctor(ctx context.Context, q *transport.DoctorRequest) *apitype.DoctorView {
	f := doctor.Look(ctx, whereOf(m.cfg))
	if cause := m.core.Ledger.Broken(); cause != nil {
		f.Unreadable = m.brokenProblem(cause)
	}
	f.Node, f.GPUs = m.nodeFacts(), *m.gpus.Found()
	if r := m.opened.Load(); r != nil {
		f.Node.Runtimes, f.Node.RunAs = r.CheckRuntimes(ctx), m.settings.Rules.User()
		f.Node.TaskRights = r.TaskRights()
	}
	f.Node.Wake = m.wakeFacts()
	f.Node.IdleLockOnly = f.OS == "linux" && m.awake.Partial()
	if home, err := os.UserHomeDir(); err == nil && f.OS == "darwin" {
		f.Node.Protected = doctor.LookProtected(ctx, reading.Process, os.DirFS("/"), home)
	}
	if m.net.Joined() {
		f.Node.Addrs = withInterfaces(m.net.Gossip.Addrs())
		f.Node.Unplugged = !slices.ContainsFunc(f.Node.Addrs, isConnected)
		fromLeader := m.membersFromLeader(ctx)
		f.Node.LeaderFailed = fromLeader == nil
		m.addMembers(f.Node, fromLeader)
		f.Node.Peers = m.checkPeers(ctx, fromLeader, q)
		f.Node.Blocked = m.net.Blocked()
		believeTests(f.Node)
	}
	f.Failed = reading.Process.Failures()
	findings := append(doctor.Judge(f), m.upgradeFindings(doctor.Restart(f))...)
	if split := m.core.SplitProblem(); split != nil {
		findings = withSplit(findings, split)
	}
	return &apitype.DoctorView{Node: m.identity.NodeID, Name: m.identity.Name, Findings: findings}
}

// withSplit replaces the findings that would blame the network for the silence of stopped machines.
func withSplit(findings []apitype.Finding, split *task.Problem) []apitype.Finding {
	misleads := func(f apitype.Finding) bool { return f.Check == "ports" || f.Check == "quorum" }
	return append(slices.DeleteFunc(findings, misleads), apitype.Finding{Check: "ledger", Level: apitype.LevelBad, Text: split.Detail, Fix: split.Hint})
}

// believeTests replaces what gossip says about each voter by the result of its test, if there was one.
// A leader that has answered the doctor's request counts, even if only an old connection still reaches it.
func believeTests(n *doctor.Node) {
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

// isConnected reports whether an interface still has an address, and has a cable or Wi-Fi.
func isConnected(a doctor.Addr) bool {
	card, err := net.InterfaceByName(a.Interface)
	if err != nil {
		return a.Interface != ""
	}
	return card.Flags&net.FlagRunning != 0
}

// nodeFacts collects the facts for the doctor that need no network calls.
func (m backend) nodeFacts() *doctor.Node {
	n := &doctor.Node{Name: m.identity.Name, Member: m.identity.Member(), Limits: task.ParseLimits(m.info().Limits),
		Laptop: m.info().Laptop, Awake: task.ParseAwake(m.awake.State()), Service: m.cfg.Service, Tempo: m.disk.Tempo, JobPath: preflight.JobPath(), First: upgrade.FirstProcess(), Port: int(m.net.Port()), Leader: m.core.Raft.LeaderID() != ""}
	offer := m.onlyVoteOffer()
	n.Standstill, n.StandstillFix = offer.Reason, offer.Fix
	hosts := map[task.NodeID]string{}
	m.core.Ledger.Read(func(s *fsm.State) {
		n.OnlyVoter = s.Nodes.NameOf(s.Cluster.OnlyVoter)
		for _, node := range s.Nodes.Members() {
			n.Members++
			hosts[node.Info.ID] = node.Info.Host
		}
	})
	for _, id := range m.core.Raft.Voters() {
		answers := id == m.identity.NodeID || m.net.Joined() && m.net.Away(id) == 0
		n.Seat = n.Seat || id == m.identity.NodeID
		n.Voters = append(n.Voters, doctor.Voter{Name: m.net.Name(id), Host: hosts[id], Answers: answers})
	}
	return n
}

// withInterfaces finds the network interface of each address.
func withInterfaces(addrs []string) (out []doctor.Addr) {
	table, err := discovery.SystemInterfaces()
	for _, text := range addrs {
		a := doctor.Addr{Addr: text}
		if at, bad := netip.ParseAddrPort(text); err == nil && bad == nil {
			if at.Addr().IsLoopback() {
				a.Interface = "loopback"
			} else if i := slices.IndexFunc(table, func(i discovery.Interface) bool { return i.Has(at.Addr()) }); i >= 0 {
				a.Interface = table[i].Name
			}
		}
		out = append(out, a)
	}
	return out
}

// checkPeers describes all other members, and tests the connections to them in parallel. Without q.EveryPeer, a member of a large cluster
// tests only its contacts.
func (m backend) checkPeers(ctx context.Context, fromLeader []apitype.NodeView, q *transport.DoctorRequest) []doctor.Peer {
	known := map[task.NodeID]doctor.Peer{}
	members := m.Members()
	m.Read(func(s *fsm.State) {
		for _, member := range members {
			n := cmp.Or(s.Nodes.Get(member.ID), &fsm.Node{})
			known[member.ID] = doctor.Peer{Name: n.Info.Name, OS: n.Info.OS, Version: n.Info.Version, Asleep: n.Asleep(), Stopped: n.Stopped()}
		}
	})
	for _, v := range fromLeader {
		isAsleep := v.State == apitype.NodeAsleep
		hasCalled := v.Load != nil // a new leader takes all members for ready at first
		isHeard := hasCalled && !isAsleep && v.State != apitype.NodeSilent
		known[v.ID] = doctor.Peer{Name: v.Name, OS: v.OS, Version: v.Version, Asleep: isAsleep, Heard: isHeard, Frozen: v.Frozen, Stopped: v.Stopped}
	}
	delete(known, m.identity.NodeID)
	out := make([]doctor.Peer, len(known))
	contacts := m.net.Contacts()
	onlyContacts := !q.EveryPeer && m.net.IsLarge()
	var all sync.WaitGroup
	for i, id := range slices.Sorted(maps.Keys(known)) {
		peer := known[id]
		peer.Untested = onlyContacts && !slices.Contains(contacts, id)
		all.Go(func() { out[i] = m.checkPeer(ctx, id, peer, q.Tried[id]) })
	}
	all.Wait()
	return out
}

// checkPeer completes what the ledger or the leader says about a member. tried is the result of TryAbsent on the node that was asked.
func (m backend) checkPeer(ctx context.Context, id task.NodeID, peer doctor.Peer, tried transport.TryResult) doctor.Peer {
	_, peer.TooOld = m.oldVersionOf(id)
	info, _ := m.net.Book.Peer(id)
	peer.Name = cmp.Or(info.Name, peer.Name, string(id))
	peer.Version = cmp.Or(info.Version, peer.Version)
	for _, text := range info.Addrs {
		if addr, err := netip.ParseAddrPort(text); err == nil {
			peer.Port = int(addr.Port())
		}
	}
	peer.WasBlocked = m.net.Incoming(id) == apitype.IncomingBlocked
	peer.Leads = id == m.core.knownLeader()
	peer.Sought = m.net.Sleepers.Seeks(id)
	switch {
	case m.isLeftAlone(id):
		peer.Err = errLeftAlone
		peer.Untested = tried == transport.NotTried
		peer.SaysAsleep = tried == transport.SaysAsleep
		peer.Down = tried == transport.PortRefuses
	case peer.Untested:
		peer.Blocked = peer.WasBlocked
	default:
		peer = m.testPeer(ctx, id, peer)
	}
	hasFailed := peer.Err != nil && !peer.Untested && !peer.Late
	if hasFailed { // only an answer by UDP would show that the fault is in the way to its TCP port
		peer.Sent, peer.Got = m.net.Gossip.Echo(ctx, id, fewEchoes)
	}
	peer.Away = m.net.Away(id)
	// The ledger's word is for a member whose announcement this node has missed. It is out of date if that member answers or is heard.
	isQuiet := peer.Away > 0 && (peer.Err != nil || peer.Untested)
	peer.Asleep = m.net.Sleepers.Asleep(id) || peer.Asleep && isQuiet
	isUnexplained := hasFailed && peer.Got == 0 && !peer.Asleep && !peer.Down // the leader may hear a frozen member twice a minute
	if isUnexplained && !peer.Frozen {
		port := knock(ctx, m.cfg.Clock, info.Addrs)
		peer.Frozen = port == portHangs || port == portHangsUp && m.mayHaveResumed(ctx, id)
	}
	return peer
}

// mayHaveResumed reports whether the program that has hung up on knock may be a frozen member that has just got to run. Such a node is slow,
// and loses its old connections, so only another kind of error shows that the address now belongs to somebody else. An ordinary ping would
// not do: gossip may have lost the member, and then nothing is sent to it.
func (m backend) mayHaveResumed(ctx context.Context, id task.NodeID) bool {
	err := m.core.Try(ctx, id)
	isSlow := errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, transport.ErrHeldBack)
	isLost := errors.Is(err, net.ErrClosed) || errors.Is(err, transport.ErrNotRunning)
	return err == nil || isSlow || isLost
}

var errLeftAlone = errors.New("it has not answered for a while")

// isLeftAlone reports whether a member sleeps or has vanished, so that only TryAbsent dials it.
func (m backend) isLeftAlone(id task.NodeID) bool {
	isAbsent := m.net.Sleepers.Asleep(id) || m.net.Away(id) > 0
	return isAbsent && !m.net.Sleepers.MayReach(id)
}

// portState is what knock finds.
type portState int

const (
	portUnreached portState = iota
	portHangs               // the system accepts connections, as it does for a program that it has frozen, but no program takes them
	portHangsUp             // a program runs there
)

// knock connects to an address of a member, and says nothing. The test also works for members that are too old to say that they are frozen,
// and without a leader.
func knock(ctx context.Context, clock task.Clock, addrs []string) portState {
	ctx, cancel := transport.WithTimeout(ctx, clock, transport.DialTimeout)
	defer cancel()
	conn, _, err := transport.DialFirst(ctx, clock, addrs, transport.DialTCP)
	if err != nil {
		return portUnreached
	}
	defer conn.Close()
	err = transport.Handshake(ctx, conn, func() error {
		if tcp, ok := conn.(*net.TCPConn); ok {
			_ = tcp.CloseWrite() // a program that runs hangs up in return
		}
		_, err := io.Copy(io.Discard, conn)
		return err
	})
	if err != nil && ctx.Err() != nil {
		return portHangs
	}
	return portHangsUp
}

// testPeer tests the connections to and from a member.
func (m backend) testPeer(ctx context.Context, id task.NodeID, peer doctor.Peer) doctor.Peer {
	ctx, cancel := transport.WithTimeout(ctx, m.cfg.Clock, peerTimeout)
	defer cancel()
	var warm transport.PingReply // connect first, so that the handshake does not distort the clock comparison
	pingCtx, wasLate := m.watchLateness(ctx)
	warm, peer.Err = transport.Ping(pingCtx, m.net.Caller, id)
	if peer.Err != nil {
		refusal, isRefused := errors.AsType[*transport.Refusal](peer.Err)
		peer.Heard = peer.Heard || isRefused && refusal.By == id
		peer.SaysAsleep = errors.Is(peer.Err, transport.ErrAsleep)
		peer.Down = transport.PortClosed(peer.Err)
		peer.Late = wasLate(peer.Err)
		return peer
	}
	peer.Frozen = warm.Frozen
	if shown, ok := m.core.clocks.askOne(ctx, id); ok {
		peer.Ahead, peer.HasClock = shown.Sub(m.cfg.Clock.Wall()), true
	}
	peer.Disk = warm.Disk
	// The ping may have used a connection that is older than a firewall, so only a new one tests the port. A frozen member may miss that
	// by chance, and a large cluster is spared the handshakes.
	needsDetour := m.net.NeedsDetour(id)
	if needsDetour || !peer.Frozen && !m.net.IsLarge() {
		tried, isLate := m.probe(ctx, id)
		isTested := needsDetour || len(tried) > 0
		isConclusive := peer.WasBlocked || !isLate
		peer.Blocked = isTested && !anyAnswered(tried) && isConclusive
	}
	var back transport.ProbeReply
	if m.net.Caller.Call(ctx, id, transport.MethodProbe, &transport.ProbeRequest{}, &back) == nil {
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
	peer.Sent, peer.Got = m.net.Gossip.Echo(ctx, id, echoes)
	return peer
}

// watchLateness returns a context for dials, and a function that reports whether an error of theirs is probably due to busy machines.
// That is only assumed in a large cluster.
func (m backend) watchLateness(ctx context.Context) (_ context.Context, wasLate func(error) bool) {
	var delayed atomic.Bool
	wasLate = func(err error) bool {
		return m.net.IsLarge() && delayed.Load() && errors.Is(err, context.DeadlineExceeded)
	}
	return transport.OnDelay(ctx, func() { delayed.Store(true) }), wasLate
}

// probe dials each address of a member. If isLate is set, none has answered, but that says nothing about a firewall.
func (m backend) probe(ctx context.Context, id task.NodeID) (tried []transport.AddrError, isLate bool) {
	ctx, wasLate := m.watchLateness(ctx)
	tried = m.net.Dialer.Probe(ctx, id)
	return tried, !anyAnswered(tried) && slices.ContainsFunc(tried, func(a transport.AddrError) bool { return wasLate(a.Err) })
}

func anyAnswered(tried []transport.AddrError) bool {
	return slices.ContainsFunc(tried, func(a transport.AddrError) bool { return a.Err == nil })
}

// answerProbe handles the doctor's connection test. It connects back to the caller at each of the caller's known addresses.
func (m backend) answerProbe(ctx context.Context, from task.NodeID, _ *transport.ProbeRequest) (*transport.ProbeReply, error) {
	r := &transport.ProbeReply{}
	disk := make(chan task.DiskTrouble, 1)
	go func() { disk <- m.disk.Check() }()
	if !m.net.Joined() {
		return r, nil
	}
	tried, isLate := m.probe(ctx, from)
	r.Detour = !anyAnswered(tried) && m.net.HasDetour(from)
	if isLate {
		tried = nil
		r.Detour = m.net.Incoming(from) == apitype.IncomingBlocked
	}
	for _, a := range tried {
		probed := transport.ProbedAddr{Addr: a.Addr}
		if op, ok := errors.AsType[*net.OpError](a.Err); ok {
			probed.Err = op.Err.Error() // omit the address, which the doctor's report already shows
		} else if a.Err != nil {
			probed.Err = a.Err.Error()
		}
		r.TCP = append(r.TCP, probed)
	}
	r.Sent, r.Got = m.net.Gossip.Echo(ctx, from, echoes)
	r.Disk = <-disk
	return r, nil
}

// membersFromLeader fetches the list of members from the leader. It returns nil if the request fails.
func (m backend) membersFromLeader(ctx context.Context) []apitype.NodeView {
	ctx, cancel := transport.WithTimeout(ctx, m.cfg.Clock, transport.HandshakeTimeout)
	defer cancel()
	r, err := m.Forward(ctx, &transport.APIRequest{HTTPMethod: http.MethodGet, Path: apitype.ListNodes.Path, By: "doctor of " + m.identity.Name, Role: string(fsm.RoleViewer)})
	var l apitype.List[apitype.NodeView]
	if err != nil || r.Status != http.StatusOK || json.Unmarshal(r.Body, &l) != nil {
		return nil
	}
	return l.Items
}

// addMembers fills in the voters that lag from the leader's list of members. A machine without a ledger also takes the voters from it.
func (m backend) addMembers(n *doctor.Node, asked []apitype.NodeView) {
	for _, v := range asked {
		if v.BehindEntries > 0 && v.Role == string(view.RoleVoter) {
			n.Behind = append(n.Behind, v.Name)
		}
	}
	if len(asked) == 0 || m.core.Raft.HasCopy() {
		return
	}
	n.Members = len(asked)
	n.Voters = nil
	n.Leader = true
	for _, v := range asked {
		if v.Role == string(view.RoleVoter) || v.Role == string(view.RoleLeader) {
			n.Voters = append(n.Voters, doctor.Voter{Name: v.Name, Answers: m.net.Away(v.ID) == 0})
		}
	}
}
