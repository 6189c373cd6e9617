package raftnet

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/task"
	"lanjobs/task/folders/datadir"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// Timeout is how long a request to a silent peer may make no progress (stream.go).
const Timeout = 5 * time.Second

// maxPool is how many unused streams to each peer stay open.
const maxPool = 3

// maxAppendBytes limits the size of one AppendEntries request. Raft limits only the number of entries. A follower stores nothing of
// a request that breaks off, and 512 large entries need a quarter of an hour on slow Wi-Fi.
const maxAppendBytes = 1 << 20

// Transport implements raft.Transport, and adds these safety checks to hashicorp/raft:
//
//   - Heartbeats have no fast path (hashicorp/raft#695). A heartbeat handled outside the main loop can raise the term of a leader that
//     has just woken up. That leader would then log its next entry as if the new leader had written it.
//   - The sender's id and address in a request must both match the authenticated peer, because Raft records votes by address.
//   - A node with an empty log does not vote, because it may have lost a log in which a lease was granted.
//   - Only the known leader may transfer leadership. Raft itself accepts TimeoutNow from any node.
//   - While no leader is known, vote requests are decided by term and log alone, as in the Raft paper (4.1). Raft itself refuses a
//     candidate whose promotion to voter has not reached this node yet, which can block every election.
//
// Each peer's requests are received by a separate raft.NetworkTransport, so that the authenticated sender of every request is known.
type Transport struct {
	*raft.NetworkTransport // sends this node's outgoing Raft requests

	snapshots *raft.NetworkTransport // sends this node's snapshots

	layer   *Layer
	consume chan raft.RPC
	closed  context.Context // ends when Close is called
	cancel  context.CancelFunc
	wg      sync.WaitGroup // counts the goroutines that forward requests to Raft, one per peer
	guard   atomic.Pointer[guards]
	voting  atomic.Bool // set once this node's Raft log is known not to be empty
	mute    atomic.Pointer[func() bool]
	witness atomic.Pointer[Witness]
	log     atomic.Pointer[safeLog]                                      // set by WatchLog
	leads   atomic.Pointer[func(follower task.NodeID, term uint64) bool] // see WatchFollowers

	appending  async.Turn  // keeps other leaders from changing the log while it is compared, or replaced by a snapshot
	installing atomic.Bool // a snapshot is replacing the log, whose outdated entries are not discarded yet
	succession *succession
	lags       lags
	rest       *rest
	resumedAt  atomic.Int64 // when the log was last written, or Resume was called, by Clock.Awake

	mu      sync.Mutex
	inboxes map[task.NodeID]*transport.ConnQueue
	peers   map[task.NodeID]*peer
	all     []*raft.NetworkTransport // the sending transports, and the receiving transport of each peer
}

var (
	_ raft.Transport   = (*Transport)(nil)
	_ raft.WithPreVote = (*Transport)(nil)
	_ raft.WithClose   = (*Transport)(nil)
)

// NewTransport starts a Raft transport. A layer supports only one transport at a time. The transport refuses vote requests and leadership
// transfers until Guard is called.
func NewTransport(l *Layer) *Transport {
	t := &Transport{layer: l, consume: make(chan raft.RPC), inboxes: map[task.NodeID]*transport.ConnQueue{}, peers: map[task.NodeID]*peer{}}
	t.closed, t.cancel = context.WithCancel(context.Background())
	t.succession = newSuccession(t)
	t.rest = newRest()
	t.resume()
	t.NetworkTransport = t.listen(&streamLayer{ConnQueue: transport.NewConnQueue(t.closed, nodeAddr(l.Self)), t: t})
	t.snapshots = t.listen(&streamLayer{ConnQueue: transport.NewConnQueue(t.closed, nodeAddr(l.Self)), t: t, snapshots: true})
	if l.SpoolDir != "" {
		_ = datadir.Spool.Remove(l.SpoolDir) // a crash may have left a part of a snapshot; if this fails, the next start tries again
	}
	l.running.Store(t)
	return t
}

// listen returns a transport of the library without deadlines, because each stream watches its own progress.
func (t *Transport) listen(streams *streamLayer) *raft.NetworkTransport {
	n := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: streams, MaxPool: maxPool, Logger: Logger(t.layer.Log),
	})
	t.all = append(t.all, n)
	return n
}

// Guard sets the callbacks that validate incoming Raft requests. They report who the leader is, whether this node has any log
// entries or snapshot, whether a node is a voter, and the newest log entry. Only a candidate without a vote causes a call of newest.
func (t *Transport) Guard(leader func() task.NodeID, hasLog func() bool, votes func(task.NodeID) bool, newest func() (term, index uint64)) {
	t.guard.Store(&guards{leader: leader, hasLog: hasLog, votes: votes, newest: newest})
}

// errMute is returned to Raft instead of sending a request while this node's disk hangs.
var errMute = errors.New("this node cannot write its log, so another node must lead")

// Mute sets a condition under which this node sends no heartbeats, entries or vote requests. Otherwise a leader with a hanging disk would
// keep sending heartbeats, and no election would start.
func (t *Transport) Mute(when func() bool) { t.mute.Store(&when) }

func (t *Transport) muted() error {
	if when := t.mute.Load(); when != nil && (*when)() {
		return errMute
	}
	if t.installing.Load() {
		return errInstalling
	}
	return t.refusal()
}

// inbox returns the listener for the incoming Raft streams of one peer. After Close it returns a closed listener.
func (t *Transport) inbox(peer task.NodeID) *transport.ConnQueue {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.inboxes[peer] == nil {
		t.inboxes[peer] = transport.NewConnQueue(t.closed, nodeAddr(t.layer.Self))
		if t.closed.Err() == nil {
			requests := t.listen(&streamLayer{ConnQueue: t.inboxes[peer], t: t}).Consumer()
			t.wg.Go(func() { t.forward(peer, requests) })
		}
	}
	return t.inboxes[peer]
}

// forward passes the requests of one peer on to Raft.
func (t *Transport) forward(from task.NodeID, requests <-chan raft.RPC) {
	for {
		select {
		case rpc := <-requests:
			if err := t.check(from, rpc.Command); err != nil {
				refuse(rpc, err)
				continue
			}
			switch req := rpc.Command.(type) {
			case *raft.InstallSnapshotRequest:
				go t.receiveSnapshot(rpc, req) // Close does not wait for it, because the disk may hang
			case *raft.AppendEntriesRequest:
				if !t.testify(rpc, req) {
					t.receiveEntries(from, rpc, req)
				}
			case *raft.TimeoutNowRequest:
				t.deliver(rpc)
				t.rest.end()
			default:
				t.deliver(rpc)
			}
		case <-t.closed.Done():
			return
		}
	}
}

// deliver passes a request to Raft, unless the transport is closed first.
func (t *Transport) deliver(rpc raft.RPC) {
	select {
	case t.consume <- rpc:
	case <-t.closed.Done():
	}
}

// ask passes a request to Raft, and returns its answer.
func (t *Transport) ask(rpc raft.RPC) raft.RPCResponse {
	answers := make(chan raft.RPCResponse, 1)
	rpc.RespChan = answers
	t.deliver(rpc)
	select {
	case answer := <-answers:
		return answer
	case <-t.closed.Done():
		return raft.RPCResponse{Error: raft.ErrTransportShutdown}
	}
}

// peer returns what this node knows about the receiver of its requests.
func (t *Transport) peer(id task.NodeID) *peer {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.peers[id] == nil {
		t.peers[id] = &peer{}
	}
	return t.peers[id]
}

// refuse responds to a request with an error without passing it to Raft. It discards an attached snapshot, so that the next request on the
// stream can be read.
func refuse(rpc raft.RPC, err error) {
	if rpc.Reader != nil {
		_, _ = io.Copy(io.Discard, rpc.Reader)
	}
	rpc.Respond(nil, err)
}

// Close closes all streams of this transport and waits for its goroutines. Call it before raft.Shutdown, which would otherwise wait for
// pending requests to time out.
func (t *Transport) Close() error {
	defer t.resume() // Raft's shutdown would wait for a request that is held back
	t.mu.Lock()
	if t.closed.Err() != nil {
		t.mu.Unlock()
		return nil
	}
	t.cancel()
	t.layer.running.Store(nil)
	for _, n := range t.all {
		n.CloseStreams()
		_ = n.Close()
	}
	t.mu.Unlock()
	t.layer.conns.CloseAll()
	t.wg.Wait()
	return nil
}

// Consumer returns the channel from which Raft reads incoming requests.
func (t *Transport) Consumer() <-chan raft.RPC { return t.consume }

// SetHeartbeatHandler does nothing, so that Raft handles heartbeats in its main loop (hashicorp/raft#695). Heartbeats can then wait behind
// disk writes, so LeaderLeaseTimeout must exceed twice the slowest fsync.
func (t *Transport) SetHeartbeatHandler(func(raft.RPC)) {}

// AppendEntries sends as many log entries as fit into one request. Raft sends the rest in later requests.
func (t *Transport) AppendEntries(id raft.ServerID, target raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if req.PrevLogEntry == 0 && len(req.Entries) == 0 {
		return t.heartbeat(id, target, req, resp)
	}
	if err := t.muted(); err != nil {
		return err
	}
	t.lags.offered(id, req, t.layer.Clock.Awake())
	trimEntries(req)
	if err := t.awaitGate(task.NodeID(id), req.Term); err != nil {
		return err
	}
	if err := t.compare(id, target, req.RPCHeader, req.Term); err != nil {
		return err
	}
	t.addFingerprint(req)
	if err := t.NetworkTransport.AppendEntries(id, target, req, resp); err != nil {
		t.compareAgain(id)
		return err
	}
	if err := t.checkObjection(resp); err != nil {
		return err
	}
	t.lags.answered(id, req, resp)
	return nil
}

// AppendEntriesPipeline opens a pipeline that sends log entries to a follower, with up to two requests in flight.
func (t *Transport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	inner, err := t.NetworkTransport.AppendEntriesPipeline(id, target)
	if err != nil {
		return nil, err
	}
	p := newPipeline(inner, t, id)
	t.peer(task.NodeID(id)).setIdle(&p.idle)
	return p, nil
}

// trimEntries drops entries from the end of a request until it fits the size limit, but always keeps one. Raft reads the modified request to
// learn which entries were sent.
func trimEntries(req *raft.AppendEntriesRequest) {
	bytes := 0
	for i, entry := range req.Entries {
		bytes += len(entry.Data) + len(entry.Extensions)
		if bytes > maxAppendBytes && i > 0 {
			req.Entries = req.Entries[:i]
			return
		}
	}
}

// RequestVote implements raft.Transport.
func (t *Transport) RequestVote(id raft.ServerID, target raft.ServerAddress, req *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	if err := t.muted(); err != nil {
		return err
	}
	return t.NetworkTransport.RequestVote(id, target, req, resp)
}

// RequestPreVote implements raft.WithPreVote.
func (t *Transport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, req *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if err := t.muted(); err != nil {
		return err
	}
	return t.NetworkTransport.RequestPreVote(id, target, req, resp)
}

// streamLayer implements raft.StreamLayer. It uses node ids as addresses, so that Raft never stores an IP address, which may change.
type streamLayer struct {
	*transport.ConnQueue
	t         *Transport
	snapshots bool // the streams that it opens carry one snapshot each
}

func (s *streamLayer) Dial(id raft.ServerAddress, _ time.Duration) (net.Conn, error) {
	ctx, cancel := transport.WithTimeout(s.t.closed, s.t.layer.Clock, Timeout)
	defer cancel()
	conn, err := s.t.layer.dial(ctx, task.NodeID(id))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errDial, err)
	}
	p := s.t.peer(task.NodeID(id))
	opened := s.t.newStream(conn, p, s.snapshots)
	if s.snapshots {
		p.beginSnapshot(opened)
	}
	return opened, nil
}

// errDial marks a request that failed before it had a stream.
var errDial = errors.New("no stream")

// nodeAddr is a node id that implements net.Addr.
type nodeAddr task.NodeID

func (nodeAddr) Network() string  { return "lanjobs" }
func (a nodeAddr) String() string { return string(a) }
