package jobs

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/task/duration"
	"lanjobs/transport"
)

var queues = command.Kind[task.QueueView]{Path: "/v1/queues", List: "QueueList", Many: "queues", Name: func(q *task.QueueView) string { return q.Name }, Table: queueTable}

func queueGroup() *command.Command {
	return &command.Command{Name: "queue", Short: "limits and balance of queues", Commands: []*command.Command{
		{Name: "ls", Short: "list queues", Takes: command.TakesNode | command.TakesOutput | command.TakesWatch, Run: queues.Ls},
		{Name: "show", Operands: "QUEUE", Min: 1, Max: 1, Short: "show a queue", Takes: command.TakesNode | command.TakesOutput | command.TakesWatch, Run: queues.Show(queueAnswer),
			Long: `  lanjobs queue show video      its jobs: lanjobs ls --queue video`},
		{Name: "set", Operands: "QUEUE", Min: 1, Max: 1, Short: "create a queue, or change its limit and balance", Takes: command.TakesNode | command.TakesOutput, Run: command.Asking(runQueueSet),
			Long: `Create a queue before a job file names it (queue: video). Lowering a limit does not stop running shards.
  lanjobs queue set video --max 2
  lanjobs queue set cache --balance consistent-hash
--balance decides which of the suitable machines gets a shard:
  least-loaded      the one with most room (the default)
  round-robin       one after another
  modulo            shard number modulo number of machines: the same shards to the same machines while none comes or goes
  consistent-hash   the same shard to the same machine, also when others come and go`,
			Flags: []command.Flag{
				{Name: "max", Value: 0, Usage: "at most `N` shards of its jobs at once, in the whole cluster; 0 = no limit"},
				{Name: "balance", Usage: "`HOW`: " + strings.Join(Balances(), ", ")},
			}},
		{Name: "pause", Operands: "QUEUE…", Min: 1, Max: -1, Short: "pause queues; running tasks continue", Takes: command.TakesNode | command.TakesOutput, Run: queues.Each("", queues.Act("pause", func(q *task.QueueView) string {
			return fmt.Sprintf("queue %s is paused (%d running). Undo: lanjobs queue resume %s", q.Name, q.Active, q.Name)
		}))},
		{Name: "resume", Operands: "QUEUE…", Min: 1, Max: -1, Short: "resume paused queues", Takes: command.TakesNode | command.TakesOutput,
			Run: queues.Each("", queues.Act("resume", func(q *task.QueueView) string { return fmt.Sprintf("queue %s goes on", q.Name) }))},
		{Name: "rm", Operands: "QUEUE…", Min: 1, Max: -1, Short: "remove queues that no unfinished job and no schedule uses",
			Takes: command.TakesNode | command.TakesOutput | command.TakesYes, Run: queues.Each("Remove", queues.Remove("queue %s is removed"))},
	}}
}

// Balances returns the names of the load-balancing policies, which choose among the machines that can run a shard.
func Balances() []string {
	var out []string
	for _, b := range task.Balances {
		out = append(out, string(b))
	}
	return out
}

func queueTable(c *command.Call, all []task.QueueView) screen.Table {
	t := screen.Table{Head: []string{"QUEUE", "STATE", "RUN", "MAX", "WAIT", "RETRY", "JOBS", "OLDEST", "BALANCE"}}
	if c.Screen.Wide() {
		t.Head = append(t.Head, "BY")
	}
	t.Head = append(t.Head, "")
	for _, q := range all {
		most := "-"
		if q.Max > 0 {
			most = strconv.Itoa(q.Max)
		}
		row := screen.Cells(q.Name, screen.State(q.State), q.Active, most, q.Pending, q.Backoff, q.Jobs, screen.OrDash(duration.Short, q.OldestSeconds), q.Balance)
		if c.Screen.Wide() {
			row = append(row, screen.Cells(cmp.Or(q.By, "-"))...)
		}
		t.Rows = append(t.Rows, append(row, screen.Cells(screen.InParens(q.Note))...))
	}
	return t
}

func queueAnswer(_ *command.Call, q *task.QueueView) screen.Answer {
	a := screen.Answer{Value: q, Names: []string{q.Name}, Head: []string{fmt.Sprintf("%s   %s", q.Name, q.State)}}
	running := task.Count(q.Active, "shard")
	if q.Max > 0 {
		running = fmt.Sprintf("%d of at most %d shards", q.Active, q.Max)
	}
	a.Fact("running", running)
	waiting := task.Count(q.Pending, "shard")
	if q.Backoff > 0 {
		waiting += fmt.Sprintf(", %d more until their retry time", q.Backoff)
	}
	a.Fact("waiting", waiting)
	a.Fact("jobs", fmt.Sprintf("%d not finished", q.Jobs))
	if q.OldestSeconds != nil {
		a.Fact("oldest", "waits for "+duration.Long(*q.OldestSeconds))
	}
	a.Fact("balance", string(q.Balance))
	a.Fact("changed by", q.By)
	a.Fact("note", q.Note)
	a.Head = append(a.Head, "", "its jobs: lanjobs ls --queue "+q.Name)
	return a
}

func runQueueSet(ctx context.Context, c *command.Call, cl *reach.Client) error {
	body := transport.QueueBody{}
	if c.Flags.IsSet("max") {
		n := c.Flags.Int("max")
		if n < 0 {
			return c.Usage("--max %d is negative; 0 means no limit.", n)
		}
		body.Max = &n
	}
	if c.Flags.IsSet("balance") {
		word, err := command.OneOf("--balance", c.Flags.String("balance"), Balances())
		if err != nil {
			return c.Usage("%v", err)
		}
		balance := task.Balance(word)
		body.Balance = &balance
	}
	_, missing := queues.Get(ctx, cl, c.Args[0])
	q := &task.QueueView{}
	if err := cl.Patch(ctx, queues.PathOf(c.Args[0]), body, q); err != nil {
		return err
	}
	limit := "no limit"
	if q.Max > 0 {
		limit = fmt.Sprintf("at most %s at once", task.Count(q.Max, "shard"))
	}
	verb := "queue"
	if exit.Code(missing) == exit.NotFound {
		verb = "new queue"
	}
	return c.Screen.Done(q, []string{q.Name}, "%s %s: %s, %s", verb, q.Name, limit, q.Balance)
}
