//go:build e2e && linux

package e2e

import (
	"regexp"
	"strings"
	"syscall"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/task/system/systemtest/tier"
)

func TestNetTheOnlyVoterWorksAlone(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	first, nas, last := w.Host("first"), w.Host("nas"), w.Host("last")
	l.Start()
	l.Whole(0)
	l.Want(first, 2, "cannot be used together", "node", "promote", "nas", "--only", "--auto")
	l.Want(first, 0, "nas holds the only vote", "node", "promote", "nas", "--only")

	w.Cut(first)
	w.Cut(last)
	l.Must(nas, "run", "--on", "nas", "--", "true")

	w.Heal(first)
	w.Heal(last)
	l.Must(nas, "node", "promote", "nas", "--auto")
	l.WaitFor(0, "all three vote again", func() bool { return l.Status(nas).Voters == 3 })
}

// longSilence matches what status says once voters have been missing for clearly more than a minute.
const longSilence = `silent (1m[2-5]\ds|[2-9]m)`

// inStatus waits until lanjobs status prints words that match a regular expression, and returns them.
func inStatus(n *harness.Member, pattern string) (words string) {
	n.Lab.T.Helper()
	wanted := regexp.MustCompile(pattern)
	n.Lab.WaitFor(0, "status on "+n.Name+" says "+pattern, func() bool {
		out, diag, _ := n.Lab.CLI(n, "", "status")
		words = wanted.FindString(out + diag)
		return words != ""
	})
	return words
}

// A user follows each fix that status and doctor print while voters are missing, and the offer of --only that comes afterwards.
func TestNetAdviceAboutMissingVotersReachesTheGoal(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	nas, anna, ben := w.Host("nas"), w.Host("anna"), w.Host("ben")
	l.Start()
	l.Whole(0)
	works := func(n *harness.Member) { l.Must(n, "run", "--on", n.Name, "--", "true") }
	const offer = "lanjobs node promote nas --only"
	// A node looks for its leader every five seconds. An outage before its first look counts as part of its start, and earns no offer.
	l.Must(nas, "run", "--on", "nas", "--", "sleep", "6")

	w.Cut(anna)
	w.Cut(ben)
	inStatus(nas, "Wake one of the two missing voters")
	advises(nas, "quorum", "Wake (anna or ben|ben or anna)")
	inStatus(nas, longSilence)
	inStatus(nas, "once there is a leader again: "+offer)
	w.Heal(anna)
	inStatus(nas, "has stood still")
	works(nas)
	w.Heal(ben)
	advises(nas, "quorum", offer+"$")
	if said := types(nas, "lanjobs doctor || true"); strings.Count(said, offer) != 1 {
		t.Errorf("doctor does not make the offer once:\n%s", said)
	}

	types(nas, inStatus(nas, offer))
	passes(nas, "quorum", "nas holds the only vote")
	w.Cut(anna)
	w.Cut(ben)
	works(nas)
	w.Heal(anna)
	w.Heal(ben)
	l.Whole(0)

	nas.Kill(syscall.SIGTERM)
	inStatus(anna, "Wake nas, or start lanjobs there")
	advises(anna, "quorum", "Wake nas;")
	nas.Restart()
	l.Whole(0)
	works(anna)

	w.Cut(nas)
	nas.Poweroff()
	inStatus(anna, "If that does not help, run on a member: lanjobs doctor")
	types(anna, advises(anna, "quorum", "lanjobs recover$")+" --yes --cluster home")
	works(anna)
	if l.NodeView(anna, "nas").OnlyVoter {
		t.Error("the lost machine would get the only vote back")
	}
}

// A machine that has lost its own network has waited too, but the cluster has not.
func TestNetMachineThatWasCutOffIsNotOfferedTheOnlyVote(t *testing.T) {
	tier.Long(t) // node/raft/voters checks the same in virtual time
	t.Parallel()
	l, w := harness.LAN(t)
	w.Host("a")
	w.Host("b")
	c := w.Host("c")
	l.Start()
	l.Whole(0)
	w.Cut(c)
	inStatus(c, longSilence)
	w.Heal(c)
	l.Whole(0)
	l.Must(c, "run", "--on", "c", "--", "true")
	if said := l.Must(c, "status"); strings.Contains(said, "--only") {
		t.Errorf("status says:\n%s", said)
	}
}
