package raftnet

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"lanjobs/task"
	"lanjobs/transport"
)

// Every Raft stream starts with a prologue, because Raft's own requests name no receiver: after an exchange of addresses a request reaches
// the wrong node, which answers as if it were the other. Five voters elected a leader with two live nodes that way. The dialling node says
// who it is and whom it wants; the other side accepts or says why not.
//
//	request   "LJR" version | length uint16 | a prologue as transport.Encode writes it
//	answer    see transport.WriteVerdict
const (
	prologueMagic   = "LJR"
	prologueVersion = 1
	maxPrologue     = 1024
)

// prologue is the first message on a Raft connection. It identifies the caller, the intended receiver and their cluster.
type prologue struct {
	Version    byte `codec:"-"`
	Generation uint64
	Cluster    string
	From       task.NodeID
	Session    string
	To         task.NodeID
}

func (p prologue) encode() ([]byte, error) {
	body, err := transport.Encode(p)
	if err != nil || len(body) > maxPrologue {
		return nil, errors.Join(errors.New("raft prologue: it is too long"), err)
	}
	b := append([]byte(prologueMagic), p.Version)
	return append(binary.BigEndian.AppendUint16(b, uint16(len(body))), body...), nil
}

func readPrologue(r io.Reader) (p prologue, err error) {
	var head [6]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return p, fmt.Errorf("raft prologue: %w", err)
	}
	n := int(binary.BigEndian.Uint16(head[4:]))
	if string(head[:3]) != prologueMagic || n > maxPrologue {
		return p, errors.New("raft prologue: not one of lanjobs")
	}
	body := make([]byte, n)
	if _, err := io.ReadFull(r, body); err != nil {
		return p, fmt.Errorf("raft prologue: %w", err)
	}
	if err := transport.Decode(body, &p); err != nil {
		return p, fmt.Errorf("raft prologue: %w", err)
	}
	p.Version = head[3]
	return p, nil
}
