package await

import (
	"strings"
	"testing"

	"lanjobs/task/format/apitype"
)

func TestFailedShardsAreNamedByTheirItems(t *testing.T) {
	for want, group := range map[string]apitype.DeadGroup{
		"task 3":                  {Count: 1, Shards: "3"},
		"tasks 3,7":               {Count: 2, Shards: "3,7"},
		`a.py, "b c" and 10 more`: {Count: 12, Items: []string{"a.py", "b c"}},
		`"\x1b[2J"`:               {Count: 1, Items: []string{"\x1b[2J"}},
	} {
		if got := namesOf(group); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if got := namesOf(apitype.DeadGroup{Count: 1, Items: []string{strings.Repeat("x", 5000)}}); len(got) > 2*maxItemWidth {
		t.Errorf("a long row has %d bytes", len(got))
	}
}
