package machines

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

func yieldCommand() *command.Command {
	return &command.Command{Name: "yield", Operands: "[NODE]", Max: 1, Short: "give a machine back to its owner, now or by rules",
		Long: `A machine that yields gets no new work. Its tasks move if they have a checkpoint or have run for under 10 minutes; the
others are frozen and go on later. A job can choose with on_yield. Each flag replaces its own rule and leaves the others.
Work goes on 5 minutes after programs and load are gone, or at once with "lanjobs node resume NODE".
  lanjobs node yield --self --for 2h
  lanjobs node yield pc --hours "mon-fri 08:00-18:00" --programs blender,obs64`,
		Takes: command.TakesNode | command.TakesOutput, Run: runNodeYield,
		Flags: []command.Flag{
			{Name: "for", Value: time.Duration(0), Usage: "yield from now on for `TIME` (2h)"},
			{Name: "hours", Value: []string{}, Usage: "yield in the owner's `HOURS`, by that machine's clock: \"mon-fri 08:00-18:00\", 22:00-06:00, sat (repeatable)"},
			{Name: "programs", List: true, Usage: "yield while one of the programs `NAME,…` runs"},
			{Name: "load", Value: 0, Min: -1 << 31, Usage: "yield while other programs use `PERCENT` of all CPUs"},
			{Name: "clear", Value: false, Usage: "remove all rules, except those that are given with it"},
			{Name: "self", Value: false, Usage: "act on this machine, instead of naming a NODE"},
		}}
}

func runNodeYield(ctx context.Context, c *command.Call) error {
	body := apitype.YieldBody{Clear: c.Flags.Bool("clear"), Hours: c.Flags.StringSlice("hours"), Load: command.Given(c, "load", c.Flags.Int("load")),
		ForSeconds: command.Given(c, "for", c.Flags.Duration("for").Seconds())}
	if c.Flags.IsSet("programs") {
		for name := range strings.SplitSeq(c.Flags.String("programs"), ",") {
			name = strings.TrimSpace(name)
			if !slices.Contains(body.Programs, name) {
				body.Programs = append(body.Programs, name)
			}
		}
	}
	if !body.Clear && len(body.Hours)+len(body.Programs) == 0 && body.Load == nil && body.ForSeconds == nil {
		return c.Usage(`say when the machine yields: --for 2h, --hours "mon-fri 08:00-18:00", --programs NAME or --load 30. %s shows its rules.`,
			paste.Command("lanjobs node show NODE"))
	}
	n, err := actOnNode(ctx, c, apitype.YieldNode.With(body))
	if err != nil {
		return err
	}
	n = awaitConfirmation(ctx, c, n)
	return nodes.Done(c, n, "%s", strings.Join(yieldLines(n), "\n"))
}

// A machine confirms new rules within a moment. The command looks for that so often, and so many times.
const (
	confirmEvery = 100 * time.Millisecond
	confirmLooks = 30
)

// awaitConfirmation returns the machine as it is once it follows its new rules, or as it was last seen.
func awaitConfirmation(ctx context.Context, c *command.Call, n *apitype.NodeView) *apitype.NodeView {
	for range confirmLooks {
		if n.Yield == nil || !n.Yield.Pending || n.Away() || !async.Sleep(ctx, c.Clock, confirmEvery) {
			break
		}
		now, err := c.API.Read(ctx, apitype.GetNode.At(n.ID))
		if err != nil {
			break
		}
		n = now
	}
	return n
}

// yieldLines says what the rules of a machine are, and what they do now.
func yieldLines(n *apitype.NodeView) (lines []string) {
	y := n.Yield
	if y == nil {
		return []string{n.Name + " has no rules for yielding"}
	}
	if rules := yieldRules(y); len(rules) > 0 {
		lines = append(lines, n.Name+" yields "+strings.Join(rules, ", and "))
	}
	switch {
	case y.Pending:
		lines = append(lines, "The change is stored, but "+n.Name+" has not confirmed it yet. It applies as soon as "+n.Name+" is in contact.")
	case y.Text != "":
		lines = append(lines, fmt.Sprintf("%s now %s%s. To end that: %s", n.Name, y.Text, yieldWork(n), paste.Command("lanjobs node resume %s", n.Name)))
	case len(lines) > 0:
		lines = append(lines, "No rule applies now.")
	}
	if y.Problem != "" {
		lines = append(lines, n.Name+" cannot see its programs and load: "+y.Problem)
	}
	return lines
}

func yieldWork(n *apitype.NodeView) (text string) {
	if n.Yield.Frozen > 0 {
		text = "; " + wording.Plural(n.Yield.Frozen, "task is frozen", "tasks are frozen")
	}
	if others := n.Running - n.Yield.Frozen; others > 0 {
		text += "; " + wording.Plural(others, "task moves or finishes", "tasks move or finish")
	}
	return text
}

// yieldRules puts each rule into words that follow "yields".
func yieldRules(y *apitype.YieldView) (rules []string) {
	if len(y.Hours) > 0 {
		rules = append(rules, "in the hours "+strings.Join(y.Hours, "; "))
	}
	if len(y.Programs) > 0 {
		rules = append(rules, "while "+strings.Join(y.Programs, " or ")+" runs")
	}
	if y.Load > 0 {
		rules = append(rules, fmt.Sprintf("while other programs use %d %% of its CPUs", y.Load))
	}
	return rules
}

func yieldFacts(a *screen.Answer, n *apitype.NodeView) {
	if n.Yield == nil {
		return
	}
	for _, rule := range yieldRules(n.Yield) {
		a.Fact("yields", rule)
	}
	a.Fact("yields", screen.Optional("cannot see its programs and load: %s", n.Yield.Problem))
}
