package follow

import (
	"bytes"
	"errors"
	"io"
	"sync"

	"lanjobs/cli/terminal/screen"
)

// Sinks returns the destinations for the output of tasks. A terminal that shows both streams gets them together, which keeps the order of
// their lines.
func Sinks(s *screen.Screen) map[string]*Sink {
	if s.OutTTY && s.ErrTTY {
		return map[string]*Sink{"": {Out: s.Stdout, TTY: true}}
	}
	return SeparateSinks(s)
}

// SeparateSinks returns a destination for each stream.
func SeparateSinks(s *screen.Screen) map[string]*Sink {
	return map[string]*Sink{"stdout": {Out: s.Stdout, TTY: s.OutTTY}, "stderr": {Out: s.Stderr, TTY: s.ErrTTY}}
}

// writeError is an error in writing this command's output, such as a broken pipe.
type writeError struct{ error }

func (e *writeError) Unwrap() error { return e.error }

// CannotWrite reports whether err means that output could not be written.
func CannotWrite(err error) bool { return errors.As(err, new(*writeError)) }

// DataWriter writes data unchanged. CannotWrite recognises its errors.
type DataWriter struct{ Out io.Writer }

// Write implements io.Writer.
func (w DataWriter) Write(b []byte) (int, error) {
	n, err := w.Out.Write(b)
	if err != nil {
		return n, &writeError{err}
	}
	return n, nil
}

// Sink writes the output of several attempts to one stream without mixing lines.
type Sink struct {
	Out io.Writer
	TTY bool // Out is a terminal, so control sequences must be filtered
	// OnPrefix, if set, is called before each text whose lines get a prefix.
	OnPrefix func()

	mu    sync.Mutex
	open  *Source // the source that has written the beginning of a long line, but not its end
	split bool    // another source has interrupted such a line
}

// write writes the next bytes of a source, with its prefix before each line.
func (s *Sink) write(from *Source, b []byte) error {
	if len(b) == 0 {
		return nil
	}
	if from.Prefix != "" && s.OnPrefix != nil {
		s.OnPrefix()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if from.Prefix != "" {
		b = s.prefixed(from, b)
	}
	if _, err := s.Out.Write(b); err != nil {
		return &writeError{err}
	}
	return nil
}

// prefixed puts the prefix of a source before each line that begins in text. The caller holds mu.
func (s *Sink) prefixed(from *Source, text []byte) (out []byte) {
	if s.open != nil && s.open != from {
		out = append(out, '\n')
		s.open = nil
		s.split = true
	}
	for line := range bytes.Lines(text) {
		if s.open == nil {
			out = append(out, from.Prefix...)
		}
		out, s.open = append(out, line...), nil
	}
	if text[len(text)-1] != '\n' {
		s.open = from
	}
	return out
}

// splitLine reports whether a line was written in several parts.
func (s *Sink) splitLine() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.split
}

// Limits of the memory for a line that does not end. A longer line is written as it arrives.
const (
	maxPartialLine = 1 << 20
	maxUnseenLine  = 64 << 10 // at a terminal, where a person waits to see the line
)

// Source writes the output of one attempt to a sink, with or without a prefix before each line.
type Source struct {
	Sink    *Sink
	Prefix  string
	partial []byte
	inLine  bool // the last byte that the sink got was not the end of a line
	cleaner screen.Cleaner
}

// Write keeps an incomplete line until the rest of it arrives, if lines have a prefix.
func (s *Source) Write(b []byte) (int, error) {
	size := len(b)
	limit := maxPartialLine
	if s.Sink.TTY {
		b, limit = s.cleaner.Clean(b), maxUnseenLine
	}
	if s.Prefix == "" {
		return size, s.Sink.write(s, b)
	}
	s.partial = append(s.partial, b...)
	end := bytes.LastIndexByte(s.partial, '\n') + 1
	if end == 0 && len(s.partial) > limit {
		end = len(s.partial)
	}
	if end == 0 {
		return size, nil
	}
	err := s.Sink.write(s, s.partial[:end])
	s.inLine = s.partial[end-1] != '\n'
	s.partial = append(s.partial[:0], s.partial[end:]...)
	return size, err
}

// Close ends an incomplete last line that has a prefix.
func (s *Source) Close() error {
	if len(s.partial) == 0 && !s.inLine {
		return nil
	}
	rest := append(s.partial, '\n')
	s.partial, s.inLine = nil, false
	return s.Sink.write(s, rest)
}
