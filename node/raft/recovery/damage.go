package recovery

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/machine/local"
	"lanjobs/node/raft/raftstore"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
)

// Damage is a node that cannot start, because its log is damaged and no leader can send a new one. It can continue with the intact part.
// Its data folder is locked until Close.
type Damage struct {
	View   *apitype.RecoverView
	Losses []string // sentences that say what Recover would lose

	node   *stoppedNode
	intact *raftstore.History
	later  laterEvents
}

// FindDamage examines a stopped node. It returns nil if a start is the next step, which succeeds, rejoins or says what else is wrong.
func FindDamage(ctx context.Context, cfg local.Config) (*Damage, error) {
	if local.CheckReadable(cfg) != nil {
		return nil, nil
	}
	n, err := openStopped(cfg)
	if err != nil {
		return nil, nil
	}
	d, err := n.findDamage(ctx)
	if d == nil {
		return nil, errors.Join(err, n.store.Close())
	}
	return d, nil
}

func (n *stoppedNode) findDamage(ctx context.Context) (*Damage, error) {
	// Read first: if bbolt panics while it opens a file for writing, the file stays locked.
	intact := raftstore.Salvage(n.cfg.DataDir, n.self)
	origin, _ := n.store.Origin()
	if intact == nil || origin.IsCopy() {
		return nil, nil
	}
	stores, err := raftstore.Open(n.raftConfig())
	if err == nil {
		return nil, stores.Close()
	}
	if !errors.Is(err, raftstore.ErrLost) {
		return nil, nil
	}
	others, err := n.askOthers(ctx)
	leads := func(s apitype.Survivor) bool { return s.Leader != "" && s.Leader != n.self.NodeID }
	if err != nil || slices.ContainsFunc(others, leads) {
		return nil, err
	}
	later, err := readLaterEvents(ctx, n.cfg, intact.Index)
	if err != nil {
		return nil, err
	}
	return &Damage{View: judgeDamage(n.self, intact, others), Losses: later.losses(intact.State), node: n, intact: intact, later: later}, nil
}

// askOthers asks the machines in the address book for their logs. The damaged log may end before they have joined.
func (n *stoppedNode) askOthers(ctx context.Context) (others []apitype.Survivor, err error) {
	peers, err := n.store.Book().Load(discovery.MaxPeers)
	delete(peers, n.self.NodeID)
	if err != nil || len(peers) == 0 {
		return nil, err
	}
	book, err := discovery.OpenBook(n.store.Book(), n.cfg.Clock, n.cfg.Log)
	if err != nil {
		return nil, err
	}
	trust, err := transport.NewTrust(n.self, n.cfg.Clock, nil)
	if err != nil {
		return nil, err
	}
	dialer := &transport.Dialer{Trust: trust, Book: book, Net: transport.DialTCP, Clock: n.cfg.Clock}
	caller := transport.NewClient(transport.ClientConfig{Self: n.self.NodeID, Dial: dialer.To(transport.ALPNRPC), Generation: n.self.Cluster.Generation})
	defer caller.Close()
	for _, id := range slices.Sorted(maps.Keys(peers)) {
		others = append(others, apitype.Survivor{ID: id, Name: peers[id].Name})
	}
	askAll(ctx, n.self.Cluster.Generation, others, caller, n.cfg.Clock)
	return others, nil
}

// judgeDamage allows a recovery with --older, unless another machine has at least as much.
func judgeDamage(self *identity.Identity, intact *raftstore.History, others []apitype.Survivor) *apitype.RecoverView {
	own := apitype.Survivor{ID: self.NodeID, Name: self.Name, Self: true, Answers: true, LastTerm: intact.Term, LastIndex: intact.Index}
	v := &apitype.RecoverView{
		Cluster:    self.Cluster.Name,
		Generation: identity.GenerationNumber(self.Cluster.Generation),
		Machines:   append([]apitype.Survivor{own}, others...),
		OnlyVoter:  intact.State.Nodes.NameOf(intact.State.Cluster.OnlyVoter),
		Refusal:    fmt.Sprintf("this machine's log is damaged, and can be read only up to entry %d.", intact.Index),
		Hint:       "To continue without the later changes: " + paste.Command("lanjobs recover --older"),
	}
	best := own
	for _, s := range others {
		v.Above = append(v.Above, s.Generation)
		isCurrent := s.Generation >= v.Generation
		if isCurrent && s.LastIndex >= best.LastIndex {
			best = s
		}
	}
	for i, s := range v.Machines {
		v.Machines[i].Behind = max(int64(best.LastIndex)-int64(s.LastIndex), 0)
	}
	v.Best, v.Older = best.Name, best.Self
	if !best.Self {
		v.Refusal += fmt.Sprintf(" The log of %s reaches entry %d.", best.Name, best.LastIndex)
		v.Hint = "Type on " + best.Name + ": " + paste.Command("lanjobs recover") + " · Then type here: " + paste.Command("lanjobs restart")
	}
	return v
}

// Recover lets the node continue with the intact part of its log. Its next start moves the damaged files to raft.lost-N. Like a restore,
// it revokes all tokens and logins, because a lost entry may have done so.
func (d *Damage) Recover() (err error) {
	n, h := d.node, d.intact
	decision := &Decision{By: local.Owner(), Above: d.View.Above, Reason: fmt.Sprintf("damaged log, recovered on %s up to entry %d", n.self.Name, h.Index)}
	n.self.Cluster.BeganWith, err = digestOf(h.State)
	if err != nil {
		return err
	}
	h.State.Index = max(h.Index, d.later.lastIndex) // the audit log would take new events with the lost indexes for repeats
	_, events, err := withdraw(h.State, How{}, d.later.goneMachines(), n.cfg.Clock.Wall().UnixMilli())
	if err != nil {
		return err
	}
	h.Index = h.State.Index
	h.Events = append(h.Events, events)
	if n.self.Member() {
		return n.beginGeneration(h, decision)
	}
	return n.continueAlone(h, decision)
}

// continueAlone begins a new generation in the ledger of a node without a cluster, whose identity has no generation. The ledger needs one
// all the same, or it would grant the fences of lost attempts again.
func (n *stoppedNode) continueAlone(h *raftstore.History, d *Decision) error {
	entry := &fsm.Entry{Wall: n.cfg.Clock.Wall().UnixMilli(), Commands: []fsm.Command{&fsm.NewGeneration{By: d.By, Reason: d.Reason}}}
	h.Index++
	results, events := h.State.ApplyEntry(h.Index, entry)
	if err := fsm.ErrorOf(results[0], nil); err != nil {
		return err
	}
	if err := writeAudit(n.cfg, append(h.Events, events)); err != nil {
		return err
	}
	return raftstore.WriteNext(n.raftConfig(), h)
}

// Close unlocks the data folder.
func (d *Damage) Close() error { return d.node.store.Close() }
