package raftnet

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

const (
	// vacancyLimit is how long a voter tries to replace a leader early. By then Raft's own timeouts have started an election.
	vacancyLimit = 2 * time.Second
	// turnLength is how much later each voter asks than the one before it.
	turnLength = 10 * time.Millisecond
	// firstRetry is the first pause between two tests of the port, or two pre-votes. Each pause is half as long again as the one before.
	firstRetry = 5 * time.Millisecond
)

// Standing is what a running Raft knows about its cluster and its log.
type Standing struct {
	Leader              task.NodeID // empty if none is known
	Term                uint64
	LastTerm, LastIndex uint64 // of the newest log entry
	Voters              []task.NodeID
}

// candidate is a voter that wants to lead, with the newest entry of its log.
type candidate struct {
	id          task.NodeID
	term, index uint64
}

// beats reports whether c has the newer log, or the same log and the lower id. All voters agree on this order, so their votes do not split.
func (c candidate) beats(o candidate) bool {
	return cmp.Or(cmp.Compare(c.term, o.term), cmp.Compare(c.index, o.index), cmp.Compare(o.id, c.id)) > 0
}

// vacancy records that this node has found the leader's process gone.
type vacancy struct {
	leader task.NodeID
	best   candidate // the best that has asked for a pre-vote, this node included
}

// succession starts an election as soon as the leader's process has ended, instead of a heartbeat timeout later.
//
// A voter takes the leader for gone if all streams from it have closed and its port refuses connections. It then asks the others for a
// pre-vote, which they grant only if they have lost the leader too. With a majority it stands for election, as if the leader had handed over.
// Only the time of the election changes: Raft grants each vote by term and log, as always.
type succession struct {
	t      *Transport
	closed chan struct{}                   // signals that the last stream from a peer has closed
	asked  chan raft.RequestPreVoteRequest // see noteCandidate

	mu      sync.Mutex
	streams map[task.NodeID]int    // how many streams from each peer are open
	hosts   map[task.NodeID]string // where the latest stream of each peer came from
	vacancy *vacancy               // the latest; nil once that leader has opened a stream again
}

func newSuccession(t *Transport) *succession {
	return &succession{t: t, closed: make(chan struct{}, 1), asked: make(chan raft.RequestPreVoteRequest, 1),
		streams: map[task.NodeID]int{}, hosts: map[task.NodeID]string{}}
}

// ReplaceDeadLeaders makes this node stand for election as soon as a majority finds that the leader's process has ended, or if the
// voters cannot elect a leader because they have missed its demotion. Call it once, before Close.
func (t *Transport) ReplaceDeadLeaders(standing func() Standing) {
	t.wg.Go(func() {
		for {
			select {
			case <-t.succession.closed:
				t.succession.replaceLeader(t.closed, standing)
			case req := <-t.succession.asked:
				t.succession.finishDemotion(t.closed, standing, req)
			case <-t.closed.Done():
				return
			}
		}
	})
}

// Stand makes this node's Raft start an election now. It is for the only voter of a cluster, who need not wait for another leader.
func (t *Transport) Stand() { t.succession.stand(t.closed) }

// watch counts an incoming stream until it is closed. The stream proves that its sender runs.
func (s *succession) watch(peer task.NodeID, conn net.Conn) net.Conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.streams[peer]++
	s.hosts[peer] = transport.Host(conn.RemoteAddr().String())
	if s.vacancy != nil && s.vacancy.leader == peer {
		s.vacancy = nil
	}
	return watchedStream{conn, sync.OnceFunc(func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.streams[peer]--
		if s.streams[peer] == 0 {
			async.Wake(s.closed)
		}
	})}
}

type watchedStream struct {
	net.Conn
	closed func()
}

func (w watchedStream) Close() error {
	w.closed()
	return w.Conn.Close()
}

// silent reports whether no stream from a peer is open, and returns the host that the last one came from.
func (s *succession) silent(peer task.NodeID) (host string, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hosts[peer], s.streams[peer] == 0
}

// replaceLeader starts an election if the leader is gone. It gives up when the leader answers, when Raft knows another or none, or after
// vacancyLimit.
func (s *succession) replaceLeader(ctx context.Context, standing func() Standing) {
	l, was := s.t.layer, standing()
	if was.Leader == "" || was.Leader == l.Self || !slices.Contains(was.Voters, l.Self) {
		return
	}
	ctx, cancel := transport.WithTimeout(ctx, l.Clock, vacancyLimit)
	defer cancel()
	unchanged := func() bool {
		_, silent := s.silent(was.Leader)
		now := standing()
		return silent && now.Leader == was.Leader && now.Term == was.Term
	}
	if !s.portClosed(ctx, was.Leader, unchanged) {
		return
	}
	self := candidate{l.Self, was.LastTerm, was.LastIndex}
	v := &vacancy{leader: was.Leader, best: self}
	s.declare(v)
	vacant := func() bool { return s.isCurrent(v) && unchanged() }
	l.Log.Info("the leader has closed its connections and its port", "leader", was.Leader)

	if s.collectPreVotes(ctx, was, vacant) && vacant() && s.isBest(self) {
		s.stand(ctx)
	}
}

// retry calls try until it returns true, with growing pauses. It returns false if ctx ends or wanted returns false first.
func (s *succession) retry(ctx context.Context, wanted, try func() bool) bool {
	for pause := firstRetry; ctx.Err() == nil && wanted(); pause += pause / 2 {
		if try() {
			return true
		}
		async.Sleep(ctx, s.t.layer.Clock, pause)
	}
	return false
}

// portClosed reports whether the leader's port refuses connections. It dials again after other errors, because a dying process may close
// its streams before its port.
func (s *succession) portClosed(ctx context.Context, leader task.NodeID, wanted func() bool) (closed bool) {
	host, _ := s.silent(leader)
	s.retry(ctx, wanted, func() bool {
		err := s.t.layer.knock(ctx, leader, host)
		closed = transport.PortClosed(err)
		return err == nil || closed
	})
	return closed
}

// collectPreVotes waits for this node's turn, and asks the other voters. It reports whether a majority has granted its pre-vote.
func (s *succession) collectPreVotes(ctx context.Context, was Standing, wanted func() bool) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	self := s.t.layer.Self
	left := slices.DeleteFunc(slices.Sorted(slices.Values(was.Voters)), func(id task.NodeID) bool { return id == was.Leader })
	async.Sleep(ctx, s.t.layer.Clock, time.Duration(slices.Index(left, self))*turnLength)
	others := slices.DeleteFunc(left, func(id task.NodeID) bool { return id == self })
	answers := make(chan bool, len(others))
	for _, id := range others {
		s.t.wg.Go(func() { answers <- s.retry(ctx, wanted, func() bool { return s.requestPreVote(id, was) }) })
	}
	votes := 0
	if slices.Contains(was.Voters, self) {
		votes++
	}
	for range others {
		select {
		case granted := <-answers:
			if granted {
				votes++
			}
		case <-ctx.Done():
			return false
		}
		if votes > len(was.Voters)/2 {
			return true
		}
	}
	return false
}

// requestPreVote sends Raft's own request, which changes nothing at the voter. An older version refuses it until its heartbeat timeout.
func (s *succession) requestPreVote(voter task.NodeID, was Standing) (granted bool) {
	req := &raft.RequestPreVoteRequest{RPCHeader: s.header(), Term: was.Term + 1, LastLogTerm: was.LastTerm, LastLogIndex: was.LastIndex}
	var resp raft.RequestPreVoteResponse
	err := s.t.RequestPreVote(raft.ServerID(voter), raft.ServerAddress(voter), req, &resp)
	if _, refused := errors.AsType[*transport.Refusal](err); refused {
		s.withdraw()
	}
	return err == nil && resp.Granted
}

// withdraw makes way for the other candidates. For some seconds after a restart, members take a node for its own copy and refuse its streams.
func (s *succession) withdraw() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if v := s.vacancy; v != nil && v.best.id == s.t.layer.Self {
		v.best = candidate{}
	}
}

func (s *succession) header() raft.RPCHeader {
	self := []byte(s.t.layer.Self)
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: self, Addr: self}
}

// stand makes this node's Raft start an election now.
func (s *succession) stand(ctx context.Context) {
	select {
	case s.t.consume <- raft.RPC{Command: &raft.TimeoutNowRequest{RPCHeader: s.header()}, RespChan: make(chan raft.RPCResponse, 1)}:
		s.t.rest.end()
	case <-ctx.Done():
	}
}

// declare records a vacancy, unless the leader has opened a stream meanwhile.
func (s *succession) declare(v *vacancy) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.streams[v.leader] == 0 {
		s.vacancy = v
	}
}

// isCurrent reports whether the leader has opened no stream since v was declared, not even one that is closed again.
func (s *succession) isCurrent(v *vacancy) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.vacancy == v
}

func (s *succession) isBest(c candidate) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.vacancy != nil && s.vacancy.best == c
}

// support lets Raft grant a pre-vote to the best candidate while the leader is gone. Raft refuses all candidates but the leader that it
// knows, so the request gets that leader's address. Raft still checks the candidate's id, term and log.
func (s *succession) support(from, leader task.NodeID, req *raft.RequestPreVoteRequest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := candidate{from, req.LastLogTerm, req.LastLogIndex}
	if v := s.vacancy; v != nil && v.leader == leader && !v.best.beats(c) {
		v.best = c
		req.Addr = []byte(v.leader)
	}
}
