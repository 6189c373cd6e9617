package output

import (
	"cmp"
	"slices"
	"sort"
	"sync"

	"lanjobs/task"
)

const (
	// bookmarkEvery is the distance between two bookmarks of a file, and so about the most that a reader reads in vain.
	bookmarkEvery = 128 << 10
	// maxBookmarks is enough for 4 GiB of logs. Beyond that all are forgotten, and readers make them again.
	maxBookmarks = 1 << 15
)

// bookmark is a place between two records of a log file, with all that a reader would know if it had read the file up to there.
type bookmark struct {
	at       int64    // the position in the file
	offsets  [3]int64 // for each stream, the offset of its next byte in the task's output
	lastByte [3]int64 // for each stream, the position of its previous byte in the file, or 0 if the file has none
	time     int64
}

// pass moves the bookmark behind a record with n bytes of output, which ends at a position in the file.
func (b *bookmark) pass(s Stream, n, end int64) {
	b.at = end
	if n == 0 {
		return
	}
	b.offsets[streamBoth] += n
	b.lastByte[streamBoth] = end - 1
	if s == StreamOut || s == StreamErr {
		b.offsets[s] += n
		b.lastByte[s] = end - 1
	}
}

// fileID identifies a log file by its attempt and its header. The whole records of such a file never change.
type fileID struct {
	execution task.ExecutionID
	seq       uint64
	start     [3]int64
	began     int64
}

// bookmarks is an index of the log files that were read. Records have no fixed size, so without it each piece of a log would have to be
// found by reading its file from the start. The zero value is ready to use, and it is safe for concurrent use.
type bookmarks struct {
	mu    sync.Mutex
	files map[fileID][]bookmark // sorted by position
	count int
}

func (b *bookmarks) add(id fileID, mark bookmark) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.files == nil || b.count == maxBookmarks {
		b.files, b.count = map[fileID][]bookmark{}, 0
	}
	i, found := slices.BinarySearchFunc(b.files[id], mark.at, func(m bookmark, at int64) int { return cmp.Compare(m.at, at) })
	if !found {
		b.files[id] = slices.Insert(b.files[id], i, mark)
		b.count++
	}
}

// before returns the last bookmark of a file that is not behind an offset of a stream.
func (b *bookmarks) before(id fileID, s Stream, offset int64) (_ bookmark, found bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	marks := b.files[id]
	i := sort.Search(len(marks), func(i int) bool { return marks[i].offsets[s] > offset })
	if i == 0 {
		return bookmark{}, false
	}
	return marks[i-1], true
}

// beginning returns the bookmark of the first record of a file.
func (seg *segment) beginning() bookmark {
	return bookmark{at: int64(logHeader), offsets: seg.start, time: seg.time}
}

// seek returns the place from which to read a file to find an offset of a stream.
func (seg *segment) seek(s Stream, offset int64) bookmark {
	if seg.bookmarks == nil {
		return seg.beginning()
	}
	mark, found := seg.bookmarks.before(seg.id, s, offset)
	if !found {
		return seg.beginning()
	}
	if _, err := seg.file.ReadAt(make([]byte, 1), mark.at-1); err != nil { // a copy was removed, and has not arrived again up to there
		return seg.beginning()
	}
	return mark
}
