package transfer

import (
	"sync"
	"time"

	"lanjobs/task"
)

// A flow shows the rate of its link if it has tellingBytes or has taken tellingTime. A smaller one shows only the latency.
const (
	tellingBytes = 1 << 20
	tellingTime  = 300 * time.Millisecond
)

// flow is a number of bytes, and the time in which they were on their way.
type flow struct {
	bytes int64
	busy  time.Duration
}

func (f flow) since(before flow) flow { return flow{f.bytes - before.bytes, f.busy - before.busy} }

// rate returns the bytes a second, or 0 if the flow is too small to tell.
func (f flow) rate() int64 {
	if f.bytes < tellingBytes && f.busy < tellingTime {
		return 0
	}
	return int64(float64(f.bytes) / max(f.busy, time.Millisecond).Seconds())
}

// traffic sums up transfers that share a link. Time counts only while one is open, so waiting for a busy sender does not lower the rate.
type traffic struct {
	clock task.Clock

	mu    sync.Mutex
	total flow
	open  int
	at    time.Duration
}

// begin opens a transfer. end may be called more than once.
func (t *traffic) begin() (end func()) {
	t.update(1, 0)
	return sync.OnceFunc(func() { t.update(-1, 0) })
}

func (t *traffic) add(bytes int) { t.update(0, bytes) }

func (t *traffic) read() flow { return t.update(0, 0) }

func (t *traffic) update(opened, bytes int) flow {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.clock.Awake()
	if t.open > 0 {
		t.total.busy += now - t.at
	}
	t.at = now
	t.open += opened
	t.total.bytes += int64(bytes)
	return t.total
}

// measure begins to measure the transfer of one attempt. The result takes the most bytes that can be the attempt's own.
func (t *traffic) measure() func(own int64) task.Transfer {
	began, before := t.clock.Awake(), t.read()
	return func(own int64) task.Transfer {
		all := t.read().since(before)
		return task.Transfer{Bytes: min(own, all.bytes), Took: task.MillisOf(t.clock.Awake() - began), Rate: all.rate()}
	}
}
