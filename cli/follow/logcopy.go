package follow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"time"

	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/task/bell"
	"lanjobs/transport"
)

// Attempt identifies an attempt whose output is to be printed. Number 0 means the latest attempt.
type Attempt struct {
	Job    task.JobID
	Stage  string
	Shard  int
	Number int
	Ran    bool   // the attempt is known to have run, so it must have a log
	Item   string // see ItemOf; it may be left out

	grant int // counts the attempts of the shard in the order in which they were announced
}

func (a Attempt) key() ShardKey { return ShardKey{a.Job, a.Stage, a.Shard} }

func (a Attempt) Name() string { return a.Stage + "/" + strconv.Itoa(a.Shard) }

// Label returns the name of the shard for a person.
func (a Attempt) Label() string { return Named(a.Item, a.Name()) }

func (a Attempt) path() string {
	return fmt.Sprintf("%s/shards/%s/%d/attempts/%d/log", jobPath(a.Job), url.PathEscape(a.Stage), a.Shard, a.Number)
}

const (
	logHold    = 10 * time.Second       // how long a node may delay a log request while it waits for new output
	logTimeout = logHold + time.Minute  // timeout of one request, with the transfer of its piece
	logPause   = 300 * time.Millisecond // the pause after an empty response
	// sharedPiece limits the size of a piece when several shards are printed, because each may hold one while it waits for a slow reader.
	sharedPiece = 256 << 10
)

// Logs prints the output of attempts. A file or pipe gets only what the tasks have printed, and Lost says if that is not all of it.
type Logs struct {
	API    *reach.Client
	Screen *screen.Screen
	Sinks  map[string]*Sink // the destination of each stream: "stdout", "stderr", or "" for both in their original order
	Prefix bool             // put the name of the shard before each line
	Tail   int              // if positive, print only this many lines from the end
	Times  string           // if set, put the time in this zone before each line
	Data   bool             // the output is the result of the job, so all of it must arrive
	Once   bool             // a shard that prints and is then repeated spoils the output
	Fold   bool             // a terminal does not get the output of a failed attempt if an earlier one has printed the same
	Order  *Order           // if set, Follow prints whole shards in order; Sinks must have "stdout" and "stderr"

	live   *logStream // nil unless the logs are being followed
	losses losses
	echoes echoes
	items  items
}

// Copy prints the output that an attempt has written so far.
func (l *Logs) Copy(ctx context.Context, a Attempt) (err error) {
	for stream := range l.Sinks {
		err = cmp.Or(err, l.copy(ctx, a, stream))
	}
	return err
}

// logReader prints one output stream of an attempt.
type logReader struct {
	*Logs
	attempt    Attempt
	stream     string
	out        *Source
	execution  task.ExecutionID // the attempt that the last piece belonged to
	from       int64            // the offset of the next piece
	begun      bool             // a piece has been printed, so Logs.Tail no longer applies
	moved      time.Duration    // when the last output was printed, by Clock.Awake
	dropped    int64            // the bytes that the machine had dropped before they were read
	copyNotice string
}

// piece is a response to a log request.
type piece struct {
	data       []byte
	span       int64 // how many bytes of the task's output data stands for
	next       int64
	execution  task.ExecutionID
	done, cut  bool
	copyNotice string // set if the piece comes from a copy on another machine
}

// errCut means that a log was read to its end, but is not marked as complete.
var errCut = errors.New("the log is not complete")

// copy prints one output stream of an attempt. If the logs are being followed, it continues until the attempt has ended.
func (l *Logs) copy(ctx context.Context, a Attempt, stream string) error {
	r := &logReader{Logs: l, attempt: a, stream: stream, out: &Source{Sink: l.Sinks[stream]}}
	if l.Prefix {
		r.out.Prefix = l.NameFor(ctx, a, r.out.Sink) + " | "
	}
	err := cmp.Or(r.run(ctx), r.out.Close())
	if ctx.Err() != nil || CannotWrite(err) {
		r.release(ctx)
	}
	if ctx.Err() == nil && (err != nil || r.dropped > 0 || r.copyNotice != "") {
		r.attempt.Item = l.items.of(listerOf(ctx, l.API), a.key()).text
	}
	if r.copyNotice != "" {
		l.Screen.Say("lanjobs: %s: %s", r.attempt.Label(), r.copyNotice)
	}
	if ctx.Err() == nil && (l.Data || !r.out.Sink.TTY) {
		r.noteLosses(err)
	}
	if errors.Is(err, errCut) {
		return nil
	}
	return err
}

// NameFor returns what stands before the lines of an attempt. A person at a terminal sees the item, and a program the shard's number.
func (l *Logs) NameFor(ctx context.Context, a Attempt, to *Sink) string {
	if !to.TTY {
		return a.Name()
	}
	switch item := l.items.of(listerOf(ctx, l.API), a.key()); {
	case item.text == "" || item.changing:
		return a.Name()
	case a.Stage == task.DefaultStage:
		return item.text
	default:
		return a.Stage + " " + item.text
	}
}

// noteLosses records what is missing after run has returned err.
func (r *logReader) noteLosses(err error) {
	note := func(kind lossKind) {
		r.losses.add(loss{kind: kind, attempt: r.attempt, execution: r.execution, bytes: r.dropped, err: err})
	}
	if r.dropped > 0 {
		note(lossDropped)
	}
	switch {
	case err == nil, CannotWrite(err):
	case errors.Is(err, errCut):
		if r.Data || r.copyNotice != "" { // otherwise the reader has got all that was ever stored
			note(lossCut)
		}
	case errors.Is(err, task.ErrNotFound) && r.from == 0:
		note(lossNoLog)
	default:
		note(lossUnreadable)
	}
}

// errNoEnd means that a log still waits for output, although its job has ended.
var errNoEnd = task.NewProblem(task.ErrNoLeader, "the job has ended, but the rest of its output did not arrive", "")

func (r *logReader) run(ctx context.Context) error {
	for ctx.Err() == nil {
		over := r.live != nil && r.live.over.Load() // check before reading, so that a log that appears at the last moment is not missed
		p, err := r.next(ctx)
		if err == nil && p.execution != r.execution {
			if r.live != nil && !r.live.claim(r.stream, p.execution) {
				return nil
			}
			if r.execution = p.execution; r.from > 0 {
				r.from = 0 // the offset was that of an older attempt
				continue
			}
		}
		if err == nil {
			err = r.print(ctx, p)
		}
		switch {
		case err == nil && (p.done || r.live == nil && len(p.data) == 0):
			return nil
		case err == nil && len(p.data) > 0:
			continue
		case err == nil && over && !r.patient():
			return errNoEnd
		case err != nil && !r.mayRetry(err, over):
			return cmp.Or(context.Cause(ctx), err)
		}
		bell.Sleep(ctx, r.API.Clock, logPause)
	}
	return context.Cause(ctx)
}

// print writes a piece. It returns errCut after the last piece of a log that is not complete.
func (r *logReader) print(ctx context.Context, p piece) error {
	data := p.data
	if r.live != nil && len(data) > 0 {
		r.live.heard.Store(true)
	}
	if !r.out.Sink.TTY {
		var dropped int64
		data, dropped = cutDroppedNotes(data, p.span)
		r.dropped += dropped
	}
	r.losses.answered(r.attempt.key(), p.execution, r.stream == "stdout" && !r.out.Sink.TTY && len(data) > 0)
	r.copyNotice = p.copyNotice
	whole := r.from == 0 && p.done && !p.cut
	if len(p.data) > 0 && !(whole && r.Fold && r.out.Sink.TTY && r.echoes.hide(ctx, r.API, r.attempt, p)) {
		if err := r.write(ctx, data); err != nil {
			return err
		}
		r.moved = r.API.Clock.Awake()
	}
	r.from, r.begun = max(r.from, p.next), true
	if p.done && p.cut {
		return errCut
	}
	return nil
}

// mayRetry reports whether to repeat a failed log request. over means that the job had ended before the request.
func (r *logReader) mayRetry(err error, over bool) bool {
	switch {
	case r.live == nil:
		return false
	case errors.Is(err, errCut): // the machine with the whole log may answer again
		return r.Data && r.copyNotice != "" && !r.losses.replaced(r.attempt, r.execution) && (!over || r.patient())
	case r.API.Retryable(err):
		r.live.complain(r.attempt, err)
		return !over || r.Data && r.patient()
	}
	return !over && errors.Is(err, task.ErrNotFound) // the attempt may not have started yet
}

// patient reports whether to go on waiting for output after the job has ended.
func (r *logReader) patient() bool {
	grace := logGrace
	if r.Data {
		grace = dataGrace
	}
	return !r.losses.replaced(r.attempt, r.execution) && r.API.Clock.Awake()-max(r.moved, r.live.overAt) < grace
}

// fetch requests a piece and reads all of it, so that a broken connection never leaves half of one in the output.
func (r *logReader) fetch(ctx context.Context, q url.Values) (p piece, err error) {
	bound, cancel := transport.WithStallTimeout(ctx, r.API.Clock, logTimeout)
	defer cancel()
	resp, err := r.API.Open(bound, r.attempt.path(), q)
	if err == nil {
		defer resp.Body.Close()
		if p.data, err = io.ReadAll(resp.Body); err != nil {
			err = fmt.Errorf("%w (%v)", reach.ErrBroken, err)
		}
	}
	if err != nil && bound.Err() != nil && ctx.Err() == nil {
		err = task.NewProblem(task.ErrNoLeader, "the node did not send the output in time", "")
	}
	if err != nil {
		return piece{}, err
	}
	h := resp.Header
	offset := func(name string, otherwise int64) int64 {
		if n, err := strconv.ParseInt(h.Get(name), 10, 64); err == nil {
			return n
		}
		return otherwise
	}
	from := offset(transport.HeaderLogFrom, r.from)
	p.next = offset(transport.HeaderLogNext, from+int64(len(p.data)))
	p.span, p.execution = p.next-from, task.ExecutionID(h.Get(transport.HeaderLogAttempt))
	p.done, p.copyNotice = h.Get(transport.HeaderLogDone) == "true", h.Get(transport.HeaderLogCopy)
	// An older node does not say whether a copy is complete.
	p.cut = h.Get(transport.HeaderLogCut) == "true" || h.Get(transport.HeaderLogCut) == "" && p.copyNotice != "" && r.Data
	return p, nil
}

func (r *logReader) query() url.Values {
	q := url.Values{"from": {strconv.FormatInt(r.from, 10)}}
	if r.Tail > 0 && !r.begun {
		q = url.Values{"tail": {strconv.Itoa(r.Tail)}}
	} else if r.Prefix && r.live != nil || r.Order != nil {
		q.Set("limit", strconv.Itoa(sharedPiece))
	}
	if r.stream != "" {
		q.Set("stream", r.stream)
	}
	if r.Times != "" {
		q.Set("times", r.Times)
	}
	if r.live != nil || r.Order != nil {
		q.Set("hold", strconv.Itoa(int(logHold.Seconds())))
	}
	return q
}
