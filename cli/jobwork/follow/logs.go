package follow

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/transport"
	"lanjobs/transport/stream"
)

const (
	// After a job has ended, its remaining output is printed for as long as that takes. The wait for a machine that sends nothing is limited.
	logGrace  = 5 * time.Second
	dataGrace = 30 * time.Second // long enough for a node to restart

	pageTimeout    = time.Minute            // how long a request may make no progress
	keepEvery      = task.ReaderTimeout / 6 // how often a command that cannot write says that it is still there
	releaseTimeout = time.Second
	stuckWrite     = time.Second // how long an interrupted command waits for a write; a pipe that nobody reads blocks it for ever
)

// Logs prints the output of a job. A file or pipe gets only what the tasks have printed, and Lost says if that is not all of it.
type Logs struct {
	API    *client.Client
	Report *report.Reporter
	Sinks  map[string]*Sink // the destination of each stream: "stdout", "stderr", or "" for both in their original order; none to print nothing
	// Query selects the output. With InOrder, each shard is printed whole when its turn comes, and only the attempt that counts.
	Query        stream.Query
	Prefix       bool // put the name of the shard before each line
	Data         bool // the output is the result of the job, so its tasks wait until it is written
	Once         bool // a shard that prints and is then repeated spoils the output
	Whole        bool // incomplete output is an error even at a terminal or in a log
	Fold         bool // leave out the errors of a failed attempt if an earlier one has printed the same
	Records      bool // print a JSON line for each item; needs Query.InOrder, and both streams
	NeedsSuccess bool // a shard that has not succeeded leaves the output incomplete

	// Order, if set with Records, has the job's items in the order in which their lines are printed. No item is in it twice.
	Order []string

	Omits func(stage string, shard int) bool // if set, names the shards whose output is not printed

	// Keep, if set with Records, gets each shard that has succeeded or failed, and nothing is printed. CannotWrite recognises its errors.
	Keep func(context.Context, *Ended) error
	Live *Logs // if set with Keep, prints the same output as it comes

	Attempts   int // after Copy: how many attempts were read
	Unfinished int // after Copy with Query.InOrder: how many shards have not ended

	job    task.JobID
	losses losses
	items  items

	recordWrites atomic.Int64 // how many writes of Records have returned
}

// Copy prints the output that a job has so far.
func (l *Logs) Copy(ctx context.Context, id task.JobID) error {
	pages := l.pages(id)
	pages.Query.GiveUp = true
	pages.Retry = func(err error, failing time.Duration) bool { return l.API.Retryable(err) && failing < logGrace }
	return l.print(ctx, pages)
}

// Follow prints a job's output until the job ends, and returns its last state.
func (l *Logs) Follow(ctx context.Context, id task.JobID, progress Display) ([]apitype.JobView, error) {
	if len(l.Sinks) == 0 {
		return Jobs(ctx, l.API, []task.JobID{id}, client.Cursor{}, progress)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var over atomic.Bool
	pages := l.pages(id)
	pages.Query.Follow = true
	pages.Query.Keep = l.Data
	pages.Patience = logGrace
	pages.Wake = make(chan struct{}, 1)
	if l.Data || l.Query.InOrder {
		pages.Patience = dataGrace
	}
	var beforeEnd time.Duration // how long requests had been failing when the job ended
	pages.Retry = func(err error, failing time.Duration) bool {
		beforeEnd = min(beforeEnd, failing)
		if !over.Load() {
			beforeEnd = failing
		}
		return l.API.Retryable(err) && failing-beforeEnd < pages.Patience
	}
	printed := make(chan struct{})
	go func() {
		defer close(printed)
		if err := l.print(ctx, pages); err != nil {
			cancel(err)
		}
	}()
	jobs, err := Jobs(ctx, l.API, []task.JobID{id}, client.Cursor{}, progress)
	if err != nil {
		cancel(err)
	}
	over.Store(true)
	async.Wake(pages.Wake)
	if !async.Wait(ctx, printed) {
		l.awaitLastWrites(printed)
	}
	return jobs, context.Cause(ctx) // writing may fail, or be interrupted, after the job has ended
}

// awaitLastWrites lets an interrupted command print the records that it holds, for as long as the reader takes them.
func (l *Logs) awaitLastWrites(printed <-chan struct{}) {
	for {
		before := l.recordWrites.Load()
		select {
		case <-printed:
			return
		case <-l.API.Clock.After(stuckWrite):
		}
		if l.recordWrites.Load() == before {
			return
		}
	}
}

func (l *Logs) pages(id task.JobID) *stream.Client {
	l.job = id
	var page bytes.Buffer // the client decodes a page before it requests the next one
	get := func(ctx context.Context, r apitype.Request) ([]byte, http.Header, error) { return l.get(ctx, r, &page) }
	c := &stream.Client{Get: get, Clock: l.API.Clock, Job: id, Query: l.Query}
	c.Query.Streams = slices.Sorted(maps.Keys(l.Sinks))
	slices.Reverse(c.Query.Streams) // stdout comes first
	return c
}

// Getter returns what reads output without following it. It repeats a request for a while, for example during an election.
func Getter(api *client.Client) stream.Get {
	l := &Logs{API: api}
	return func(ctx context.Context, r apitype.Request) ([]byte, http.Header, error) {
		for start := api.Clock.Awake(); ; {
			body, header, err := l.get(ctx, r, &bytes.Buffer{})
			mayRepeat := err != nil && api.Retryable(err) && api.Clock.Awake()-start < dataGrace
			if !mayRepeat || !async.Sleep(ctx, api.Clock, maxPoll) {
				return body, header, err
			}
		}
	}
}

// get reads all of an answer into body, so that a broken connection never leaves half of one in the output.
func (l *Logs) get(ctx context.Context, r apitype.Request, body *bytes.Buffer) ([]byte, http.Header, error) {
	bound, cancel := transport.WithStallTimeout(ctx, l.API.Clock, pageTimeout)
	defer cancel()
	resp, err := l.API.Open(bound, r)
	if err == nil {
		defer resp.Body.Close()
		body.Reset()
		if _, err = body.ReadFrom(resp.Body); err == nil {
			return body.Bytes(), resp.Header, nil
		}
		err = fmt.Errorf("%w (%v)", client.ErrBroken, err)
	}
	if bound.Err() != nil && ctx.Err() == nil {
		err = task.NewProblem(task.ErrNoLeader, "the node did not send the output in time", "")
	}
	return nil, nil, err
}

// isAtTerminal reports whether a person sees what the tasks say about their errors.
func (l *Logs) isAtTerminal() bool {
	if l.Records {
		return l.Live != nil && l.Live.isAtTerminal()
	}
	sink := cmp.Or(l.Sinks["stderr"], l.Sinks[""])
	return sink != nil && sink.TTY
}

// printer writes the records of a stream.
type printer interface {
	record(ctx context.Context, r *apitype.OutputRecord) error
	// finish waits until all is written. whole says that the stream was read to its end.
	finish(ctx context.Context, whole bool) error
}

// print reads a stream to its end, and writes it.
func (l *Logs) print(ctx context.Context, pages *stream.Client) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var to printer = &livePrinter{Logs: l, follows: pages.Query.Follow, attempts: map[task.Fence]*liveAttempt{}}
	if l.Query.InOrder {
		to = newOrderedPrinter(ctx, l, pages.Query, cancel)
	}
	if l.Live != nil {
		l.Live.job = l.job
		to = bothPrinters{&livePrinter{Logs: l.Live, follows: pages.Query.Follow, attempts: map[task.Fence]*liveAttempt{}}, to}
	}
	if l.isAtTerminal() {
		l.Report.OutputIsShown()
	}
	warned := false
	err := pages.Read(ctx, func(page *apitype.OutputPage) error {
		if page.Waits != "" && !warned {
			warned = true
			l.Report.Note("lanjobs: %s", exit.Sentence(page.Waits))
		}
		if pages.Query.Keep { // for as long as a write blocks, the machines must hear that the rest is still needed
			defer client.Background(ctx, func(ctx context.Context) {
				for async.Sleep(ctx, l.API.Clock, keepEvery) {
					pages.Keep(ctx, false)
				}
			})()
		}
		for i := range page.Records {
			if page.Records[i].Kind == apitype.OutputAttemptEnd {
				l.Attempts++
			}
			if l.Omits != nil && l.Omits(page.Records[i].Stage, page.Records[i].Shard) {
				continue
			}
			if err := to.record(ctx, &page.Records[i]); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil && pages.Query.Keep {
		brief, stop := transport.WithTimeout(context.WithoutCancel(ctx), l.API.Clock, releaseTimeout)
		defer stop()
		pages.Keep(brief, true)
	}
	return cmp.Or(err, to.finish(ctx, err == nil))
}
