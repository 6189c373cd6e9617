package follow

import (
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
		got = append(got, itemsOf(turns.add(itemLine{Record: Record{Item: item}})))
	}
	got = append(got, itemsOf(turns.rest()))
	if want := []string{"", "unlisted", "west north", "west", "", "", "south up"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
