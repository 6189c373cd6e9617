package follow

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"sync"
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
}

func (a Attempt) Name() string { return a.Stage + "/" + strconv.Itoa(a.Shard) }

func (a Attempt) path() string {
	return fmt.Sprintf("/v1/jobs/%s/shards/%s/%d/attempts/%d/log", url.PathEscape(string(a.Job)), url.PathEscape(a.Stage), a.Shard, a.Number)
}

// logHold is how long a node may delay a log request while it waits for new output. logPause is the pause after an empty response.
const (
	logHold  = 10 * time.Second
	logPause = 300 * time.Millisecond
)

// Logs prints the output of attempts.
type Logs struct {
	API    *reach.Client
	Screen *screen.Screen
	Sinks  map[string]*Sink // the destination of each stream: "stdout", "stderr", or "" for both in their original order
	Prefix bool             // put stage/shard before each line
	Tail   int              // if positive, print only this many lines from the end
	Times  string           // if set, put the time in this zone before each line

	live *logStream // nil unless the logs are being followed
}

// Copy prints the output that an attempt has written so far.
func (l *Logs) Copy(ctx context.Context, a Attempt) (err error) {
	for stream := range l.Sinks {
		err = cmp.Or(err, l.copy(ctx, a, stream))
	}
	return err
}

// copy prints one output stream of an attempt. If the logs are being followed, it continues until the attempt has ended.
func (l *Logs) copy(ctx context.Context, a Attempt, stream string) (err error) {
	out := &Source{Sink: l.Sinks[stream]}
	if l.Prefix {
		out.Prefix = a.Name() + " | "
	}
	var from int64
	var execution, copyNotice string
	defer func() {
		if err = cmp.Or(err, out.Close()); copyNotice != "" {
			l.Screen.Say("lanjobs: %s: %s", a.Name(), copyNotice)
		}
	}()
	for first := true; ctx.Err() == nil; first = false {
		var n int64
		resp, err := l.API.Open(ctx, a.path(), l.query(stream, from, first))
		if err == nil {
			if now := resp.Header.Get(transport.HeaderLogAttempt); now != execution {
				if l.live != nil && !l.live.claim(stream, now) {
					return resp.Body.Close()
				}
				if execution = now; !first {
					// The response is the log of a newer attempt, but the offset was for the old one. Request the new log from
					// its start.
					from = 0
					resp.Body.Close()
					continue
				}
			}
			n, err = io.Copy(out, resp.Body)
			resp.Body.Close()
			copyNotice, from = resp.Header.Get(transport.HeaderLogCopy), from+n
			if next, err := strconv.ParseInt(resp.Header.Get(transport.HeaderLogNext), 10, 64); err == nil {
				from = next
			}
			if err == nil && (resp.Header.Get(transport.HeaderLogDone) == "true" || l.live == nil && n == 0) {
				return nil
			}
		}
		if err != nil && (l.live == nil || !l.live.mayRetry(a, err)) {
			return cmp.Or(context.Cause(ctx), err)
		}
		if err != nil || n == 0 {
			bell.Sleep(ctx, l.API.Clock, logPause)
		}
	}
	return context.Cause(ctx)
}

func (l *Logs) query(stream string, from int64, first bool) url.Values {
	q := url.Values{"from": {strconv.FormatInt(from, 10)}}
	if l.Tail > 0 && first {
		q = url.Values{"tail": {strconv.Itoa(l.Tail)}}
	}
	if stream != "" {
		q.Set("stream", stream)
	}
	if l.Times != "" {
		q.Set("times", l.Times)
	}
	if l.live != nil {
		q.Set("hold", strconv.Itoa(int(logHold.Seconds())))
	}
	return q
}

// writeError is an error in writing this command's output, such as a broken pipe.
type writeError struct{ error }

func (e *writeError) Unwrap() error { return e.error }

// Sink writes the output of several attempts to one stream without mixing lines.
type Sink struct {
	mu  sync.Mutex
	Out io.Writer
	TTY bool // Out is a terminal, so control sequences must be filtered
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
