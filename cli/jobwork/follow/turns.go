package follow

import (
	"maps"
	"slices"
)

// itemLine is a line of Logs.Records that has not been written. Its output is in the spool.
type itemLine struct {
	Record
	columns []string
	tracks  [2]spooled
}

// turns puts lines into the order of Logs.Order. It never refuses a line, because tasks wait for a reader that stops reading, and the
// line that is next may be that of the task that starts last.
type turns struct {
	places map[string]int   // of the items whose line has not come yet
	held   map[int]itemLine // by place; bounded by the length of the list
	next   int
}

func newTurns(order []string) *turns {
	t := &turns{places: map[string]int{}, held: map[int]itemLine{}}
	for place, item := range order {
		t.places[item] = place
	}
	return t
}

// add returns the lines whose turn has come with this one. The line of an item without a place does not wait.
func (t *turns) add(line itemLine) (due []itemLine) {
	place, hasPlace := t.places[line.Item]
	if !hasPlace {
		return []itemLine{line}
	}
	delete(t.places, line.Item)
	t.held[place] = line
	for {
		next, isHeld := t.held[t.next]
		if !isHeld {
			return due
		}
		due = append(due, next)
		delete(t.held, t.next)
		t.next++
	}
}

// rest returns the lines that still wait, in their order. Call it when no more will come.
func (t *turns) rest() (lines []itemLine) {
	for _, place := range slices.Sorted(maps.Keys(t.held)) {
		lines = append(lines, t.held[place])
	}
	return lines
}
