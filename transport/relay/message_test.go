package relay

import (
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/transport"
)

// Released versions know these words, whatever today's code calls them.
func TestMessagesKeepTheirReleasedWords(t *testing.T) {
	members := []task.NodeID{"a", "b"}
	for today, want := range map[kind]string{kindControl: "line", kindPortTest: "knock"} {
		body, err := transport.Encode(message{Kind: today, Members: members})
		if err != nil {
			t.Fatal(err)
		}
		var released struct {
			Kind  string
			Lines []task.NodeID
		}
		if err := transport.Decode(body, &released); err != nil {
			t.Fatal(err)
		}
		if released.Kind != want || !slices.Equal(released.Lines, members) {
			t.Errorf("a released version reads %+v, want %s with %v", released, want, members)
		}
	}
}
