package jobs

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/follow"
	"lanjobs/cli/reach"
	"lanjobs/task"
	"lanjobs/task/duration"
	"lanjobs/transport"
)

func logsCommand() *command.Command {
	return &command.Command{
		Name: "logs", Operands: "JOB[/STAGE/N[#K]]", Min: 1, Max: 1,
		Short: "show the output of a job, stage, shard or attempt",
		Long: `JOB is an id, the beginning of one, or a name (the newest job of that name). Several shards: JOB/STAGE/3,7,10-19.
The output of several shards has stage/shard in front of each line. #K picks an attempt, otherwise it is the newest one.`,
		Takes: command.TakesNode,
		Flags: []command.Flag{
			{Name: "follow", Value: false, Short: "f", Usage: "follow the output until the job has ended"},
			{Name: "tail", Value: 0, Usage: "only the last `N` lines of each attempt"},
			{Name: "since", Value: time.Duration(0), Usage: "only attempts that began within the last `TIME`"},
			{Name: "stderr", Value: false, Usage: "standard error only"},
			{Name: "times", Value: false, Short: "t", Usage: "show the time before each line"},
			{Name: "grep", Value: "", Usage: "search the output of all attempts for `TEXT`, ignoring case"},
		},
		Run: command.Asking(runLogs),
	}
}

func runLogs(ctx context.Context, c *command.Call, cl *reach.Client) error {
	ref, err := task.ParseRef(c.Args[0])
	if err != nil {
		return c.Usage("%v", err)
	}
	if c.Flags.Int("tail") < 0 {
		return c.Usage("--tail %d is negative", c.Flags.Int("tail"))
	}
	job, err := theJobs.Get(ctx, cl, ref.Job)
	if err != nil {
		return err
	}
	if ref, err = stageOf(job, ref); err != nil {
		return err
	}
	if text := c.Flags.String("grep"); text != "" {
		return searchLogs(ctx, c, cl, job, ref, text)
	}
	recent, err := recentStarts(ctx, c, cl, job.ID)
	if err != nil {
		return err
	}
	if c.Flags.Bool("follow") {
		return followLogs(ctx, c, cl, job, ref, recent)
	}
	return copyLogs(ctx, c, cl, job, ref, recent)
}

// zone returns the time zone for log timestamps, or "" if the -t flag is not set.
func zone(c *command.Call) string {
	if !c.Flags.Bool("times") {
		return ""
	}
	return c.Clock.Wall().Format("Z07:00")
}

// searchLogs prints the lines of all attempts that have a text.
func searchLogs(ctx context.Context, c *command.Call, cl *reach.Client, job *task.JobView, ref task.Ref, text string) error {
	q := shardQuery(ref)
	q.Set("q", text)
	q.Set("limit", "1000")
	var found transport.FoundOutput
	if err := cl.Get(ctx, "/v1/jobs/"+url.PathEscape(string(job.ID))+"/grep", q, &found); err != nil {
		return err
	}
	out := &follow.Sink{Out: c.Screen.Stdout, TTY: c.Screen.OutTTY}
	shown := 0
	for _, l := range found.Lines {
		if ref.Attempt != 0 && ref.Attempt != l.Attempt {
			continue
		}
		shown++
		src := &follow.Source{Sink: out, Prefix: fmt.Sprintf("%s/%d#%d | ", l.Stage, l.Shard, l.Attempt)}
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
		return &exit.Error{Code: exit.NotFound, Detail: fmt.Sprintf("no line of %s has %q", c.Args[0], text), Cause: task.ErrNotFound}
	}
	return nil
}

// stageOf checks the stage of a reference. If a job has one stage, JOB/3 means its shard 3.
func stageOf(job *task.JobView, ref task.Ref) (task.Ref, error) {
	if ref.Stage == "" {
		return ref, nil
	}
	var names []string
	for _, st := range job.Stages {
		if st.Name == ref.Stage {
			return ref, nil
		}
		names = append(names, st.Name)
	}
	if ranges, err := task.ParseRanges(ref.Stage); err == nil && len(names) == 1 && len(ref.Shards) == 0 {
		ref.Stage, ref.Shards = names[0], ranges
		return ref, nil
	}
	return ref, &exit.Error{Code: exit.NotFound, Detail: fmt.Sprintf("job %q has no stage %q.%s", job.Name, ref.Stage, command.DidYouMean(names, ref.Stage)), Cause: task.ErrNotFound}
}

type starts struct {
	from   uint64 // index of the first
	shards map[follow.ShardKey]bool
}

// recentStarts returns the attempts that have started within --since, nil without that flag.
func recentStarts(ctx context.Context, c *command.Call, cl *reach.Client, job task.JobID) (*starts, error) {
	since := c.Flags.Duration("since")
	if since <= 0 {
		return nil, nil
	}
	q := url.Values{"job": {string(job)}, "kind": {string(task.EventLeaseGrant)}, "since": {seconds(since)}}
	var l task.List[task.Event]
	if err := cl.Get(ctx, "/v1/events", q, &l); err != nil {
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

func streamName(c *command.Call) string {
	if c.Flags.Bool("stderr") {
		return "stderr"
	}
	return ""
}

func copyLogs(ctx context.Context, c *command.Call, cl *reach.Client, job *task.JobView, ref task.Ref, recent *starts) error {
	out := &follow.Sink{Out: c.Screen.Stdout, TTY: c.Screen.OutTTY}
	one := func(a follow.Attempt, prefix bool) error {
		l := &follow.LogCopy{Cl: cl, Attempt: a, Stream: streamName(c), Tail: c.Flags.Int("tail"), Times: zone(c), Note: func(text string) { c.Screen.Say("lanjobs: %s", text) }}
		return l.To(ctx, out, prefix)
	}
	a, single := singleShard(job, ref)
	if single && recent == nil {
		return one(a, false)
	}
	found := 0
	err := eachShard(ctx, cl, job.ID, shardQuery(ref), func(v task.ShardView) error {
		if v.Attempt == 0 || recent != nil && !recent.shards[follow.ShardKey{Job: job.ID, Stage: v.Stage, Shard: v.Shard}] {
			return nil
		}
		found++
		err := one(follow.Attempt{Job: job.ID, Stage: v.Stage, Shard: v.Shard, Number: ref.Attempt}, !single)
		if exit.Code(err) == exit.NotFound || exit.Code(err) == exit.Unreachable {
			c.Screen.Say("lanjobs: no output of %s/%d: %s", v.Stage, v.Shard, exit.Sentence(task.Explain(err).Detail))
			return nil
		}
		return err
	})
	if err == nil && found == 0 {
		err = noneOf(ctx, cl, job.ID, ref)
	}
	if err == nil && found == 0 {
		c.Screen.Say("lanjobs: nothing of %s has run yet. Why: lanjobs show %s --why", c.Args[0], job.ID)
	}
	return err
}

// singleShard returns the attempt that a reference means, and whether it means only one.
func singleShard(job *task.JobView, ref task.Ref) (follow.Attempt, bool) {
	a := follow.Attempt{Job: job.ID, Stage: ref.Stage, Number: ref.Attempt}
	switch {
	case len(ref.Shards) == 1 && ref.Shards[0].First == ref.Shards[0].Last:
		a.Shard = ref.Shards[0].First
		return a, true
	case len(ref.Shards) > 0:
		return a, false
	case ref.Stage == "" && len(job.Stages) == 1:
		a.Stage = job.Stages[0].Name
		return a, job.Stages[0].Shards.Total == 1
	}
	for _, st := range job.Stages {
		if st.Name == ref.Stage {
			return a, st.Shards.Total == 1
		}
	}
	return a, false
}

func followLogs(ctx context.Context, c *command.Call, cl *reach.Client, job *task.JobView, ref task.Ref, recent *starts) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	outs := []follow.StreamOut{{Stream: streamName(c), Sink: &follow.Sink{Out: c.Screen.Stdout, TTY: c.Screen.OutTTY}}}
	s := follow.NewLogStream(ctx, cl, outs)
	_, single := singleShard(job, ref)
	s.Prefix, s.Tail, s.Fail, s.Warn = !single, c.Flags.Int("tail"), fail, func(text string) { c.Screen.Say("%s", text) }
	s.Times = zone(c)
	s.Only = func(e task.Event, k follow.ShardKey) bool {
		return (ref.Stage == "" || ref.Stage == k.Stage) && inRanges(ref.Shards, k.Shard) &&
			(ref.Attempt == 0 || ref.Attempt == e.Attempt) && (recent == nil || e.Index >= recent.from)
	}
	jobs, err := follow.Follow(ctx, c.Clock, cl, []task.JobID{job.ID}, reach.Cursor{}, s)
	if err == nil && len(jobs) == 1 {
		reportEnd(ctx, c, cl, &jobs[0])
	}
	return err
}

func reportEnd(ctx context.Context, c *command.Call, cl *reach.Client, j *task.JobView) {
	how := ""
	if j.Shards.Total == 1 {
		_ = eachShard(ctx, cl, j.ID, nil, func(v task.ShardView) error { how = v.Last; return nil }) // on an error, report the state without details
	}
	if j.State != task.JobSucceeded && j.State != task.JobPartial {
		reportFailure(c, j, how, true)
		return
	}
	text := fmt.Sprintf("lanjobs: %s %s %s after %s", j.Name, j.ID, j.State, duration.Long(follow.RunSeconds(j)))
	if how != "" {
		text += ": " + how
	}
	c.Screen.Say("%s. In full: lanjobs show %s", text, j.ID)
}

func inRanges(ranges []task.Range, n int) bool {
	return len(ranges) == 0 || slices.ContainsFunc(ranges, func(r task.Range) bool { return r.First <= n && n <= r.Last })
}
