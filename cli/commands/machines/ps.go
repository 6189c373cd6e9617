package machines

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/live"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

func psCommand() *command.Command {
	namesMachine := "Write: " + paste.Command("lanjobs ps NODE")
	return &command.Command{
		Name: "ps", Operands: "[NODE]", Max: 1, Short: "list the tasks that run, where, and for whom",
		Long: `  lanjobs ps --watch
  lanjobs ps pc -o wide

With --watch it stays on the screen, like top. ELAPSED counts from the moment when the machine got the task, so it includes downloads and setup.
With -o wide, json or yaml, it asks the machines for each task's CPU time, its memory and the age of its last output. That takes at most 2 seconds.
Programs that finished tasks have left running (leave_running) are not listed.
To get a machine back for a while: lanjobs node yield NODE --for 2h`,
		Takes:   command.TakesNode | command.TakesOutput | command.TakesWatch,
		Instead: map[string]string{"on": namesMachine, "node": namesMachine, "self": namesMachine},
		Run:     runPs,
	}
}

// workload is what one machine runs, or all of them.
type workload struct {
	node   *apitype.NodeView // nil for all machines
	index  uint64
	leases []apitype.LeaseView
	isLive bool // the machines were asked to measure their tasks
}

func runPs(ctx context.Context, c *command.Call) error {
	var w workload
	asker := live.Asker{Call: c}
	err := c.Screen.ShowOrWatch(ctx, func(ctx context.Context) (_ screen.Answer, err error) {
		if len(c.Args) == 0 {
			w, err = clusterWorkload(ctx, c)
		} else {
			w, err = namedWorkload(ctx, c, c.Args[0])
		}
		if err == nil && (c.Screen.Wide() || c.Screen.ForPrograms()) {
			w.measure(ctx, &asker)
		}
		a := w.answer(c)
		if err == nil {
			asker.SayMissing(&a)
		}
		return a, err
	})
	isForPeople := !c.Screen.ForPrograms() && c.Screen.Format != "name"
	if err == nil && isForPeople {
		for _, hint := range w.hints(c.Report) {
			c.Report.Note("%s", hint)
		}
	}
	return err
}

func clusterWorkload(ctx context.Context, c *command.Call) (workload, error) {
	l, err := client.Gather(ctx, c.API, apitype.ListAllLeases)
	w := workload{index: l.Index, leases: l.Items}
	slices.SortStableFunc(w.leases, func(a, b apitype.LeaseView) int { return cmp.Compare(a.NodeName, b.NodeName) })
	return w, err
}

func namedWorkload(ctx context.Context, c *command.Call, name string) (workload, error) {
	n, err := nodes.Get(ctx, c, name)
	if err != nil {
		return workload{}, err
	}
	return machineWorkload(ctx, c, n)
}

func machineWorkload(ctx context.Context, c *command.Call, n *apitype.NodeView) (workload, error) {
	l, err := c.API.Read(ctx, apitype.ListLeases.At(n.ID))
	return workload{node: n, index: l.Index, leases: l.Items}, err
}

// measure adds to each task what its machine says about it now.
func (w *workload) measure(ctx context.Context, asker *live.Asker) {
	endpoint := apitype.ListLive
	if w.node != nil {
		endpoint = endpoint.Set("node", string(w.node.ID))
	}
	shards := make([]*apitype.ShardView, len(w.leases))
	for i := range w.leases {
		shards[i] = &w.leases[i].ShardView
	}
	asker.Fill(ctx, endpoint, shards)
	w.isLive = true
}

func (w workload) answer(c *command.Call) screen.Answer {
	a := screen.Answer{Value: screen.List("LeaseList", w.index, w.leases), Table: w.table(c), Empty: "No tasks are running."}
	a.Names = task.Map(w.leases, func(l apitype.LeaseView) string { return fmt.Sprintf("%s/%s", l.Job, l.Ref()) })
	if n := w.node; n != nil {
		a.Empty = "No tasks are running on " + n.Name + "."
		if n.State != apitype.NodeReady {
			a.Empty += " State: " + n.State + screen.Optional(" %s", noteText(*n, c.Clock.Wall()))
		}
	}
	return a
}

// itemLength is how many characters of an item the table shows without -o wide.
const itemLength = 40

func (w workload) table(c *command.Call) screen.Table {
	length := itemLength
	if c.Screen.Wide() {
		length = math.MaxInt
	}
	t := screen.NewTable("NODE", "JOB", "ID", "ITEM", "BY", "ELAPSED", "SHARD", "STATE", "ATTEMPT", "PROGRESS", "CPU USED", "MEMORY NOW", "LAST OUTPUT")
	rows := apitype.TaskRows(w.leases, length)
	for _, r := range rows {
		if w.isLive && !c.Screen.OutTTY { // scripts count the columns, so the CPU time must not take the place of an empty one
			r.Progress = cmp.Or(r.Progress, "-")
		}
		cpu, memory, outputAge := r.Live.Cells()
		t.Add(r.Node, r.JobName, r.Job, r.Item, r.By, r.Elapsed, cmp.Or(r.Shard, "-"), screen.State(r.State), r.Attempt, r.Progress, cpu, memory, outputAge)
	}
	switch {
	case !w.isLive:
		t.Drop("CPU USED", "MEMORY NOW", "LAST OUTPUT")
	case c.Screen.OutTTY: // the prose of PROGRESS reads best at the end
		place := slices.Index(t.Head, "PROGRESS")
		for range len(t.Head) - 1 - place {
			t.MoveLast(place)
		}
	}
	if !c.Screen.Wide() {
		t.Drop("SHARD", "STATE", "ATTEMPT")
	}
	if c.Screen.OutTTY {
		t.DropIfEmpty("PROGRESS")
	}
	if c.Screen.OutTTY && w.node != nil { // scripts count the columns
		t.Drop("NODE")
	}
	if c.Screen.OutTTY && c.Screen.Wide() && !c.Screen.Verbose {
		narrow(c.Screen, &t, rows)
	}
	return t
}

// shortHeadings are those of the wide table at a terminal.
var shortHeadings = map[string]string{"SHARD": "TASK", "CPU USED": "CPU", "MEMORY NOW": "MEMORY"}

// narrow removes the columns of the wide table that say nothing. If it is still too wide, those of lesser interest go too.
func narrow(s *screen.Screen, t *screen.Table, rows []apitype.TaskRow) {
	out := s.Out()
	if !slices.ContainsFunc(rows, func(r apitype.TaskRow) bool { return r.State != task.ShardRunning.String() }) {
		t.Drop("STATE")
	}
	if !slices.ContainsFunc(rows, func(r apitype.TaskRow) bool { return r.Attempt != "1" && r.Attempt != "-" }) {
		t.Drop("ATTEMPT")
	}
	if !slices.ContainsFunc(rows, func(r apitype.TaskRow) bool { return r.Item != cmp.Or(r.Shard, "-") }) {
		t.Drop("ITEM")
	}
	t.Head = task.Map(t.Head, func(heading string) string { return cmp.Or(shortHeadings[heading], heading) })
	if out.Width > 0 {
		out.DropToFit(t, "BY", len("LAST OUTPUT"))
	}
	if out.Width > 0 && !s.Scripted { // a script may search the rows for the name of its job
		out.DropToFit(t, "JOB", len("LAST OUTPUT"))
	}
}

// hints says what the table leaves out, and how the owner of a machine gets it back.
func (w workload) hints(r *report.Reporter) []string {
	if len(w.leases) == 0 {
		return []string{"Not listed: programs that finished tasks have left running (leave_running), and jobs that wait. For those jobs: " + paste.Command("lanjobs ls")}
	}
	stopJob := r.Further("to stop a job: " + paste.Command("lanjobs cancel ID"))
	if w.isLive { // people ask for these columns because one task looks wrong
		return []string{"To look at one task: " + paste.Command("lanjobs show ID/STAGE/N") + r.Further("if it hangs: "+paste.Command("lanjobs help stuck"))}
	}
	switch n := w.node; {
	case n == nil:
		return []string{"To get a machine back: " + paste.Command("lanjobs node yield NODE --for 2h") + stopJob}
	case n.Away(), n.State == apitype.NodeLeft, n.State == apitype.NodeDraining: // the rows say what happens
		return nil
	case n.State == task.NodeYielding:
		return []string{n.Name + " yields already. To move these tasks away too: " + paste.Command("lanjobs node drain %s", n.Name) + stopJob}
	}
	return []string{"To get " + w.node.Name + " back: " + paste.Command("lanjobs node yield %s --for 2h", w.node.Name) + stopJob}
}
