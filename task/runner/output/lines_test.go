package output

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// handClock moves only when a test moves it. Its wall clock is not used.
type handClock struct {
	task.Clock
	boot task.Boot
}

func (c *handClock) Boot() task.Boot { return c.boot }

func (c *handClock) Awake() time.Duration { return time.Duration(c.boot) }

var granted = time.Date(2026, 12, 21, 12, 0, 0, 0, time.UTC).UnixMilli()

func TestTimesBeforeLines(t *testing.T) {
	dir, clock := t.TempDir(), &handClock{boot: 5000}
	w := NewWriter(dir, "x1", clock, granted)
	w.Append(StreamOut, []byte("one\n"))
	clock.boot = clock.boot.Add(1500 * time.Millisecond)
	w.Append(StreamErr, []byte("two\nthree\n"))
	w.Append(StreamOut, []byte("four\n"))
	w.Close()
	for _, c := range []struct {
		q    Query
		want string
	}{
		{Query{Times: "Z"}, "2026-12-21T12:00:00.000Z one\n2026-12-21T12:00:01.500Z two\n2026-12-21T12:00:01.500Z three\n2026-12-21T12:00:01.500Z four\n"},
		{Query{Times: "+01:00", Tail: 1}, "2026-12-21T13:00:01.500+01:00 four\n"},
		{Query{Times: "Z", From: 4, Limit: 4, Stream: "stderr"}, "2026-12-21T12:00:01.500Z thre"},
		{Query{Times: "Z", From: 5, Stream: "stderr"}, "hree\n"}, // a read that starts within a line gets no timestamp
	} {
		c.q.Execution = "x1"
		p, err := folder(dir).Read(c.q)
		if err != nil || string(p.Data) != c.want {
			t.Errorf("%+v: %q, %v", c.q, p.Data, err)
		}
		if c.q.Limit == 0 && (!p.Ended || p.Until != granted+1500) {
			t.Errorf("%+v: ended %v, until %d", c.q, p.Ended, p.Until-granted)
		}
	}
}

// Going back from the end shows every stored line once, also across the gap where output was dropped.
func TestOlderOutput(t *testing.T) {
	tier.Slow(t)
	dir := t.TempDir()
	w := NewWriter(dir, "x1", &handClock{}, granted)
	const lines = 15_000
	for i := range lines {
		w.Append(StreamOut, fmt.Appendf(nil, "line %6d with %1000d\n", i, i))
	}
	w.Close()
	next, gaps := lines, 0
	for q := (Query{Execution: "x1", Tail: 2000, Limit: 64 << 10}); ; {
		p, err := folder(dir).Read(q)
		if err != nil {
			t.Fatal(err)
		}
		text := strings.Split(strings.TrimSuffix(string(p.Data), "\n"), "\n")
		for _, line := range slices.Backward(text) {
			n := 0
			if strings.HasPrefix(line, "[lanjobs: ") {
				gaps, next = gaps+1, -1
				continue
			}
			if _, err := fmt.Sscanf(line, "line %d with", &n); err != nil || next >= 0 && n != next-1 {
				t.Fatalf("%q stands before line %d", line, next)
			}
			next = n
		}
		if p.From == 0 {
			break
		}
		if p.From == q.To {
			t.Fatalf("no way back from %d", q.To)
		}
		q.To = p.From
	}
	if next != 0 || gaps != 1 {
		t.Errorf("the first line is %d, %d gaps", next, gaps)
	}
}
