package logs

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/task/text/wording"
	"lanjobs/transport"
	"lanjobs/transport/stream"
)

const (
	MaxFound    = 1000             // the most lines that one search returns
	maxSearched = 10_000           // the most attempts whose logs it covers
	searchWait  = 20 * time.Second // how long a machine may take to search the logs of one page
)

// Search returns the first limit lines of a job's output that contain q.Find, and says which output it has not seen.
func (s *Source) Search(ctx context.Context, q stream.Query, limit int) (*apitype.FoundOutput, error) {
	s = &Source{Reader: &Reader{Clock: s.Reader.Clock, Peers: &searchedPeers{Peers: s.Reader.Peers}}, Inspect: s.Inspect}
	waiting, stop := context.WithCancel(ctx)
	defer stop()
	go func() { // a command would give up on this node before searchWait has shown that another one is lost
		for async.Sleep(waiting, s.Reader.Clock, time.Second) {
			transport.Progress(ctx)
		}
	}()
	q.Streams = []string{""}
	q.GiveUp = true
	q.Limit = max(limit, 1)
	found := &findings{limit: limit, lines: []apitype.OutputLine{}}
	for after := ""; ; {
		page, err := stream.Next(ctx, s, q, after)
		if err != nil {
			return nil, err
		}
		for i := 0; i < len(page.Records) && !found.over(); i++ {
			found.add(&page.Records[i])
		}
		if page.Done || found.over() {
			return &apitype.FoundOutput{Lines: found.lines, More: found.full(), Note: found.note()}, nil
		}
		after = page.Next
	}
}

// findings collects the records of a search.
type findings struct {
	limit    int
	lines    []apitype.OutputLine
	attempts int      // how many were searched
	tooMany  bool     // there are more than maxSearched
	lacks    []string // why the current attempt was not searched whole
	flaws    []flaw
}

// flaw lists the attempts that were not searched whole, for one reason.
type flaw struct {
	why      string
	attempts []string
}

func (f *findings) full() bool { return len(f.lines) == f.limit }

func (f *findings) over() bool { return f.full() || f.tooMany }

func (f *findings) add(r *apitype.OutputRecord) {
	switch {
	case r.Kind == apitype.OutputShardEnd:
	case f.attempts == maxSearched:
		f.tooMany = true
	case r.Kind == apitype.OutputAttemptEnd:
		f.endAttempt(r)
	case r.Cause == apitype.CauseDropped: // without its size, the reason is the same for all attempts
		f.lacks = append(f.lacks, "its middle was dropped, because the attempt printed more than its machine keeps.")
	case r.Kind == apitype.OutputGap:
		f.lacks = append(f.lacks, stream.Explain(r))
	default:
		for _, l := range r.Found[:min(len(r.Found), f.limit-len(f.lines))] {
			f.lines = append(f.lines, apitype.OutputLine{Stage: r.Stage, Shard: r.Shard, Attempt: r.Attempt, Offset: l.Offset, Time: time.UnixMilli(l.Time).UTC(), Text: l.Text})
		}
	}
}

func (f *findings) endAttempt(r *apitype.OutputRecord) {
	lacks := f.lacks
	f.lacks = nil
	f.attempts++
	if stream.NeverStarted(r.State) {
		return
	}
	if r.Note != "" && r.State == task.ShardRunning.String() { // the copy lacks the newest lines
		lacks = append(lacks, r.Note)
	}
	for _, why := range slices.Compact(lacks) {
		i := slices.IndexFunc(f.flaws, func(known flaw) bool { return known.why == why })
		if i < 0 {
			i, f.flaws = len(f.flaws), append(f.flaws, flaw{why: why})
		}
		f.flaws[i].attempts = append(f.flaws[i].attempts, fmt.Sprintf("%s#%d", r.Name(), r.Attempt))
	}
}

// note says which output was not searched.
func (f *findings) note() string {
	const shown = 5
	var notes []string
	for _, flaw := range f.flaws[:min(len(f.flaws), shown)] {
		notes = append(notes, fmt.Sprintf("Not all output of %s was searched: %s", wording.FirstFew(flaw.attempts, shown, ", "), flaw.why))
	}
	if len(f.flaws) > shown {
		notes = append(notes, "More output is missing, for other reasons.")
	}
	if f.tooMany {
		notes = append(notes, fmt.Sprintf("Only the first %d attempts were searched: name a stage or tasks.", maxSearched))
	}
	return strings.Join(notes, " ")
}

// patience returns how long a machine may take for a request. That is usual, unless it must search.
func patience(r *transport.LogRequest, usual time.Duration) time.Duration {
	if r.Find != "" {
		return searchWait
	}
	return usual
}

// searchedPeers counts a machine as away once it has used up searchWait. One whose disk hangs would otherwise delay every page of a search.
type searchedPeers struct {
	Peers
	late sync.Map // has the ids of those machines
}

func (p *searchedPeers) Call(ctx context.Context, id task.NodeID, method transport.Method, request, reply any) error {
	err := p.Peers.Call(ctx, id, method, request, reply)
	if err != nil && ctx.Err() != nil {
		p.late.Store(id, true)
	}
	return err
}

func (p *searchedPeers) Members() []view.Member {
	return task.Map(p.Peers.Members(), func(m view.Member) view.Member {
		if _, late := p.late.Load(m.ID); late {
			m.Away = max(m.Away, searchWait)
		}
		return m
	})
}
