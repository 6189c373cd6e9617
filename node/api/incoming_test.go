package api

import (
	"strings"
	"testing"

	"lanjobs/node/api/view"
	"lanjobs/task/format/apitype"
)

func TestStatusNamesTheMacsThatMayNotReachABlockedMachine(t *testing.T) {
	for system, want := range map[string]bool{"darwin": true, "linux": false} {
		l := threeVoters(t)
		l.members = append(l.members, view.Member{ID: "n4"})
		l.machine("n4", "studio", 1, "os="+system)
		l.members[2].Incoming = apitype.IncomingBlocked
		var v apitype.ClusterView
		l.get("/v1/status").ok(&v)
		for _, n := range v.Nodes {
			namesMac := strings.Contains(n.IncomingFix, "lanjobs on studio from the local network")
			if namesMac != (want && n.Name == "nas") {
				t.Errorf("studio runs %s; %s: %q", system, n.Name, n.IncomingFix)
			}
		}
	}
}
