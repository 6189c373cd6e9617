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
	SearchKey     []byte // never changes

	Leader     task.NodeID // the node named in the last Elected command
	Term       uint64
	Generation uint64 // number of the cluster's history
	Fence      uint64 // number of the newest lease of this generation
}

// newToken returns the token of a new lease, which is higher than all before. When a generation runs out of tokens, the next one begins.
// After the last generation it returns 0, and nothing can be granted.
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

// newestToken returns the highest token that was given.
func (c *Cluster) newestToken() task.Token {
	return task.Token(c.Generation<<task.GenerationBits | c.Fence)
}

// InitCluster sets the cluster's id, name and keys.
type InitCluster struct {
	ID, Name      string
	CACert, CAKey []byte // PEM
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
	s.emit(task.Event{Kind: task.EventClusterInit, Reason: c.Name, By: clip(c.By, task.MaxMessageLength)})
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
		return refuse(task.ErrInvalid, "", "a cluster's gossip key has 1 to %d bytes", maxIDLength)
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
		return refuse(task.ErrInvalid, "", "a node id has at most %d bytes", maxIDLength)
	}
	s.Cluster.Leader, s.Cluster.Term = c.Node, c.Term
	s.emit(task.Event{Kind: task.EventLeaderElected, Node: c.Node, NodeName: s.Nodes.name(c.Node)})
	return Result{}
}

// NewGeneration begins the next generation, after a cluster that lost its majority was recovered or a backup was restored.
type NewGeneration struct {
	By, Reason string
	// AtLeast is one more than the highest generation that any machine has seen, or 0 if unknown. It is needed because a backup may be
	// older than the last recovery.
	AtLeast uint64
}

// apply begins a generation: every token from now on is higher than any that was given before, also in a history that was lost.
func (c *NewGeneration) apply(s *State) Result {
	next := max(s.Cluster.Generation+1, c.AtLeast)
	if next > maxGeneration {
		return refuse(task.ErrInvalid, "", "there is no generation %d", next)
	}
	s.Cluster.Generation, s.Cluster.Fence = next, 0
	s.Alerts.Sent += restoredGap
	s.emit(task.Event{Kind: task.EventClusterInit, Reason: "generation " + strconv.FormatUint(next, 10) + ": " + clip(c.Reason, task.MaxMessageLength), By: clip(c.By, task.MaxMessageLength)})
	return Result{}
}
