package why

import (
	"fmt"
	"strings"

	"lanjobs/fsm"
	"lanjobs/node/leader/rollout"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// Upgrade says how far an upgrade is, and what to type if a person must act.
func Upgrade(s *fsm.State, u *rollout.Upgrade) (text, hint string) {
	progress := fmt.Sprintf("%d of %s", len(u.At(task.StepDone)), wording.Count(len(u.Members), "machine"))
	switch u.State() {
	case task.UpgradeNone:
		return "no upgrade is under way", ""
	case task.UpgradeDone:
		return "the upgrade to " + u.Version + " is complete", ""
	case task.UpgradeStopped:
		return fmt.Sprintf("the upgrade to %s has stopped at %s: %s", u.Version, s.Nodes.NameOf(u.Failed), u.Problem),
			"Try again, with the same or another version: " + paste.Command("lanjobs upgrade FOLDER") + "   Give up: " + paste.Command("lanjobs upgrade --cancel")
	}
	if n := s.Upgrading(); n != nil && !n.Online {
		return fmt.Sprintf("the upgrade to %s waits for %s, which has not answered since its turn began", u.Version, n.Name()),
			"Start lanjobs there. To go on without it, repeat: " + paste.Command("lanjobs upgrade FOLDER")
	}
	var left []string
	steps := []task.UpgradeStep{task.StepTrial}
	if u.State() == task.UpgradeWaiting {
		steps = []task.UpgradeStep{task.StepAway, task.StepRefuses, task.StepNoProgram}
	}
	for _, n := range u.At(steps...) {
		left = append(left, n.Name()+" "+UpgradeNote(u, n))
	}
	if len(u.At(task.StepNoProgram)) > 0 {
		hint = "Send the programs again: " + paste.Command("lanjobs upgrade FOLDER")
	}
	return strings.TrimSuffix(fmt.Sprintf("the upgrade to %s is done on %s; %s", u.Version, progress, wording.FirstFew(left, 5, "; ")), "; "), hint
}

// UpgradeNote says how far a machine is in an upgrade, in words that follow its name. It returns "" if nothing is left to do there.
func UpgradeNote(u *rollout.Upgrade, n *fsm.Node) string {
	switch step := u.Step(n); {
	case u.Version == "" || step == task.StepDone:
		return ""
	case step == task.StepTrial:
		return "tries the new version"
	case step == task.StepFailed:
		return "has stopped the upgrade"
	case step == task.StepRefuses:
		return "has --run-as, and takes upgrades only with --allow-upgrade"
	case step == task.StepNoProgram:
		return "needs a program for " + n.Info.System()
	case u.Failed != "":
		return "keeps its version while the upgrade is stopped"
	case step == task.StepAway:
		return "upgrades when it returns"
	}
	return "waits for its turn to upgrade"
}
