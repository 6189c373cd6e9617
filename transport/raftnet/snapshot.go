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
func (t *Transport) receiveSnapshot(rpc raft.RPC, req *raft.InstallSnapshotRequest) {
	file, err := t.newSpoolFile()
	if err != nil {
		refuse(rpc, fmt.Errorf("store a snapshot: %w", err))
		return
	}
	defer fileop.Remove(file.Name())
	defer file.Close()
	if _, err := io.CopyN(file, rpc.Reader, req.Size); err != nil {
		refuse(rpc, fmt.Errorf("receive a snapshot: %w", err))
		return
	}
	if t.confirmApplied(rpc, req) {
		return
	}
	answer := t.ask(raft.RPC{Command: req, Reader: io.NewSectionReader(file, 0, req.Size)})
	resp, isResponse := answer.Response.(*raft.InstallSnapshotResponse)
	if isResponse && resp.Success {
		if err := t.dropOutdated(req); err != nil {
			t.layer.Log.Warn("cannot delete the log entries that a snapshot has replaced", "error", err)
		}
	}
	rpc.Respond(answer.Response, answer.Error)
}

// dropOutdated deletes the entries beneath a snapshot that Raft has installed, unless they lead up to it. Raft keeps them, even those that
// were never committed. If this node led again, its followers would apply them.
func (t *Transport) dropOutdated(snapshot *raft.InstallSnapshotRequest) error {
	log := t.log.Load()
	if log == nil {
		return nil
	}
	var last raft.Log
	err := log.GetLog(snapshot.LastLogIndex, &last)
	if err == nil && last.Term == snapshot.LastLogTerm {
		return nil
	}
	first, err := log.FirstIndex()
	if err != nil || first == 0 || first > snapshot.LastLogIndex {
		return err
	}
	return log.DeleteRange(first, snapshot.LastLogIndex)
}

func (t *Transport) newSpoolFile() (*os.File, error) {
	if t.layer.SpoolDir != "" {
		if err := os.MkdirAll(t.layer.SpoolDir, 0o700); err != nil {
			return nil, err
		}
	}
	return os.CreateTemp(t.layer.SpoolDir, "snapshot-")
}
