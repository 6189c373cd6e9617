package jobs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/cli/jobwork/live"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

func showCommand() *command.Command {
	return &command.Command{
		Name: "show", Operands: "JOB[/STAGE/N]", Min: 1, Max: 1,
		Short: "show a job, or why it waits",
		Long: `  lanjobs show score --why        what keeps it from running, and what would change it
  lanjobs show score --dead       its failed tasks, grouped by error, and how to retry them
  lanjobs show score/main/3       a running task: its folder, process id, CPU time, memory and last output
  lanjobs show score/main/3,10-19 --attempts
  lanjobs show score -o csv       a table with the state and the answer of each item
  lanjobs show score --file       its job file, to save and submit it again`,
		Takes: command.TakesNode | command.TakesCSV | command.TakesWatch,
		Flags: []command.Flag{
			{Name: "shards", Value: false, Usage: "list the job's tasks, with similar ones in one row"},
			{Name: "attempts", Value: false, Usage: "list each attempt and how it ended"},
			{Name: "dead", Value: false, Usage: "list the job's permanently failed tasks, grouped by their error"},
			{Name: "outputs", Value: false, Usage: "list the values that tasks registered with lanjobs task output"},
			{Name: "file", Value: false, Usage: "print the submitted job file, or with -o json the parsed job"},
			{Name: "why", Value: false, Usage: "explain for each machine why it does not run the waiting tasks"},
		},
		Run: runShow,
	}
}

func runShow(ctx context.Context, c *command.Call) error {
	views := []string{"shards", "attempts", "dead", "outputs", "file", "why"}
	if i := slices.IndexFunc(views, c.Flags.Bool); slices.ContainsFunc(views[i+1:], c.Flags.Bool) {
		return c.Usage("--shards, --attempts, --dead, --outputs, --file and --why cannot be used together: choose one.")
	}
	if c.Screen.Format == "csv" {
		return showTable(ctx, c, append(views, "watch"))
	}
	if strings.Contains(c.Args[0], "/") && (c.Flags.Bool("dead") || c.Flags.Bool("file")) {
		c.Report.Note("lanjobs: note: --dead and --file show the whole job, not a part of it.")
	}
	if c.Flags.Bool("file") {
		ref, err := task.ParseRef(c.Args[0])
		if err != nil {
			return c.Usage("%v", err)
		}
		return showFile(ctx, c, apitype.GetJobSpec.At(ref.Job))
	}
	details := &taskDetails{call: c, asker: live.Asker{Call: c}}
	defer details.sayNotes()
	return c.Screen.ShowOrWatch(ctx, func(ctx context.Context) (screen.Answer, error) {
		job, ref, err := findJob(ctx, c, c.Args[0])
		switch {
		case err != nil:
			return screen.Answer{}, err
		case c.Flags.Bool("attempts"):
			return attemptAnswer(ctx, c, job, ref)
		case c.Flags.Bool("dead"):
			return deadOfJob(ctx, c, job)
		case c.Flags.Bool("outputs"):
			return outputAnswer(ctx, c, job, ref)
		case c.Flags.Bool("why"):
			return whyAnswer(ctx, c, job, ref)
		case c.Flags.Bool("shards"), ref.Stage != "":
			return shardAnswer(ctx, c, job, ref, details)
		}
		return jobAnswer(ctx, c, job), nil
	})
}

// showTable prints the items of a job as CSV. It refuses the flags in others.
func showTable(ctx context.Context, c *command.Call, others []string) error {
	if i := slices.IndexFunc(others, c.Flags.Bool); i >= 0 {
		return c.Usage("-o csv and --%s cannot be used together: -o csv prints the table of all items, once. Leave out one of them.", others[i])
	}
	job, ref, err := findJob(ctx, c, c.Args[0])
	if err != nil {
		return err
	}
	if ref.Attempt > 0 {
		return c.Usage("-o csv shows the newest attempt of each task. Leave out #%d.", ref.Attempt)
	}
	if len(ref.Shards) > 0 { // let the API explain that a shard does not exist
		if _, err := c.API.Read(ctx, apitype.GetShard.At(job.ID, ref.Stage, ref.Shards[0].First)); err != nil {
			return err
		}
	}
	table, err := await.ReadTable(ctx, c, job, ref, true)
	if err != nil {
		return err
	}
	defer table.Close()
	if err := await.WriteTable(c, c.Screen.Stdout, table); err != nil {
		return err
	}
	if err := cmp.Or(checkEnded(job, ref, table.Unfinished), await.IncompleteWithRetry(ctx, c, job.ID, ref, table)); err != nil {
		return err
	}
	noteFailedRows(c, job)
	return nil
}

func jobAnswer(ctx context.Context, c *command.Call, j *apitype.JobView) screen.Answer {
	isCalm := c.Screen.CalmOut()
	results := resultsText(ctx, c, j)
	var slow *apitype.LeaseView
	if c.Screen.OutTTY && !c.Screen.ForPrograms() {
		j = withRealFailure(ctx, c, j)
		slow = slowestTask(ctx, c, j)
	}
	a := screen.Answer{Value: j, Names: []string{string(j.ID)}, Head: []string{fmt.Sprintf("%s %s   %s", j.Name, j.ID, j.State)}, Foot: nextSteps(c, j)}
	if isCalm {
		a.Foot = nil
		if hint := likeliestStep(j, slow, results != ""); hint != "" {
			a.Foot = []string{"", hint}
		}
	} else if results != "" {
		results += ": " + paste.Command("lanjobs get %s", j.ID)
	}
	a.Fact("command", commandText(j.Command, paste.Command("lanjobs show %s --file", j.ID)))
	a.Fact("submitted", c.Screen.Stamp(&j.Submitted)+screen.Optional(" by %s", j.By))
	hasWaited := j.Started != nil && j.Started.Sub(j.Submitted) >= noticeableWait
	if hasWaited || !isCalm {
		a.Fact("started", c.Screen.Stamp(j.Started))
	}
	if j.Ended != nil {
		a.Fact("ended", c.Screen.Stamp(j.Ended)+" after "+duration.Fine(follow.RunSeconds(j)))
	}
	if j.Schedule != "" {
		of := "run of " + j.Schedule
		if j.ScheduledFor != nil {
			of += " for " + c.Screen.Stamp(j.ScheduledFor)
		}
		a.Fact("schedule", of+screen.Optional(", after %s", string(j.After)))
	}
	for _, f := range j.Followers {
		a.Fact("then", f.Schedule+" "+f.Note)
	}
	queue := fmt.Sprintf("%s, priority %d", j.Queue, j.Priority)
	if j.Ahead != nil && j.Beside != nil {
		queue += placeText(*j.Ahead, *j.Beside)
	}
	if !j.State.Final() || !isCalm { // the place in the queue matters only while the job has work to do
		a.Fact("queue", queue)
	}
	a.Fact("image", strings.Join(j.Images(), ", "))
	a.Fact("run time", runTimeText(c, j))
	if slow != nil {
		a.Fact("slow", slowText(slow))
	}
	if j.Speedup != nil {
		a.Fact("speed", j.Speedup.Text())
	}
	a.Fact("results", results)
	a.Fact("run again", rerunsText(j))
	a.Fact("key", j.Key)
	a.Fact("values", task.ShowParams(j.Params))
	a.Fact("labels", screen.LabelText(j.Labels))
	faults, shares := task.Map(j.Faults, apitype.FaultView.Text), j.Machines
	if c.Screen.SumsUp(max(len(faults), len(shares))) {
		faults, shares = roster.Faults(j.Faults), roster.Shares(shares)
	}
	for _, text := range faults {
		a.Fact("machine", explanation(c, text))
	}
	if j.Error != nil {
		sentence := await.ErrorSentence(j)
		if isCalm {
			sentence = await.ErrorText(j)
		}
		a.Fact("error", sentence)
		for _, line := range await.LastMessage(j.Error.Attempt.Tail) {
			a.Fact("output", line)
		}
	}
	addLimitFacts(&a, j)
	warnings := j.Warnings
	if c.Screen.MayFold() {
		warnings = j.LastingWarnings()
	}
	for _, warning := range warnings {
		a.Fact("warning", screen.OneLine(warning))
	}
	if c.Screen.OutTTY { // a script keeps the lines that it knows
		for _, doubt := range j.Doubts {
			a.Fact("note", screen.OneLine(doubt))
		}
		a.Fact("note", await.WrittenText(j))
		a.Fact("cancelled", screen.Optional("by %s", j.CancelledBy))
	}
	a.Fact("reason", reasonText(c, j))
	note := jobNote(c, j)
	if j.State == task.JobPartial { // nextSteps does not say how to retry it
		note = cmp.Or(j.Note, note)
	}
	if note != j.Reason {
		a.Fact("note", noteText(c, j, note))
	}
	t := screen.NewTable("STAGE", "STATE", "DONE", "RUN", "WAIT", "RETRY", "DEAD", "P50", "P99", "TIMEOUT", "SUGGESTED", "NEEDS")
	for _, st := range j.Stages {
		n := st.Work()
		t.Add(st.Name, screen.State(st.State), fmt.Sprintf("%d/%d", n.Succeeded, n.Total), n.Active(), n.Pending+n.Waiting-n.Backoff,
			n.Backoff, n.Failed, screen.OrDash(duration.Fine, st.P50Seconds), screen.OrDash(duration.Fine, st.P99Seconds),
			timeoutText(st.TimeoutSeconds), screen.OrDash(duration.Long, st.SuggestedTimeout), strings.Join(st.Needs, ","))
	}
	if len(j.Stages) == 1 || j.P99Seconds == nil {
		t.Drop("P50", "P99", "TIMEOUT", "SUGGESTED")
	}
	nameFailures(c, &t)
	dropUntilFit(c, &t, "SUGGESTED", "TIMEOUT", "P99", "P50")
	a.Head, a.Table = append(a.Head, ""), t
	a.More, a.Gap = []screen.Table{shareTable(shares)}, true
	return a
}

// shareTable lists what each machine has done of a job. A dash stands for what was not measured.
func shareTable(shares []apitype.ShareView) screen.Table {
	measured := func(seconds float64) string {
		if seconds == 0 {
			return "-"
		}
		return duration.Fine(seconds)
	}
	t := screen.NewTable("NODE", "SHARDS", "SHARE", "RUN TIME", "CPU TIME", "PEAK MEMORY")
	for _, s := range shares {
		t.Add(s.NodeName, s.Done, s.Percent(), measured(s.RunSeconds), measured(s.CPUSeconds), cmp.Or(screen.Optional("%d MiB", s.PeakMB), "-"))
	}
	return t
}

func placeText(ahead, beside int) (text string) {
	if ahead > 0 {
		text += "; " + wording.Plural(ahead, "job of higher priority goes first", "jobs of higher priority go first")
	}
	if beside > 0 {
		text += "; same priority as " + wording.Count(beside, "other job")
	}
	return cmp.Or(text, "; no other job goes first")
}

// runTimeText formats the run times of a job's shards. For a job with one stage, it also suggests a timeout.
func runTimeText(c *command.Call, j *apitype.JobView) string {
	if j.P50Seconds == nil || j.P99Seconds == nil {
		return ""
	}
	text := fmt.Sprintf("P50 %s, P99 %s", duration.Fine(*j.P50Seconds), duration.Fine(*j.P99Seconds))
	suggests := len(j.Stages) == 1 && j.SuggestedTimeout != nil
	followsP99 := suggests && *j.SuggestedTimeout <= 3**j.P99Seconds // short tasks get a minimum instead
	if c.Screen.CalmOut() && !followsP99 && j.Shards.Succeeded < enoughForPercentiles {
		return ""
	}
	if !suggests {
		return text
	}
	text += fmt.Sprintf("; timeout %s, suggested %s", timeoutText(j.Stages[0].TimeoutSeconds), duration.Long(*j.SuggestedTimeout))
	if followsP99 || !c.Screen.OutTTY { // a script keeps the line that it knows
		text += " (2 to 3 times P99)"
	}
	return text
}

func timeoutText(seconds float64) string {
	if seconds == 0 {
		return "none"
	}
	return duration.Exact(seconds)
}

func nextSteps(c *command.Call, j *apitype.JobView) []string {
	switch {
	case j.IsExec && j.State.Final(): // it cannot be retried
		return nil
	case j.State == task.JobFailed && await.IsOverLimit(j):
		return []string{"", fmt.Sprintf("why: %s", paste.Command("lanjobs show %s --dead", j.ID))}
	case j.State == task.JobFailed && j.Shards.Failed > 0:
		return []string{"", fmt.Sprintf("why: %s", paste.Command("lanjobs show %s --dead", j.ID)), await.RetryHint(j.ID)}
	case !j.State.Final() && j.Shards.Active() == 0:
		return []string{"", fmt.Sprintf("why it waits: %s", paste.Command("lanjobs show %s --why", j.ID))}
	case !j.State.Final():
		return []string{"", fmt.Sprintf("its tasks: %s · its output: %s",
			paste.Command("lanjobs show %s --shards", j.ID), paste.Command("lanjobs logs %s -f", j.ID))}
	}
	return nil
}

func attemptAnswer(ctx context.Context, c *command.Call, job *apitype.JobView, ref task.Ref) (screen.Answer, error) {
	var items []apitype.AttemptView
	var inputs []string // of the shard of each attempt
	err := eachShard(ctx, c, job.ID, ref, "attempts", func(v apitype.ShardView) error {
		for _, attempt := range v.History {
			if ref.Attempt == 0 || attempt.Attempt == ref.Attempt {
				items, inputs = append(items, attempt), append(inputs, follow.ItemOf(&v))
			}
		}
		return nil
	})
	a := screen.Answer{Value: screen.List("AttemptList", 0, items), Empty: "No attempt yet. Why: " + paste.Command("lanjobs show %s --why", job.ID)}
	a.Table = screen.NewTable("SHARD", "ATTEMPT", "NODE", "STATE", "TIME", "FENCE", "COUNTED", "HOW IT ENDED", "ITEM")
	for i, v := range items {
		name := fmt.Sprintf("%s/%d#%d", v.Stage, v.Shard, v.Attempt)
		a.Add(string(job.ID)+"/"+name, fmt.Sprintf("%s/%d", v.Stage, v.Shard), v.Attempt, cmp.Or(v.NodeName, "-"), attemptState(v.State),
			duration.Fine(v.Seconds), v.Fence, screen.YesNo(v.Counted), apitype.NameSignal(v.Reason), inputs[i])
		if v.Tail != "" && len(items) <= await.TailsShown {
			a.Foot = append(a.Foot, await.TailLines(follow.Named(inputs[i], name), v.Tail)...)
		}
	}
	placeItems(c, &a.Table, 1)
	dropUntilFit(c, &a.Table, "FENCE", "COUNTED", "TIME")
	return a, err
}

// dropUntilFit removes columns of lesser interest, in the given order, until a table fits a terminal. With -o wide or --verbose they stay.
func dropUntilFit(c *command.Call, t *screen.Table, headings ...string) {
	const enoughForProse = 24
	out := c.Screen.Out()
	if !c.Screen.CalmOut() || out.Width == 0 {
		return
	}
	for _, heading := range headings {
		out.DropToFit(t, heading, enoughForProse)
	}
}

// attemptState returns the cell for the state of an attempt. The API says "drained" also after a yield or a sleep.
func attemptState(state string) screen.Cell {
	if state == string(task.EndDrained) {
		state = "released"
	}
	return screen.State(state)
}

func whyAnswer(ctx context.Context, c *command.Call, job *apitype.JobView, ref task.Ref) (screen.Answer, error) {
	l, err := c.API.Read(ctx, apitype.ExplainShards.At(job.ID).Where(shardQuery(ref)))
	if err != nil {
		return screen.Answer{}, err
	}
	a := screen.Answer{Value: l, Table: screen.NewTable("SHARDS", "NODE", "WHY", "WHAT WOULD CHANGE IT", "ITEM")}
	a.Foot = append(await.SetupOutputs(l.Items), afterLines(job)...)
	reasons := l.Items
	if c.Screen.SumsUp(len(reasons)) {
		cluster := cmp.Or(c.API.Status(ctx), &apitype.ClusterView{})
		reasons = roster.Reasons(reasons, len(cluster.Nodes))
	}
	reasons, moreSlots := plainReasonFirst(reasons)
	if moreSlots != "" {
		a.Foot = append(a.Foot, moreSlots)
	}
	for _, w := range reasons {
		a.Add(w.Why, w.Stage+screen.Optional("/%s", w.Shards), cmp.Or(w.Node, "-"), explanation(c, w.Why), explanation(c, w.Fix),
			follow.SomeOf(task.Map(w.Items[:min(len(w.Items), 1)], follow.ShortItem), w.ItemCount))
	}
	placeItems(c, &a.Table, 1)
	if !slices.ContainsFunc(reasons, func(w apitype.WhyView) bool { return w.Node != "" }) {
		dropUntilFit(c, &a.Table, "NODE")
	}
	a.Empty = fmt.Sprintf("Nothing prevents %s from running.", job.ID)
	if job.State.Final() {
		a.Empty = fmt.Sprintf("Job %s has ended: %s.", job.ID, job.State)
	}
	return a, nil
}

// resultsText sums up the results of a job for lanjobs show; "" if it has none.
func resultsText(ctx context.Context, c *command.Call, j *apitype.JobView) string {
	if !j.HasResults {
		return ""
	}
	list, err := listResults(ctx, c, j, task.Ref{}, "")
	if err != nil || len(list.Items) == 0 {
		return ""
	}
	var withCopies [3]int
	onlyDelivered := 0
	for _, v := range list.Items {
		if v.DeliveredTo != "" && len(v.Copies) == 0 {
			onlyDelivered++
		} else {
			withCopies[min(len(v.Copies), 2)]++
		}
	}
	text := countResults(list.Items)
	text += screen.Optional(", %d only where they were delivered", onlyDelivered)
	text += screen.Optional(", %d not on any reachable machine", withCopies[0])
	text += screen.Optional(", %d on one machine only", withCopies[1])
	return text
}
