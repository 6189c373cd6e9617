package logs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/transport"
)

const (
	maxSearched = 10_000           // attempts of one search
	searchWait  = 20 * time.Second // for each machine
)

// Search is one search for a text in the output of a job.
type Search struct {
	*Reader
	text  string
	limit int
	lines []transport.OutputLine   // one for each attempt, without what is found there
	place map[task.ExecutionID]int // index in lines
	hosts map[task.NodeID]*searchedHost
	notes []string

	mu    sync.Mutex
	found []transport.FoundLine
}

// Search prepares a search for at most limit lines. Call Collect, then Run.
func (h *Reader) Search(text string, limit int) *Search {
	return &Search{Reader: h, text: text, limit: limit, place: map[task.ExecutionID]int{}, hosts: map[task.NodeID]*searchedHost{}}
}

// searchedHost is a machine with the attempts that it ran.
type searchedHost struct {
	logHost
	attempts []task.ExecutionID
}

// Collect finds out which machine ran which attempt.
func (s *Search) Collect(v *view.View, j *fsm.Job, stage string, ranges []task.Range) error {
	if len(ranges) == 0 {
		ranges = []task.Range{{Last: task.MaxShards}}
	}
	if stage != "" {
		if _, err := view.FindStage(j, stage); err != nil {
			return err
		}
	}
	add := func(stage string, shard, attempt int, token task.Token, node task.NodeID) {
		if len(s.lines) == maxSearched {
			return
		}
		x := token.Execution()
		s.place[x] = len(s.lines)
		s.lines = append(s.lines, transport.OutputLine{Stage: stage, Shard: shard, Attempt: attempt})
		if s.hosts[node] == nil {
			s.hosts[node] = &searchedHost{logHost: hostOfLog(v, node)}
		}
		s.hosts[node].attempts = append(s.hosts[node].attempts, x)
	}
	for i := range j.Stages {
		name := j.Spec.Stages[i].Name
		if stage != "" && name != stage {
			continue
		}
		for _, r := range ranges {
			for k := r.First; k <= min(r.Last, j.Stages[i].Len()-1); k++ {
				sh := j.Stages[i].At(k)
				for _, a := range sh.History() {
					add(name, k, a.Number, a.Token, a.Node)
				}
				if sh.Tries > 0 && (sh.State.Leased() || sh.State == task.ShardSucceeded) {
					add(name, k, int(sh.Tries), sh.Token, v.Nodes.At(sh.Node).Info.ID)
				}
			}
		}
	}
	if len(s.lines) == maxSearched {
		s.notes = append(s.notes, fmt.Sprintf("Only the first %d attempts were searched: name a stage or shards.", maxSearched))
	}
	return nil
}

// Run asks the machines and returns what they have found.
func (s *Search) Run(ctx context.Context) (*transport.FoundOutput, error) {
	var asked sync.WaitGroup
	for id, host := range s.hosts {
		asked.Go(func() { s.ask(ctx, id, host) })
	}
	asked.Wait()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	slices.SortFunc(s.found, func(a, b transport.FoundLine) int {
		return cmp.Or(s.place[a.Execution]-s.place[b.Execution], cmp.Compare(a.Offset, b.Offset))
	})
	out := &transport.FoundOutput{Lines: []transport.OutputLine{}, More: len(s.found) >= s.limit}
	for _, f := range s.found[:min(len(s.found), s.limit)] {
		line := s.lines[s.place[f.Execution]]
		line.Offset, line.Time, line.Text = f.Offset, time.UnixMilli(f.Time).UTC(), f.Text
		out.Lines = append(out.Lines, line)
	}
	slices.Sort(s.notes)
	out.Note = strings.Join(s.notes, " ")
	return out, nil
}

// ask searches the attempts of one machine: there, and for what is missing, in the copies that others have.
func (s *Search) ask(ctx context.Context, id task.NodeID, host *searchedHost) {
	q := &transport.SearchLogsRequest{Node: id, Executions: host.attempts, Text: s.text, Limit: s.limit}
	missing := host.attempts
	s.noteAway(id, &host.logHost)
	if host.away == "" {
		var r transport.SearchLogsReply
		bound, cancel := transport.WithTimeout(ctx, s.Clock, searchWait)
		err := s.Peers.Call(bound, id, transport.MethodSearchLogs, q, &r)
		cancel()
		if err == nil {
			s.add(r.Found)
			missing = r.Missing
		} else {
			host.away = " does not answer"
			if !errors.Is(err, task.ErrNoLeader) {
				host.away = " cannot search: " + task.Explain(err).Detail
			}
		}
	}
	if len(missing) == 0 {
		return
	}
	q.Executions = missing
	searched := map[task.ExecutionID]int{} // which answer covered each attempt; several machines may have a copy
	for i, r := range askAll(ctx, s.Reader, transport.MethodSearchLogs, q, searchWait, func(_ task.NodeID, r transport.SearchLogsReply) transport.SearchLogsReply { return r }) {
		s.add(slices.DeleteFunc(r.Found, func(f transport.FoundLine) bool {
			if _, known := searched[f.Execution]; !known {
				searched[f.Execution] = i
			}
			return searched[f.Execution] != i
		}))
	}
	if host.away != "" {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.notes = append(s.notes, host.name+host.away+": only copies of its output were searched.")
	}
}

func (s *Search) add(found []transport.FoundLine) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.found = append(s.found, found...)
}
