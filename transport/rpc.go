package transport

import (
	"context"
	"fmt"
	"net/http"
	"strconv"

	"lanjobs/task"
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
	MethodSpec       Method = "spec"
	MethodLeave      Method = "leave"      // the calling node leaves the cluster for good
	MethodSleep      Method = "sleep"      // to the leader: the calling node's machine goes to sleep
	MethodWake       Method = "wake"       // to any member: send the packets that wake a machine, on its networks
	MethodAPI        Method = "api"        // a client's API request forwarded to the leader
	MethodReadLog    Method = "log.read"   // to the node that ran an attempt, or has a copy: its output
	MethodCopyLog    Method = "log.copy"   // to the node that keeps copies of the calling node's output
	MethodSearchLogs Method = "log.search" // to any member: which lines of output have a text
	MethodWho        Method = "who"        // to any member: who leads, by what it knows
	MethodPing       Method = "ping"       // to a member with a log: returns its last index
	MethodJoin       Method = "join"       // to the leader: a joiner's request that came to another member
	MethodPair       Method = "pair"       // to the leader: a request to pair that came to another member
	MethodLogin      Method = "login"      // to the leader: a login request that came to another member
)

// Caller sends one call to a node and decodes the answer into reply (both MessagePack by Encode and Decode). A call to the
// node itself goes through the same code without a network. Errors from the far side are *task.Problem; a node that cannot be
// reached or does not lead gives task.ErrNoLeader.
type Caller interface {
	Call(ctx context.Context, to task.NodeID, method Method, request, reply any) error
}

// Handler answers calls. from is proven by the peer's certificate. body is MessagePack; the answer is encoded by the caller
// of ServeCall.
type Handler interface {
	ServeCall(ctx context.Context, from task.NodeID, method Method, body []byte) (reply any, err error)
}

// Answer decodes the request of one call and answers it with f, a method of s.
func Answer[S, Q, R any](ctx context.Context, s S, from task.NodeID, body []byte, f func(S, context.Context, task.NodeID, *Q) (*R, error)) (any, error) {
	q := new(Q)
	if err := Decode(body, q); err != nil {
		return nil, task.NewProblem(task.ErrInvalid, "call cannot be read: "+err.Error(), "")
	}
	r, err := f(s, ctx, from, q)
	if err != nil {
		return nil, err
	}
	return r, nil
}

// HandlerFunc is a Handler of one function.
type HandlerFunc func(ctx context.Context, from task.NodeID, method Method, body []byte) (any, error)

// ServeCall calls f.
func (f HandlerFunc) ServeCall(ctx context.Context, from task.NodeID, method Method, body []byte) (any, error) {
	return f(ctx, from, method, body)
}

// GenerationKeeper is a Handler of a node that belongs to one generation of its cluster. Calls of members of another one are
// refused, so that nobody registers, reports or forwards across histories; MethodHistory and MethodTwin are answered to all.
type GenerationKeeper interface {
	Generation() uint64
	// OtherGeneration is called for each call of a member of another generation; it must return soon.
	OtherGeneration(from task.NodeID, generation uint64)
}

const headerGeneration = "Lanjobs-Generation"

// acrossGenerations reports whether a call is answered to members of every generation.
func acrossGenerations(m Method) bool { return m == MethodHistory || m == MethodTwin }

// generationOf reads the sender's generation from a header. A missing header means the first generation.
func generationOf(h http.Header) uint64 {
	n, _ := strconv.ParseUint(h.Get(headerGeneration), 10, 64)
	return n
}

// checkGeneration refuses a call of a member of another generation.
func (s callServer) checkGeneration(w http.ResponseWriter, from task.NodeID, r *http.Request, method Method) error {
	k, ok := s.handler.(GenerationKeeper)
	if !ok {
		return nil
	}
	here, theirs := k.Generation(), generationOf(r.Header)
	sayGeneration(w.Header(), here)
	wrong := identity.CheckGeneration(theirs, here)
	if wrong == nil {
		return nil
	}
	k.OtherGeneration(from, theirs)
	if acrossGenerations(method) {
		return nil
	}
	return task.NewProblem(task.ErrConflict, fmt.Sprintf("the cluster was recovered or restored, and the two machines are not of the same history (%v)", wrong), "lanjobs help lost-quorum")
}

// sayGeneration puts this node's generation into the header of a request or an answer.
func sayGeneration(h http.Header, generation uint64) {
	h.Set(headerGeneration, strconv.FormatUint(generation, 10))
}

// checkAnswer refuses an answer, good or bad, of a node of another generation.
func (c *Client) checkAnswer(to task.NodeID, method Method, h http.Header) error {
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
