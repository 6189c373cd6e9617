package stream

import (
	"cmp"
	"math"
	"slices"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// turn is a shard whose end is next in the stream.
type turn struct {
	stage   int
	place   int64
	end     apitype.OutputRecord
	attempt Attempt   // the one that counts; the zero value if there is none
	of      int       // the shard that has this attempt
	earlier []Attempt // with CauseResumed: the attempts that may have printed the beginning; nil if some are forgotten
	notLast bool      // in a search: another attempt of the shard follows
}

// ranked is a shard with the number by which it is sorted.
type ranked struct {
	rank         int64
	stage, shard int
}

// lowest collects the n shards with the lowest ranks, in bounded memory.
type lowest struct {
	n    int
	list []ranked
	more bool // some were left out
}

func (l *lowest) add(r ranked) {
	if l.more && r.rank > l.list[l.n-1].rank {
		return
	}
	l.list = append(l.list, r)
	if len(l.list) > 2*l.n {
		l.sorted()
	}
}

func (l *lowest) sorted() []ranked {
	slices.SortFunc(l.list, func(a, b ranked) int { return cmp.Compare(a.rank, b.rank) })
	if len(l.list) > l.n {
		l.list, l.more = l.list[:l.n], true
	}
	return l.list
}

// nextTurns returns up to n shards that follow the cursor in the order of the stream. With Query.Follow it stops at the first shard that has
// not ended. last means that no shard follows them.
func (p *pager) nextTurns(j Job, n int) (turns []turn, last bool) {
	for i := p.Stage; i < len(p.outline.Stages); i++ {
		from := int64(math.MinInt64)
		if i == p.Stage && p.Begun {
			from = p.Place + 1
		}
		next, all := p.front(j, i, from, n-len(turns))
		for _, r := range next {
			turns = append(turns, p.turnOf(j, r))
		}
		growing := p.q.Follow && !p.outline.Ended && !p.outline.Stages[i].Ended
		noRoomForLaterStages := len(turns) == n && i+1 < len(p.outline.Stages)
		if !all || growing || noRoomForLaterStages {
			return turns, false
		}
	}
	return turns, true
}

// front returns up to n shards of a stage from a place on, whose turn has come. all means that the stage has no further ones.
func (p *pager) front(j Job, stage int, from int64, n int) (next []ranked, all bool) {
	st, waits := p.outline.Stages[stage], p.q.Follow && !p.outline.Ended
	if !st.Divisible || !p.inListOrder() {
		for k := range p.q.selected(st, int(min(max(from, 0), task.MaxShards))) {
			switch state, _ := j.Glance(stage, k); {
			case len(next) == n, waits && !Ended(state):
				return next, false
			case p.q.Find != "" && j.Unseen(stage, k, 0) == 0: // it has never run
			case p.q.hasState(state):
				next = append(next, ranked{int64(k), stage, k})
			}
		}
		return next, true
	}
	first, unfinished := lowest{n: n}, int64(math.MaxInt64)
	for k := range p.q.selected(st, 0) {
		switch state, place := j.Glance(stage, k); {
		case place < from:
		case waits && !Ended(state):
			unfinished = min(unfinished, place)
		case p.q.hasState(state):
			first.add(ranked{place, stage, k})
		}
	}
	next = slices.DeleteFunc(first.sorted(), func(r ranked) bool { return r.rank >= unfinished })
	return next, !first.more && unfinished == math.MaxInt64
}

// withEarlierAttempts puts a turn for each earlier attempt of a shard before the shard's own, unless a previous page has read that attempt.
func (p *pager) withEarlierAttempts(j Job, shards []turn) (turns []turn) {
	for i, t := range shards {
		for _, a := range j.Shard(t.stage, t.of).Attempts {
			read := i == 0 && len(p.Open) > 0 && a.Fence < p.Open[0].Fence
			if a.Fence != t.attempt.Fence && !read {
				turns = append(turns, turn{stage: t.stage, of: t.of, attempt: a, notLast: true})
			}
		}
		turns = append(turns, t)
	}
	return turns
}

func (p *pager) inListOrder() bool { return p.q.InOrder || p.q.Follow }

// cuts reports whether the stream can leave out what the current item has printed. With Follow, it has sent that before the attempt fails.
func (p *pager) cuts() bool { return !p.q.Follow && p.q.Times == "" && p.q.Streams[0] != "" }

// cutAt removes what a piece has from an offset of its stream on.
func (p *Piece) cutAt(offset int64) {
	if surplus := p.Next - offset; surplus > 0 {
		p.Data = p.Data[:max(int64(len(p.Data))-surplus, 0)]
		p.Done = true
	}
}

// turnOf decides which attempt counts for a shard, and whether its output is certain to be that of the shard's work.
func (p *pager) turnOf(j Job, r ranked) turn {
	sh := j.Shard(r.stage, r.shard)
	t := turn{stage: r.stage, place: r.rank, of: r.shard}
	t.end = apitype.OutputRecord{Kind: apitype.OutputShardEnd, Stage: p.outline.Stages[r.stage].Name, Shard: r.shard, State: sh.State}
	if sh.Batched {
		t.end.Start = sh.Place
		t.end.FailedBatch = sh.FailedBatch
	}
	switch {
	case sh.Skipped != "":
		t.end.Cause, t.end.Note = apitype.CauseSkipped, "job "+string(sh.Skipped)+" has done its work"
	case sh.DoneIn != nil && p.inListOrder():
		holder := j.Shard(r.stage, *sh.DoneIn)
		t.of = *sh.DoneIn
		t.attempt = holder.attempt(sh.Fence)
		t.end.DoneIn = sh.DoneIn
		switch {
		case t.attempt.Fence == 0:
			t.end.Cause = apitype.CauseNoLog
		case t.attempt.State != task.ShardFailed.String() && !task.End(t.attempt.State).ByItself():
			t.end.Cause = apitype.CauseBuffered
		case holder.Fence != sh.Fence || !Ended(holder.State):
			t.end.Printed = sh.Printed
			if sh.Printed == nil || sh.Printed.More && !p.cuts() {
				t.end.Cause = apitype.CauseCurrentItem
			}
		}
	default:
		for _, a := range sh.Attempts {
			if p.q.Follow || p.q.hasAttempt(a) {
				t.attempt = a
			}
		}
		if p.q.InOrder && sh.Checkpoints && !sh.Batched && t.attempt.Number > 1 {
			t.end.Cause = apitype.CauseResumed
			if sh.Attempts[0].Number == 1 {
				t.earlier = slices.DeleteFunc(slices.Clone(sh.Attempts), func(a Attempt) bool { return a.Fence >= t.attempt.Fence })
			}
		}
	}
	t.end.Attempt, t.end.Fence = t.attempt.Number, t.attempt.Fence
	return t
}
