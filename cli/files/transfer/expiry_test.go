package transfer

import (
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/folders/replaced"
)

const day = 24 * time.Hour

// calendar is a clock whose date the test sets.
type calendar struct {
	task.Clock
	now time.Time
}

func (c *calendar) Wall() time.Time { return c.now }

func TestCommandExpiresOnlyWhatWasKeptWithATime(t *testing.T) {
	h := newHome(t)
	clock := &calendar{Clock: h.call.Clock, now: time.Date(2026, 3, 4, 12, 0, 0, 0, time.Local)}
	h.call.Clock = clock
	replace := func(text, invocation string, keepFor *time.Duration) {
		h.put("out", text)
		h.must(h.run(job{writes: "new", force: true, source: invocation, keepFor: keepFor}))
	}
	runAfter := func(pause time.Duration, invocation string, keepFor *time.Duration, want ...string) {
		t.Helper()
		clock.now = clock.now.Add(pause)
		h.must(h.run(job{writes: "new", force: true, source: invocation, keepFor: keepFor}))
		if got := h.kept(); !slices.Equal(got, want) {
			t.Fatalf("%q are kept, want %q", got, want)
		}
	}
	replace("for ever", "nightly", nil)
	replace("week", "nightly", new(7*day))
	replace("year", "archive", new(365*day))
	runAfter(5*day, "nightly", new(7*day), "for ever", "week", "year")
	runAfter(5*day, "nightly", nil, "for ever", "week", "year")
	runAfter(0, "nightly", new(30*day), "for ever", "week", "year")
	runAfter(0, "another line", new(time.Duration(0)), "for ever", "week", "year")
	runAfter(0, "nightly, with today's date", new(7*day), "for ever", "year")
	runAfter(0, "archive", new(7*day), "for ever")
	runAfter(999*day, "nightly", new(time.Duration(0)), "for ever")
}

func TestCommandExpiresNoFileOfAnInvocationWithOtherResults(t *testing.T) {
	h := newHome(t)
	expiryOf := func(results string) *Expiry {
		return NewExpiry(h.call, &task.Spec{Stages: []task.StageSpec{{Results: []string{results}}}}, new(day))
	}
	thumbnails := expiryOf("*.jpg")
	for _, owner := range []replaced.Owner{expiryOf("*.mp4").owner(), replaced.User, replaced.Unknown, "0123456789abcdef-0123456789abcdef"} {
		if thumbnails.mayExpire(replaced.File{Owner: owner}) {
			t.Errorf("a file of %q may expire", owner)
		}
	}
}

func TestLargeReplacedFilesAreAWarningDespiteQuiet(t *testing.T) {
	for _, isLarge := range []bool{false, true} {
		h := newHome(t)
		var said strings.Builder
		h.call.Screen.Stderr = &said
		WarnOfReplaced(h.call, task.ReplacedFiles{Files: 2, Bytes: 9, IsLarge: isLarge}, h.into)
		if strings.Contains(said.String(), "--keep-replaced") != isLarge {
			t.Errorf("large: %v, but it says %q", isLarge, &said)
		}
	}
}

func TestGetCannotShortenTheTimeOfARun(t *testing.T) {
	h := newHome(t)
	expiryOf := func(command string, after time.Duration) *Expiry {
		h.call.Path = command
		return NewExpiry(h.call, &task.Spec{Stages: []task.StageSpec{{Results: []string{"db.gz"}}}}, &after)
	}
	kept := replaced.File{Owner: expiryOf("lanjobs run", 30*day).owner()}
	if expiryOf("lanjobs get", 0).mayExpire(kept) {
		t.Error("get deletes a file that run keeps for 30 days")
	}
}
