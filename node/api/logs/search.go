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
	"lanjobs/task/system/bell"
	"lanjobs/task/text/wording"
	"lanjobs/transport"
)

const (
	maxSearched = 10_000           // the most attempts whose logs one search covers
	searchWait  = 20 * time.Second // how long a machine may take to search its logs
)

// Search is one search for a text in the output of a job. Unlike the other readers it does not read the job's stream, because all output
// would then cross the network. Each machine searches what it has, and says which logs are missing or cut.
type Search struct {
	*Reader
	text     string
	limit    int
	attempts []*searchedAttempt
	hosts    map[task.NodeID]*searchedHost
	notes    []string
}

// Search prepares a search for at most limit lines. Call Collect, then Run.
func (h *Reader) Search(text string, limit int) *Search {
	return &Search{Reader: h, text: text, limit: limit, hosts: map[task.NodeID]*searchedHost{}}
}

// searchedHost is a machine with the attempts that it ran.
type searchedHost struct {
	logHost
	attempts []*searchedAttempt
	gaps     int
}

// searchedAttempt is an attempt with the best result that a machine has given for its log.
type searchedAttempt struct {
	line      transport.OutputLine // its stage, shard and number
	execution task.ExecutionID
	finished  bool // its task has run and ended, so there must be a complete log
	searchedLog
}

// searchedLog is what one machine has found in one log.
type searchedLog struct {
	extent extent
	found  []transport.FoundLine
}

// extent says how much of a log a machine has.
type extent int

const (
	noLog extent = iota
	cutLog
	wholeLog
)

// Collect lists the attempts of the selected shards, grouped by the machine that ran them.
func (s *Search) Collect(v *view.View, j *fsm.Job, selected view.Selection) error {
	for i, k := range selected.All(j) {
		sh := j.Shard(i, k)
		for _, a := range view.Attempts(v.State, j, i, k) {
			if len(s.attempts) == maxSearched {
				s.notes = append(s.notes, fmt.Sprintf("Only the first %d attempts were searched: name a stage or shards.", maxSearched))
				return nil
			}
			live := sh.State.Leased() && a.Fence == sh.Fence
			next := &searchedAttempt{line: transport.OutputLine{Stage: a.Stage, Shard: k, Attempt: a.Attempt}, execution: a.Execution, finished: !live && !neverStarted(&a)}
			if s.hosts[a.Node] == nil {
				s.hosts[a.Node] = &searchedHost{logHost: hostOfLog(v, a.Node)}
			}
			s.attempts, s.hosts[a.Node].attempts = append(s.attempts, next), append(s.hosts[a.Node].attempts, next)
		}
	}
	return selected.Check(j)
}

// Run sends the search to all machines involved and returns the matching lines.
func (s *Search) Run(ctx context.Context) (*transport.FoundOutput, error) {
	waiting, stop := context.WithCancel(ctx)
	defer stop()
	go func() { // a command would give up on this node before searchWait has shown that another one is lost
		for bell.Sleep(waiting, s.Clock, time.Second) {
			transport.Progress(ctx)
		}
	}()
	var asked sync.WaitGroup
	for id, host := range s.hosts {
		asked.Go(func() { s.ask(ctx, id, host) })
	}
	asked.Wait()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	out := &transport.FoundOutput{Lines: []transport.OutputLine{}}
	for _, a := range s.attempts {
		for _, f := range a.found[:min(len(a.found), s.limit-len(out.Lines))] {
			line := a.line
			line.Offset, line.Time, line.Text = f.Offset, time.UnixMilli(f.Time).UTC(), f.Text
			out.Lines = append(out.Lines, line)
		}
	}
	out.More, out.Note = len(out.Lines) == s.limit, s.note()
	return out, nil
}

// note says which output was not searched.
func (s *Search) note() string {
	notes := s.notes
	for _, host := range s.hosts {
		if host.away != "" {
			notes = append(notes, host.name+host.away+": only copies of its output were searched.")
		}
		if host.gaps > 0 {
			notes = append(notes, fmt.Sprintf("%s has dropped the middle of %s, which was not searched.", host.name, wording.Count(host.gaps, "log")))
		}
	}
	slices.Sort(notes)
	if names := s.finishedWith(noLog); names != "" {
		notes = append(notes, "Not searched, because no machine that answers has the output: "+names+".")
	}
	if names := s.finishedWith(cutLog); names != "" {
		notes = append(notes, "Searched only in part, because the end of the output is missing: "+names+".")
	}
	return strings.Join(notes, " ")
}

// finishedWith names the first few finished attempts whose best log has an extent.
func (s *Search) finishedWith(e extent) string {
	var names []string
	for _, a := range s.attempts {
		if a.finished && a.extent == e {
			names = append(names, fmt.Sprintf("%s/%d#%d", a.line.Stage, a.line.Shard, a.line.Attempt))
		}
	}
	return wording.FirstFew(names, 5, ", ")
}

// ask searches the logs of one machine's attempts. For those that this machine cannot provide whole, it searches the copies on all others.
func (s *Search) ask(ctx context.Context, id task.NodeID, host *searchedHost) {
	lacking := host.attempts
	if s.noteAway(id, &host.logHost); host.away == "" {
		var r transport.SearchLogsReply
		bound, cancel := transport.WithStallTimeout(ctx, s.Clock, searchWait)
		defer cancel()
		switch err := s.Peers.Call(bound, id, transport.MethodSearchLogs, s.request(id, host.attempts), &r); {
		case err == nil:
			keepBest(host.attempts, &r)
			host.gaps = r.Gaps
			lacking = slices.DeleteFunc(slices.Clone(lacking), func(a *searchedAttempt) bool { return a.extent == wholeLog || !a.finished })
		case errors.Is(err, task.ErrNoLeader):
			host.away = " does not answer"
		default:
			host.away = " cannot search: " + task.Explain(err).Detail
		}
	}
	if len(lacking) == 0 {
		return
	}
	gaps := 0
	askAll(ctx, s.Reader, transport.MethodSearchLogs, s.request(id, lacking), searchWait, func(_ task.NodeID, r *transport.SearchLogsReply) {
		keepBest(lacking, r)
		gaps = max(gaps, r.Gaps)
	})
	host.gaps = max(host.gaps, gaps)
}

func (s *Search) request(ranOn task.NodeID, attempts []*searchedAttempt) *transport.SearchLogsRequest {
	executions := task.Map(attempts, func(a *searchedAttempt) task.ExecutionID { return a.execution })
	return &transport.SearchLogsRequest{Node: ranOn, Executions: executions, Text: s.text, Limit: s.limit}
}

// keepBest takes what a reply has for each attempt, unless an earlier reply had more of its log.
func keepBest(attempts []*searchedAttempt, r *transport.SearchLogsReply) {
	extents, found := map[task.ExecutionID]extent{}, map[task.ExecutionID][]transport.FoundLine{}
	for _, x := range r.Cut {
		extents[x] = cutLog
	}
	for _, x := range r.Missing {
		extents[x] = noLog
	}
	for _, f := range r.Found {
		found[f.Execution] = append(found[f.Execution], f)
	}
	for _, a := range attempts {
		log := searchedLog{wholeLog, found[a.execution]}
		if e, lacks := extents[a.execution]; lacks {
			log.extent = e
		}
		if cmp.Or(cmp.Compare(log.extent, a.extent), cmp.Compare(len(log.found), len(a.found))) > 0 {
			a.searchedLog = log
		}
	}
}
