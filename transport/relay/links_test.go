package relay

import "testing"

func TestOldControlConnectionsHideNoCut(t *testing.T) {
	open := &controlConn{}
	for story, c := range map[string]struct {
		route route
		want  bool
	}{
		"the port is open":          {route{port: Open, in: open, out: open}, false},
		"only the member can dial":  {route{port: Blocked, in: open}, false},
		"the cut is new":            {route{port: Blocked, in: open, out: open}, true},
		"the connections have gone": {route{port: Blocked}, true},
	} {
		if got := c.route.mayBeApart(); got != c.want {
			t.Errorf("%s: got %t, want %t", story, got, c.want)
		}
	}
}
