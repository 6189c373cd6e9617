package transport

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// Reasons for which a node refuses a connection. ErrWrongNode, ErrCopied and ErrNotRunning may be temporary. The others last until a person
// intervenes.
var (
	// ErrWrongNode means that another node answers at this address; the address book is out of date.
	ErrWrongNode = errors.New("a different node answers at this address")
	// ErrRemoved means that the dialling node was removed from the cluster.
	ErrRemoved = errors.New("the node was removed from the cluster")
	// ErrWrongVersion means that two nodes use different versions of a protocol.
	ErrWrongVersion = errors.New("unknown version of the protocol")
	// ErrCopied means that another machine was already running with the dialling node's id.
	ErrCopied = errors.New("a copy of the node's data folder is in use")
	// ErrNotRunning means that the node is reachable but does not currently serve the requested protocol.
	ErrNotRunning = errors.New("the node is not accepting connections at the moment")
)

// refusals maps the codes that a refusing node sends to their errors. Code 0 means that the connection is accepted.
var refusals = map[byte]error{
	1: ErrWrongNode, 2: identity.ErrWrongCluster, 3: identity.ErrWrongGeneration, 4: ErrRemoved, 5: identity.ErrWrongIdentity,
	6: ErrWrongVersion, 7: ErrNotRunning, 8: ErrCopied,
}

const unknownReason = 255

func refusalCode(reason error) byte {
	for code, known := range refusals {
		if errors.Is(reason, known) {
			return code
		}
	}
	return unknownReason
}

// Refusal is the error for a connection that one node refused to another.
type Refusal struct {
	By, To task.NodeID
	Reason error
	Detail string
}

func (r *Refusal) Error() string {
	text := fmt.Sprintf("%s refused %s: %v", r.By, r.To, r.Reason)
	if r.Detail != "" {
		text += " (" + r.Detail + ")"
	}
	return text
}

// Unwrap returns the reason for the refusal.
func (r *Refusal) Unwrap() error { return r.Reason }

// WriteVerdict tells a dialling node whether its connection is accepted. A nil reason accepts it. This message is needed because a TLS 1.3
// client finishes its handshake before the server has checked the client's certificate. The format is a code byte, a length byte and a text.
func WriteVerdict(w io.Writer, reason error) error {
	if reason == nil {
		_, err := w.Write([]byte{0, 0})
		return err
	}
	text := reason.Error()
	text = text[:min(len(text), 255)]
	_, err := w.Write(append([]byte{refusalCode(reason), byte(len(text))}, text...))
	return err
}

// ReadVerdict reads whether the peer accepts a new connection. It returns nil, a *Refusal or a network error.
func ReadVerdict(r io.Reader, by, to task.NodeID) error {
	var head [2]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return fmt.Errorf("no answer from %s: %w", by, err)
	}
	text := make([]byte, head[1])
	if _, err := io.ReadFull(r, text); err != nil {
		return fmt.Errorf("no answer from %s: %w", by, err)
	}
	if head[0] == 0 {
		return nil
	}
	return &Refusal{By: by, To: to, Reason: cmp.Or(refusals[head[0]], errors.New(string(text))), Detail: string(text)}
}
