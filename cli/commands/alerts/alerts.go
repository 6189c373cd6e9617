package alerts

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// subjects is the help text on how to select alerts.
const subjects = "node=nas, job=backup, queue=video or rule=backlog"

// Group returns the command lanjobs alerts with its subcommands.
func Group() *command.Command {
	return &command.Command{Name: "alerts", Short: "list problems and set up notifications", Default: "ls", Commands: []*command.Command{
		{Name: "ls", Short: "list current problems and how to fix them", Takes: command.TakesNode | command.TakesOutput | command.TakesWatch, Run: runLs,
			Flags: []command.Flag{{Name: "since", Usage: "also list alerts that ended in the last `TIME` (1h, 7d)"}},
			Long:  "To get alerts on your phone:\n  lanjobs alerts channel add phone https://ntfy.sh/TOPIC"},
		{Name: "ack", Operands: "ALERT…", Min: 1, Max: -1, Short: "acknowledge alerts: no more reminders", Takes: command.TakesNode | command.TakesOutput, Run: runAck},
		{Name: "silence", Operands: "SUBJECT", Min: 1, Max: 1, Short: "send no messages about a machine, job, queue or rule for a while",
			Takes: command.TakesNode | command.TakesOutput, Run: runSilence,
			Long: `SUBJECT is ` + subjects + `. A name alone is enough if it is unique. Silenced alerts are still listed.
  lanjobs alerts silence pc-win --for 2d --reason holiday
  lanjobs alerts silence pc-win --for 0                        end the silence`,
			Flags: []command.Flag{{Name: "for", Value: 24 * time.Hour, Usage: "send no messages for `TIME` (default 1d); 0 ends a silence"},
				{Name: "reason", Usage: "record the reason as `TEXT`"}}},
		{Name: "rule", Operands: "[RULE]", Max: 1, Short: "list the alert rules, or change one", Takes: command.TakesNode | command.TakesOutput, Run: runRule,
			Long: `  lanjobs alerts rule backlog --after 4h --severity high
  lanjobs alerts rule backlog --severity default --after 0          restore the defaults`,
			Flags: []command.Flag{{Name: "severity", Choices: []string{"high", "low", "note", "off", "default"},
				Usage: "set the rule's `SEVERITY`: high, low, note (listed, never sent), off, default"},
				{Name: "after", Value: time.Duration(0), Usage: "raise the alert only after the problem has lasted for `TIME`; 0 restores the default"}}},
		channelGroup(),
	}}
}

func runLs(ctx context.Context, c *command.Call) error {
	query := url.Values{"state": {"open"}}
	if since := c.Flags.String("since"); since != "" {
		query = url.Values{"since": {since}}
	}
	return c.Screen.ShowOrWatch(ctx, func(ctx context.Context) (screen.Answer, error) {
		list, err := c.API.Read(ctx, apitype.ListAlerts.Where(query))
		if err != nil {
			return screen.Answer{}, err
		}
		silences, err := c.API.Read(ctx, apitype.ListSilences)
		if err != nil {
			return screen.Answer{}, err
		}
		return alertAnswer(c, *list, silences.Items), nil
	})
}

func alertAnswer(c *command.Call, list apitype.List[task.Alert], silences []task.Silence) screen.Answer {
	list.Kind = "AlertList"
	a := screen.Answer{Value: list, Table: screen.NewTable("ALERT", "SEVERITY", "FOR", "STATE", "PROBLEM", "WHAT HELPS")}
	for i := range list.Items {
		al := &list.Items[i]
		state, end := "open", c.Clock.Wall()
		switch {
		case !al.Open():
			state, end = "ended "+duration.Short(end.Sub(al.Until.Time()).Seconds())+" ago", al.Until.Time()
		case slices.ContainsFunc(silences, func(s task.Silence) bool { return al.Matches(s.Only) }):
			state = "silenced"
		case al.AckedBy != "":
			state = "acknowledged by " + al.AckedBy
		}
		a.Add(al.ID, al.ID, al.Severity, duration.Short(end.Sub(al.Since.Time()).Seconds()), state, al.Text, al.Fix)
	}
	a.Empty = "There are no alerts."
	for _, s := range silences {
		text := fmt.Sprintf("No messages about %s for %s", s.Only, duration.Short(s.Until.Time().Sub(c.Clock.Wall()).Seconds()))
		if s.By+s.Reason != "" {
			text += " (" + s.By + ": " + cmp.Or(s.Reason, "no reason given") + ")"
		}
		a.Foot = append(a.Foot, text+".")
	}
	return a
}

func runAck(ctx context.Context, c *command.Call) error {
	for _, id := range c.Args {
		a, err := c.API.Write(ctx, apitype.AckAlert.At(id))
		if err != nil {
			return err
		}
		sequel := "You will be notified when it ends."
		if a.Rule == task.RuleLogRepaired {
			sequel = "That ends this alert."
		}
		if err := c.Screen.Done(a, []string{a.ID}, "%s is acknowledged: %s. %s", a.ID, a.Text, sequel); err != nil {
			return err
		}
	}
	return nil
}

func runSilence(ctx context.Context, c *command.Call) error {
	only, length := task.Subject(c.Args[0]), c.Flags.Duration("for")
	if length > 0 {
		s, err := c.API.Write(ctx, apitype.CreateSilence.With(apitype.SilenceBody{Only: only, ForSeconds: length.Seconds(), Reason: c.Flags.String("reason")}))
		if err != nil {
			return err
		}
		noteUnknown(ctx, c, s.Only)
		return c.Screen.Done(s, []string{s.ID}, "no messages about %s for %s. Undo: %s",
			s.Only, duration.Exact(length.Seconds()), paste.Command("lanjobs alerts silence %s --for 0", s.Only))
	}
	all, err := c.API.Read(ctx, apitype.ListSilences)
	if err != nil {
		return err
	}
	silenced := task.Map(all.Items, func(s task.Silence) string { return string(s.Only) })
	ending := slices.DeleteFunc(all.Items, func(s task.Silence) bool { return s.Only != only && s.Only.Name() != string(only) })
	if len(ending) == 0 {
		return c.Screen.Done(nil, nil, "%s was not silenced%s", only, screen.Optional("; these are: %s", wording.FirstFew(silenced, 10, ", ")))
	}
	for _, s := range ending {
		if _, err := c.API.Write(ctx, apitype.EndSilence.At(s.ID)); err != nil {
			return err
		}
	}
	return c.Screen.Done(nil, nil, "you get messages about %s again", only)
}

var rules = command.Kind[task.AlertRule]{All: apitype.ListRules,
	List: "RuleList", Many: "rules", Name: func(r *task.AlertRule) string { return r.Name },
	Head: []string{"RULE", "SEVERITY", "AFTER", "", "OPENS WHEN"}, Row: ruleRow}

func ruleRow(_ *command.Call, r *task.AlertRule) []any {
	changed := ""
	if r.Changed {
		changed = "changed"
	}
	return []any{r.Name, r.Severity, duration.Exact(r.AfterSeconds), changed, r.About}
}

func runRule(ctx context.Context, c *command.Call) error {
	severity := task.Severity(strings.TrimPrefix(c.Flags.String("severity"), "default")) // the API expects "" for "default"
	body := apitype.RuleBody{
		Severity:     command.Given(c, "severity", severity),
		AfterSeconds: command.Given(c, "after", c.Flags.Duration("after").Seconds()),
	}
	changes := body != apitype.RuleBody{}
	switch {
	case len(c.Args) == 0 && changes:
		return c.Usage("name the rule to change. To list the rules: %s", paste.Command("lanjobs alerts rule"))
	case len(c.Args) == 0:
		return rules.Ls(ctx, c)
	case !changes:
		return c.Usage("give --severity or --after to change the rule.")
	}
	r, err := c.API.Write(ctx, apitype.SetRule.At(c.Args[0]).With(body))
	if err != nil {
		return err
	}
	return rules.Done(c, r, "rule %s: %s, after %s", r.Name, r.Severity, duration.Exact(r.AfterSeconds))
}
