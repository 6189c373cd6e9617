package node

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/node/api"
	"lanjobs/node/doctor"
	"lanjobs/node/local"
	"lanjobs/task"
	"lanjobs/task/runner/setup"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
)

// How long the checks of a member may take, and how many datagrams measure the loss.
const (
	peerTimeout = 15 * time.Second
	echoes      = 20
)

// CheckHere checks this machine without a node.
func CheckHere(ctx context.Context, cfg local.Config) *task.DoctorView {
	return &task.DoctorView{Name: cfg.Name, Findings: doctor.Judge(doctor.Look(ctx, whereOf(cfg)))}
}

// FixHere applies the doctor's safe repairs to this machine. port is the cluster port.
func FixHere(ctx context.Context, cfg local.Config, goos string, port int, found []task.Finding) []string {
	return doctor.Fix(ctx, doctor.System{}, goos, whereOf(cfg), port, found)
}

func whereOf(cfg local.Config) doctor.Where {
	return doctor.Where{DataDir: cfg.DataDir, Socket: transport.SocketPath(cfg.DataDir), Program: cfg.Exe, Version: cfg.Version, Clock: cfg.Clock, Host: doctor.System{}, OpenTo: identity.SharedWith}
}

// Doctor implements api.Doctor. It checks this machine and its connections to the others.
func (p peers) Doctor(ctx context.Context) *task.DoctorView {
	m := p.m
	f := doctor.Look(ctx, whereOf(m.cfg))
	f.Node = p.nodeFacts()
	if m.net.Joined() {
		asked := p.askedMembers(ctx)
		p.addAsked(f.Node, asked)
		f.Node.Peers = p.lookAtPeers(ctx, asked)
		for i := range f.Node.Voters { // the probe's result is newer than gossip's
			v := &f.Node.Voters[i]
			v.Answers = v.Answers && !slices.ContainsFunc(f.Node.Peers, func(p doctor.Peer) bool { return p.Name == v.Name && (p.Err != nil || p.Disk != "") })
		}
	}
	return &task.DoctorView{Node: m.identity.NodeID, Name: m.identity.Name, Findings: doctor.Judge(f)}
}

// nodeFacts returns what this node knows without asking others.
func (p peers) nodeFacts() *doctor.Node {
	m := p.m
	n := &doctor.Node{Name: m.identity.Name, Member: m.identity.Member(), Voter: !m.settings.Worker, Leads: m.core.Raft.Leads(), Limits: m.info().Limits,
		Laptop: m.info().Laptop, Awake: m.awake.State(), Service: m.cfg.Service, JobPath: setup.JobPath(), First: os.Getpid() == 1, Port: int(m.net.Port()), Leader: m.core.Raft.LeaderID() != ""}
	hosts := map[task.NodeID]string{}
	m.core.Ledger.Read(func(s *fsm.State) {
		for _, node := range s.Nodes.All() {
			if node.Gone == "" {
				n.Members++
				hosts[node.Info.ID] = node.Info.Host
			}
		}
	})
	for _, s := range m.core.Raft.Servers() {
		if s.Suffrage != raft.Voter {
			continue
		}
		id := task.NodeID(s.ID)
		answers := id == m.identity.NodeID || m.net.Joined() && m.net.Away(id) == 0
		n.Seat = n.Seat || id == m.identity.NodeID
		n.Voters = append(n.Voters, doctor.Voter{Name: m.net.Name(id), Host: hosts[id], Answers: answers})
	}
	if m.net.Joined() {
		n.Addrs = withInterfaces(m.net.Gossip.Addrs())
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

// lookAtPeers checks all other members at the same time. asked are members that the leader knows and this machine does not.
func (p peers) lookAtPeers(ctx context.Context, asked []task.NodeView) []doctor.Peer {
	m := p.m
	known := map[task.NodeID]doctor.Peer{}
	m.core.Ledger.Read(func(s *fsm.State) {
		for _, n := range s.Nodes.All() {
			known[n.Info.ID] = doctor.Peer{OS: n.Info.OS, Version: n.Info.Version}
		}
	})
	var ids []task.NodeID
	for _, member := range p.Members() {
		if member.ID != m.identity.NodeID {
			ids = append(ids, member.ID)
		}
	}
	for _, v := range asked {
		if known[v.ID] = (doctor.Peer{OS: v.OS, Version: v.Version}); v.ID != m.identity.NodeID && !slices.Contains(ids, v.ID) {
			ids = append(ids, v.ID)
		}
	}
	out := make([]doctor.Peer, len(ids))
	var all sync.WaitGroup
	for i, id := range ids {
		all.Go(func() {
			out[i] = p.lookAtPeer(ctx, id)
			out[i].OS, out[i].Version = known[id].OS, cmp.Or(out[i].Version, known[id].Version)
		})
	}
	all.Wait()
	return out
}

func (p peers) lookAtPeer(ctx context.Context, id task.NodeID) doctor.Peer {
	m := p.m
	ctx, cancel := transport.WithTimeout(ctx, m.cfg.Clock, peerTimeout)
	defer cancel()
	peer := doctor.Peer{Name: m.net.Name(id), Away: m.net.Away(id)}
	if info, ok := m.net.Book.Peer(id); ok {
		peer.Version = info.Version
	}
	var warm transport.PingReply // connect first, so that the handshake does not distort the clock comparison
	if peer.Err = m.net.Caller.Call(ctx, id, transport.MethodPing, &transport.PingRequest{}, &warm); peer.Err != nil {
		peer.Down = errors.Is(peer.Err, syscall.ECONNREFUSED)
		return peer
	}
	if shown, ok := m.core.clocks.askOne(ctx, id); ok {
		peer.Ahead, peer.HasClock = shown.Sub(m.cfg.Clock.Wall()), true
	}
	peer.Disk = warm.Disk
	var back transport.ProbeReply
	if m.net.Caller.Call(ctx, id, transport.MethodProbe, &transport.ProbeRequest{}, &back) == nil {
		peer.Disk = back.Disk
		peer.Probed, peer.BackSent, peer.BackGot = true, back.Sent, back.Got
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

// probe answers MethodProbe: it calls a member back at every address that this machine knows of it.
func (l *localCalls) probe(ctx context.Context, from task.NodeID, _ *transport.ProbeRequest) (*transport.ProbeReply, error) {
	m, r := l.m, &transport.ProbeReply{}
	disk := make(chan task.DiskTrouble, 1)
	go func() { disk <- m.disk.Check() }()
	if !m.net.Joined() {
		return r, nil
	}
	for _, a := range m.net.Dialer.Probe(ctx, from) {
		p := transport.ProbedAddr{Addr: a.Addr}
		if a.Err != nil {
			p.Err = plainNetError(a.Err)
		}
		r.TCP = append(r.TCP, p)
	}
	r.Sent, r.Got = m.net.Gossip.Echo(ctx, from, echoes)
	r.Disk = <-disk
	return r, nil
}

// plainNetError leaves out the address, which is shown beside the error.
func plainNetError(err error) string {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Err.Error()
	}
	return err.Error()
}

// askedMembers asks the leader for the machines of the cluster, on a machine that keeps no copy of the log. It returns nil on others, and if no
// leader answers.
func (p peers) askedMembers(ctx context.Context) []task.NodeView {
	if !p.m.net.Joined() || p.m.core.Raft.HasCopy() {
		return nil
	}
	ctx, cancel := transport.WithTimeout(ctx, p.m.cfg.Clock, peerTimeout)
	defer cancel()
	r, err := p.Forward(ctx, &transport.APIRequest{HTTPMethod: http.MethodGet, Path: "/v1/nodes", Hops: 1, By: "doctor of " + p.m.identity.Name, Role: string(fsm.RoleViewer)})
	if err != nil || r.Status != http.StatusOK {
		return nil
	}
	var l task.List[task.NodeView]
	if json.Unmarshal(r.Body, &l) != nil {
		return nil
	}
	return l.Items
}

// addAsked adds the members that the leader has named to the facts.
func (p peers) addAsked(n *doctor.Node, asked []task.NodeView) {
	if len(asked) == 0 {
		return
	}
	n.Members, n.Voters = len(asked), nil
	for _, v := range asked {
		if v.Role == string(api.RoleVoter) || v.Role == string(api.RoleLeader) {
			n.Voters = append(n.Voters, doctor.Voter{Name: v.Name, Answers: p.m.net.Away(v.ID) == 0})
		}
	}
}
