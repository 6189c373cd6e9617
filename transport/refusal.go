package transport

import (
	"errors"
	"fmt"
	"io"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// Why a node refuses another one. Most of these last until a person does something; ErrWrongNode, ErrCopied and ErrNotRunning may be
// temporary.
var (
	// ErrWrongNode means that another node answers at this address; the address book is out of date.
	ErrWrongNode = errors.New("another node answers there")
	// ErrRemoved means that the dialling node was removed from the cluster.
	ErrRemoved = errors.New("the node was removed from the cluster")
	// ErrWrongVersion means that the two speak different versions of a protocol.
	ErrWrongVersion = errors.New("unknown version of the protocol")
	// ErrCopied means that another machine runs under the dialling node's id, and was there first.
	ErrCopied = errors.New("a copy of the node's data folder is in use")
	// ErrNotRunning means that the node is there, but nobody serves this protocol at the moment.
	ErrNotRunning = errors.New("the node is not taking part at the moment")
)

// refusals are the codes of reasons on the wire. 0 means accepted, unknownReason that only the text says why.
var refusals = []struct {
	code byte
	err  error
}{
	{1, ErrWrongNode}, {2, identity.ErrWrongCluster}, {3, identity.ErrWrongGeneration}, {4, ErrRemoved}, {5, identity.ErrWrongIdentity},
	{6, ErrWrongVersion}, {7, ErrNotRunning}, {8, ErrCopied},
}

const unknownReason = 255

// Refusal is a refused connection: who refused whom, and why. errors.Is finds the reason.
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

// Unwrap returns the reason.
func (r *Refusal) Unwrap() error { return r.Reason }

// WriteVerdict accepts a connection (nil) or says why not: code uint8 | length uint8 | text. Each protocol of nodes begins with it, since
// TLS 1.3 leaves the dialling side in doubt: its handshake is complete before the other side has looked at its certificate.
func WriteVerdict(w io.Writer, reason error) error {
	if reason == nil {
		_, err := w.Write([]byte{0, 0})
		return err
	}
	code := byte(unknownReason)
	for _, known := range refusals {
		if errors.Is(reason, known.err) {
			code = known.code
		}
	}
	text := reason.Error()
	text = text[:min(len(text), 255)]
	_, err := w.Write(append([]byte{code, byte(len(text))}, text...))
	return err
}

// ReadVerdict returns nil or a *Refusal; any other error is the network's.
func ReadVerdict(r io.Reader, by, to task.NodeID) error {
	var head [2]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return fmt.Errorf("no answer of %s: %w", by, err)
	}
	text := make([]byte, head[1])
	if _, err := io.ReadFull(r, text); err != nil {
		return fmt.Errorf("no answer of %s: %w", by, err)
	}
	if head[0] == 0 {
		return nil
	}
	refusal := &Refusal{By: by, To: to, Reason: errors.New(string(text)), Detail: string(text)}
	for _, known := range refusals {
		if known.code == head[0] {
			refusal.Reason = known.err
		}
	}
	return refusal
}
