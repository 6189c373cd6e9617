package machines

import (
	"cmp"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
	"lanjobs/task/text/paste"
)

// addMachines adds the tables of machines to the output of status.
func addMachines(c *command.Call, a *screen.Answer, machines []apitype.NodeView) {
	if len(machines) > roster.Few {
		a.Head = append(a.Head, countText(c, machines))
	}
	if !c.Screen.SumsUp(len(machines)) {
		a.Table = nodes.Answer(c, 0, roster.ProblemsFirst(machines)).Table
		return
	}
	a.Head[len(a.Head)-1] += ". To list all: " + paste.Command("lanjobs node ls")
	sum := roster.Sum(machines)
	groups := screen.NewTable("NODES", "STATE", "RUNNING", "NAMES")
	for _, g := range sum.Groups {
		groups.Add(len(g.Machines), screen.State(g.State), cmp.Or(g.Work(), "-"), g.Names()+screen.Optional(" (%s)", g.Remark))
	}
	a.Table = nodes.Answer(c, 0, sum.Single).Table
	a.More = append(a.More, groups)
	a.Gap = true
}

// countText counts machines by the words that stateWord has for them.
func countText(c *command.Call, machines []apitype.NodeView) string {
	machines = slices.Clone(machines)
	for i := range machines {
		machines[i].Stopped = machines[i].Stopped && c.Screen.OutTTY
	}
	return roster.Count(machines)
}

// putProblemsFirst sorts a long table of machines for a person, and counts their states below it.
func putProblemsFirst(c *command.Call, a *screen.Answer, machines []apitype.NodeView) {
	if !c.Screen.SumsUp(len(machines)) {
		return
	}
	rows := slices.Clone(a.Table.Rows)
	for i, n := range roster.ProblemsFirst(machines) {
		a.Table.Rows[i] = rows[slices.IndexFunc(machines, func(other apitype.NodeView) bool { return other.ID == n.ID })]
	}
	a.Foot = append(a.Foot, roster.Count(machines))
}
