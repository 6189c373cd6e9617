package raftnet

import (
	"errors"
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
	answer := t.install(req, io.NewSectionReader(file, 0, req.Size))
	if log := t.log.Load(); log != nil {
		if err := log.deleteDiscarded(); err != nil {
			t.layer.Log.Warn("cannot delete outdated log entries; the next write tries again", "error", err)
		}
	}
	rpc.Respond(answer.Response, answer.Error)
}

// errInstalling is returned to Raft instead of sending a request while a snapshot replaces the log.
var errInstalling = errors.New("this node is installing a snapshot")

// install passes a snapshot to Raft, and discards the entries beneath it unless they lead up to it. Raft keeps them, even those that were
// never committed. If this node led again, its followers would apply them.
func (t *Transport) install(req *raft.InstallSnapshotRequest, state io.Reader) raft.RPCResponse {
	replacesLog := !t.leadsUpTo(req) // read before the lock, because the disk may hang
	t.appending.Lock()
	defer t.appending.Unlock()
	if confirmation := t.confirmApplied(req); confirmation != nil {
		return raft.RPCResponse{Response: confirmation}
	}
	t.installing.Store(replacesLog) // Raft goes on as soon as it has answered, and could win an election before the entries are discarded
	defer t.installing.Store(false)
	answer := t.ask(raft.RPC{Command: req, Reader: state})
	resp, isResponse := answer.Response.(*raft.InstallSnapshotResponse)
	isInstalled := isResponse && resp.Success
	if log := t.log.Load(); log != nil && replacesLog && isInstalled {
		log.discardUpTo(req.LastLogIndex)
	}
	return answer
}

// leadsUpTo reports whether the log is known to have the last entry of a snapshot. That entry is committed, so no leader replaces it later.
func (t *Transport) leadsUpTo(snapshot *raft.InstallSnapshotRequest) bool {
	log := t.log.Load()
	if log == nil {
		return false // Raft is only starting
	}
	var last raft.Log
	err := log.GetLog(snapshot.LastLogIndex, &last)
	return err == nil && last.Term == snapshot.LastLogTerm
}

func (t *Transport) newSpoolFile() (*os.File, error) {
	if t.layer.SpoolDir != "" {
		if err := os.MkdirAll(t.layer.SpoolDir, 0o700); err != nil {
			return nil, err
		}
	}
	return os.CreateTemp(t.layer.SpoolDir, "snapshot-")
}
