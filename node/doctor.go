package node

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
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
	"lanjobs/task/apitype"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/system/reading"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
)

// The doctor checks each member for at most peerTimeout, and sends it this many UDP echoes to measure packet loss.
const (
	peerTimeout = 15 * time.Second
	echoes      = 20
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
func FixHere(ctx context.Context, cfg local.Config, goos string, port int, found []apitype.Finding) []string {
	return doctor.Fix(ctx, doctor.System{}, goos, whereOf(cfg), port, found)
}

func whereOf(cfg local.Config) doctor.Where {
	return doctor.Where{DataDir: cfg.DataDir, Socket: transport.SocketPath(cfg.DataDir), Program: cfg.Exe, Version: cfg.Version, Clock: cfg.Clock, Host: doctor.System{}, OpenTo: identity.SharedWith}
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
	}
	f.Node.Wake = m.wakeFacts()
	f.Node.IdleLockOnly = f.OS == "linux" && m.awake.Partial()
	if home, err := os.UserHomeDir(); err == nil && f.OS == "darwin" {
		f.Node.Protected = doctor.LookProtected(ctx, reading.Process, os.DirFS("/"), home)
	}
	if m.net.Joined() {
		f.Node.Addrs = withInterfaces(m.net.Gossip.Addrs())
		asked := m.membersFromLeader(ctx)
		m.addMembers(f.Node, asked)
		f.Node.Peers = m.checkPeers(ctx, asked, q.EveryPeer)
		f.Node.Behind = m.votersBehind(ctx)
		f.Node.Blocked = m.net.Blocked()
		for i := range f.Node.Voters { // a voter that failed the connection test counts as unreachable, even if gossip lists it as alive
			v := &f.Node.Voters[i]
			v.Answers = v.Answers && !slices.ContainsFunc(f.Node.Peers, func(p doctor.Peer) bool { return p.Name == v.Name && (p.Err != nil || p.Disk != "") })
		}
	}
	f.Failed = reading.Process.Failures()
	return &apitype.DoctorView{Node: m.identity.NodeID, Name: m.identity.Name, Findings: append(doctor.Judge(f), m.upgradeFindings(doctor.Restart(f))...)}
}

// nodeFacts collects the facts for the doctor that need no network calls.
func (m backend) nodeFacts() *doctor.Node {
	n := &doctor.Node{Name: m.identity.Name, Member: m.identity.Member(), Limits: task.ParseLimits(m.info().Limits),
		Laptop: m.info().Laptop, Awake: task.ParseAwake(m.awake.State()), Service: m.cfg.Service, Tempo: m.disk.Tempo, JobPath: preflight.JobPath(), First: upgrade.FirstProcess(), Port: int(m.net.Port()), Leader: m.core.Raft.LeaderID() != ""}
	hosts := map[task.NodeID]string{}
	m.core.Ledger.Read(func(s *fsm.State) {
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

// checkPeers describes all other members, and tests the connections to them in parallel. Without everyPeer, a member of a large cluster
// tests only its contacts. fromLeader lists the members if this machine has no ledger.
func (m backend) checkPeers(ctx context.Context, fromLeader []apitype.NodeView, everyPeer bool) []doctor.Peer {
	known := map[task.NodeID]doctor.Peer{}
	members := m.Members()
	m.Read(func(s *fsm.State) {
		for _, member := range members {
			info := cmp.Or(s.Nodes.Get(member.ID), &fsm.Node{}).Info
			known[member.ID] = doctor.Peer{OS: info.OS, Version: info.Version}
		}
	})
	for _, v := range fromLeader {
		known[v.ID] = doctor.Peer{OS: v.OS, Version: v.Version}
	}
	delete(known, m.identity.NodeID)
	out := make([]doctor.Peer, len(known))
	contacts := m.net.Contacts()
	onlyContacts := !everyPeer && m.net.IsLarge()
	var all sync.WaitGroup
	for i, id := range slices.Sorted(maps.Keys(known)) {
		peer := known[id]
		peer.Untested = onlyContacts && !slices.Contains(contacts, id)
		all.Go(func() { out[i] = m.checkPeer(ctx, id, peer) })
	}
	all.Wait()
	return out
}

func (m backend) checkPeer(ctx context.Context, id task.NodeID, peer doctor.Peer) doctor.Peer {
	ctx, cancel := transport.WithTimeout(ctx, m.cfg.Clock, peerTimeout)
	defer cancel()
	peer.Name, peer.Away = m.net.Name(id), m.net.Away(id)
	if m.net.Sleepers.Asleep(id) { // a test could wake it
		peer.Asleep, peer.Err = true, transport.ErrAsleep
	}
	_, peer.TooOld = m.oldVersionOf(id)
	if info, ok := m.net.Book.Peer(id); ok {
		peer.Version = cmp.Or(info.Version, peer.Version)
		for _, text := range info.Addrs {
			if addr, err := netip.ParseAddrPort(text); err == nil {
				peer.Port = int(addr.Port())
			}
		}
	}
	if peer.Err != nil {
		return peer
	}
	isKnownBlocked := m.net.Incoming(id) == apitype.IncomingBlocked
	if peer.Untested {
		peer.Blocked = isKnownBlocked
		return peer
	}
	var warm transport.PingReply // connect first, so that the handshake does not distort the clock comparison
	pingCtx, wasLate := m.watchLateness(ctx)
	warm, peer.Err = transport.Ping(pingCtx, m.net.Caller, id)
	if peer.Err != nil {
		peer.Down = transport.PortClosed(peer.Err)
		peer.Late = wasLate(peer.Err)
		return peer
	}
	if shown, ok := m.core.clocks.askOne(ctx, id); ok {
		peer.Ahead, peer.HasClock = shown.Sub(m.cfg.Clock.Wall()), true
	}
	peer.Disk = warm.Disk
	if m.net.NeedsDetour(id) {
		tried, isLate := m.probe(ctx, id)
		peer.Blocked = !anyAnswered(tried) && (isKnownBlocked || !isLate)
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

// membersFromLeader fetches the list of members from the leader. It returns nil if this machine has its own ledger, or if the request
// fails.
func (m backend) membersFromLeader(ctx context.Context) []apitype.NodeView {
	if m.core.Raft.HasCopy() {
		return nil
	}
	ctx, cancel := transport.WithTimeout(ctx, m.cfg.Clock, peerTimeout)
	defer cancel()
	r, err := m.Forward(ctx, &transport.APIRequest{HTTPMethod: http.MethodGet, Path: apitype.ListNodes.Path, By: "doctor of " + m.identity.Name, Role: string(fsm.RoleViewer)})
	var l apitype.List[apitype.NodeView]
	if err != nil || r.Status != http.StatusOK || json.Unmarshal(r.Body, &l) != nil {
		return nil
	}
	return l.Items
}

// addMembers fills in the doctor's member count and voters from the leader's list of members.
func (m backend) addMembers(n *doctor.Node, asked []apitype.NodeView) {
	if len(asked) == 0 {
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
