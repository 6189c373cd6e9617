package joining

import (
	"errors"

	"lanjobs/node/raft/raftstore"
	"lanjobs/task"
	"lanjobs/task/system/fileop"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// The members close the connections of a removed id, and refuse it from then on. So the answer to the request that removes a node's old id
// may never arrive. The node therefore stores its next identity, the successor, with a certificate before it asks for that removal.

// rejoinCall sends a request to the leader, under the node's old id. Its error is task.ErrNotAllowed if that id was removed.
type rejoinCall func(*transport.RejoinRequest) (*join.Reply, error)

// replaceIdentity gives a stopped node a new id, in its cluster and in its data folder. After an error or a crash, the next call continues.
func replaceIdentity(dataDir string, old *identity.Identity, q transport.RejoinRequest, ask rejoinCall) error {
	dir := raftstore.Config{DataDir: dataDir}.SuccessorDir()
	next, err := admitSuccessor(dir, old, q, ask)
	if errors.Is(err, task.ErrConflict) { // somebody has removed the successor of an earlier call
		if err := fileop.RemoveAll(dir); err != nil {
			return err
		}
		next, err = admitSuccessor(dir, old, q, ask)
	}
	if err != nil {
		return err
	}
	if err := next.Save(dataDir); err != nil {
		return err
	}
	return fileop.RemoveAll(dir)
}

// admitSuccessor returns the successor once it has taken the old id's place in the cluster.
func admitSuccessor(dir string, old *identity.Identity, q transport.RejoinRequest, ask rejoinCall) (*identity.Identity, error) {
	next, err := openSuccessor(dir, old)
	if err != nil {
		return nil, err
	}
	err = exchangeIDs(dir, next, q, ask)
	wasExchangedBefore := errors.Is(err, task.ErrNotAllowed) && next.Member()
	if wasExchangedBefore {
		return next, nil
	}
	return next, err
}

// openSuccessor returns the identity that an interrupted rejoin has stored in a folder, or stores a new one there.
func openSuccessor(dir string, old *identity.Identity) (*identity.Identity, error) {
	next, err := identity.Load(dir)
	if err == nil && next.NodeID != old.NodeID {
		return next, nil
	}
	next = identity.New(old.Name)
	return next, next.Save(dir)
}

// exchangeIDs first gets the successor admitted, and then the old id removed. It stores each answer in the successor's folder.
func exchangeIDs(dir string, next *identity.Identity, q transport.RejoinRequest, ask rejoinCall) error {
	csr, err := next.CSR()
	if err != nil {
		return err
	}
	q.CSR = csr
	q.Info.ID = next.NodeID
	for _, keepOldID := range []bool{true, false} {
		q.KeepOldID = keepOldID
		reply, err := ask(&q)
		if err != nil {
			return err
		}
		if err := next.Adopt(reply.Cluster, reply.Cert); err != nil {
			return err
		}
		if err := next.Save(dir); err != nil {
			return err
		}
	}
	return nil
}
