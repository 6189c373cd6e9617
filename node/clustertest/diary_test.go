package clustertest

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"lanjobs/task"
)

// How many lines a diary keeps. The oldest line gives way to a new one.
const (
	keptSteps    = 200
	keptChanges  = 100
	keptEvents   = 50
	keptLogLines = 25 // of each machine
	keptRepeats  = 6  // of one log message or kind of event, so that retries and renewals do not push out all other lines
)

// leadershipMessages are the log messages that tell of a change of the leader or the voters.
var leadershipMessages = []string{"raft: entering leader state", "raft: failed to contact quorum of nodes, stepping down", "voters changed"}

var printsEveryLine = os.Getenv("LANJOBS_TEST_LOG") != ""

// diary records what happens in a simulation. It stops at the first failure, because the test may go on for hours of virtual time.
type diary struct {
	seed      int64
	hasFailed func() bool
	began     time.Time

	mu       sync.Mutex // guards all below
	isClosed bool
	written  int
	steps    chapter    // what the test does to machines and network
	changes  chapter    // of the leader and the voters
	events   chapter    // of the ledger
	logs     []*chapter // one for each machine
	ending   []string   // the state in which a failed simulation has ended
}

// chapter holds the newest lines of one kind.
type chapter struct {
	title   string
	limit   int
	lines   []diaryLine
	written int
}

type diaryLine struct {
	number  int // orders the lines of one instant
	at      time.Duration
	topic   string // the log message or the kind of event; empty for other lines
	content any    // a string or a fmt.Stringer
}

// newDiary returns a diary that is printed if t fails. t is the test outside the synctest bubble, because it sees the failures of both.
func newDiary(t testing.TB, seed int64) *diary {
	d := &diary{
		seed:      seed,
		hasFailed: t.Failed,
		steps:     chapter{title: "faults and steps", limit: keptSteps},
		changes:   chapter{title: "leaders and voters", limit: keptChanges},
		events:    chapter{title: "ledger events", limit: keptEvents},
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(d.report())
		}
	})
	return d
}

// begin sets the virtual time from which the diary counts.
func (d *diary) begin() { d.began = time.Now() }

func (d *diary) close(ending []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.isClosed = true
	d.ending = ending
}

// note records a fault or another step of the test.
func (d *diary) note(format string, values ...any) {
	d.write(&d.steps, diaryLine{content: fmt.Sprintf(format, values...)})
}

func (d *diary) noteEvent(e *task.Event) {
	d.write(&d.events, diaryLine{topic: string(e.Kind), content: eventText{e}})
}

// eventText formats an event only if it is printed.
type eventText struct{ event *task.Event }

func (e eventText) String() string {
	text, _ := json.Marshal(e.event) // an event has only plain values
	return string(text)
}

func (d *diary) write(c *chapter, line diaryLine) {
	line.at = time.Since(d.began)
	if printsEveryLine {
		fmt.Fprintf(os.Stderr, "%10.3fs  %s: %s\n", line.at.Seconds(), c.title, line.content)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.isClosed || d.hasFailed() {
		return
	}
	d.written++
	line.number = d.written
	c.add(line)
}

func (c *chapter) add(line diaryLine) {
	var repeats []int
	for i, old := range c.lines {
		if line.topic != "" && old.topic == line.topic {
			repeats = append(repeats, i)
		}
	}
	if len(repeats) == keptRepeats {
		c.lines = slices.Delete(c.lines, repeats[0], repeats[0]+1)
	}
	c.lines = lastOf(append(c.lines, line), c.limit)
	c.written++
}

func lastOf[T any](all []T, n int) []T { return all[max(len(all)-n, 0):] }

// newLogger returns the logger of a new machine.
func (d *diary) newLogger(id task.NodeID) *slog.Logger {
	d.mu.Lock()
	defer d.mu.Unlock()
	log := &chapter{title: "log of " + string(id), limit: keptLogLines}
	d.logs = append(d.logs, log)
	return slog.New(diaryHandler{diary: d, id: id, log: log})
}

// diaryHandler is a slog.Handler that writes all levels of a machine's log to the diary.
type diaryHandler struct {
	diary *diary
	id    task.NodeID
	log   *chapter
	attrs []slog.Attr
}

func (h diaryHandler) Enabled(context.Context, slog.Level) bool { return true }

func (h diaryHandler) WithGroup(string) slog.Handler { return h }

func (h diaryHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	h.attrs = slices.Concat(h.attrs, attrs)
	return h
}

func (h diaryHandler) Handle(_ context.Context, r slog.Record) error {
	text := r.Message
	for _, a := range slices.AppendSeq(slices.Clone(h.attrs), r.Attrs) {
		text += " " + a.Key + "=" + a.Value.Resolve().String()
	}
	h.diary.write(h.log, diaryLine{topic: r.Message, content: r.Level.String() + " " + text})
	if slices.Contains(leadershipMessages, r.Message) {
		h.diary.write(&h.diary.changes, diaryLine{content: fmt.Sprintf("* %s: %s", h.id, text)})
	}
	return nil
}
