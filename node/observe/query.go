package observe

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sort"

	"lanjobs/task"
)

// Query returns the events that match a filter, in order. more reports whether the limit left some out.
func (a *Audit) Query(ctx context.Context, f Filter) (events []task.Event, more bool, err error) {
	a.writing.Lock()
	a.take()
	a.flush() // lines that the disk cannot store cannot be read yet
	a.writing.Unlock()
	w := f.prepare()
	if f.Tail && f.Limit > 0 {
		return a.tail(ctx, w)
	}
	err = a.scan(ctx, a.begin(w), w, func(e task.Event) bool {
		if more = f.Limit > 0 && len(events) == f.Limit; !more {
			events = append(events, e)
		}
		return !more
	})
	return events, more, err
}

// Follow calls use with the events that match a filter, and then with new ones, until ctx ends or use returns an error. A slow reader
// delays nobody, because events wait on disk. If some were removed before they were read, it gets an EventGap.
func (a *Audit) Follow(ctx context.Context, f Filter, use func([]task.Event) error) error {
	w := f.prepare()
	c := a.begin(w)
	for {
		changed := a.bell.Changed() // before reading, so that lines written during the scan wake it again
		for more := true; more; {
			var group []task.Event
			more = false
			err := a.scan(ctx, c, w, func(e task.Event) bool {
				group = append(group, e)
				more = len(group) == followGroup
				return !more
			})
			if err == nil && len(group) > 0 {
				err = use(group)
			}
			if err != nil {
				return err
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

const followGroup = 256

// cursor is the position of a reader.
type cursor struct {
	file   uint64 // first index of the file that it reads; 0 = the oldest file
	offset int64  // behind the last line that was read
	at     Position
}

// begin returns a cursor at the file in which the first event of a filter may be.
func (a *Audit) begin(w *want) *cursor {
	return &cursor{at: w.After, file: a.file.holding(w.After.Index)}
}

// scan calls use with matching events from a cursor on, until use returns false or there are no more.
func (a *Audit) scan(ctx context.Context, c *cursor, w *want, use func(task.Event) bool) error {
	for {
		file, s, err := a.file.open(c.file)
		if file == nil || err != nil {
			return err
		}
		if s.first != c.file {
			gap := c.file != 0 || c.at.Index > 0 && s.pruned && c.at.Index+1 < s.first
			c.file, c.offset = s.first, 0
			if gap && !use(gapBefore(c.at, s.first)) {
				return file.Close()
			}
		}
		done, err := c.read(ctx, file, s, w, use)
		if err = errors.Join(err, file.Close()); err != nil || done {
			return err
		}
		if s.next == 0 {
			return nil
		}
		c.file, c.offset = s.next, 0
	}
}

// gapBefore returns an event that tells a reader that files were removed before it had read them.
func gapBefore(at Position, first uint64) task.Event {
	return task.Event{Index: first, N: -1, Kind: EventGap, Reason: fmt.Sprintf("events after %s up to entry %d are no longer stored on this member", at, first-1)}
}

// read reads the lines of one file. done reports whether use returned false.
func (c *cursor) read(ctx context.Context, file *os.File, s span, w *want, use func(task.Event) bool) (done bool, err error) {
	r := newLineReader(file, c.offset)
	for n := 0; ; n++ {
		if n%1024 == 0 && ctx.Err() != nil {
			return true, context.Cause(ctx)
		}
		if c.skip(r, s, w) {
			continue
		}
		line, err := r.next()
		if errors.Is(err, io.EOF) {
			return false, nil
		}
		if err != nil {
			return true, err
		}
		c.offset = r.offset
		at, ok := parsePosition(line)
		if !ok || !c.at.Less(at) || s.next != 0 && at.Index >= s.next {
			continue // damaged, read before, or repeated in the next file
		}
		c.at = at
		if e, ok := w.matchLine(line); ok && !use(e) {
			return true, nil
		}
	}
}

// skip skips many lines at once if none of them matches, because most lines are about other jobs.
func (c *cursor) skip(r *lineReader, s span, w *want) bool {
	lines := r.ahead()
	if len(lines) == 0 {
		return false
	}
	last, ok := parsePosition(lines[bytes.LastIndexByte(lines[:len(lines)-1], '\n')+1 : len(lines)-1])
	before := !c.at.Less(last) // the reader has read these lines, or wants only later events
	if !ok || s.next != 0 && last.Index >= s.next || !before && w.mayMatch(lines) {
		return false
	}
	r.skip(lines)
	c.at, c.offset = later(c.at, last), r.offset
	return true
}

// tail returns the newest events that match.
func (a *Audit) tail(ctx context.Context, w *want) (events []task.Event, more bool, err error) {
	done := false
	for key := ^uint64(0); err == nil && !done; {
		file, s, openErr := a.file.openBefore(key)
		if file == nil || openErr != nil {
			err = openErr
			break
		}
		key = s.first
		err = eachLineBackward(file, w, func(line []byte) bool {
			at, ok := parsePosition(line)
			if !ok || s.next != 0 && at.Index >= s.next {
				return true
			}
			if !w.After.Less(at) || ctx.Err() != nil {
				done = true
				return false
			}
			if e, ok := w.matchLine(line); ok {
				if more = len(events) == w.Limit; !more {
					events = append(events, e)
				}
				done = more
			}
			return !done
		})
		err = errors.Join(err, file.Close(), context.Cause(ctx))
	}
	slices.Reverse(events)
	return events, more, err
}

// span says which events a file has: those from index first up to, but not including, next; 0 = no limit.
type span struct {
	name        string
	first, next uint64
	pruned      bool // older files may have been removed
}

// spans returns the range of ledger indexes in each non-empty audit file. The caller holds the mutex f.names.
func (f *file) spans() []span {
	out := make([]span, 0, len(f.old)+1)
	for _, o := range f.old {
		out = append(out, span{name: o.name, first: o.first, pruned: len(f.old) >= f.cfg.Keep})
	}
	if f.first != 0 {
		out = append(out, span{name: currentName, first: f.first})
	}
	for i := range out[:max(len(out)-1, 0)] {
		out[i].next = out[i+1].first
	}
	return out
}

// holding returns the first index of the file with an entry's events, or 0 if they would be before the oldest file.
func (f *file) holding(index uint64) uint64 {
	f.names.RLock()
	defer f.names.RUnlock()
	var key uint64
	for _, s := range f.spans() {
		if s.first <= index {
			key = s.first
		}
	}
	return key
}

// open opens the file whose first index is key, or the next one after it; nil if there is none. It holds names, so that the file is not
// renamed at the same time.
func (f *file) open(key uint64) (*os.File, span, error) {
	f.names.RLock()
	defer f.names.RUnlock()
	spans := f.spans()
	i := sort.Search(len(spans), func(i int) bool { return spans[i].first >= key })
	return f.openSpan(spans, i)
}

// openBefore opens the last file whose first index is less than key.
func (f *file) openBefore(key uint64) (*os.File, span, error) {
	f.names.RLock()
	defer f.names.RUnlock()
	spans := f.spans()
	i := sort.Search(len(spans), func(i int) bool { return spans[i].first >= key })
	return f.openSpan(spans, i-1)
}

func (f *file) openSpan(spans []span, i int) (*os.File, span, error) {
	if i < 0 || i >= len(spans) {
		return nil, span{}, nil
	}
	file, err := os.Open(filepath.Join(f.cfg.Dir, spans[i].name))
	if err != nil {
		return nil, span{}, fmt.Errorf("read the audit log: %w", err)
	}
	return file, spans[i], nil
}
