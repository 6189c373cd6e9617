package follow

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"time"

	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/transport"
)

// Attempt identifies an attempt whose output is wanted. Number 0 is the newest.
type Attempt struct {
	Job    task.JobID
	Stage  string
	Shard  int
	Number int
}

func (a Attempt) Name() string { return a.Stage + "/" + strconv.Itoa(a.Shard) }

func (a Attempt) path() string {
	return fmt.Sprintf("/v1/jobs/%s/shards/%s/%d/attempts/%d/log", url.PathEscape(string(a.Job)), url.PathEscape(a.Stage), a.Shard, a.Number)
}

// How long a node may hold a log request until there is more, and the pause after an answer that brought nothing.
const (
	logHold  = 10 * time.Second
	logPause = 300 * time.Millisecond
)

// LogCopy copies the output of one attempt.
type LogCopy struct {
	Cl      *reach.Client
	Attempt Attempt
	Stream  string       // stdout, stderr, "" = both as written
	Tail    int          // only the last lines; 0 = all
	Times   string       // put the time before each line, in this zone; "" = no times
	Note    func(string) // receives the notice that the output comes from a copy; may be nil
	follow  bool         // until the attempt has ended
	// claim reports whether this reader may print an execution's output, so that no two print the same. nil = always.
	claim func(execution string) bool
	// patience reports whether a missing log may still appear: an attempt that has just been granted has none yet.
	patience func() bool
	trouble  func(error)
	copied   string // the last notice that the output comes from a copy
}

// To copies until the attempt has ended, or without follow until there is no more output now. prefix puts the shard before each line.
func (l *LogCopy) To(ctx context.Context, sink *Sink, prefix bool) error {
	src := &Source{Sink: sink}
	if prefix {
		src.Prefix = l.Attempt.Name() + " | "
	}
	err := cmp.Or(l.copy(ctx, src), src.Close())
	if l.copied != "" && l.Note != nil {
		l.Note(l.Attempt.Name() + ": " + l.copied)
	}
	return err
}

func (l *LogCopy) copy(ctx context.Context, w io.Writer) error {
	var from int64
	execution := ""
	for first := true; ; first = false {
		resp, err := l.Cl.Open(ctx, l.Attempt.path(), l.query(from, first))
		if err != nil {
			if retry, err := l.afterFault(ctx, err); !retry {
				return err
			}
			continue
		}
		if now := resp.Header.Get(transport.HeaderLogAttempt); now != execution || first {
			if l.claim != nil && !l.claim(now) {
				return resp.Body.Close()
			}
			execution = now
			if !first {
				// A newer attempt has begun. This piece begins at an offset of the old one.
				from = 0
				resp.Body.Close()
				continue
			}
		}
		n, err := io.Copy(w, resp.Body)
		resp.Body.Close()
		l.copied = resp.Header.Get(transport.HeaderLogCopy)
		next, end := logEnd(resp.Header, from+n)
		from = next
		switch {
		case err != nil && ctx.Err() == nil && !errors.As(err, new(*writeError)):
			if retry, err := l.afterFault(ctx, err); !retry {
				return err
			}
			continue
		case err != nil:
			return err
		case end || !l.follow && n == 0:
			return nil
		}
		if n == 0 && reach.Wait(ctx, l.Cl.Clock, logPause) != nil {
			return context.Cause(ctx)
		}
	}
}

func (l *LogCopy) query(from int64, first bool) url.Values {
	q := url.Values{}
	if l.Stream != "" {
		q.Set("stream", l.Stream)
	}
	if l.Tail > 0 && first {
		q.Set("tail", strconv.Itoa(l.Tail))
	} else {
		q.Set("from", strconv.FormatInt(from, 10))
	}
	if l.Times != "" {
		q.Set("times", l.Times)
	}
	if l.follow {
		q.Set("hold", strconv.Itoa(int(logHold.Seconds())))
	}
	return q
}

// afterFault waits if it makes sense to try again.
func (l *LogCopy) afterFault(ctx context.Context, err error) (retry bool, _ error) {
	missing := errors.Is(err, task.ErrNotFound)
	switch {
	case ctx.Err() != nil:
		return false, context.Cause(ctx)
	case !l.follow, l.patience == nil, !l.patience():
		return false, err
	case !missing && !l.Cl.Passing(err):
		return false, err
	case !missing && l.trouble != nil:
		l.trouble(err)
	}
	return reach.Wait(ctx, l.Cl.Clock, logPause) == nil, context.Cause(ctx)
}

// logEnd returns where the next piece begins, and whether the output is complete.
func logEnd(h http.Header, fallback int64) (next int64, end bool) {
	next, err := strconv.ParseInt(h.Get(transport.HeaderLogNext), 10, 64)
	if err != nil {
		next = fallback
	}
	return next, h.Get(transport.HeaderLogDone) == "true"
}

// writeError is an error of our own output, for example if the reader of a pipe has ended.
type writeError struct{ error }

func (e *writeError) Unwrap() error { return e.error }

// Sink writes the output of several attempts to one stream without mixing lines.
type Sink struct {
	mu  sync.Mutex
	Out io.Writer
	TTY bool // a terminal, so control sequences are filtered
}

func (s *Sink) write(b []byte) error {
	if len(b) == 0 {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := s.Out.Write(b); err != nil {
		return &writeError{err}
	}
	return nil
}

// maxPartialLine limits the memory for a line that does not end.
const maxPartialLine = 64 << 10

// Source writes the output of one attempt to a sink, with or without a prefix before each line.
type Source struct {
	Sink    *Sink
	Prefix  string
	partial []byte
	cleaner screen.Cleaner
}

// Write keeps an incomplete line until the rest of it arrives.
func (s *Source) Write(b []byte) (int, error) {
	size := len(b)
	if s.Sink.TTY {
		b = s.cleaner.Clean(b)
	}
	if s.Prefix == "" {
		return size, s.Sink.write(b)
	}
	s.partial = append(s.partial, b...)
	end := bytes.LastIndexByte(s.partial, '\n') + 1
	if end == 0 && len(s.partial) > maxPartialLine {
		end = len(s.partial)
	}
	if end == 0 {
		return size, nil
	}
	err := s.Sink.write(s.prefixed(s.partial[:end]))
	s.partial = append(s.partial[:0], s.partial[end:]...)
	return size, err
}

func (s *Source) prefixed(text []byte) []byte {
	var out []byte
	for line := range bytes.Lines(text) {
		out = append(out, s.Prefix...)
		out = append(out, line...)
	}
	if n := len(out); n > 0 && out[n-1] != '\n' {
		out = append(out, '\n')
	}
	return out
}

// Close writes an incomplete last line.
func (s *Source) Close() error {
	rest := s.partial
	s.partial = nil
	return s.Sink.write(s.prefixed(rest))
}
