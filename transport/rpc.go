package transport

import (
	"context"
	"fmt"
	"net/http"
	"strconv"

	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport/identity"
)

// Method names one kind of call between nodes.
type Method string

// The calls between nodes. They go to the leader unless a comment says otherwise.
const (
	MethodRegister   Method = "register"
	MethodPoll       Method = "poll"
	MethodRenew      Method = "renew"
	MethodReport     Method = "report"
	MethodCheckpoint Method = "checkpoint"
	MethodOutput     Method = "output"
	MethodInputs     Method = "inputs"
	MethodStateGet   Method = "state.get"
	MethodStatePut   Method = "state.put"
	MethodProgress   Method = "progress"
	MethodRange      Method = "range"
	MethodNext       Method = "next"
	MethodSpec       Method = "spec"
	MethodLeave      Method = "leave"    // removes the calling node from the cluster permanently
	MethodSleep      Method = "sleep"    // tells the leader that the caller's machine is going to sleep
	MethodWake       Method = "wake"     // asks any member to send Wake-on-LAN packets
	MethodAPI        Method = "api"      // a client's API request forwarded to the leader
	MethodReadLog    Method = "log.read" // reads an attempt's output from the node that ran it or has a copy
	MethodCopyLog    Method = "log.copy" // sends task output to the node that keeps its backup copy
	MethodWho        Method = "who"      // asks any member which node is the leader
	MethodPing       Method = "ping"     // asks a member for the last index of its Raft log
	MethodJoin       Method = "join"     // forwards a join request to the leader
	MethodPair       Method = "pair"     // forwards a pairing request to the leader
	MethodLogin      Method = "login"    // forwards a login request to the leader

	MethodCheckpointFile Method = "checkpoint.file"
	MethodObstacle       Method = "checkpoint.obstacle"
)

// Caller sends a request to a node, which may be the local one, and decodes the response into reply. An error from that node is a
// *task.Problem. The error matches task.ErrNoLeader if the node is unreachable, or is not the leader although the call needs one.
type Caller interface {
	Call(ctx context.Context, to task.NodeID, method Method, request, reply any) error
}

// Handler serves calls from nodes. from is the authenticated sender, and body is the request in MessagePack. The transport encodes the reply.
type Handler interface {
	ServeCall(ctx context.Context, from task.NodeID, method Method, body []byte) (reply any, err error)
}

// Answer decodes the body of an RPC request, passes it to the method f of s, and returns the method's reply.
func Answer[S, Q, R any](ctx context.Context, s S, from task.NodeID, body []byte, f func(S, context.Context, task.NodeID, *Q) (*R, error)) (any, error) {
	q := new(Q)
	if err := Decode(body, q); err != nil {
		return nil, task.NewProblem(task.ErrInvalid, "cannot decode the request: "+err.Error(), "")
	}
	r, err := f(s, ctx, from, q)
	if err != nil {
		return nil, err
	}
	return r, nil
}

// HandlerFunc adapts an ordinary function to the Handler interface.
type HandlerFunc func(ctx context.Context, from task.NodeID, method Method, body []byte) (any, error)

// ServeCall implements Handler.
func (f HandlerFunc) ServeCall(ctx context.Context, from task.NodeID, method Method, body []byte) (any, error) {
	return f(ctx, from, method, body)
}

// GenerationChecker is an optional interface of a Handler. The server uses it to refuse calls from other generations of the cluster, so that
// nodes from before and after a recovery never work together.
type GenerationChecker interface {
	Generation() uint64
	// OtherGeneration is called when a request shows that one of the two nodes missed a cluster recovery. It must not block.
	OtherGeneration(from task.NodeID, generation uint64)
}

const headerGeneration = "Lanjobs-Generation"

// acrossGenerations reports whether a call is allowed even if one of the two nodes has missed a cluster recovery. A machine that has slept
// through it must first be known as awake, or nobody would dial it.
func acrossGenerations(m Method) bool {
	return m == MethodHistory || m == MethodTwin || m == MethodSleepers
}

// generationOf reads the sender's cluster generation from an HTTP header. A missing header means that the cluster was never
// recovered.
func generationOf(h http.Header) uint64 {
	n, _ := strconv.ParseUint(h.Get(headerGeneration), 10, 64)
	return n
}

// checkGeneration refuses a request if the caller or this node has missed a cluster recovery.
func (s callServer) checkGeneration(w http.ResponseWriter, from task.NodeID, r *http.Request, method Method) error {
	k, ok := s.handler.(GenerationChecker)
	if !ok {
		return nil
	}
	here, theirs := k.Generation(), generationOf(r.Header)
	setGeneration(w.Header(), here)
	wrong := identity.CheckGeneration(theirs, here)
	if wrong == nil {
		return nil
	}
	k.OtherGeneration(from, theirs)
	if acrossGenerations(method) {
		return nil
	}
	return task.NewProblem(task.ErrConflict, fmt.Sprintf("the cluster was recovered or restored, and the two machines no longer share the same state (%v)", wrong), paste.Command("lanjobs help lost-quorum"))
}

// setGeneration writes this node's cluster generation into an HTTP header.
func setGeneration(h http.Header, generation uint64) {
	h.Set(headerGeneration, strconv.FormatUint(generation, 10))
}

// checkResponse rejects a response if its sender or this node has missed a cluster recovery.
func (c *Client) checkResponse(to task.NodeID, method Method, h http.Header) error {
	there := generationOf(h)
	wrong := identity.CheckGeneration(c.Generation, there)
	if c.Generation == 0 || wrong == nil || acrossGenerations(method) {
		return nil
	}
	if c.OtherGeneration != nil {
		c.OtherGeneration(to, there)
	}
	return &Refusal{By: to, To: c.Self, Reason: wrong}
}
