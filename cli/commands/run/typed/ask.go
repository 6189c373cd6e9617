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

// This file asks other machines what they have at a path, and keeps track of those that do not answer.

// answerWait is how long a machine may take to answer. Nodes refuse a longer wait.
const answerWait = 5 * time.Second

func askForPath(ctx context.Context, c *command.Call, machines []*machine, path string, use func(*machine, apitype.PathView)) {
	ask(ctx, c, machines, apitype.PathBody{Path: path}, use)
}

// ask calls use for each of the machines that answers. One that does not is never asked again, so that a hung share delays a command once.
func ask(ctx context.Context, c *command.Call, machines []*machine, body apitype.PathBody, use func(*machine, apitype.PathView)) {
	machines = slices.DeleteFunc(slices.Clone(machines), func(m *machine) bool { return m.unanswered })
	if len(machines) == 0 {
		return
	}
	body.Nodes = task.Map(machines, func(m *machine) task.NodeID { return m.id })
	body.WaitSeconds = answerWait.Seconds()
	answers, err := c.API.Try(ctx, apitype.CheckPath.With(body))
	if err != nil {
		// A refusal, as to a viewer, says nothing about the machines.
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

// all returns the machines for ask.
func (s *surroundings) all() (machines []*machine) {
	for i := range s.machines {
		machines = append(machines, &s.machines[i])
	}
	return machines
}

// unanswered returns the names of the machines that are awake, but have not answered.
func (s *surroundings) unanswered() (names []string) {
	for _, m := range s.machines {
		if m.awake && m.unanswered {
			names = append(names, m.name)
		}
	}
	return names
}

// sayUnanswered says what a job assumes in place of the missing answers.
func (s *surroundings) sayUnanswered(c *command.Call) {
	if names := s.unanswered(); len(names) > 0 {
		c.Report.Note("lanjobs: note: %s did not answer about this folder, so lanjobs assumes that the files there may differ from yours.", roster.AndList(names))
	}
}
