package stream

import (
	"bytes"
	"regexp"
	"strconv"
	"sync"

	"lanjobs/task"
)

// droppedNotes matches a task.DroppedNote, and the time before it in a log with times.
var droppedNotes = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?:\d{4}-\d\d-\d\dT[\d:.]{12}(?:Z|[+-]\d\d:\d\d) )?\[lanjobs: (\d+) bytes of output not kept\]\n`)
})

// noteAsLongAsItsGap is the only task.DroppedNote that does not change the length of a piece.
var noteAsLongAsItsGap = []byte(task.DroppedNote(39))

// FindGap turns the sentence with which a node of an earlier version marks a gap into Dropped. The piece begins at the offset from. One
// whose length agrees with its offsets has no gap, so text that only looks like that sentence stays.
func (p *Piece) FindGap(from int64) {
	if int64(len(p.Data)) == p.Next-from && !bytes.Contains(p.Data, noteAsLongAsItsGap) {
		return
	}
	if first := droppedNotes().FindIndex(p.Data); first != nil {
		p.GapAt = first[0]
	}
	p.Data = droppedNotes().ReplaceAllFunc(p.Data, func(note []byte) []byte {
		n, _ := strconv.ParseInt(string(droppedNotes().FindSubmatch(note)[1]), 10, 64) // a number that is too large still counts as a gap
		p.Dropped = max(p.Dropped, p.Dropped+n)
		return nil
	})
}
