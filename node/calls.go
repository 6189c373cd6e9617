package node

import (
	"context"
	"net/http"

	"lanjobs/fsm"
	"lanjobs/node/api"
	"lanjobs/node/network"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// localCalls answers the calls of other members that are about this machine: API requests, logs, joining.
type localCalls struct{ m *machine }

// ServeCall implements transport.Handler.
func (l *localCalls) ServeCall(ctx context.Context, from task.NodeID, method transport.Method, body []byte) (any, error) {
	switch method {
	case transport.MethodAPI:
		return transport.Answer(ctx, l, from, body, (*localCalls).api)
	case transport.MethodReadLog:
		return transport.Answer(ctx, l.m.logs, from, body, (*logs).read)
	case transport.MethodCopyLog:
		return transport.Answer(ctx, l.m.logs, from, body, (*logs).store)
	case transport.MethodSearchLogs:
		return transport.Answer(ctx, l.m.logs, from, body, (*logs).search)
	case transport.MethodHave, transport.MethodKeep, transport.MethodOriginal:
		return l.m.files.ServeCall(ctx, from, method, body)
	case transport.MethodTwin:
		return transport.Answer(ctx, l.m.copies, from, body, (*copies).answer)
	case transport.MethodProbe:
		return transport.Answer(ctx, l, from, body, (*localCalls).probe)
	case transport.MethodDoctor:
		return transport.Answer(ctx, l, from, body, (*localCalls).doctor)
	case transport.MethodWake:
		return transport.Answer(ctx, l, from, body, (*localCalls).wake)
	case transport.MethodHistory:
		return transport.Answer(ctx, l, from, body, (*localCalls).history)
	case transport.MethodRejoin, transport.MethodPair, transport.MethodLogin, transport.MethodJoin:
		return l.m.admission.ServeCall(ctx, from, method, body)
	}
	return nil, task.NewProblem(task.ErrInvalid, "unknown call "+string(method), "")
}

// api answers MethodAPI.
func (l *localCalls) api(ctx context.Context, _ task.NodeID, q *transport.APIRequest) (*transport.APIReply, error) {
	return l.m.api.ServeForwarded(ctx, q)
}

// doctor answers MethodDoctor.
func (l *localCalls) doctor(ctx context.Context, _ task.NodeID, _ *transport.DoctorRequest) (*transport.DoctorReply, error) {
	return &transport.DoctorReply{View: *peers{l.m}.Doctor(ctx)}, nil
}

// leadersLedger lets the admission change the ledger while this machine leads.
type leadersLedger struct{ *Core }

// Leading implements admission.Ledger.
func (l leadersLedger) Leading() bool { return l.leader.Leading() }

// Read implements admission.Ledger.
func (l leadersLedger) Read(f func(*fsm.State)) { l.Ledger.Read(f) }

// addresses returns where the members are, except one.
func (m *machine) addresses(except task.NodeID) (out []identity.Member) {
	for _, p := range (peers{m}).Members() {
		if p.ID != except && len(p.Addresses) > 0 {
			out = append(out, identity.Member{ID: p.ID, Name: m.net.Name(p.ID), Addrs: p.Addresses})
		}
	}
	return out
}

// wake answers MethodWake.
func (l *localCalls) wake(_ context.Context, _ task.NodeID, q *transport.WakeRequest) (*transport.WakeReply, error) {
	table, err := discovery.SystemInterfaces()
	if err != nil {
		return nil, err
	}
	sent, err := discovery.SendWake(table, q.MACs)
	return &transport.WakeReply{Sent: sent}, err
}

// history answers MethodHistory.
func (l *localCalls) history(_ context.Context, from task.NodeID, _ *transport.HistoryRequest) (*transport.HistoryReply, error) {
	m := l.m
	core, begun := m.built.Load(), false
	r := &transport.HistoryReply{Cluster: m.identity.Cluster, Leader: core.Raft.LeaderID()}
	if m.status.isOut() {
		r.Leader = "" // its Raft has stopped or is stopping
	}
	r.LastTerm, r.LastIndex = core.Raft.Newest()
	r.Cluster.GossipKey, r.Cluster.SearchKey = nil, nil // for members only
	core.Ledger.Read(func(s *fsm.State) {
		n := s.Nodes.Get(from)
		r.Member, r.Gone = n != nil && n.Gone == "", network.RemovedNodes(s)
		if r.Member {
			r.Cluster.GossipKey, r.Cluster.SearchKey = s.Cluster.GossipKey, m.identity.Cluster.SearchKey
		}
		begun = s.Cluster.ID == m.identity.Cluster.ID && max(s.Cluster.Generation, 1) >= identity.GenerationNumber(m.identity.Cluster.Generation)
	})
	if !begun || !core.Raft.HasCopy() { // without a ledger it cannot say who is a member
		return nil, task.NewProblem(task.ErrNoLeader, "this machine has no copy of the cluster's state yet", "")
	}
	return r, nil
}

// services returns what this member answers on the cluster port.
func (m *machine) services() transport.Services {
	clients := http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		if proof := transport.ClientFrom(r.Context()); proof.ID != "" {
			r = r.WithContext(api.WithClient(r.Context(), proof))
		}
		m.api.ServeHTTP(rw, r)
	})
	return transport.Services{Calls: m.core, Files: m.files.Handler, API: clients, Web: m.browsers(), Clock: m.cfg.Clock, Log: m.cfg.Log,
		Join: join.Handler(func(ctx context.Context, q join.Request, _ string) (join.Reply, error) {
			return passOn[join.Reply](ctx, m, transport.MethodJoin, &q)
		}),
		Pair: join.PairHandler(func(ctx context.Context, q join.PairRequest, remote string) (join.PairReply, error) {
			return passOn[join.PairReply](ctx, m, transport.MethodPair, &join.PairRelay{Request: q, Remote: remote})
		}),
		Login: join.LoginHandler(func(ctx context.Context, q join.LoginRequest) (join.LoginReply, error) {
			return passOn[join.LoginReply](ctx, m, transport.MethodLogin, &q)
		})}
}

// passOn forwards a join or login request to the leader, because only the leader admits anybody.
func passOn[R any](ctx context.Context, m *machine, method transport.Method, request any) (reply R, err error) {
	err = m.core.control.Do(ctx, method, request, &reply)
	return reply, err
}
