//go:build e2e && linux

package e2e

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
)

// Two machines that let no connection in exchange files and output, get the log and an upgrade, and get no vote.
func TestNetMembersNeedNoOpenPort(t *testing.T) {
	tier.Long(t) // chaos or cli/tests/compat checks the same
	t.Parallel()
	l, w := harness.LAN(t)
	newer := l.Program(repo.Root, "90.1.0")
	a, b, c := w.Host("a"), w.Host("b"), w.Host("c")
	w.Firewall(b, harness.Drop)
	w.Firewall(c, harness.Reject)
	l.Start()
	bothAre := func(what string, is func(apitype.NodeView) bool) {
		t.Helper()
		l.WaitFor(0, "b and c are "+what, func() bool { return is(l.NodeView(a, "b")) && is(l.NodeView(a, "c")) })
	}
	bothAre("blocked stand-bys", func(n apitype.NodeView) bool { return n.Role == "standby" && n.Incoming == apitype.IncomingBlocked })
	says(l, b, 0, "On c: sudo ufw allow")

	for _, pair := range [][2]*harness.Member{{a, b}, {b, c}, {c, b}} {
		typed, runs := pair[0], pair[1]
		in, out := typed.Name+".in", typed.Name+".out"
		content := l.RandomFile(in, 2<<20)
		printed := l.Must(typed, "run", "--require", "node="+runs.Name, "--each", typed.Name+".i*", "--results", out, "--", "sh", "-c", "cp {} "+out+"; echo copied")
		if hasFile(l, out, content); !strings.Contains(printed, "copied") {
			t.Errorf("%s gets this output from %s: %q", typed.Name, runs.Name, printed)
		}
	}

	w.Move(b, w.Addr(22))
	l.WaitFor(0, "gossip has brought the new address", func() bool {
		return slices.ContainsFunc(l.NodeView(a, "b").Addresses, func(addr string) bool { return strings.HasPrefix(addr, w.Addr(22).String()) })
	})
	l.Whole(0)

	l.Must(c, "upgrade", newer, "--healthy-for", "1s")
	bothAre("upgraded stand-bys", func(n apitype.NodeView) bool { return n.Version == "90.1.0" && n.Role == "standby" })
	if a.Logged("promote") {
		t.Error("a blocked machine has been given a vote")
	}

	w.RemoveFirewall(b)
	w.RemoveFirewall(c)
	bothAre("open", func(n apitype.NodeView) bool { return n.Incoming == apitype.IncomingOpen })
}

// A machine behind a firewall hears no broadcast, so only a person can tell it the new address of its only peer.
func TestNetJoinFindsAMovedMember(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	nas, laptop := w.Host("nas"), w.Host("laptop")
	w.Firewall(laptop, harness.Drop)
	l.Start()
	l.Whole(0)
	at := func(i int) string { return netip.AddrPortFrom(w.Addr(i), uint16(l.Port)).String() }
	w.Move(nas, w.Addr(41))
	if out, code := w.Inside(laptop, "join", at(42)); code != 6 || !strings.Contains(out, "no member") || strings.Contains(out, "trying again") {
		t.Errorf("an address without a machine: exit %d, %s", code, out)
	}
	if out, code := w.Inside(laptop, "join", at(41)); code != 0 {
		t.Errorf("the new address: exit %d, %s", code, out)
	}
	l.WaitFor(0, "the laptop knows the new address", func() bool { return slices.Contains(l.NodeView(laptop, "nas").Addresses, at(41)) })
	l.Whole(0)
}
