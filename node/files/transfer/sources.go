package transfer

import (
	"context"
	"slices"
	"sync"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

const (
	// slowSourceFor is how long a machine is avoided after a slow download from it.
	slowSourceFor = 10 * time.Minute
	// headStart is how long a download waits for the answer of a machine that is not slow, or that gossip has lost.
	headStart = 200 * time.Millisecond
)

// sources finds the machines to download from.
type sources struct {
	*cluster
	store     *filestore.Store
	searcher  *searcher
	slowUntil sync.Map // task.NodeID to a time of Clock.Awake
}

// note learns from what this machine has received during a download from a source.
func (s *sources) note(id task.NodeID, received flow) {
	switch rate := received.rate(); {
	case rate >= slowRate:
		s.slowUntil.Delete(id)
	case received.bytes >= tellingBytes:
		s.slowUntil.Store(id, s.Clock.Awake()+slowSourceFor)
	}
}

func (s *sources) isSlow(id task.NodeID) bool {
	until, ok := s.slowUntil.Load(id)
	return ok && s.Clock.Awake() < until.(time.Duration)
}

// choice says from where the next part of a download can come.
type choice struct {
	found         holdings
	senders       []task.NodeID // those that have the first file, in the order in which to try them
	othersAreBusy bool          // further machines have it, but would refuse now
}

// find returns the machines from which files[0] can be downloaded.
func (s *sources) find(ctx context.Context, files []task.File, t *trail) choice {
	if !s.isSmall() {
		return s.findAmongFew(ctx, files, t)
	}
	found := s.findAmongAll(ctx, files, t)
	senders := found.of(files[0].Sum)
	shuffle(s.Clock, senders)
	return choice{found: found, senders: senders}
}

// findAmongAll asks all machines who has some files, until one that may deliver has the first file. For large files, slow machines
// are asked last.
func (s *sources) findAmongAll(ctx context.Context, files []task.File, t *trail) holdings {
	q := transport.HaveRequest{Sums: task.Sums(files)}
	enough := func(h holdings) bool {
		return slices.ContainsFunc(h.of(files[0].Sum), t.mayDeliver)
	}
	all := s.Others()
	if task.TotalSize(files) >= tellingBytes && slices.ContainsFunc(all, s.isSlow) {
		soon, cancel := transport.WithTimeout(ctx, s.Clock, headStart)
		defer cancel()
		if found := s.survey(soon, slices.DeleteFunc(slices.Clone(all), s.isSlow), q, enough); enough(found) {
			return found
		}
	}
	return s.survey(ctx, all, q, enough)
}

// findAmongFew asks the machines that probably have files[0], and others only if none of those has it. If the holders are
// busy or slow, it also asks a few machines that download the same file, so that it spreads.
func (s *sources) findAmongFew(ctx context.Context, files []task.File, t *trail) choice {
	first := files[0]
	arrived, _ := s.store.Arrived(first.Sum)
	mustQueue := first.Size-arrived >= s.largeFrom
	speedMatters := task.TotalSize(files) >= tellingBytes
	isBusy := func(in *inquiry, id task.NodeID) bool { return mustQueue && in.busy[id] }
	isPoor := func(id task.NodeID) bool { return t.hasFailed(id) || speedMatters && s.isSlow(id) }

	ctx, in := s.inquire(ctx, transport.HaveRequest{Sums: task.Sums(files)})
	in.want([]task.Sum{first.Sum}, slices.DeleteFunc(t.tried(), func(id task.NodeID) bool { return !t.hasFailed(id) }))
	in.stopWhen(func(in *inquiry) bool {
		return slices.ContainsFunc(in.found.of(first.Sum), func(id task.NodeID) bool { return t.mayDeliver(id) && !isBusy(in, id) && !isPoor(id) })
	})
	in.ask(ctx, slices.Concat(t.keepers(first.Sum), t.holders, t.peers), likelyWait)
	t.notePeers(in, first.Sum)
	in.ask(ctx, t.peers, likelyWait)
	isSearchDue := t.maySearch && s.Clock.Awake() >= t.nextSearch
	if len(in.missing()) > 0 && isSearchDue {
		s.searcher.search(ctx, in, s.searcher.partners.recent())
		t.noteSearch(in)
	}
	in.end()

	c := choice{found: in.found}
	holders := in.found.of(first.Sum)
	c.senders = slices.DeleteFunc(slices.Clone(holders), func(id task.NodeID) bool { return isBusy(in, id) })
	c.othersAreBusy = len(c.senders) < len(holders)
	shuffle(s.Clock, c.senders)
	poor := slices.DeleteFunc(slices.Clone(c.senders), func(id task.NodeID) bool { return !isPoor(id) })
	c.senders = append(slices.DeleteFunc(c.senders, isPoor), poor...)
	return c
}

// check makes the machines from which damaged files may have come verify their copies.
func (s *sources) check(ctx context.Context, files []task.File, t *trail) {
	suspects := s.Others()
	if !s.isSmall() {
		suspects = t.tried()
	}
	s.survey(ctx, suspects, transport.HaveRequest{Sums: task.Sums(files), Check: true}, nil)
}

func shuffle(clock task.Clock, ids []task.NodeID) {
	async.Dice(clock).Shuffle(len(ids), func(i, k int) { ids[i], ids[k] = ids[k], ids[i] })
}
