package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
	"lanjobs/task/system/firewall"
	"lanjobs/task/system/power"
	"lanjobs/task/text/paste"
)

// This file has the checks and repairs of a Windows PC.

// shutdown says what "Shut down" does to the node. Fast Startup is the default, so it gets a warning only where runs rely on waking the PC.
func shutdown(f *Facts) apitype.Finding {
	const hibernates = `Fast Startup is on, so lanjobs takes "Shut down" for a sleep: tasks get about a second to stop`
	switch {
	case !f.Node.Service:
		return ok("the node ends at the sign-out before a shutdown")
	case !f.Hiberboot.Known:
		return unknown("cannot tell whether Fast Startup is on")
	case !f.Hiberboot.FastStartup():
		return ok("Fast Startup is off, so the node hands over its vote and its tasks at a shutdown")
	case f.Node.Wake == nil:
		return ok(hibernates)
	}
	// powercfg /hibernate off would do it too, but a laptop needs hibernation when its battery is empty.
	turnOff := paste.PowerShell.Command("reg add %s /v HiberbootEnabled /t REG_DWORD /d 0 /f", `HKLM\`+power.HiberbootKey)
	return warn(hibernates+", and the cluster counts on waking this PC, which is then impossible",
		`Choose "Sleep", because nothing wakes a PC that was shut down. To hand its work over at a shutdown, type as administrator: `+turnOff)
}

// blockRules names the rules of the Windows firewall that block the node's program.
func blockRules(f *Facts) apitype.Finding {
	var private, public []firewall.Block
	for _, b := range f.Blocks {
		switch {
		case !b.IsFor(f.Program):
		case b.PublicOnly:
			public = append(public, b)
		default:
			private = append(private, b)
		}
	}
	const cause = "; Windows makes such rules when its prompt is cancelled"
	hasCalledIn := func(p Peer) bool { return p.Probed && p.Reached > 0 && !p.Detour }
	switch {
	case len(private)+len(public) == 0:
		return ok("no rule of the Windows firewall blocks this program")
	case !f.Node.Member:
		return ok(describeBlocks(slices.Concat(private, public)) + "; nothing listens on the network yet")
	case len(private) > 0:
		return warn(describeBlocks(private)+cause, "As administrator: "+paste.Command("lanjobs doctor --fix"))
	case slices.ContainsFunc(f.Node.Peers, hasCalledIn):
		return ok(describeBlocks(public) + " only on public networks")
	}
	return warn(describeBlocks(public)+" on public networks"+cause,
		"If this network is your own, make it private in Settings > Network & internet. To allow lanjobs on public networks too, "+
			"type in PowerShell as administrator: "+firewall.Removal(public))
}

func describeBlocks(blocks []firewall.Block) string {
	names := distinct(task.Map(blocks, func(b firewall.Block) string { return strconv.Quote(b.Name) }))
	return "the Windows firewall's rule " + roster.AndList(names) + " blocks " + blocks[0].Program
}

// removeBlocks removes the rules that block a copy of lanjobs on private networks. The node may run from another copy than this command.
// A rule for public networks stays, since it may be all that closes a laptop's port in a café.
func removeBlocks(ctx context.Context, w Where, r *repairs) {
	inTheWay := func() []firewall.Block {
		return slices.DeleteFunc(w.blocks(ctx), func(b firewall.Block) bool {
			isLanjobs := b.IsFor(w.Program) || strings.HasSuffix(strings.ToLower(b.Program), `\lanjobs.exe`)
			return !isLanjobs || b.PublicOnly
		})
	}
	before := inTheWay()
	if len(before) == 0 {
		return
	}
	err := runQuietly(ctx, w.Host, "powershell", "-NoProfile", "-NonInteractive", "-Command", paste.Plain(firewall.Removal(before)))
	left := inTheWay()
	for _, b := range before {
		what := fmt.Sprintf("the firewall rule %q, which blocks %s", b.Name, b.Program)
		var failure error
		if slices.Contains(left, b) {
			failure = cmp.Or(err, errors.New("it is still there"))
		}
		r.note("removed "+what, "remove "+what, failure)
	}
}

func openPorts(ctx context.Context, h Host, port int, r *repairs) {
	for _, protocol := range []string{"TCP", "UDP"} {
		what := fmt.Sprintf("%s port %d in the Windows firewall", protocol, port)
		r.note("opened "+what, "open "+what, runQuietly(ctx, h, "netsh", AllowPort(protocol, strconv.Itoa(port))...))
	}
}

// runQuietly runs a program. If it fails, the error is the first line that it has printed.
func runQuietly(ctx context.Context, h Host, program string, args ...string) error {
	out, err := h.Run(ctx, program, args...)
	first, _, _ := strings.Cut(strings.TrimSpace(out), "\n")
	if err == nil || first == "" {
		return err
	}
	return errors.New(strings.TrimSpace(first))
}

// FirewallRule is the name of the TCP and UDP rules that lanjobs adds to the Windows firewall.
const FirewallRule = "lanjobs"

// AllowPort returns the arguments for netsh that open a port in the Windows firewall. The rule names no program, because
// lanjobs upgrade puts each version into another folder.
func AllowPort(protocol, port string) []string {
	return []string{"advfirewall", "firewall", "add", "rule", "name=" + FirewallRule, "dir=in", "action=allow",
		"protocol=" + protocol, "localport=" + port}
}
