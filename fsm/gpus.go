package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file accounts for the GPU shares that leases have reserved, and derives a machine's GPU labels.

// Card is one GPU of a machine, together with the share of it that leases have reserved.
type Card struct {
	task.GPU
	Booked task.GPUShare
	// Blocked means that a lease may hold this GPU under an outdated description: with another memory size, or from before the GPU was detected.
	// The shares cannot be added up then, so the GPU accepts no new reservation until that lease has ended.
	Blocked bool
}

// Takes reports whether the GPU can accept a reservation of the share s in addition to its current ones.
func (c *Card) Takes(s task.GPUShare) bool { return !c.Blocked && c.IsLargeEnough(c.Booked.Plus(s)) }

// Cards returns the GPUs that a machine offers, each with its reservations. Those are derived from the machine's leases, so they are the same
// under every leader. Leases whose fence is in without are ignored.
func (s *State) Cards(n *Node, without ...task.Fence) []Card {
	info := n.Labelled()
	cards := task.Map(info.Cards(), func(g task.GPU) Card { return Card{GPU: g} })
	if len(cards) == 0 {
		return nil
	}
	s.EachBooking(n.Info.ID, func(l *Lease, held task.GPU, share task.GPUShare) {
		if slices.Contains(without, l.Fence) {
			return
		}
		for i := range cards {
			if c := &cards[i]; SameCard(c.GPU, held) {
				c.Booked = c.Booked.Plus(share)
			} else if MayOverlap(c.GPU, held) {
				c.Blocked = true
			}
		}
	})
	return cards
}

// EachBooking calls f for each GPU reservation on a node, with the lease, the GPU and the reserved share. The oldest lease comes first.
func (s *State) EachBooking(id task.NodeID, f func(l *Lease, card task.GPU, share task.GPUShare)) {
	for _, l := range s.Leases.Of(id) {
		j := s.Jobs.BySeq(l.Seq)
		for _, card := range j.Shard(l.Ref.Stage, l.Ref.Shard).GPUs() {
			f(l, card, j.Spec.Stages[l.Ref.Stage].Resources.PerCard())
		}
	}
}

// SameCard reports whether two descriptions name one GPU and agree on its size. Its index and name may change with the driver.
func SameCard(a, b task.GPU) bool {
	return a.Vendor == b.Vendor && a.ID == b.ID && a.MemoryMB == b.MemoryMB
}

// MayOverlap reports whether two descriptions may refer to the same physical GPU of a machine. A description without a vendor, which stems from
// the label gpu=true, may refer to any GPU.
func MayOverlap(a, b task.GPU) bool {
	mayBeAny := a.Vendor == "" || b.Vendor == ""
	return mayBeAny || a.Vendor == b.Vendor && a.ID == b.ID
}

// GPUs returns the GPUs that the shard's lease holds. The caller must not modify them.
func (sh *Shard) GPUs() []task.GPU { return sh.extra().GPUs }

// gpusToReserve returns the GPUs of node n that the grant names. ok is true if they are as many as the stage requests, and each has capacity for
// one more attempt. See "no GPU is booked beyond its size" in docs/internals/laws.md.
func (c *Grant) gpusToReserve(e stageEdit, n *Node) (held []task.GPU, ok bool) {
	r := e.spec.Resources
	if len(c.GPUs) != r.Cards() || len(c.GPUs) == 0 {
		return nil, len(c.GPUs) == r.Cards()
	}
	for _, card := range e.s.Cards(n) {
		if slices.Contains(c.GPUs, card.Index) && card.Takes(r.PerCard()) {
			held = append(held, card.GPU)
		}
	}
	return held, len(held) == r.Cards()
}

// hasValidGPUs reports whether the GPUs that a node announces are within the limits, are of one vendor, and have unique indexes and ids.
func hasValidGPUs(n *task.NodeInfo) bool {
	if len(n.GPUs) > task.MaxGPUs || len(n.GPUs) > 0 && n.GPUsOff {
		return false
	}
	for i, g := range n.GPUs {
		clashes := func(o task.GPU) bool { return o.Index == g.Index || o.ID == g.ID || o.Vendor != g.Vendor }
		if g.Vendor == "" || max(len(g.Vendor), len(g.ID), len(g.Name)) > task.MaxGPUText || outOfRange(g.MemoryMB, task.MaxResourceMB) ||
			slices.ContainsFunc(n.GPUs[:i], clashes) {
			return false
		}
	}
	return true
}

// getsGPULabel reports whether node n, which registers with info, automatically gets the label gpu=true. An existing member does not get it if a
// user has set the label gpu by hand on another machine. The user has then left n unlabelled on purpose, and jobs that require the label must stay
// where they run today.
func (ns *Nodes) getsGPULabel(n *Node, info *task.NodeInfo) bool {
	if n.GPULabel || len(info.GPUs) == 0 {
		return n.GPULabel
	}
	return n.Incarnation == 0 || !slices.ContainsFunc(ns.list, func(o *Node) bool {
		labelled := hasLabel(o.Info.Labels, task.GPULabel) || hasLabel(o.Extra, task.GPULabel)
		return o != n && o.Gone == "" && labelled
	})
}

// withGPULabels returns the machine's own labels plus the automatic labels for its GPUs. A label that a user has set takes precedence.
func (n *Node) withGPULabels() []task.KV {
	labels := n.Info.Labels
	if len(n.Info.GPUs) == 0 {
		return labels
	}
	if !hasLabel(labels, task.GPUVendorLabel) {
		labels = setKV(labels, task.KV{Name: task.GPUVendorLabel, Value: string(n.Info.GPUs[0].Vendor)})
	}
	if n.GPULabel && !hasLabel(labels, task.GPULabel) {
		labels = setKV(labels, task.KV{Name: task.GPULabel, Value: "true"})
	}
	return labels
}

func hasLabel(labels []task.KV, name string) bool {
	_, has := task.Lookup(labels)(name)
	return has
}
