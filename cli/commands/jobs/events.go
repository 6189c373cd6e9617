package jobs

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/wording"
)

func eventsCommand() *command.Command {
	return &command.Command{
		Name: "events", Short: "show what happened in the cluster", Takes: command.TakesNode | command.TakesOutput,
		Long: `Shows the events of the last hour, or all events of one --job. --since chooses another period. Lease renewals appear only with
--audit or --kind. -o json writes one event per line.`,
		Flags: []command.Flag{
			{Name: "follow", Value: false, Short: "f", Usage: "show new events as they happen"},
			{Name: "job", Usage: "show only events of `JOB`"},
			{Name: "node", Usage: "show only events of machine `NODE`"},
			{Name: "kind", List: true, Usage: "show only these `KINDS` of events: lease.grant,lease.expire …"},
			{Name: "since", Usage: "show events of the last `TIME` (1h, 7d), or since a timestamp (2026-11-29T12:00:00Z)"},
			{Name: "who-had", Usage: "show which machines ran the task `JOB/STAGE/N`, and when"},
			{Name: "audit", Value: false, Usage: "show all events, including lease renewals, with fencing tokens and deadlines"},
		},
		Run: runEvents,
	}
}

func runEvents(ctx context.Context, c *command.Call) error {
	if c.Screen.Format == "name" {
		return c.Usage("-o name is not available for events; use -o table, wide, json or yaml")
	}
	if shards := c.Flags.String("who-had"); shards != "" {
		c.NoEffect("with --who-had", "follow", "node", "kind", "since", "audit")
		return whoHad(ctx, c, shards)
	}
	q := c.Query("job", "node", "kind", "since")
	// The filters are printed if no event matches, so that the user can spot a mistyped one.
	filters := screen.Optional(" of job %q", q.Get("job")) +
		screen.Optional(" of node %q", q.Get("node")) +
		screen.Optional(" of kind %q", q.Get("kind")) +
		screen.Optional(" since %s", q.Get("since"))
	if !q.Has("since") && !q.Has("job") {
		q.Set("since", seconds(eventsSince))
		filters += " in the last " + duration.Short(eventsSince.Seconds()) + "; earlier ones: --since 7d"
	}
	p := &eventPrinter{c: c, all: c.Flags.Bool("audit") || c.Flags.String("kind") != ""}
	if c.Flags.Bool("follow") {
		return followEvents(ctx, c, q, p)
	}
	if err := new(client.Cursor).Read(ctx, c.API, q, p.print); err != nil {
		return err
	}
	if !p.printed {
		c.Report.Note("lanjobs: found no events%s.", filters)
	}
	return nil
}

// whoHad prints the lease history of the selected shards, one line per lease.
func whoHad(ctx context.Context, c *command.Call, shards string) error {
	shards = screen.Optional("%s/", c.Flags.String("job")) + shards
	if _, hasPath := parseItemOperand(shards); !hasPath {
		return c.Usage("--who-had %q names no task. Write JOB/STAGE/N, as in transcode/segments/9", shards)
	}
	job, ref, err := findJob(ctx, c, shards)
	if err != nil {
		return err
	}
	t, err := c.API.Read(ctx, apitype.GetTimeline.At(job.ID).Where(shardQuery(ref)))
	if err != nil {
		return err
	}
	answer := screen.Answer{Value: t}
	for _, row := range t.Rows {
		for _, a := range row.Attempts {
			format := func(at task.Instant) string {
				if a.Granted == 0 { // the start time is no longer in the audit log, so show a relative time
					return "+" + duration.Long(at.Sub(t.From).Seconds())
				}
				return c.Screen.Stamp(new(a.Granted.Time().Add(at.Sub(a.From).Duration())))
			}
			if t.Untimed {
				format = nil
			}
			answer.Head = append(answer.Head, fmt.Sprintf("%s/%d#%d  %s", row.Stage, row.Shard, a.Attempt, a.Say(t.Name(a.Node), format)))
		}
	}
	if len(t.Rows) == 0 {
		answer.Foot = []string{"No machine has run " + shards + "."}
	} else if t.LeftOut > 0 {
		answer.Foot = []string{fmt.Sprintf("Not shown: %s. To select tasks: --who-had %s/%s/3,7-9", wording.Count(t.LeftOut, "task"), job.ID, ref.Stage)}
	}
	return c.Screen.Show(answer)
}

// eventsSince is how far back lanjobs events looks by default.
const eventsSince = time.Hour

// followEvents prints events as they happen. If the connection breaks, it continues after the last event.
func followEvents(ctx context.Context, c *command.Call, q url.Values, p *eventPrinter) error {
	told := false
	for {
		err := client.StreamEvents(ctx, c.API, q, p.print)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil && !c.API.Retryable(err):
			return c.API.Explained(err)
		case err != nil && !told:
			told = true
			c.Report.Note("lanjobs: %s Waiting.", exit.Sentence(task.Explain(err).Detail))
		case err == nil:
			told = false
		}
		if after := p.cursor.After(); after != "" {
			q.Set("after", after)
			q.Del("since")
		}
		if !async.Sleep(ctx, c.Clock, time.Second) {
			return context.Cause(ctx)
		}
	}
}

type eventPrinter struct {
	c       *command.Call
	all     bool
	printed bool
	cursor  client.Cursor
}

func (p *eventPrinter) print(e task.Event) error {
	if e.Kind == "" || !p.cursor.Pass(e) {
		return nil
	}
	if !p.all && (e.Kind == task.EventLeaseRenew || e.Kind == task.EventLeaseConfirm) {
		return nil
	}
	p.printed = true
	switch p.c.Screen.Format {
	case "json":
		return screen.WriteJSON(p.c.Screen.Stdout, e, "")
	case "yaml":
		return cmp.Or(p.c.Screen.Print("---"), p.c.Screen.Show(screen.Answer{Value: e}))
	}
	return p.c.Screen.Print(p.line(e))
}

// line formats an event for people: "12:04:11  lease.expire  transcode/segments/9#1  mini-2  lease was not renewed".
func (p *eventPrinter) line(e task.Event) string {
	s := p.c.Screen.Out()
	when := "-"
	if e.Wall > 0 {
		when = p.c.Screen.Stamp(new(time.UnixMilli(e.Wall)))
	}
	subject := cmp.Or(e.JobName, string(e.Job)) + screen.Optional("/%s", e.Stage)
	subject += screen.Optional("/%s", e.Shards) + screen.Optional("#%d", e.Attempt)
	words := []string{when, s.Paint(eventStyle(e.Kind), fmt.Sprintf("%-15s", e.Kind)), subject, e.NodeName}
	words = append(words, eventFacts(e, p.c.Flags.Bool("audit") || p.c.Screen.Wide())...)
	words = slices.DeleteFunc(words, func(w string) bool { return w == "" })
	return s.Text(strings.TrimRight(strings.Join(words, "  "), " "))
}

func eventStyle(k task.EventKind) screen.Style {
	switch k {
	case task.EventLeaseExpire, task.EventLeaseRefuse, task.EventNodeOffline:
		return screen.Red
	case task.EventLeaderElected, task.EventStop, task.EventNodeDrain:
		return screen.Yellow
	}
	return screen.Plain
}

// eventFacts formats the details of an event. If full is set, it includes fences, lease times and the Raft log index.
func eventFacts(e task.Event, full bool) []string {
	var out []string
	add := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	if e.From != "" || e.To != "" {
		add("%s → %s", cmp.Or(e.From, "-"), cmp.Or(e.To, "-"))
	}
	if e.Seq > 0 {
		add("checkpoint %d (%d bytes)", e.Seq, e.Bytes)
	}
	out = append(out, screen.OneLine(e.Reason), screen.Optional("by %s", screen.OneLine(e.By)))
	if !full {
		return out
	}
	switch {
	case e.LastFence > 0:
		add("fences %d-%d", e.Fence, e.LastFence)
	case e.Fence > 0:
		add("fence %d", e.Fence)
	}
	out = append(out, screen.Optional("execution %s", e.Execution))
	if e.TTL > 0 {
		add("for %s", duration.Format(e.TTL))
	}
	add("index %d.%d", e.Index, e.N)
	return out
}
