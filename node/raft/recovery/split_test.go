package recovery

import (
	"slices"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

func TestRevocationsOfOtherSidesAreCarriedOver(t *testing.T) {
	state := &fsm.State{Clients: fsm.Clients{{ID: "kept"}, {ID: "stolen"}}}
	revoking := &transport.Access{Clients: []string{"kept"}, Gone: []task.NodeID{"sold", "self"}}
	for name, c := range map[string]struct {
		other    transport.Side
		clients  []string
		machines []task.NodeID
	}{
		"it has revoked": {transport.Side{Access: revoking}, []string{"stolen"}, []task.NodeID{"sold"}},
		"it is silent":   {transport.Side{}, []string{"kept", "stolen"}, nil},
		"it is a copy":   {transport.Side{IsCopy: true, Access: &transport.Access{}}, nil, nil},
	} {
		clients, machines := revokedElsewhere(state, "self", transport.Split{{Node: "self"}, c.other})
		if !slices.Equal(clients, c.clients) || !slices.Equal(machines, c.machines) {
			t.Errorf("%s: %v and %v lose their access", name, clients, machines)
		}
	}
}
