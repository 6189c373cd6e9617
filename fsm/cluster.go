package fsm

import (
	"bytes"
	"strconv"

	"lanjobs/task"
)

// Cluster holds the cluster-wide identity and state. Its ID, name and keys are empty on a standalone node.
type Cluster struct {
	ID, Name      string
	CACert, CAKey []byte
	GossipKey     []byte
	KeyedAfter    int    // how many machines had been removed when GossipKey was made
	SearchKey     []byte // key for finding members on the LAN; it never changes

	Leader     task.NodeID // the node named in the last Elected command
	Term       uint64
	Generation uint64 // increases with every disaster recovery or restore from a backup
	Fence      uint64 // counts the leases granted since the last recovery or restore
}

// newToken returns a fencing token that is higher than all earlier ones. If the counter overflows, it increments the generation number in the
// token's high bits. It returns 0 if that overflows too.
func (c *Cluster) newToken() task.Token {
	if c.Fence >= maxToken {
		if c.Generation >= maxGeneration {
			return 0
		}
		c.Generation, c.Fence = c.Generation+1, 0
	}
	c.Fence++
	return c.newestToken()
}

// newestToken returns the highest fencing token issued so far.
func (c *Cluster) newestToken() task.Token {
	return task.Token(c.Generation<<task.GenerationBits | c.Fence)
}

// InitCluster sets the cluster's id, name and keys.
type InitCluster struct {
	ID, Name      string
	CACert, CAKey []byte // the cluster's CA certificate and key, PEM-encoded
	GossipKey     []byte
	By            string
	SearchKey     []byte
}

// apply turns a single node into a cluster and keeps its jobs. It works only once.
func (c *InitCluster) apply(s *State) Result {
	if !validID(c.ID) || len(c.Name) > maxIDLength {
		return refuse(task.ErrInvalid, "", "a cluster needs an id and a name of at most %d bytes", maxIDLength)
	}
	if s.Cluster.ID == c.ID {
		return Result{Existed: true}
	}
	if s.Cluster.ID != "" {
		return refuse(task.ErrConflict, "", "this machine already belongs to %q", s.Cluster.Name)
	}
	own := &s.Cluster
	own.ID, own.Name = c.ID, c.Name
	own.CACert, own.CAKey, own.GossipKey, own.SearchKey = bytes.Clone(c.CACert), bytes.Clone(c.CAKey), bytes.Clone(c.GossipKey), bytes.Clone(c.SearchKey)
	s.emit(task.Event{Kind: task.EventClusterInit, Reason: c.Name, By: clipText(c.By)})
	return Result{}
}

// RenewGossipKey replaces the gossip key after a machine was removed. Removed is the number of machines that were fully removed when the
// key was created, and so cannot know it.
type RenewGossipKey struct {
	Key     []byte
	Removed int
}

func (c *RenewGossipKey) apply(s *State) Result {
	if s.Cluster.ID == "" || len(c.Key) == 0 || len(c.Key) > maxIDLength {
		return refuse(task.ErrInvalid, "", "the gossip key of a cluster must have 1 to %d bytes", maxIDLength)
	}
	if c.Removed <= s.Cluster.KeyedAfter {
		return Result{Existed: true}
	}
	s.Cluster.GossipKey, s.Cluster.KeyedAfter = bytes.Clone(c.Key), c.Removed
	return Result{}
}

// Elected is the first command of a leader's term.
type Elected struct {
	Node task.NodeID
	Term uint64
}

func (c *Elected) apply(s *State) Result {
	if len(c.Node) > maxIDLength {
		return refuse(task.ErrInvalid, "", "a node id may have at most %d bytes", maxIDLength)
	}
	s.Cluster.Leader, s.Cluster.Term = c.Node, c.Term
	s.emit(task.Event{Kind: task.EventLeaderElected, Node: c.Node, NodeName: s.Nodes.name(c.Node)})
	return Result{}
}

// NewGeneration increments the cluster's generation number after a disaster recovery or a restore from a backup.
type NewGeneration struct {
	By, Reason string
	// AtLeast is one more than the highest generation that any machine has seen, or 0 if unknown. It is needed because a backup may be
	// older than the last recovery.
	AtLeast uint64
}

// apply raises the generation number, so that new fencing tokens are higher than any token in the log entries that were lost.
func (c *NewGeneration) apply(s *State) Result {
	next := max(s.Cluster.Generation+1, c.AtLeast)
	if next > maxGeneration {
		return refuse(task.ErrInvalid, "", "the cluster's generation number %d is too large", next)
	}
	s.Cluster.Generation, s.Cluster.Fence = next, 0
	s.Alerts.Sent += restoredGap
	s.emit(task.Event{Kind: task.EventClusterInit, Reason: "generation " + strconv.FormatUint(next, 10) + ": " + clipText(c.Reason), By: clipText(c.By)})
	return Result{}
}
