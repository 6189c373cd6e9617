package node

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"
	"uuid"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/node/api"
	"lanjobs/node/api/view"
	"lanjobs/node/machine/upgrade"
	"lanjobs/node/members/joining"
	"lanjobs/node/monitor/observe"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// backend gives the API and other members access to this machine. It is a separate type, so that the type instance has only the
// methods that start and stop a node.
type backend struct{ *instance }

func (inst *instance) newAPI(audit *observe.Audit) (*api.API, error) {
	var pairing api.Pairing // stays nil if this node has no cluster that others could join
	var installer api.Installer
	if inst.net.Joined() {
		pairing, installer = inst.admission.Desk, inst.installer
	}
	var process api.Process // stays nil inside `lanjobs run`, whose node cannot be stopped through the API
	if !inst.cfg.Embedded {
		process = backend{inst}
	}
	return api.New(api.Config{Self: inst.identity.NodeID, Name: inst.identity.Name, Cluster: inst.identity.Cluster.Name, Version: inst.cfg.Version, Clock: inst.core.clocks.Common(), Log: inst.cfg.Log,
		Ledger: backend{inst}, Leader: inst.core.Leader(), Peers: backend{inst}, Machine: backend{inst}, Process: process, Doctor: backend{inst}, Pairing: pairing, Audit: audit, Notices: inst.notices, Outage: backend{inst}, Metrics: inst.metrics, History: inst.history,
		Files: inst.files, NeedLeader: inst.core.NeedLeader, WakeFully: inst.core.WakeFully, Installer: installer, NewID: func() task.RequestID { return task.RequestID(uuid.NewV4().String()) }})
}

// actingAs returns this node's API for a caller with the rights of an admin. The audit log shows the caller under the given name.
func (inst *instance) actingAs(name string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		inst.api.ServeHTTP(w, r.WithContext(api.WithBy(r.Context(), name)))
	})
}

// Forward implements api.Peers. It sends a client's request to the leader.
func (m backend) Forward(ctx context.Context, r *transport.APIRequest) (*transport.APIReply, error) {
	return m.core.control.Forward(ctx, r)
}

// Call implements api.Peers.
func (m backend) Call(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error {
	if method == transport.MethodReadLogs && to == m.identity.NodeID { // encoding and decoding the output would cost more than reading it
		logs, err := m.logs.ReadMany(ctx, to, request.(*transport.LogsRequest))
		if err == nil {
			*reply.(*transport.LogsReply) = *logs
		}
		return err
	}
	return m.net.Caller.Call(ctx, to, method, request, reply)
}

// Members implements api.Peers. It combines Raft's configuration, the ledger and the address book.
func (m backend) Members() (out []view.Member) {
	roles := map[task.NodeID]view.Role{}
	m.Read(func(s *fsm.State) {
		for _, n := range s.Nodes.Members() {
			roles[n.Info.ID] = view.RoleWorker
		}
	})
	leader, behind := m.core.Raft.LeaderID(), m.core.entriesBehind()
	for _, s := range m.core.Raft.Servers() {
		switch id := task.NodeID(s.ID); {
		case id == leader:
			roles[id] = view.RoleLeader
		case s.Suffrage == raft.Voter:
			roles[id] = view.RoleVoter
		default:
			roles[id] = view.RoleStandby
		}
	}
	for _, id := range slices.Sorted(maps.Keys(roles)) {
		e := view.Member{ID: id, Name: m.net.Name(id), Role: roles[id], Behind: behind[id], Incoming: m.net.Incoming(id), CutOffFrom: m.net.CutOffFrom(id), VPN: m.net.VPN(id)}
		switch {
		case !m.net.Joined():
		case id == m.identity.NodeID:
			e.Addresses = m.net.Gossip.Addrs()
			e.VPNAdvice = m.vpnAdvice()
			e.MayWorkAlone = leader == "" && m.mayWorkAlone()
		default:
			e.Addresses, e.Refusal = m.net.Book.Lookup(id), m.net.Refusal(id)
			e.BehindCut = m.net.IsBehindCut(id)
			e.Away = max(m.net.Away(id), m.outage.Away(id))
			if m.core.Gone(id) { // a removed machine may still appear in gossip
				e.Away = max(e.Away, time.Millisecond)
			}
		}
		out = append(out, e)
	}
	return out
}

// Init implements api.Machine. It writes the new cluster's identity. The node then restarts and keeps its jobs.
func (m backend) Init(_ context.Context, b apitype.InitBody, _ string) (*apitype.InitView, error) {
	cfg := m.cfg
	cfg.Listen = cmp.Or(b.Listen, cfg.Listen)
	view, err := joining.Found(cfg, m.store, m.identity, b.Cluster)
	if err != nil {
		return nil, err
	}
	m.life.end(responseDelay, outcome{restart: true})
	return view, nil
}

// Read implements view.Ledger.
func (m backend) Read(f func(*fsm.State)) { m.core.Ledger.Read(f) }

// authority returns the certificate and key of the cluster's authority, or nil while this member has no ledger.
func (m backend) authority() (text []byte) {
	if core := m.built.Load(); core != nil {
		core.Ledger.Read(func(s *fsm.State) { text = s.Cluster.CAKey })
	}
	return text
}

// Standing implements view.Ledger.
func (m backend) Standing() view.Standing {
	c, out := m.core, m.status.Excluded()
	if cause := c.Ledger.Broken(); cause != nil {
		return view.Standing{Out: true, Broken: &view.Broken{Problem: m.brokenProblem(cause), Alert: *c.BrokenAlert()}}
	}
	// A removed machine is no longer in Raft's configuration, but users can still read its last copy of the ledger.
	_, applied, _ := c.Raft.Progress()
	known := c.Raft.HasCopy() || out && applied > 0
	leader := c.Raft.LeaderID()
	if !known && !out { // Raft does not tell a machine without a ledger who leads
		leader = m.leader()
	}
	return view.Standing{Leads: c.leader.Leading(), Leader: leader, Former: c.Raft.FormerLeader(), Silence: c.Raft.Leaderless(), Fresh: !c.Raft.KnewLeader(), Copy: known, Out: out,
		Waits: m.checkLeader(leader) != nil, Starting: m.isStarting(), Split: c.splits.alert.Load(),
		ExistsTwice: c.awaitsChoice() || m.generations.HasStopped()}
}

// Process implements api.Process. It includes the flags needed to restart this node with the same settings.
func (m backend) Process() apitype.ProcessView {
	cfg := m.cfg
	v := apitype.ProcessView{PID: os.Getpid(), Exe: cfg.Exe, Version: cfg.Version, DataDir: cfg.DataDir, Service: cfg.Service, Wakes: m.wakes(), Flags: []string{}}
	v.Origin = m.clones.Origin()
	v.FirstProcess = upgrade.FirstProcess()
	v.KeptTasks = m.core.Worker().KeptTasks()
	if abs, err := filepath.Abs(cfg.DataDir); err == nil {
		v.DataDir = abs
	}
	for _, kv := range cfg.Labels {
		v.Flags = append(v.Flags, "--label", kv.Name+"="+kv.Value)
	}
	v.Flags = append(v.Flags, m.settings.Flags...)
	return v
}
