package raftnet

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/task"
)

// Timeout bounds one read or write of Raft; a snapshot gets more by its size.
const Timeout = 5 * time.Second

// maxAppendBytes bounds the entries of one AppendEntries request. Raft counts entries only (512), which for large ones is
// more than Wi-Fi carries within Timeout: the follower would never catch up.
const maxAppendBytes = 1 << 20

// Transport is raft.Transport over a Layer with the guards that hashicorp/raft 1.8 needs:
//
//   - No fast path for heartbeats (#695). Handled beside the main loop, a heartbeat can raise the term under a leader that has
//     just woken, and the next request is logged as if the new leader had written it.
//   - Each request names the node whose stream it came on, as id and as address: votes are remembered by address.
//   - A node whose log is empty votes for nobody: it may have lost a log in which a lease was granted.
//   - Only the known leader may ask for a transfer of leadership; Raft takes TimeoutNow from anybody.
//   - A node may ask for votes that is no voter in this node's configuration: it became one by an entry that this node has not got yet.
//     Raft refuses it, and if this vote is needed nobody can ever be elected. So while no leader is known, the request is judged by term
//     and log alone, as in the Raft paper (4.1).
//
// To know whose stream a request came on, each peer has a raft.NetworkTransport of its own for what it sends.
type Transport struct {
	*raft.NetworkTransport // for what this node sends

	layer   *Layer
	consume chan raft.RPC
	done    chan struct{}
	wg      sync.WaitGroup // one forwarder per inbox
	guard   atomic.Pointer[guards]
	voting  atomic.Bool // the log was seen not to be empty
	mute    atomic.Pointer[func() bool]

	mu     sync.Mutex
	in     map[task.NodeID]*inbox
	closed bool
}

// inbox takes the requests of one peer.
type inbox struct {
	stream *streamLayer
	trans  *raft.NetworkTransport
}

var (
	_ raft.Transport   = (*Transport)(nil)
	_ raft.WithPreVote = (*Transport)(nil)
	_ raft.WithClose   = (*Transport)(nil)
)

// NewTransport starts a transport on the layer; one at a time. Until Guard is called it refuses vote requests and leadership transfers.
func NewTransport(l *Layer) *Transport {
	t := &Transport{
		layer: l, consume: make(chan raft.RPC), done: make(chan struct{}), in: map[task.NodeID]*inbox{},
	}
	t.NetworkTransport = newNetworkTransport(newStreamLayer(l))
	l.attach(t.accept)
	return t
}

func newNetworkTransport(s *streamLayer) *raft.NetworkTransport {
	return raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: s, MaxPool: 3, Timeout: Timeout, Logger: Logger(s.layer.Log),
	})
}

// Guard sets the callbacks used to validate incoming Raft requests: the current leader, whether this node has any log entries or
// snapshot, and which nodes are voters.
func (t *Transport) Guard(leader func() task.NodeID, hasLog func() bool, votes func(task.NodeID) bool) {
	t.guard.Store(&guards{leader: leader, hasLog: hasLog, votes: votes})
}

// errMute is Raft's error while it must not send.
var errMute = errors.New("this node cannot write its log, so another node must lead")

// Mute blocks this node's leader and candidate messages while the function when returns true. Otherwise a leader with a hanging disk would
// keep sending heartbeats, and no election would start.
func (t *Transport) Mute(when func() bool) { t.mute.Store(&when) }

func (t *Transport) muted() error {
	if when := t.mute.Load(); when != nil && (*when)() {
		return errMute
	}
	return nil
}

// accept hands a stream to the inbox of its peer.
func (t *Transport) accept(c *peerConn) bool {
	t.mu.Lock()
	if t.closed {
		t.mu.Unlock()
		return false
	}
	box := t.in[c.peer]
	if box == nil {
		stream := newStreamLayer(t.layer)
		box = &inbox{stream: stream, trans: newNetworkTransport(stream)}
		t.in[c.peer] = box
		t.wg.Go(func() { t.forward(c.peer, box) })
	}
	t.mu.Unlock()
	return box.stream.offer(c)
}

// forward passes the requests of one peer on to Raft.
func (t *Transport) forward(from task.NodeID, box *inbox) {
	for {
		select {
		case rpc := <-box.trans.Consumer():
			if err := t.check(from, rpc.Command); err != nil {
				refuse(rpc, err)
				continue
			}
			select {
			case t.consume <- rpc:
			case <-t.done:
				return
			}
		case <-t.done:
			return
		}
	}
}

// refuse answers a request without asking Raft. A snapshot that comes with it is read to its end, or the next request on the
// stream would be taken for part of it.
func refuse(rpc raft.RPC, err error) {
	if rpc.Reader != nil {
		_, _ = io.Copy(io.Discard, rpc.Reader)
	}
	rpc.Respond(nil, err)
}

// Close ends all streams of this transport and waits for its goroutines. Call it before raft.Shutdown too: requests under way
// then fail at once instead of holding the shutdown up until their time-out.
func (t *Transport) Close() error {
	t.mu.Lock()
	if t.closed {
		t.mu.Unlock()
		return nil
	}
	t.closed = true
	t.layer.detach()
	boxes := make([]*raft.NetworkTransport, 0, len(t.in)+1)
	for _, box := range t.in {
		boxes = append(boxes, box.trans)
	}
	t.mu.Unlock()
	close(t.done)
	for _, trans := range append(boxes, t.NetworkTransport) {
		trans.CloseStreams()
		_ = trans.Close()
	}
	t.layer.dropIf(func(*peerConn) bool { return true })
	t.wg.Wait()
	return nil
}

// Consumer returns the requests of peers to Raft.
func (t *Transport) Consumer() <-chan raft.RPC { return t.consume }

// SetHeartbeatHandler does nothing, so that heartbeats wait their turn in the main loop (#695). The price: LeaderLeaseTimeout must exceed
// twice the worst fsync (see consensus.RaftConfig).
func (t *Transport) SetHeartbeatHandler(func(raft.RPC)) {}

// AppendEntries sends entries, as many as maxAppendBytes allows; Raft goes on after the last one that was sent.
func (t *Transport) AppendEntries(id raft.ServerID, target raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if err := t.muted(); err != nil {
		return err
	}
	trimEntries(req)
	return t.NetworkTransport.AppendEntries(id, target, req, resp)
}

// AppendEntriesPipeline is like AppendEntries with two requests in flight.
func (t *Transport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	p, err := t.NetworkTransport.AppendEntriesPipeline(id, target)
	if err != nil {
		return nil, err
	}
	return newPipeline(p, t.muted), nil
}

// trimEntries shortens a request to maxAppendBytes, but keeps one entry. Raft reads from the request itself how far it got.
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

// RequestVote asks for a vote.
func (t *Transport) RequestVote(id raft.ServerID, target raft.ServerAddress, req *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	if err := t.muted(); err != nil {
		return err
	}
	return t.NetworkTransport.RequestVote(id, target, req, resp)
}

// RequestPreVote asks whether a vote would be granted.
func (t *Transport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, req *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if err := t.muted(); err != nil {
		return err
	}
	return t.NetworkTransport.RequestPreVote(id, target, req, resp)
}
