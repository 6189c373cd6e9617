package node

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/node/api"
	"lanjobs/node/joining"
	"lanjobs/node/notify"
	"lanjobs/node/observe"
	"lanjobs/task"
	"lanjobs/transport"
)

// peers gives the API access to this machine and the other members.
type peers struct{ m *machine }

var (
	_ api.Peers   = peers{}
	_ api.Ledger  = peers{}
	_ api.Machine = peers{}
	_ api.Process = peers{}
	_ api.Doctor  = peers{}
)

func (m *machine) newAPI(audit *observe.Audit) (*api.API, error) {
	var pairing api.Pairing // nil where there is no cluster to join
	if m.net.Joined() {
		pairing = m.admission.Desk
	}
	var process api.Process // nil inside `lanjobs run`, which ends by itself
	if !m.cfg.Embedded {
		process = peers{m}
	}
	return api.New(api.Config{Self: m.identity.NodeID, Name: m.identity.Name, Cluster: m.identity.Cluster.Name, Version: m.cfg.Version, Clock: commonClock{m.cfg.Clock, m.core.clocks}, Log: m.cfg.Log,
		Ledger: peers{m}, Leader: m.core.leader, Peers: peers{m}, Machine: peers{m}, Process: process, Doctor: peers{m}, Pairing: pairing, Audit: audit, Notices: m.notices, Metrics: m.metrics, History: m.history,
		Files: m.files, NewID: func() task.RequestID { return task.RequestID(uuid.NewString()) }})
}

// notifier returns the sender of alert messages. It uses this node's API like a client.
func (m *machine) notifier() *notify.Sender {
	own := func(w http.ResponseWriter, r *http.Request) {
		m.api.ServeHTTP(w, r.WithContext(api.WithBy(r.Context(), "alerts")))
	}
	return notify.New(notify.Config{API: transport.HandlerConn{Handler: http.HandlerFunc(own)}, Clock: m.cfg.Clock, Zone: time.Local})
}

// Forward implements api.Peers: the leader answers a client's request.
func (p peers) Forward(ctx context.Context, r *transport.APIRequest) (*transport.APIReply, error) {
	return p.m.core.control.Forward(ctx, r)
}

// Call implements api.Peers.
func (p peers) Call(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error {
	return p.m.net.Caller.Call(ctx, to, method, request, reply)
}

// Members implements api.Peers. It knows machines from Raft's configuration, the ledger and the address book.
func (p peers) Members() []api.Member {
	m := p.m
	leader := m.core.Raft.LeaderID()
	byID := map[task.NodeID]*api.Member{}
	var order []task.NodeID
	add := func(id task.NodeID, role api.Role) {
		if byID[id] == nil {
			byID[id] = &api.Member{ID: id, Role: role}
			order = append(order, id)
		}
	}
	for _, s := range m.core.Raft.Servers() {
		role := api.RoleStandby
		if s.Suffrage == raft.Voter {
			role = api.RoleVoter
		}
		if task.NodeID(s.ID) == leader {
			role = api.RoleLeader
		}
		add(task.NodeID(s.ID), role)
	}
	m.core.Ledger.Read(func(s *fsm.State) {
		for _, n := range s.Nodes.All() {
			if n.Gone == "" {
				add(n.Info.ID, api.RoleWorker)
			}
		}
	})
	slices.Sort(order)
	out := make([]api.Member, 0, len(order))
	for _, id := range order {
		e := byID[id]
		if m.net.Joined() {
			if id == m.identity.NodeID {
				e.Addresses = m.net.Gossip.Addrs()
			} else {
				e.Addresses = m.net.Book.Lookup(id)
				e.Away = max(m.net.Away(id), m.outage.Away(id))
				if m.core.Gone(id) { // a removed machine may still appear in gossip
					e.Away = max(e.Away, time.Millisecond)
				}
				e.Refusal = m.net.Refusal(id)
			}
		}
		out = append(out, *e)
	}
	return out
}

// Init implements api.Peers. It writes the new cluster's identity. The node then restarts and keeps its jobs.
func (p peers) Init(_ context.Context, b transport.InitBody, _ string) (*transport.InitView, error) {
	m := p.m
	cfg := m.cfg
	if b.Listen != "" {
		cfg.Listen = b.Listen
	}
	view, err := joining.Found(cfg, m.store, m.identity, b.Cluster)
	if err != nil {
		return nil, err
	}
	m.life.end(answerFirst, outcome{restart: true})
	return view, nil
}

// Read implements api.Ledger.
func (p peers) Read(f func(*fsm.State)) { p.m.core.Ledger.Read(f) }

// Standing implements api.Ledger.
func (p peers) Standing() api.Standing {
	c, out := p.m.core, p.m.status.isOut()
	// A removed machine is no longer in Raft's configuration, but still shows its last state.
	_, applied, _ := c.Raft.Progress()
	known := c.Raft.HasCopy() || out && applied > 0
	return api.Standing{Leads: c.leader.Leading(), Leader: c.Raft.LeaderID(), Silence: c.Raft.Leaderless(), Fresh: !c.Raft.KnewLeader(), Copy: known, Out: out}
}

// Process implements api.Process. It includes the flags needed to restart this node with the same settings.
func (p peers) Process() transport.ProcessView {
	cfg := p.m.cfg
	v := transport.ProcessView{PID: os.Getpid(), Exe: cfg.Exe, Version: cfg.Version, DataDir: cfg.DataDir, Service: cfg.Service, Flags: []string{}}
	if abs, err := filepath.Abs(cfg.DataDir); err == nil {
		v.DataDir = abs
	}
	for _, kv := range cfg.Labels {
		v.Flags = append(v.Flags, "--label", kv.Name+"="+kv.Value)
	}
	v.Flags = append(v.Flags, cfg.Flags()...)
	return v
}

// Stop implements api.Process.
func (p peers) Stop(staysOff bool) {
	p.m.life.end(answerFirst, outcome{giveBack: true, staysOff: staysOff})
}
