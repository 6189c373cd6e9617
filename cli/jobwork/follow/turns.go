package follow

import (
	"cmp"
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

// addBatch adds a copy of a line for each item of its task, and returns the lines whose turn has come. Only the copy that is printed first
// keeps the output.
func (t *turns) addBatch(line itemLine, items []string) (due []itemLine) {
	inPrintedOrder := slices.SortedStableFunc(slices.Values(items), func(a, b string) int { return cmp.Compare(t.placeOf(a), t.placeOf(b)) })
	for _, item := range inPrintedOrder {
		line.Item = item
		due = append(due, t.add(line)...)
		line.tracks = [2]spooled{}
	}
	return due
}

// placeOf returns -1 for an item whose line does not wait.
func (t *turns) placeOf(item string) int {
	if place, hasPlace := t.places[item]; hasPlace {
		return place
	}
	return -1
}

// rest returns the lines that still wait, in their order. Call it when no more will come.
func (t *turns) rest() (lines []itemLine) {
	for _, place := range slices.Sorted(maps.Keys(t.held)) {
		lines = append(lines, t.held[place])
	}
	return lines
}
