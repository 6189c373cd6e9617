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
	"lanjobs/cli/exit"
	"lanjobs/cli/follow"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/task/duration"
	"lanjobs/transport"
)

func logsCommand() *command.Command {
	return &command.Command{
		Name: "logs", Operands: "JOB[/STAGE/N[#K]]", Min: 1, Max: 1,
		Short: "show the output of a job, stage, shard or attempt",
		Long: `JOB is an id, a prefix of an id, or a name (the newest job of that name). Several shards: JOB/STAGE/3,7,10-19.
The output of several shards has stage/shard in front of each line, and at a terminal the item.
#K selects an attempt; the default is the newest.
A machine keeps the first and the last 5 MiB of an attempt's output. If a part is missing, standard error says so.
The exit code is then 1 if the output can be data: it has no prefixes, and goes to a file or pipe that standard error does not share.`,
		Takes: command.TakesNode,
		Flags: []command.Flag{
			{Name: "follow", Value: false, Short: "f", Usage: "follow the output until the job has ended"},
			{Name: "tail", Value: 0, Usage: "show only the last `N` lines of each attempt"},
			{Name: "since", Value: time.Duration(0), Usage: "show only attempts that began within the last `TIME`"},
			{Name: "stderr", Value: false, Usage: "show only standard error"},
			{Name: "times", Value: false, Short: "t", Usage: "show the time before each line"},
			{Name: "grep", Value: "", Usage: "search the output of all attempts for `TEXT`, ignoring case"},
		},
		Run: runLogs,
	}
}

func runLogs(ctx context.Context, c *command.Call) error {
	job, ref, err := findJob(ctx, c, c.Args[0])
	if err != nil {
		return err
	}
	if text := c.Flags.String("grep"); text != "" {
		return searchLogs(ctx, c, job, ref, text)
	}
	if c.Flags.Int("tail") == 0 {
		c.NoEffect("with 0: all lines are shown", "tail")
	}
	recent, err := recentStarts(ctx, c, job.ID)
	if err != nil {
		return err
	}
	stream := ""
	if c.Flags.Bool("stderr") {
		stream = "stderr"
	}
	a, single := singleShard(job, ref)
	sinks := map[string]*follow.Sink{stream: {Out: c.Screen.Stdout, TTY: c.Screen.OutTTY}}
	logs := &follow.Logs{API: c.API, Screen: c.Screen, Sinks: sinks, Prefix: !single, Tail: c.Flags.Int("tail")}
	if c.Flags.Bool("times") {
		logs.Times = c.Clock.Wall().Format("Z07:00")
	}
	switch {
	case c.Flags.Bool("follow"):
		err = followLogs(ctx, c, logs, job, ref, recent)
	case single && recent == nil:
		err = logs.Copy(ctx, a)
	default:
		err = copyLogs(ctx, c, logs, job, ref, recent)
	}
	return cmp.Or(err, logs.Lost())
}

// searchLogs prints the log lines that contain text, from all selected attempts.
func searchLogs(ctx context.Context, c *command.Call, job *task.JobView, ref task.Ref, text string) error {
	if slices.ContainsFunc([]string{"follow", "tail", "since", "stderr"}, c.Flags.IsSet) {
		return c.Usage("--grep cannot be used with --follow, --tail, --since or --stderr. Use a pipe instead: lanjobs logs … | grep TEXT")
	}
	q := shardQuery(ref)
	q.Set("q", text)
	q.Set("limit", "1000")
	var found transport.FoundOutput
	if err := c.API.Get(ctx, Jobs.PathOf(string(job.ID), "grep"), q, &found); err != nil {
		return err
	}
	out := &follow.Sink{Out: c.Screen.Stdout, TTY: c.Screen.OutTTY}
	names, shown := &follow.Logs{API: c.API}, 0
	for _, l := range found.Lines {
		if ref.Attempt != 0 && ref.Attempt != l.Attempt {
			continue
		}
		shown++
		name := names.NameFor(ctx, follow.Attempt{Job: job.ID, Stage: l.Stage, Shard: l.Shard}, out)
		src := &follow.Source{Sink: out, Prefix: fmt.Sprintf("%s#%d | ", name, l.Attempt)}
		if c.Flags.Bool("times") {
			src.Prefix += l.Time.In(c.Clock.Wall().Location()).Format(task.OutputTime) + " "
		}
		if _, err := src.Write([]byte(l.Text + "\n")); err != nil {
			return err
		}
	}
	if found.Note != "" {
		c.Screen.Say("lanjobs: %s", found.Note)
	}
	if found.More {
		c.Screen.Say("lanjobs: there are more lines. Name a stage or shards: lanjobs logs %s/STAGE/3 --grep …", job.ID)
	}
	if shown == 0 {
		return &exit.Error{Code: exit.NotFound, Detail: fmt.Sprintf("no line in the output of %s contains %q", c.Args[0], text)}
	}
	return nil
}

type starts struct {
	from   uint64 // the Raft log index at which the earliest attempt started
	shards map[follow.ShardKey]bool
}

// recentStarts returns the attempts that have started within --since, nil without that flag.
func recentStarts(ctx context.Context, c *command.Call, job task.JobID) (*starts, error) {
	since := c.Flags.Duration("since")
	if since <= 0 {
		return nil, nil
	}
	q := url.Values{"job": {string(job)}, "kind": {string(task.EventLeaseGrant)}, "since": {seconds(since)}}
	var l task.List[task.Event]
	if err := c.API.Get(ctx, "/v1/events", q, &l); err != nil {
		return nil, err
	}
	out := &starts{from: l.Index + 1, shards: map[follow.ShardKey]bool{}}
	for _, e := range l.Items {
		out.from = min(out.from, e.Index)
		for _, k := range follow.ShardsOf(e) {
			out.shards[k] = true
		}
	}
	return out, nil
}

func seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', -1, 64) }

func copyLogs(ctx context.Context, c *command.Call, logs *follow.Logs, job *task.JobView, ref task.Ref, recent *starts) error {
	found := 0
	err := eachShard(ctx, c, job.ID, ref, "", func(v task.ShardView) error {
		if v.Attempt == 0 || recent != nil && !recent.shards[follow.ShardKey{Job: job.ID, Stage: v.Stage, Shard: v.Shard}] {
			return nil
		}
		found++
		ran := ref.Attempt == 0 && v.State == task.ShardSucceeded.String()
		a := follow.Attempt{Job: job.ID, Stage: v.Stage, Shard: v.Shard, Number: ref.Attempt, Ran: ran, Item: follow.ItemOf(&v)}
		err := logs.Copy(ctx, a)
		if exit.Code(err) == exit.NotFound || exit.Code(err) == exit.Unreachable {
			c.Screen.Say("lanjobs: no output of %s: %s", a.Label(), exit.Sentence(task.Explain(err).Detail))
			return nil
		}
		return err
	})
	switch {
	case err != nil || found > 0:
	case recent != nil:
		c.Screen.Say("lanjobs: no attempt of %s began within the time of --since.", c.Args[0])
	default:
		c.Screen.Say("lanjobs: nothing of %s has run yet. Why: lanjobs show %s --why", c.Args[0], job.ID)
	}
	return err
}

// singleShard reports whether a reference selects exactly one shard, and returns the selected attempt of that shard.
func singleShard(job *task.JobView, ref task.Ref) (follow.Attempt, bool) {
	a := follow.Attempt{Job: job.ID, Stage: ref.Stage, Number: ref.Attempt}
	if len(ref.Shards) > 0 {
		a.Shard = ref.Shards[0].First
		return a, len(ref.Shards) == 1 && a.Shard == ref.Shards[0].Last
	}
	if len(job.Stages) == 1 {
		a.Stage = job.Stages[0].Name
	}
	return a, slices.ContainsFunc(job.Stages, func(st task.StageView) bool { return st.Name == a.Stage && st.Shards.Total == 1 })
}

func followLogs(ctx context.Context, c *command.Call, logs *follow.Logs, job *task.JobView, ref task.Ref, recent *starts) error {
	jobs, err := logs.Follow(ctx, job.ID, follow.Silent(c.Screen), func(e task.Event, k follow.ShardKey) bool {
		return (ref.Stage == "" || ref.Stage == k.Stage) && inRanges(ref.Shards, k.Shard) &&
			(ref.Attempt == 0 || ref.Attempt == e.Attempt) && (recent == nil || e.Index >= recent.from)
	})
	if err == nil {
		reportEnd(ctx, c, &jobs[0])
	}
	return err
}

func reportEnd(ctx context.Context, c *command.Call, j *task.JobView) {
	how := ""
	if j.Shards.Total == 1 {
		_ = eachShard(ctx, c, j.ID, task.Ref{}, "", func(v task.ShardView) error { how = v.Last; return nil }) // on an error, report the state without details
	}
	if !succeeded(j) {
		reportFailure(c, j, how, true)
		return
	}
	text := fmt.Sprintf("lanjobs: %s %s %s after %s", j.Name, j.ID, j.State, duration.Long(follow.RunSeconds(j)))
	c.Screen.Say("%s. Details: lanjobs show %s", text+screen.Optional(": %s", how), j.ID)
}

func inRanges(ranges []task.Range, n int) bool {
	return len(ranges) == 0 || slices.ContainsFunc(ranges, func(r task.Range) bool { return r.First <= n && n <= r.Last })
}
