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

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/node/machine/doctor"
	"lanjobs/node/machine/doctor/peers"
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
		f.Node.Peers = m.peers.CheckAll(ctx, fromLeader, q)
		f.Node.Blocked = m.net.Blocked()
		f.Node.VPNAdvice = m.vpnAdvice()
		peers.BelieveTests(f.Node)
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

// newPeerTester builds the part that tests the connections to the other members.
func (inst *instance) newPeerTester() *peers.Tester {
	isTooOld := func(id task.NodeID) bool {
		_, tooOld := inst.oldVersionOf(id)
		return tooOld
	}
	return peers.New(peers.Config{Self: inst.identity.NodeID, Net: inst.net, Clock: inst.cfg.Clock, Known: backend{inst}.knownPeers,
		Leader: inst.leader, IsTooOld: isTooOld, Try: inst.core.Try, AskClock: inst.core.clocks.AskOne, CheckDisk: inst.disk.Check})
}

// knownPeers implements peers.Config.Known.
func (m backend) knownPeers() map[task.NodeID]doctor.Peer {
	known := map[task.NodeID]doctor.Peer{}
	members := m.Members()
	m.Read(func(s *fsm.State) {
		for _, member := range members {
			n := cmp.Or(s.Nodes.Get(member.ID), &fsm.Node{})
			known[member.ID] = doctor.Peer{Name: n.Info.Name, OS: n.Info.OS, Version: n.Info.Version, Asleep: n.Asleep(), Stopped: n.Stopped()}
		}
	})
	return known
}

// TryAbsent implements api.Doctor.
func (m backend) TryAbsent(ctx context.Context, asker apitype.Asker) map[task.NodeID]transport.TryResult {
	return m.peers.TryAbsent(ctx, asker)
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

// addMembers fills in the voters that lag or are cut off from the leader's list of members. A machine without a ledger also takes the voters from it.
func (m backend) addMembers(n *doctor.Node, asked []apitype.NodeView) {
	for _, v := range asked {
		if v.BehindEntries > 0 && v.Role == string(view.RoleVoter) {
			n.Behind = append(n.Behind, v.Name)
		}
		if len(v.Connects) > 0 {
			n.Dependency = v.ConnectsText()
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
