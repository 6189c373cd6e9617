package transfer

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/transport"
)

const (
	// likelyWait is how long a search waits for machines that probably have a file, before it asks others too.
	likelyWait = time.Second
	// blindWait is the same before a wave of machines that only might have it. It is longer, because machines that are short of CPU time
	// answer late, and more connections would make that worse.
	blindWait = 5 * time.Second
	// maxRecent is how many of its partners a machine asks for a file that it has never had.
	maxRecent = 3
)

// searcher finds the machines that have some files. See "Who is asked" in the package's documentation.
type searcher struct {
	*cluster
	store     *filestore.Store
	partners  partners
	forOthers singleflight.Group // many machines miss the same file at the same time
}

// locate returns other machines that together have some files, and the files that no other reachable machine has. If this machine has them
// too, except must name it, or the leader would find its copies.
func (s *searcher) locate(ctx context.Context, sums []task.Sum, likely []task.NodeID, except ...task.NodeID) (holders []task.NodeID, missing []task.Sum) {
	ctx, in := s.inquire(ctx, transport.HaveRequest{Sums: sums})
	in.want(sums, except)
	s.search(ctx, in, likely)
	return in.holders, in.missing()
}

// search continues an inquiry until it has found all wanted files or no machine is left, and ends it.
func (s *searcher) search(ctx context.Context, in *inquiry, likely []task.NodeID) {
	in.stopWhen(hasFoundAll)
	if s.isSmall() {
		in.start(ctx, s.Others())
	} else {
		in.askInWaves(ctx, likely, likelyWait)
		alive, lost := s.searchThroughLeader(ctx, in)
		in.askInWaves(ctx, alive, blindWait)
		in.start(ctx, lost)
	}
	in.calls.Wait()
	in.end()
	s.partners.add(in.holders...)
}

// searchThroughLeader asks the holders that the leader finds. It returns the machines that are left to ask, as byGossip does.
func (s *searcher) searchThroughLeader(ctx context.Context, in *inquiry) (alive, lost []task.NodeID) {
	if ctx.Err() != nil {
		return nil, nil
	}
	rest := s.Others()
	shuffle(s.Clock, rest)
	var reply transport.FindReply
	if s.askLeader(ctx, transport.MethodFind, &transport.FindRequest{Sums: in.missing(), Except: in.except}, &reply) != nil {
		return in.byGossip(rest)
	}
	in.start(ctx, reply.Holders)
	in.await(ctx, reply.Holders, blindWait)
	if len(in.missing()) > reply.Missing { // the leader has stopped at copies that this machine cannot get
		return in.byGossip(rest)
	}
	answered := setOf(reply.Answered)
	alive, _ = in.byGossip(slices.DeleteFunc(rest, func(id task.NodeID) bool { return answered[id] }))
	return alive, nil
}

// answer searches the cluster for another machine.
func (s *searcher) answer(ctx context.Context, q *transport.FindRequest) *transport.FindReply {
	question := filestore.SumOfText(fmt.Sprint(q.Sums, q.Except))
	reply, _, _ := s.forOthers.Do(string(question), func() (any, error) { return s.searchFor(context.WithoutCancel(ctx), q), nil })
	return reply.(*transport.FindReply)
}

// searchFor takes less than askTimeout, for which its caller waits.
func (s *searcher) searchFor(ctx context.Context, q *transport.FindRequest) *transport.FindReply {
	own := slices.DeleteFunc(slices.Clone(q.Sums), func(sum task.Sum) bool { return !s.store.Has(ctx, sum) })
	ctx, in := s.inquire(ctx, transport.HaveRequest{Sums: q.Sums})
	in.want(q.Sums, q.Except)
	in.stopWhen(hasFoundAll)
	in.add(s.Self, &transport.HaveReply{Sums: own})
	all := s.Others()
	shuffle(s.Clock, all)
	alive, lost := in.byGossip(all)
	in.ask(ctx, s.partners.recent(), likelyWait)
	in.askInWaves(ctx, alive, likelyWait)
	in.start(ctx, lost)
	in.await(ctx, all, blindWait)
	in.end()
	s.partners.add(slices.DeleteFunc(slices.Clone(in.holders), func(id task.NodeID) bool { return id == s.Self })...)
	return &transport.FindReply{Holders: in.holders, Missing: len(in.wanted), Answered: slices.Collect(maps.Keys(in.found))}
}

// partners lists the machines with which this one has exchanged files, or on which it has found some, since the last repair began.
type partners struct {
	mu  sync.Mutex
	ids []task.NodeID // the latest first
}

func (p *partners) add(ids ...task.NodeID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ids = slices.Concat(ids, slices.DeleteFunc(p.ids, func(id task.NodeID) bool { return slices.Contains(ids, id) }))
}

func (p *partners) all() []task.NodeID {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.ids)
}

func (p *partners) recent() []task.NodeID {
	all := p.all()
	return all[:min(len(all), maxRecent)]
}

// take returns all partners and forgets them.
func (p *partners) take() []task.NodeID {
	p.mu.Lock()
	defer p.mu.Unlock()
	ids := p.ids
	p.ids = nil
	return ids
}
