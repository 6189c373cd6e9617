package follow

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

func TestLinesWaitForTheirTurn(t *testing.T) {
	turns := newTurns([]string{"west", "north", "east", "south", "up"})
	itemsOf := func(lines []itemLine) string {
		return strings.Join(task.Map(lines, func(line itemLine) string { return line.Item }), " ")
	}
	var got []string
	for _, item := range []string{"north", "unlisted", "west", "west", "up", "south"} {
		got = append(got, itemsOf(turns.add(itemLine{Item: item})))
	}
	got = append(got, itemsOf(turns.rest()))
	if want := []string{"", "unlisted", "west north", "west", "", "", "south up"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestFirstPrintedLineOfABatchHasItsOutput(t *testing.T) {
	turns := newTurns([]string{"d", "a", "c", "b"})
	batch := itemLine{tracks: [2]spooled{make(spooled, 1)}}
	var got []string
	for _, line := range slices.Concat(turns.addBatch(batch, []string{"a", "b"}), turns.addBatch(batch, []string{"c", "d"})) {
		got = append(got, fmt.Sprint(line.Item, len(line.tracks[0])))
	}
	if want := []string{"d1", "a1", "c0", "b0"}; !slices.Equal(got, want) {
		t.Errorf("the items and their pieces of output are %q, want %q", got, want)
	}
}
