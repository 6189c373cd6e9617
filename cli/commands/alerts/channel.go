package alerts

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/plaintext"
)

func channelGroup() *command.Command {
	return &command.Command{Name: "channel", Short: "manage where alerts are sent: phone, chat, email, webhook", Default: "ls", Commands: []*command.Command{
		{Name: "ls", Short: "list channels", Takes: command.TakesNode | command.TakesOutput | command.TakesWatch, Run: channels.Ls},
		{Name: "add", Operands: "CHANNEL URL", Min: 2, Max: 2, Short: "add or change a channel, and send a test", Takes: command.TakesNode | command.TakesOutput, Run: runAdd,
			Long: `URL is the address that the messaging service gives you. Use - to read it from standard input and keep it out of the shell's history.
  lanjobs alerts channel add phone https://ntfy.sh/home-7f3k              any topic that nobody can guess; subscribe to it in the ntfy app
  lanjobs alerts channel add team https://hooks.slack.com/services/…      likewise Discord, Telegram, Google Chat, Teams, DingTalk, WeCom, Feishu
  lanjobs alerts channel add phone 'ntfy://nas:2586/home?scheme=http'     your own ntfy server; with TLS, leave out ?scheme=http
  lanjobs alerts channel add email 'smtps://USER:PASSWORD@SERVER?to=ADDRESS'
  lanjobs alerts channel add mine https://example.org/hook                any other URL gets the message as JSON
  lanjobs alerts channel add script job:notify.yaml                       runs this job, with the message in LANJOBS_ALERT_TITLE and _TEXT
  lanjobs alerts channel add watchdog ping:https://hc-ping.com/…          that service raises an alarm if lanjobs stops pinging it
More services, such as pushover://, gotify:// and matrix://, take the URLs of shoutrrr: https://shoutrrr.nickfedor.com`,
			Flags: []command.Flag{{Name: "min", Choices: []string{"low", "high"}, Usage: "send only alerts of at least this `SEVERITY`: low, high"},
				{Name: "only", MayBeEmpty: true, Usage: "send only alerts about `SUBJECT`: " + subjects + "; --only= means all again"}}},
		{Name: "test", Operands: "CHANNEL", Min: 1, Max: 1, Short: "send a test message", Takes: command.TakesNode | command.TakesOutput, Run: runTest},
		{Name: "rm", Operands: "CHANNEL…", Min: 1, Max: -1, Short: "remove channels", Takes: command.TakesNode | command.TakesOutput | command.TakesYes,
			Run: channels.Each("Remove", channels.Remove(apitype.DeleteChannel, "channel %s is removed"))},
	}}
}

var channels = command.Kind[task.Channel]{All: apitype.ListChannels, One: apitype.GetChannel,
	List: "ChannelList", Many: "channels", Name: func(ch *task.Channel) string { return ch.Name },
	Head: []string{"CHANNEL", "TO", "GETS", "ABOUT", "LAST", "BY", ""}, Row: channelRow,
	None: "No channels: alerts are not sent anywhere. Add one: " + paste.Command("lanjobs alerts channel add phone https://ntfy.sh/TOPIC")}

func channelRow(c *command.Call, ch *task.Channel) []any {
	last, gets := "-", "high and low"
	if ch.Last != 0 {
		last = duration.Short(c.Clock.Wall().Sub(ch.Last.Time()).Seconds()) + " ago"
	}
	if ch.Min == task.SeverityHigh {
		gets = "high"
	}
	return []any{ch.Name, ch.URL, gets, cmp.Or(string(ch.Only), "everything"), last, cmp.Or(ch.By, "-"), screen.InParens(ch.Problem)}
}

func runAdd(ctx context.Context, c *command.Call) error {
	to, err := channelURL(ctx, c, c.Args[1])
	if err != nil {
		return err
	}
	if err := task.SecretURL(to).Check(); err != nil {
		return err
	}
	body := apitype.ChannelBody{URL: &to, Min: command.Given(c, "min", task.Severity(c.Flags.String("min")))}
	if c.Flags.IsSet("only") {
		body.Only = new(task.Subject(c.Flags.String("only")))
		if err := body.Only.Check(); *body.Only != "" && err != nil {
			return c.Usage("--only: %v.", err)
		}
	}
	ch, err := c.API.Write(ctx, apitype.SetChannel.At(c.Args[0]).With(body))
	if err != nil {
		return err
	}
	noteUnknown(ctx, c, ch.Only)
	if ch.Only != "" && body.Only == nil {
		c.Report.Note(`lanjobs: note: %s still gets only alerts about %s. For all alerts, add --only ""`, ch.Name, ch.Only)
	}
	return testChannel(ctx, c, ch)
}

func runTest(ctx context.Context, c *command.Call) error {
	ch, err := channels.Get(ctx, c, c.Args[0])
	if err != nil {
		return err
	}
	return testChannel(ctx, c, ch)
}

func testChannel(ctx context.Context, c *command.Call, ch *task.Channel) error {
	tested, err := c.API.Write(ctx, apitype.TestChannel.At(ch.Name), client.Limit(2*client.TryTimeout))
	if err != nil {
		return err
	}
	lines := []string{fmt.Sprintf("%s has accepted a test message. Check that it has arrived.", ch.URL)}
	if tested.Answer != "" {
		lines = append(lines, "It answered: "+tested.Answer)
	}
	return c.Screen.Show(screen.Answer{Value: tested, Names: []string{tested.Name}, Head: lines})
}

// channelURL returns the URL to store for a notification channel. For job:FILE, a channel that runs a job, the URL embeds the
// file's text, because the leader cannot read the user's files.
func channelURL(ctx context.Context, c *command.Call, typed string) (string, error) {
	if typed == "-" {
		data, err := c.Input.Small(ctx, "-", task.MaxMessageLength*8)
		if err != nil {
			return "", err
		}
		text, err := plaintext.Decode(data)
		if err != nil {
			return "", c.Usage("standard input: %v; %s.", err, plaintext.Advice)
		}
		return strings.TrimSpace(text), nil
	}
	name, isJob := strings.CutPrefix(typed, "job:")
	if !isJob {
		return typed, nil
	}
	text, err := c.Input.Read(ctx, name, task.MaxJobFileBytes+1)
	if err != nil {
		return "", err
	}
	spec, diags := jobfile.Load(name, text, jobfile.Options{})
	if len(diags) > 0 {
		return "", &exit.Error{Code: exit.BadUsage, Bare: true, Detail: strings.TrimRight(jobfile.Render(name, diags), "\n"), Cause: task.ErrInvalid}
	}
	return "job:" + origin.Of(spec).File(), nil
}
