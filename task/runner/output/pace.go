package output

import (
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// Pace records how far a reader that needs all output has read. A Writer drops nothing that this reader still needs, and the task is
// paused meanwhile. A reader that is not heard for task.ReaderTimeout is gone, and no longer counts.
//
// The zero value has no reader. Its methods never wait for a disk, so they may be called while a deadline is enforced.
type Pace struct {
	Moved async.Signal // is notified when the reader has read more

	mu      sync.Mutex
	streams [3]readerPlace
}

// readerPlace is the place of the reader in one stream.
type readerPlace struct {
	offset int64         // the reader has all output before this offset
	until  time.Duration // when the reader counts as gone, by Clock.Awake
}

// Expect announces a reader of stdout and stderr that has not asked for output yet.
func (p *Pace) Expect(now time.Duration) {
	p.note(StreamOut, 0, now)
	p.note(StreamErr, 0, now)
}

// Keep records that the reader has a stream up to an offset, and needs the rest. The stream is named as in a Query.
func (p *Pace) Keep(stream string, from int64, now time.Duration) {
	if s, ok := streamNames[stream]; ok {
		p.note(s, from, now)
	}
}

func (p *Pace) note(s Stream, from int64, now time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.streams[s] = readerPlace{from, now + task.ReaderTimeout}
	p.Moved.Notify()
}

// needs reports whether a reader still needs output from before the given offsets of the streams.
func (p *Pace) needs(before [3]uint64, now time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for s, place := range p.streams {
		if now < place.until && place.offset < int64(before[s]) {
			return true
		}
	}
	return false
}
