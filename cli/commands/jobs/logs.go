package jobs

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
)

func logsCommand() *command.Command {
	return &command.Command{
		Name: "logs", Operands: "JOB[/STAGE/N[#K]]", Min: 1, Max: 1,
		Short: "show the output of a job, stage, task or attempt",
		Long: `JOB is an id, a prefix of an id, or a name (the newest job of that name). Several tasks: JOB/STAGE/3,7,10-19.
The output of several tasks has STAGE/N in front of each line, and at a terminal the item.
#K selects an attempt; the default is the newest. After a retry, -k prints the whole table of a job.
If a part is missing, as when an attempt has printed more than keep_output, standard error says so.
The exit code is then 1 if the output can be data: it has no prefixes, and goes to a file or pipe that standard error does not share.
With -k or -o json, it is 0 only if the selected tasks have ended and nothing is missing, wherever the output goes. -k also needs their success.`,
		Takes: command.TakesNode | command.TakesYes,
		Flags: []command.Flag{
			{Name: "follow", Value: false, Short: "f", Usage: "follow the output until the job has ended"},
			{Name: "keep-order", Value: false, Short: "k", Usage: "print what run -k prints: each task's output whole, in the order of the list"},
			request.RecordsFlag,
			{Name: "tail", Value: 0, Usage: "show only the last `N` lines of each attempt"},
			{Name: "since", Value: time.Duration(0), Usage: "show only attempts that began within the last `TIME` (1h, 7d)"},
			{Name: "stderr", Value: false, Usage: "show only standard error"},
			{Name: "times", Value: false, Short: "t", Usage: "show the time before each line"},
			{Name: "grep", Value: "", Usage: "search the output of all attempts for `TEXT`, ignoring case"},
		},
		Run: runLogs,
	}
}

func runLogs(ctx context.Context, c *command.Call) error {
	defer collectSeldom()()
	follows := c.Flags.Bool("follow") && c.Flags.String("grep") == "" // a search refuses to follow
	job, ref, err := findJobOrRun(ctx, c, c.Args[0], follows)
	if err != nil {
		return err
	}
	if printsRecords(c) && (ref.Attempt != 0 || slices.ContainsFunc([]string{"grep", "since", "stderr"}, c.Flags.IsSet)) {
		return c.Usage("-o json prints every item with both its streams, so it cannot be used with --grep, --since, --stderr or #K.")
	}
	if text := c.Flags.String("grep"); text != "" {
		return searchLogs(ctx, c, job, ref, text)
	}
	if c.Flags.Int("tail") == 0 {
		c.NoEffect("with 0: all lines are shown", "tail")
	}
	logs, single := logsOf(c, job, ref)
	if logs.Query.InOrder && (c.Flags.IsSet("since") || ref.Attempt != 0) {
		return c.Usage("--keep-order prints the attempts that count, so it cannot be used with --since or #K.")
	}
	if logs.Query.Since, err = firstRecentFence(ctx, c, job.ID); err != nil {
		return err
	}
	noteEarlierError(c, job, ref)
	if follows {
		var jobs []apitype.JobView
		if jobs, err = logs.Follow(ctx, job.ID, await.WatchFailures(ctx, c, follow.Silent(c.Screen), false)); err == nil {
			job = &jobs[0]
			reportEnd(ctx, c, job)
		}
	} else {
		err = logs.Copy(ctx, job.ID)
		listsAllItems := logs.Records && len(ref.Shards) == 0 // their records say why they have no output
		if err == nil && logs.Attempts == 0 && !listsAllItems {
			err = explainNoAttempt(ctx, c, job, ref, single)
		}
	}
	if err != nil {
		return err
	}
	if !logs.Whole {
		return logs.Lost(ctx)
	}
	if err := cmp.Or(checkEnded(job, ref, logs.Unfinished), logs.Lost(ctx)); err != nil {
		return err
	}
	if !logs.Records {
		return checkStagesRan(job, ref)
	}
	if !follows { // reportEnd has told the failures
		noteFailedRows(c, job)
	}
	return nil
}

// noteEarlierError names a failed attempt whose output is not printed, because its task has a newer one.
func noteEarlierError(c *command.Call, job *apitype.JobView, ref task.Ref) {
	e := job.Error
	if e == nil || ref.Attempt != 0 || e.Job != job.ID || e.Attempt.Tail == "" {
		return
	}
	hasShard := func(r task.Range) bool { return r.First <= e.Attempt.Shard && e.Attempt.Shard <= r.Last }
	isInStage := ref.Stage == "" || ref.Stage == e.Attempt.Stage
	isSelected := isInStage && (len(ref.Shards) == 0 || slices.ContainsFunc(ref.Shards, hasShard))
	isSuperseded := e.IsOvercome() || e.ShardState == task.ShardAssigned.String() || e.ShardState == task.ShardRunning.String()
	if isSelected && isSuperseded {
		c.Report.Note("lanjobs: note: %s", await.ErrorSentence(job))
	}
}

func printsRecords(c *command.Call) bool { return c.Screen.Format == "json" }

// logsOf returns what prints the selected output. single is set if only one shard is selected.
func logsOf(c *command.Call, job *apitype.JobView, ref task.Ref) (logs *follow.Logs, single *follow.ShardKey) {
	single, stdout := singleShard(job, ref), &follow.Sink{Out: c.Screen.Stdout, TTY: c.Screen.OutTTY}
	logs = &follow.Logs{API: c.API, Report: c.Report, Sinks: map[string]*follow.Sink{"": stdout}, Prefix: single == nil}
	if c.Flags.Bool("keep-order") || printsRecords(c) {
		logs = await.InOrder(c)
		logs.Whole = true
		logs.Records, logs.NeedsSuccess = printsRecords(c), !printsRecords(c) // a record states its failure
	}
	if c.Flags.Bool("stderr") {
		logs.Sinks = map[string]*follow.Sink{"stderr": stdout}
	}
	q := &logs.Query
	q.Stage = ref.Stage
	q.Shards = task.MergeRanges(slices.Clone(ref.Shards))
	q.Attempt = ref.Attempt
	q.Tail = c.Flags.Int("tail")
	if single != nil {
		q.Stage = single.Stage
	}
	if c.Flags.Bool("times") {
		q.Times = c.Clock.Wall().Format("Z07:00")
	}
	return logs, single
}

// explainNoAttempt says why there was no output to print.
func explainNoAttempt(ctx context.Context, c *command.Call, job *apitype.JobView, ref task.Ref, single *follow.ShardKey) error {
	if single != nil && c.Flags.Duration("since") <= 0 { // let the API say that the shard has not run, or has no such attempt
		_, err := c.API.Read(ctx, apitype.GetLog.At(job.ID, single.Stage, single.Shard, ref.Attempt).Set("limit", "1"))
		return err
	}
	if len(ref.Shards) > 0 { // or that there are no such shards
		if err := eachShard(ctx, c, job.ID, ref, "", func(apitype.ShardView) error { return nil }); err != nil {
			return err
		}
	}
	switch {
	case c.Flags.Duration("since") > 0:
		c.Report.Note("lanjobs: no attempt of %s began within the time of --since.", c.Args[0])
	case ref.Attempt != 0:
		c.Report.Note("lanjobs: there is no attempt %s. The attempts: %s", c.Args[0], paste.Command("lanjobs show %s --attempts", job.ID))
	default:
		c.Report.Note("lanjobs: nothing of %s has run yet. Why: %s", c.Args[0], paste.Command("lanjobs show %s --why", job.ID))
	}
	return nil
}

// searchLogs prints the log lines that contain text, from all selected attempts.
func searchLogs(ctx context.Context, c *command.Call, job *apitype.JobView, ref task.Ref, text string) error {
	if slices.ContainsFunc([]string{"follow", "tail", "since", "stderr", "keep-order"}, c.Flags.IsSet) {
		pipe := paste.Command("lanjobs logs ... | grep TEXT")
		if c.Machine.GOOS == "windows" {
			pipe = paste.Command("lanjobs logs ... | findstr TEXT")
		}
		return c.Usage("--grep cannot be used with --follow, --tail, --since, --stderr or -k. Use a pipe instead: %s", pipe)
	}
	q := shardQuery(ref)
	q.Set("q", text)
	q.Set("limit", "1000")
	found, err := c.API.Read(ctx, apitype.SearchOutput.At(job.ID).Where(q))
	if err != nil {
		return err
	}
	out := &follow.Sink{Out: c.Screen.Stdout, TTY: c.Screen.OutTTY}
	names, shown := &follow.Logs{API: c.API}, 0
	for _, l := range found.Lines {
		if ref.Attempt != 0 && ref.Attempt != l.Attempt {
			continue
		}
		shown++
		name := names.NameFor(ctx, follow.ShardKey{Job: job.ID, Stage: l.Stage, Shard: l.Shard}, out)
		src := &follow.Source{Sink: out, Prefix: fmt.Sprintf("%s#%d | ", name, l.Attempt)}
		if c.Flags.Bool("times") {
			src.Prefix += l.Time.In(c.Clock.Wall().Location()).Format(task.OutputTime) + " "
		}
		if _, err := src.Write([]byte(l.Text + "\n")); err != nil {
			return err
		}
	}
	if found.Note != "" {
		c.Report.Note("lanjobs: %s", found.Note)
	}
	if found.More {
		c.Report.Note("lanjobs: there are more lines. Name a stage or tasks: %s", paste.Command("lanjobs logs %s/STAGE/3 --grep ...", job.ID))
	}
	switch {
	case shown > 0:
		return nil
	case found.Note != "" || found.More:
		return &exit.Error{Code: exit.NotFound, Detail: fmt.Sprintf("no line in the searched part of the output of %s contains %q", c.Args[0], text)}
	}
	return &exit.Error{Code: exit.NotFound, Detail: fmt.Sprintf("no line in the output of %s contains %q", c.Args[0], text)}
}

// firstRecentFence returns the fence from which on the attempts of a job have begun within --since, or 0 without that flag.
func firstRecentFence(ctx context.Context, c *command.Call, job task.JobID) (first task.Fence, _ error) {
	since := c.Flags.Duration("since")
	if since <= 0 {
		return 0, nil
	}
	grants := func(name, value string) (*apitype.List[task.Event], error) {
		return c.API.Read(ctx, apitype.ListEvents.Where(url.Values{"job": {string(job)}, "kind": {string(task.EventLeaseGrant)}, name: {value}}))
	}
	newest, err := grants("tail", "1") // if none is recent, those that follow it are
	if err != nil {
		return 0, err
	}
	for _, e := range newest.Items {
		first = max(e.Fence, e.LastFence) + 1
	}
	recent, err := grants("since", seconds(since))
	if len(recent.Items) > 0 {
		first = recent.Items[0].Fence
	}
	return first, err
}

func seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', -1, 64) }

// singleShard returns the shard that a reference selects, or nil if it selects several.
func singleShard(job *apitype.JobView, ref task.Ref) *follow.ShardKey {
	k := &follow.ShardKey{Job: job.ID, Stage: ref.Stage}
	if len(job.Stages) == 1 {
		k.Stage = job.Stages[0].Name
	}
	if len(ref.Shards) == 1 && ref.Shards[0].First == ref.Shards[0].Last {
		k.Shard = ref.Shards[0].First
		return k
	}
	if len(ref.Shards) == 0 && slices.ContainsFunc(job.Stages, func(st apitype.StageView) bool { return st.Name == k.Stage && st.Shards.Total == 1 }) {
		return k
	}
	return nil
}

func reportEnd(ctx context.Context, c *command.Call, j *apitype.JobView) {
	how := ""
	if j.Shards.Total == 1 {
		_ = eachShard(ctx, c, j.ID, task.Ref{}, "", func(v apitype.ShardView) error { how = v.Last; return nil }) // on an error, report the state without details
	}
	await.SayWarnings(c, j)
	if !await.Succeeded(j) {
		await.ReportFailure(ctx, c, j, how, true)
		return
	}
	text := fmt.Sprintf("lanjobs: %s %s %s after %s", j.Name, j.ID, j.State, duration.Long(follow.RunSeconds(j)))
	c.Report.Note("%s. Details: %s", text+screen.Optional(": %s", how), paste.Command("lanjobs show %s", j.ID))
}
