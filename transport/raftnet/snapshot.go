package raftnet

import (
	"fmt"
	"io"
	"os"

	"github.com/hashicorp/raft"

	"lanjobs/task/system/fileop"
)

// InstallSnapshot sends a snapshot on a stream of its own, which may stand still for longer than the others.
func (t *Transport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, req *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	if err := t.compare(id, target, req.RPCHeader, req.Term); err != nil {
		return err
	}
	err := t.snapshots.InstallSnapshot(id, target, req, resp, data)
	if err != nil {
		t.compareAgain(id)
	}
	if err == nil && resp.Success {
		t.lags.confirmed(id, req.Term, req.LastLogIndex)
	}
	return err
}

// receiveSnapshot stores a whole snapshot in a file before it passes the request to Raft. Raft would read it from the network in its main
// loop, and answer neither heartbeats nor candidates until the last byte has arrived.
func (t *Transport) receiveSnapshot(rpc raft.RPC, size int64) {
	file, err := t.newSpoolFile()
	if err != nil {
		refuse(rpc, fmt.Errorf("store a snapshot: %w", err))
		return
	}
	defer fileop.Remove(file.Name())
	defer file.Close()
	if _, err := io.CopyN(file, rpc.Reader, size); err != nil {
		refuse(rpc, fmt.Errorf("receive a snapshot: %w", err))
		return
	}
	if t.confirmApplied(rpc) {
		return
	}
	answer := make(chan raft.RPCResponse, 1)
	if !t.deliver(raft.RPC{Command: rpc.Command, Reader: io.NewSectionReader(file, 0, size), RespChan: answer}) {
		return
	}
	select {
	case a := <-answer:
		rpc.Respond(a.Response, a.Error)
	case <-t.closed.Done():
	}
}

func (t *Transport) newSpoolFile() (*os.File, error) {
	if t.layer.SpoolDir != "" {
		if err := os.MkdirAll(t.layer.SpoolDir, 0o700); err != nil {
			return nil, err
		}
	}
	return os.CreateTemp(t.layer.SpoolDir, "snapshot-")
}
