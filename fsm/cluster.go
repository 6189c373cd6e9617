package fsm

import (
	"bytes"
	"cmp"
	"strconv"

	"lanjobs/task"
)

// This file holds the cluster's identity, its keys, and the counter that issues fencing tokens (task.Fence).

// Cluster holds the cluster-wide identity and state. Its ID, name and keys are empty on a standalone node.
type Cluster struct {
	ID, Name      string
	CACert, CAKey []byte
	GossipKey     []byte
	KeyedAfter    int    // how many machines had been removed when GossipKey was made
	SearchKey     []byte // key for finding members on the LAN; it never changes

	Leader     task.NodeID // the most recently elected leader
	Term       uint64
	Generation uint64 // increases with every disaster recovery or restore from a backup
	Fence      uint64 // counts the leases granted since the last recovery or restore

	Upgrade Upgrade `wire:"later"`
	Rewind  *Rewind `wire:"later"` // set while the wall clock is behind a time that it has shown; level 8

	OnlyVoter task.NodeID `wire:"later"` // the machine that a user has chosen to hold the only vote; level 11
}

// newFence issues a fencing token that is higher than all earlier ones. A fence has a generation number in its high bits and a counter in its low
// bits. If the counter overflows, the generation rises. newFence returns 0 if both have reached their maximum.
func (c *Cluster) newFence() task.Fence {
	if c.Fence >= maxFence {
		if c.Generation >= maxGeneration {
			return 0
		}
		c.Generation, c.Fence = c.Generation+1, 0
	}
	c.Fence++
	return c.newestFence()
}

// newestFence returns the highest fence issued so far.
func (c *Cluster) newestFence() task.Fence {
	return task.Fence(c.Generation<<task.GenerationBits | c.Fence)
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
	own.CACert = bytes.Clone(c.CACert)
	own.CAKey = bytes.Clone(c.CAKey)
	own.GossipKey = bytes.Clone(c.GossipKey)
	own.SearchKey = bytes.Clone(c.SearchKey)
	s.emit(task.Event{Kind: task.EventClusterInit, Reason: c.Name, By: clipText(c.By)})
	return Result{}
}

// RenewGossipKey replaces the key that encrypts gossip messages, so that removed machines cannot read them. Removed is how many
// machines had been fully removed when the new key was created, and so cannot know it.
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

// Elected is the first command that a newly elected leader commits.
type Elected struct {
	Node task.NodeID
	Term uint64
}

// apply records the new leader, and discards the parts of a spec whose upload the previous leader did not finish.
func (c *Elected) apply(s *State) Result {
	if len(c.Node) > maxIDLength {
		return refuse(task.ErrInvalid, "", "a node id may have at most %d bytes", maxIDLength)
	}
	s.Cluster.Leader = c.Node
	s.Cluster.Term = c.Term
	s.parts = specParts{}
	s.emit(task.Event{Kind: task.EventLeaderElected, Node: c.Node, NodeName: s.Nodes.name(c.Node)})
	return Result{}
}

// NewGeneration increments the cluster's generation number after a disaster recovery or a restore from a backup.
type NewGeneration struct {
	By, Reason string
	// AtLeast is a lower bound for the new generation number, or 0 if none is known. It is above every number that a machine has
	// seen, so that restoring an old backup does not reuse a number.
	AtLeast uint64
}

// apply raises the generation number, the high bits of every fence. New fences then exceed all fences issued before the
// recovery.
func (c *NewGeneration) apply(s *State) Result {
	next := max(s.Cluster.Generation+1, c.AtLeast)
	if next > maxGeneration {
		return refuse(task.ErrInvalid, "", "the cluster's generation number %d is too large", next)
	}
	s.Cluster.Generation, s.Cluster.Fence = next, 0
	s.Cluster.OnlyVoter = "" // that machine may be the one that was lost
	s.Alerts.Sent += messageIDGapAfterRestore
	s.emit(task.Event{Kind: task.EventClusterInit, Reason: "generation " + strconv.FormatUint(next, 10) + ": " + clipText(c.Reason), By: clipText(c.By)})
	return Result{}
}

// PublicName returns the name of the cluster, or the machine's name if it runs standalone.
func (s *State) PublicName() string {
	if len(s.Nodes.list) == 0 {
		return s.Cluster.Name
	}
	return cmp.Or(s.Cluster.Name, s.Nodes.list[0].Name())
}

// NewestFence returns the highest fence that was granted.
func (s *State) NewestFence() task.Fence { return s.Cluster.newestFence() }
