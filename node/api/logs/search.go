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
	"lanjobs/task/text/wording"
	"lanjobs/transport"
)

const (
	maxSearched = 10_000           // the most attempts whose logs one search covers
	searchWait  = 20 * time.Second // how long a machine may take to search its logs
)

// Search is one search for a text in the output of a job.
type Search struct {
	*Reader
	text  string
	limit int
	lines []transport.OutputLine   // stage, shard and number of each attempt to search
	place map[task.ExecutionID]int // the index of each attempt in lines
	hosts map[task.NodeID]*searchedHost
	notes []string
}

// Search prepares a search for at most limit lines. Call Collect, then Run.
func (h *Reader) Search(text string, limit int) *Search {
	return &Search{Reader: h, text: text, limit: limit, place: map[task.ExecutionID]int{}, hosts: map[task.NodeID]*searchedHost{}}
}

// searchedHost is a machine with the attempts that it ran, and the matching lines in their logs.
type searchedHost struct {
	logHost
	attempts []task.ExecutionID
	found    []transport.FoundLine
	gaps     int
}

// Collect lists the attempts of the selected shards, grouped by the machine that ran them.
func (s *Search) Collect(v *view.View, j *fsm.Job, selected view.Selection) error {
	for i, k := range selected.All(j) {
		for _, a := range view.Attempts(v.State, j, i, k) {
			if len(s.lines) == maxSearched {
				s.notes = append(s.notes, fmt.Sprintf("Only the first %d attempts were searched: name a stage or shards.", maxSearched))
				return nil
			}
			s.place[a.Execution] = len(s.lines)
			s.lines = append(s.lines, transport.OutputLine{Stage: a.Stage, Shard: k, Attempt: a.Attempt})
			if s.hosts[a.Node] == nil {
				s.hosts[a.Node] = &searchedHost{logHost: hostOfLog(v, a.Node)}
			}
			s.hosts[a.Node].attempts = append(s.hosts[a.Node].attempts, a.Execution)
		}
	}
	return selected.Check(j)
}

// Run sends the search to all machines involved and returns the matching lines.
func (s *Search) Run(ctx context.Context) (*transport.FoundOutput, error) {
	var asked sync.WaitGroup
	for id, host := range s.hosts {
		asked.Go(func() { s.ask(ctx, id, host) })
	}
	asked.Wait()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	var found []transport.FoundLine
	for _, host := range s.hosts {
		if found = append(found, host.found...); host.away != "" {
			s.notes = append(s.notes, host.name+host.away+": only copies of its output were searched.")
		}
		if host.gaps > 0 {
			s.notes = append(s.notes, fmt.Sprintf("%s has dropped the middle of %s, which was not searched.", host.name, wording.Count(host.gaps, "log")))
		}
	}
	slices.SortFunc(found, func(a, b transport.FoundLine) int {
		return cmp.Or(s.place[a.Execution]-s.place[b.Execution], cmp.Compare(a.Offset, b.Offset))
	})
	out := &transport.FoundOutput{Lines: []transport.OutputLine{}, More: len(found) >= s.limit}
	for _, f := range found[:min(len(found), s.limit)] {
		line := s.lines[s.place[f.Execution]]
		line.Offset, line.Time, line.Text = f.Offset, time.UnixMilli(f.Time).UTC(), f.Text
		out.Lines = append(out.Lines, line)
	}
	slices.Sort(s.notes)
	out.Note = strings.Join(s.notes, " ")
	return out, nil
}

// ask searches the logs of one machine's attempts. If that machine cannot provide some logs, ask searches their copies on other machines.
func (s *Search) ask(ctx context.Context, id task.NodeID, host *searchedHost) {
	q := &transport.SearchLogsRequest{Node: id, Executions: host.attempts, Text: s.text, Limit: s.limit}
	if s.noteAway(id, &host.logHost); host.away == "" {
		var r transport.SearchLogsReply
		bound, cancel := transport.WithStallTimeout(ctx, s.Clock, searchWait)
		defer cancel()
		switch err := s.Peers.Call(bound, id, transport.MethodSearchLogs, q, &r); {
		case err == nil:
			host.found, host.gaps, q.Executions = r.Found, r.Gaps, r.Missing
		case errors.Is(err, task.ErrNoLeader):
			host.away = " does not answer"
		default:
			host.away = " cannot search: " + task.Explain(err).Detail
		}
	}
	if len(q.Executions) == 0 {
		return
	}
	source := map[task.ExecutionID]task.NodeID{} // several machines may have a copy of a log; only the first one's matches count
	askAll(ctx, s.Reader, transport.MethodSearchLogs, q, searchWait, func(from task.NodeID, r *transport.SearchLogsReply) {
		for _, f := range r.Found {
			if source[f.Execution] = cmp.Or(source[f.Execution], from); source[f.Execution] == from {
				host.found = append(host.found, f)
			}
		}
	})
}
