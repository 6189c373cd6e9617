package selftest

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

const (
	leaderTimeout  = 20 * time.Second
	stepsTimeout   = 50 * time.Second // for all steps together
	explainTimeout = 5 * time.Second  // for asking why a step has not ended
	removeTimeout  = 10 * time.Second // for deleting the job
	pollEvery      = 250 * time.Millisecond
)

// testedAtOnce stays below the number of requests that a node accepts from one login at a time.
const testedAtOnce = 24

// Run tests one machine, or all if only is empty, and prints the table.
func Run(ctx context.Context, c *command.Call, only task.NodeID) error {
	c.API.Slow = nil
	cluster, err := awaitLeader(ctx, c)
	if err != nil {
		return err
	}
	nodes := slices.DeleteFunc(cluster.Nodes, func(n apitype.NodeView) bool {
		if only != "" {
			return n.ID != only
		}
		return n.State == apitype.NodeLeft
	})
	longest := "a minute"
	if len(nodes) > testedAtOnce {
		longest = fmt.Sprintf("a minute for every %d", testedAtOnce)
	}
	c.Report.Note("Testing %s; this takes up to %s …", wording.Count(len(nodes), "machine"), longest)
	rows := make([]Row, len(nodes))
	trials, running := errgroup.WithContext(ctx)
	trials.SetLimit(testedAtOnce)
	for i, n := range nodes {
		trials.Go(func() error {
			if running.Err() != nil {
				return nil
			}
			began := c.Clock.Awake()
			end, err := testMachine(running, c, n)
			rows[i] = newRow(n, end, c.Clock.Awake()-began)
			return err
		})
	}
	if err := cmp.Or(trials.Wait(), context.Cause(ctx)); err != nil {
		return err
	}
	a, code := answer(rows)
	return cmp.Or(c.Screen.Show(a), exit.Silently(code))
}

// awaitLeader returns the status of the cluster. It waits for an election, as after the start of a node.
func awaitLeader(ctx context.Context, c *command.Call) (cluster *apitype.ClusterView, err error) {
	late := task.NewProblem(task.ErrNoLeader, "no machine can be tested, because the cluster has no leader", "To find the cause: "+paste.Command("lanjobs status"))
	err = client.Poll(ctx, c.Clock, pollEvery, leaderTimeout, late, func() (bool, error) {
		cluster, err = c.Status(ctx)
		return err == nil && cluster.Health != apitype.NoLeader, err
	})
	return cluster, err
}

// testMachine returns an error only if the job cannot be submitted, which says nothing about the machine.
func testMachine(ctx context.Context, c *command.Call, n apitype.NodeView) (ending, error) {
	if end, unfit := byState(n); unfit {
		return end, nil
	}
	steps, cancel := context.WithTimeoutCause(ctx, stepsTimeout, errLate)
	defer cancel()
	j, err := submit(steps, c, n.Name)
	if err != nil {
		return ending{}, err
	}
	defer j.remove(ctx)
	t := trial{job: j, node: n}
	end, err := t.play(steps)
	if err != nil {
		end = t.explain(ctx, cmp.Or(context.Cause(steps), err))
	}
	return end, nil
}
