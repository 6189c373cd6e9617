package follow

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

// evenNote is the only task.DroppedNote that is as long as the gap that it stands for.
var evenNote = []byte(task.DroppedNote(39))

// cutDroppedNotes removes the task.DroppedNote lines from a piece of a log, and returns how many bytes they stand for. span is the distance
// between the offsets at which the piece begins and ends. A piece of that length has no gap, so text that only looks like a note stays.
func cutDroppedNotes(piece []byte, span int64) (data []byte, dropped int64) {
	if int64(len(piece)) == span && !bytes.Contains(piece, evenNote) {
		return piece, 0
	}
	data = droppedNotes().ReplaceAllFunc(piece, func(note []byte) []byte {
		n, _ := strconv.ParseInt(string(droppedNotes().FindSubmatch(note)[1]), 10, 64) // a number that is too large still counts as a gap
		dropped = max(dropped, dropped+n)
		return nil
	})
	return data, dropped
}
