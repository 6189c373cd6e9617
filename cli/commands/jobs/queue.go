package jobs

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

var queues = command.Kind[apitype.QueueView]{All: apitype.ListQueues, One: apitype.GetQueue,
	List: "QueueList", Many: "queues", Name: func(q *apitype.QueueView) string { return q.Name },
	Head: []string{"QUEUE", "STATE", "RUN", "MAX", "WAIT", "RETRY", "JOBS", "OLDEST", "BALANCE", "BY", ""}, Wide: []string{"BY"}, Row: queueRow}

func queueGroup() *command.Command {
	balances := task.Strings(task.Balances)
	return &command.Command{Name: "queue", Short: "manage queues, which limit how much runs at once", Commands: []*command.Command{
		{Name: "ls", Short: "list queues", Takes: command.TakesNode | command.TakesOutput | command.TakesWatch, Run: queues.Ls},
		{Name: "show", Operands: "QUEUE", Min: 1, Max: 1, Short: "show a queue", Takes: command.TakesNode | command.TakesOutput | command.TakesWatch, Run: queues.Show(queueAnswer),
			Long: `  lanjobs queue show video      its jobs: lanjobs ls --queue video`},
		{Name: "set", Operands: "QUEUE", Min: 1, Max: 1, Short: "create a queue, or change its limit and balance", Takes: command.TakesNode | command.TakesOutput, Run: runQueueSet,
			Long: `Create a queue before a job file names it (queue: video). Lowering a limit does not stop running tasks.
  lanjobs queue set video --max 2
  lanjobs queue set render --per-machine 1     for licences, and programs that use every core
  lanjobs queue set cache --balance consistent-hash
--balance decides which of the suitable machines gets a task:
  least-loaded      the machine that would finish it first (the default)
  round-robin       each machine in turn
  modulo            task number modulo number of machines; stable while no machine joins or leaves
  consistent-hash   the same task to the same machine, even when other machines join or leave
With the last two, a task goes elsewhere while its machine is away. The leader gets tasks only while all other machines are full, so a change of leader can move many tasks too.`,
			Flags: []command.Flag{
				{Name: "max", Value: 0, Usage: "run at most `N` tasks of the queue at once; 0 means no limit"},
				{Name: "per-machine", Value: 0, Usage: "run at most `N` tasks of the queue at once on each machine; 0 means no limit"},
				{Name: "balance", Choices: balances, Usage: "`HOW` to choose a machine for a task: " + strings.Join(balances, ", ")},
			}},
		{Name: "pause", Operands: "QUEUE…", Min: 1, Max: -1, Short: "pause queues; running tasks continue", Takes: command.TakesNode | command.TakesOutput, Run: queues.Each("", queues.Act(apitype.PauseQueue, func(q *apitype.QueueView) string {
			return fmt.Sprintf("queue %s is paused (%d running). Undo: %s", q.Name, q.Active, paste.Command("lanjobs queue resume %s", q.Name))
		}))},
		{Name: "resume", Operands: "QUEUE…", Min: 1, Max: -1, Short: "resume paused queues", Takes: command.TakesNode | command.TakesOutput,
			Run: queues.Each("", queues.Act(apitype.ResumeQueue, func(q *apitype.QueueView) string { return fmt.Sprintf("queue %s is resumed", q.Name) }))},
		{Name: "rm", Operands: "QUEUE…", Min: 1, Max: -1, Short: "remove queues that no unfinished job and no schedule uses",
			Long: `A command "lanjobs run --schedule" with a list or files, such as a watched folder, uses its queue only during a run.
If you remove that queue, later runs fail until you create it again.`,
			Takes: command.TakesNode | command.TakesOutput | command.TakesYes, Run: queues.Each("Remove", queues.Remove(apitype.DeleteQueue, "queue %s is removed"))},
	}}
}

func queueRow(_ *command.Call, q *apitype.QueueView) []any {
	return []any{q.Name, screen.State(q.State), q.Active, queueLimit(q), q.Pending, q.Backoff, q.Jobs,
		screen.OrDash(duration.Short, q.OldestSeconds), q.Balance, cmp.Or(q.By, "-"), screen.InParens(q.Note)}
}

// queueLimit returns a queue's limits for a table: "4", "4, 1/machine" or "-".
func queueLimit(q *apitype.QueueView) string {
	return cmp.Or(strings.Trim(screen.Optional("%d", q.Max)+screen.Optional(", %d/machine", q.PerMachine), ", "), "-")
}

func queueAnswer(_ *command.Call, q *apitype.QueueView) screen.Answer {
	a := screen.Answer{Value: q, Names: []string{q.Name}, Head: []string{fmt.Sprintf("%s   %s", q.Name, q.State)}}
	running := wording.Count(q.Active, "task")
	if q.Max > 0 {
		running = fmt.Sprintf("%d of at most %d tasks", q.Active, q.Max)
	}
	a.Fact("running", running+screen.Optional(", at most %d per machine", q.PerMachine))
	a.Fact("waiting", wording.Count(q.Pending, "task")+screen.Optional(", %d more waiting to be retried", q.Backoff))
	a.Fact("jobs", fmt.Sprintf("%d not finished", q.Jobs))
	if q.OldestSeconds != nil {
		a.Fact("oldest", "waits for "+duration.Long(*q.OldestSeconds))
	}
	a.Fact("balance", string(q.Balance))
	a.Fact("changed by", q.By)
	a.Fact("note", q.Note)
	a.Head = append(a.Head, "", "its jobs: "+paste.Command("lanjobs ls --queue %s", q.Name))
	return a
}

func runQueueSet(ctx context.Context, c *command.Call) error {
	body := apitype.QueueBody{
		Max:        command.Given(c, "max", c.Flags.Int("max")),
		PerMachine: command.Given(c, "per-machine", c.Flags.Int("per-machine")),
		Balance:    command.Given(c, "balance", task.Balance(c.Flags.String("balance"))),
	}
	_, missing := queues.Get(ctx, c, c.Args[0])
	q, err := c.API.Write(ctx, apitype.SetQueue.At(c.Args[0]).With(body))
	if err != nil {
		return err
	}
	limit := "no limit"
	if q.Max > 0 {
		limit = fmt.Sprintf("at most %s at once", wording.Count(q.Max, "task")) + screen.Optional(", %d per machine", q.PerMachine)
	} else if q.PerMachine > 0 {
		limit = fmt.Sprintf("at most %s per machine", wording.Count(q.PerMachine, "task"))
	}
	verb := "queue"
	if exit.Code(missing) == exit.NotFound {
		verb = "new queue"
	}
	return queues.Done(c, q, "%s %s: %s, %s", verb, q.Name, limit, q.Balance)
}
