package view

import (
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/node/leader/rollout"
	"lanjobs/node/leader/why"
	"lanjobs/node/monitor/alerts"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/adopt"
)

// maxSchedulesInHint limits the work for a view that a command asks for twice a second.
const maxSchedulesInHint = 20

// UpgradeView describes an upgrade for the API.
func (v *View) UpgradeView(u rollout.Upgrade) apitype.UpgradeView {
	out := apitype.UpgradeView{State: u.State(), Version: u.Version, By: u.By, Since: WallTime(u.Since),
		Programs: append([]task.Program{}, u.Programs...), Machines: []apitype.UpgradeMachineView{}}
	out.Sentence, out.Hint = why.Upgrade(v.State, &u)
	if u.State() == task.UpgradeRunning || u.State() == task.UpgradeWaiting { // the command of 0.14.0 prints nothing else that a new node says
		out.Hint = strings.TrimSpace(out.Hint + "\n" + adopt.Notice(v.Schedules.Specs(), maxSchedulesInHint))
	}
	for _, n := range u.Members {
		out.Machines = append(out.Machines, apitype.UpgradeMachineView{ID: n.Info.ID, Name: n.Name(), System: n.Info.System(), Version: n.Info.Version,
			Step: u.Step(n), Note: why.UpgradeNote(&u, n)})
	}
	return out
}

// upgradeNotice returns a notice about an upgrade that is not complete, unless one of the shown alerts says the same.
func (v *View) upgradeNotice(shown []task.Alert) []string {
	u := rollout.Of(v.State)
	alerted := slices.ContainsFunc(shown, func(a task.Alert) bool { return a.Rule == alerts.UpgradeStopped || a.Rule == alerts.UpgradeStuck })
	if state := u.State(); state == task.UpgradeNone || state == task.UpgradeDone || alerted {
		return nil
	}
	text, hint := why.Upgrade(v.State, &u)
	return []string{strings.TrimSpace(strings.ToUpper(text[:1]) + text[1:] + ". " + hint)}
}

// noteUpgrade adds a machine's part in an upgrade to its note.
func (v *View) noteUpgrade(out *apitype.NodeView, n *fsm.Node) {
	if n.Gone != "" || n.Incarnation == 0 {
		return
	}
	add := func(note *string) {
		if text := why.UpgradeNote(&rollout.Upgrade{Upgrade: v.Cluster.Upgrade}, n); text != "" {
			*note = strings.TrimPrefix(*note+"; "+text, "; ")
		}
	}
	add(&out.Note)
	if out.Sleep != nil {
		add(&out.Sleep.OtherNote)
	}
}
