package observe

import (
	"bytes"
	"os"
	"sort"
	"sync"
	"time"
)

// timeIndex finds the place in one audit file from which a query with Filter.Since must read. A binary search of the file would miss
// events, because the leader's wall clock can be set back. So the file is read once, when a query first needs it. The zero value is
// ready to use.
type timeIndex struct {
	mu    sync.Mutex
	marks []timeMark // one for each readBytes of the file
}

// timeMark says that no event before a line of a file is newer than a time.
type timeMark struct {
	offset int64
	newest int64 // Unix time in milliseconds
}

// startAt returns the offset of a line in the file, before which all events are older than since.
func (x *timeIndex) startAt(f *os.File, since time.Time) int64 {
	if since.IsZero() {
		return 0
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.markNewLines(f)
	tooNew := sort.Search(len(x.marks), func(i int) bool { return x.marks[i].newest >= since.UnixMilli() })
	return x.marks[max(tooNew-1, 0)].offset
}

// markNewLines reads the file from the last mark on, and adds marks. It stops at a read error, which the query then meets itself.
func (x *timeIndex) markNewLines(f *os.File) {
	if len(x.marks) == 0 {
		x.marks = []timeMark{{}}
	}
	next := x.marks[len(x.marks)-1]
	for blocks := scanBlocks(f, next.offset); blocks.Scan(); {
		for line := range bytes.Lines(blocks.Bytes()) {
			next.offset += int64(len(line))
			next.newest = max(next.newest, parseWall(line))
			if next.offset-x.marks[len(x.marks)-1].offset >= readBytes {
				x.marks = append(x.marks, next)
			}
		}
	}
}

// parseWall reads the time of an event from its audit line, without decoding the JSON. It returns 0 if the line has no time after 1970.
func parseWall(line []byte) int64 {
	_, rest, _ := bytes.Cut(line, []byte(`wall":`))
	wall, _, _ := number(rest)
	return int64(wall)
}
