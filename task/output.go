package task

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// ReaderTimeout is how long a task that has filled its log waits for a reader that is not heard. Then the middle of the log is dropped.
const ReaderTimeout = 30 * time.Second

// Reader says how somebody reads the output of a job while it runs. The zero value means that nobody waits for it.
type Reader string

// The values of Reader.
const (
	ReaderLive    Reader = "live"     // the output of every attempt, as it comes
	ReaderInOrder Reader = "in_order" // the output of the attempts that count, in the order of the list
)

// ByItself reports whether the programs of an attempt ended without being killed, and so have emptied their buffers of output.
func (e End) ByItself() bool { return e == EndExited || e == EndBadResults || e == EndDeferred }

// MaxLabels is how many labels a job may have.
const MaxLabels = 64

// readerLabel says that a job has a reader, in the form that nodes below level 6 accept and have stored. Programs may also read it.
var readerLabel = KV{Name: "lanjobs/output", Value: "whole"}

// HasReader reports whether somebody is going to read all output of the job. Its tasks then wait for the reader instead of losing output.
func (s *Spec) HasReader() bool { return s.Reader != "" || slices.Contains(s.Labels, readerLabel) }

// WithReader returns a copy of the spec that has a reader, in the form that every version knows.
func (s *Spec) WithReader() *Spec {
	out := *s
	out.Reader = ReaderLive
	return out.WithReaderAsLabel()
}

// WithReaderAsLabel returns a copy of the spec that has a label in place of the field Reader, unless it has no room for that label.
func (s *Spec) WithReaderAsLabel() *Spec {
	out := *s
	out.Reader, out.Labels = "", s.ShownLabels()
	return &out
}

// ShownLabels returns the labels of the job for views and selectors. They include the one that says that it has a reader.
func (s *Spec) ShownLabels() []KV {
	if s.Reader == "" || len(s.Labels) == MaxLabels {
		return s.Labels
	}
	at, taken := slices.BinarySearchFunc(s.Labels, readerLabel, func(a, b KV) int { return strings.Compare(a.Name, b.Name) })
	if taken {
		return s.Labels
	}
	return slices.Insert(slices.Clone(s.Labels), at, readerLabel)
}

// DroppedNote returns the line that stands in a piece of a log in the place of n bytes that its machine did not keep.
func DroppedNote(n int64) string { return fmt.Sprintf("[lanjobs: %d bytes of output not kept]\n", n) }
