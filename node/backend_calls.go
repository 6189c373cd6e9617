package node

import (
	"context"
	"net/http"

	"lanjobs/fsm"
	"lanjobs/node/api"
	"lanjobs/node/members/network"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// ServeCall implements transport.Handler.
func (m backend) ServeCall(ctx context.Context, from task.NodeID, method transport.Method, body []byte) (any, error) {
	if handle := calls[method].instance; handle != nil {
		return handle(ctx, m, from, body)
	}
	return nil, task.NewProblem(task.ErrInvalid, "unknown call "+string(method), "")
}

// answerAPI handles an HTTP request that another member has forwarded.
func (m backend) answerAPI(ctx context.Context, _ task.NodeID, q *transport.APIRequest) (*transport.APIReply, error) {
	return m.api.ServeForwarded(ctx, q)
}

// answerDoctor runs this machine's health checks for another member.
func (m backend) answerDoctor(ctx context.Context, _ task.NodeID, q *transport.DoctorRequest) (*transport.DoctorReply, error) {
	return &transport.DoctorReply{View: *m.Doctor(ctx, q)}, nil
}

// Leading implements admission.Ledger.
func (m backend) Leading() bool { return m.core.leader.Leading() }

// Propose implements admission.Ledger.
func (m backend) Propose(ctx context.Context, cmd fsm.Command) (fsm.Result, error) {
	return m.core.Propose(ctx, cmd)
}

// addresses returns the network addresses of all members except the given one.
func (inst *instance) addresses(except task.NodeID) (out []identity.Member) {
	for _, p := range (backend{inst}).Members() {
		if p.ID != except && len(p.Addresses) > 0 {
			out = append(out, identity.Member{ID: p.ID, Name: inst.net.Name(p.ID), Addrs: p.Addresses})
		}
	}
	return out
}

// answerWake sends Wake-on-LAN packets for another member.
func (m backend) answerWake(_ context.Context, _ task.NodeID, q *transport.WakeRequest) (*transport.WakeReply, error) {
	table, err := discovery.SystemInterfaces()
	if err != nil {
		return nil, err
	}
	sent, err := discovery.SendWake(table, m.net.ListenAddr(), q.MACs)
	return &transport.WakeReply{Sent: sent}, err
}

// answerHistory tells another node this node's cluster generation, leader and last log entry.
func (m backend) answerHistory(ctx context.Context, from task.NodeID, q *transport.HistoryRequest) (*transport.HistoryReply, error) {
	core, begun := m.built.Load(), false
	if core.Split().Rollback().IsConfirmed() { // a recovery of the others must count neither its vote nor its log
		return nil, core.SplitProblem()
	}
	r := &transport.HistoryReply{Cluster: m.identity.Cluster, Leader: core.Raft.LeaderID()}
	if q.Confirm {
		r.Leader = core.Raft.ConfirmedLeaderID(ctx)
	}
	if m.status.Excluded() {
		r.Leader = "" // an excluded node stops Raft, so its view of the leader is stale
	}
	r.LastTerm, r.LastIndex = core.Raft.Newest()
	_, r.Votes = core.Raft.Part(from)
	r.Cluster.GossipKey, r.Cluster.SearchKey = nil, nil // only members may get the cluster's keys
	core.Ledger.Read(func(s *fsm.State) {
		n := s.Nodes.Get(from)
		r.Member, r.Gone = n != nil && n.Gone == "", network.RemovedNodes(s)
		if r.Member {
			r.Cluster.GossipKey, r.Cluster.SearchKey = s.Cluster.GossipKey, m.identity.Cluster.SearchKey
		}
		begun = s.Cluster.ID == m.identity.Cluster.ID && max(s.Cluster.Generation, 1) >= identity.GenerationNumber(m.identity.Cluster.Generation)
	})
	if !begun || !core.Raft.HasCopy() { // a node without a ledger cannot tell who is a member
		return nil, task.NewProblem(task.ErrNoLeader, "this machine has no copy of the cluster's state yet", "")
	}
	return r, nil
}

// services returns the handlers that this member serves on the cluster port.
func (inst *instance) services() transport.Services {
	clients := http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		if proof := transport.ClientFrom(r.Context()); proof.ID != "" {
			r = r.WithContext(api.WithClient(r.Context(), proof))
		}
		inst.api.ServeHTTP(rw, r)
	})
	return transport.Services{Calls: inst.core, Files: inst.files.Handler, API: clients, Web: inst.browsers(), Install: inst.installer, Clock: inst.cfg.Clock, Log: inst.cfg.Log,
		Join: join.Handler(func(ctx context.Context, q join.Request, _ string) (join.Reply, error) {
			return callLeader[join.Reply](ctx, inst, transport.MethodJoin, &q)
		}),
		Pair: join.PairHandler(func(ctx context.Context, q join.PairRequest, remote string) (join.PairReply, error) {
			return callLeader[join.PairReply](ctx, inst, transport.MethodPair, &join.PairRelay{Request: q, Remote: remote})
		}),
		Login: join.LoginHandler(func(ctx context.Context, q join.LoginRequest) (join.LoginReply, error) {
			return callLeader[join.LoginReply](ctx, inst, transport.MethodLogin, &q)
		})}
}

// callLeader forwards a join or login request to the leader, because only the leader admits anybody.
func callLeader[R any](ctx context.Context, inst *instance, method transport.Method, request any) (reply R, err error) {
	err = inst.core.control.Do(ctx, method, request, &reply)
	return reply, err
}
