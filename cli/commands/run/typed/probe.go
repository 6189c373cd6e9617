package typed

import (
	"context"
	"errors"
	"slices"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
)

// This file probes paths on other machines, and tracks the machines that do not answer.

// probeTimeout is how long a machine may take to answer. Nodes refuse a longer wait.
const probeTimeout = 5 * time.Second

// probePath asks the machines whether path exists, and calls use with each answer.
func probePath(ctx context.Context, c *command.Call, machines []*machine, path string, use func(*machine, apitype.PathView)) {
	probe(ctx, c, machines, apitype.PathBody{Path: path}, use)
}

// probe sends body to the machines, and calls use with each answer. A machine that fails to answer is marked and never probed again, so
// that a hung network share delays the command only once.
func probe(ctx context.Context, c *command.Call, machines []*machine, body apitype.PathBody, use func(*machine, apitype.PathView)) {
	machines = slices.DeleteFunc(slices.Clone(machines), func(m *machine) bool { return m.unanswered })
	if len(machines) == 0 {
		return
	}
	body.Nodes = task.Map(machines, func(m *machine) task.NodeID { return m.id })
	body.WaitSeconds = probeTimeout.Seconds()
	answers, err := c.API.Try(ctx, apitype.CheckPath.With(body))
	if err != nil {
		// A permission error, such as a viewer gets, says nothing about the machines.
		isLost := ctx.Err() != nil || errors.Is(err, task.ErrNoLeader) || errors.Is(err, client.ErrBroken)
		for _, m := range machines {
			m.unanswered = isLost
		}
		return
	}
	for _, has := range answers.Items {
		i := slices.IndexFunc(machines, func(m *machine) bool { return m.id == has.Node })
		switch {
		case i < 0:
		case has.Problem != "":
			machines[i].unanswered = true
		default:
			use(machines[i], has)
		}
	}
}

// allMachines returns pointers to all of env.machines, for probe to update.
func (env *environment) allMachines() (machines []*machine) {
	for i := range env.machines {
		machines = append(machines, &env.machines[i])
	}
	return machines
}

// unanswered returns the names of the machines that are awake, but have not answered.
func (env *environment) unanswered() (names []string) {
	for _, m := range env.machines {
		if m.awake && m.unanswered {
			names = append(names, m.name)
		}
	}
	return names
}

// noteUnanswered prints which machines did not answer, and that their files are assumed to differ.
func (env *environment) noteUnanswered(c *command.Call) {
	if names := env.unanswered(); len(names) > 0 {
		c.Report.Note("lanjobs: note: %s did not answer about this folder, so lanjobs assumes that the files there may differ from yours.", roster.AndList(names))
	}
}
