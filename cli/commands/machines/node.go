package machines

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
	"lanjobs/task/system/async"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

var nodes = command.Kind[apitype.NodeView]{All: apitype.ListNodes, One: apitype.GetNode,
	List: "NodeList", Many: "machines", Name: func(n *apitype.NodeView) string { return n.Name },
	Paged: true, Keep: matches, Sparse: []string{"GPU", "SPEED"}, Row: nodeRow, Fit: putProblemsFirst, Wide: []string{"SLOTS", "ARCH", "VERSION", "ID", "ADDRESSES", "SPEED"},
	Head: []string{"NODE", "ROLE", "STATE", "LOAD", "RUNNING", "GPU", "SEEN", "SLOTS", "ARCH", "VERSION", "ID", "ADDRESSES", "LABELS", "SPEED", ""}}

func nodeGroup() *command.Command {
	return &command.Command{Name: "node", Short: "manage the machines of the cluster", Commands: []*command.Command{
		{Name: "ls", Short: "list machines", Takes: command.TakesNode | command.TakesOutput | command.TakesWatch | command.TakesSelector, Run: nodes.Ls},
		{Name: "show", Operands: "NODE", Min: 1, Max: 1, Short: "show what a machine runs and stores", Takes: command.TakesNode | command.TakesOutput | command.TakesWatch, Run: runNodeShow},
		{Name: "drain", Operands: "[NODE]", Max: 1, Short: "give a machine no new work and move its work away",
			Long: `Each task gets its stop_grace to end, and continues elsewhere from its last checkpoint. This does not count as a failed attempt.
Example: lanjobs node drain nas --deadline 1h --wait --reason "new disk"`,
			Takes: command.TakesNode | command.TakesOutput | command.TakesWait, Run: runNodeDrain,
			Flags: []command.Flag{
				{Name: "deadline", Value: time.Duration(0), Usage: "let tasks run for `TIME` (1h) before they move (0: they move at once)"},
				{Name: "self", Value: false, Usage: "act on this machine, instead of naming a NODE"},
				{Name: "reason", Usage: "record `TEXT` as the reason; lanjobs events shows it"},
			}},
		yieldCommand(),
		{Name: "resume", Operands: "[NODE]", Max: 1, Short: "let a drained or yielding machine work again", Takes: command.TakesNode | command.TakesOutput, Run: runNodeResume,
			Long:  `A machine that yields works until one of its rules next begins to apply. If it is drained too, this ends only the drain.`,
			Flags: []command.Flag{{Name: "self", Value: false, Usage: "act on this machine, instead of naming a NODE"}}},
		{Name: "wake", Operands: "NODE", Min: 1, Max: 1, Short: "wake a sleeping machine over the network (Wake-on-LAN)", Takes: command.TakesNode | command.TakesOutput, Run: runNodeWake,
			Long: `The other machines send Wake-on-LAN packets on all their networks. Enable Wake-on-LAN on the sleeping machine, in its firmware
and in its system ("Wake for network access", or the driver of the network card). It usually needs a cable. lanjobs status shows
whether the machine woke up.`},
		{Name: "label", Operands: "NODE KEY=VALUE…|KEY-…", Min: 2, Max: -1, Short: "set labels of a machine; KEY- removes one",
			Takes: command.TakesNode | command.TakesOutput, Run: runNodeLabel},
		{Name: "rm", Operands: "NODE", Min: 1, Max: 1, Short: "remove a machine from the cluster permanently", Takes: command.TakesNode | command.TakesYes, Run: runNodeRm,
			Flags: []command.Flag{{Name: "force", Value: false, Usage: "remove the machine even if too few other voters respond; the silent voters lose their votes"}}},
		{Name: "promote", Operands: "NODE", Min: 1, Max: 1, Short: "prefer a machine as a voter", Takes: command.TakesNode | command.TakesOutput, Run: runNodePromote,
			Long: `The cluster decides the number of voters: 1 with one or two machines, 3 with three to six, 5 with seven or more. A promoted
machine replaces the voter that is online least. Use --only for a NAS or desktop beside laptops: it then works without
them, but the cluster waits while it is off. --auto undoes a promote or demote.`,
			Flags: []command.Flag{
				{Name: "auto", Value: false, Usage: "let the leader decide again whether the machine votes"},
				{Name: "only", Value: false, Usage: "give this machine the only vote, which it keeps when it stops or sleeps"},
			}},
		{Name: "demote", Operands: "NODE", Min: 1, Max: 1, Short: "never let a machine vote; it still runs jobs", Takes: command.TakesNode | command.TakesOutput, Run: runNodeDemote,
			Long: `Use this for machines that are often asleep or away. Undo: "lanjobs node promote NODE --auto"`},
		{Name: "clear", Operands: "NODE", Min: 1, Max: 1, Short: `let a machine work again after repeated crashes`, Takes: command.TakesNode | command.TakesOutput, Run: runNodeClear},
	}}
}

// matches reports whether a machine matches a selector. Labels such as os, which every machine has, count too.
func matches(c *command.Call, n *apitype.NodeView) bool {
	return c.Selects(task.NodeInfo{Name: n.Name, OS: n.OS, Arch: n.Arch, Laptop: n.Laptop, Labels: n.Labels})
}

func nodeRow(c *command.Call, n *apitype.NodeView) []any {
	running := strconv.Itoa(n.Running)
	if n.State == apitype.NodeLeft {
		running = "-"
	}
	plain, _ := task.SplitLabels(n.Labels)
	labels := screen.LabelText(append([]task.KV{{Name: "os", Value: n.OS}}, plain...))
	speed := ""
	if n.Speed != nil {
		speed = n.Speed.Brief()
	}
	return []any{n.Name, n.Role, screen.State(stateWord(c, n)), loadText(*n), running, n.GPUUse(), screen.OrDash(duration.Short, n.SeenSeconds),
		n.Slots, n.Arch, n.Version, n.ID, cmp.Or(strings.Join(n.Addresses, ","), "-"), labels, speed, noteText(withStopNote(c, *n), c.Clock.Wall())}
}

// vpnText says whether a machine works through a VPN. It is empty if its user has chosen none.
func vpnText(use apitype.VPNUse) string {
	switch use {
	case apitype.VPNAllowed:
		return "used whenever nothing else connects the machine"
	case apitype.VPNInUse:
		return "in use, because nothing else connects the machine"
	}
	return ""
}

// stateWord returns the state of a machine. A script gets the word of the JSON, which is "silent" for a stopped machine too.
func stateWord(c *command.Call, n *apitype.NodeView) string {
	if c.Screen.OutTTY {
		return n.Condition()
	}
	return n.State
}

// withStopNote adds to the note of a machine that it was stopped, if stateWord does not say so.
func withStopNote(c *command.Call, n apitype.NodeView) apitype.NodeView {
	if n.Stopped && !c.Screen.OutTTY {
		n.Note = strings.TrimSuffix("its node was stopped, "+n.Note, ", ")
	}
	return n
}

func loadText(n apitype.NodeView) string {
	if n.Load == nil || n.Away() {
		return "-"
	}
	return fmt.Sprintf("%.1f/%d", n.Load.CPU, n.CPUs)
}

func noteText(n apitype.NodeView, now time.Time) string {
	return screen.InParens(strings.Trim(sleepNote(n, now)+"; "+n.Refusal, "; "))
}

// sleepNote adds to a machine's status note the local time at which it fell asleep or woke up.
func sleepNote(n apitype.NodeView, now time.Time) string {
	if n.Since == nil {
		return n.Note
	}
	at := screen.ShortStamp(*n.Since, now)
	switch {
	case n.State == apitype.NodeAsleep:
		return strings.TrimSuffix("since "+at+", "+n.Note, ", ")
	case n.Sleep == nil:
	case n.Sleep.Kind == apitype.SleepSuspected:
		return strings.TrimSuffix("asleep since "+at+"?, "+n.Sleep.OtherNote, ", ")
	case n.Sleep.Kind == apitype.SleepEnded:
		return n.Note + ", back since " + at
	}
	return n.Note
}

func nodeAnswer(c *command.Call, n *apitype.NodeView) screen.Answer {
	a := screen.Answer{Value: n, Names: []string{n.Name}, Head: []string{fmt.Sprintf("%s   %s   %s", n.Name, n.Role, stateWord(c, n))}}
	a.Fact("id", string(n.ID))
	a.Fact("system", n.OS+"/"+n.Arch)
	a.Fact("version", n.Version)
	a.Fact("limits", n.Limits) // whether memory and CPU limits are enforced
	if n.Load != nil {
		a.Fact("containers", n.Load.Containers)
	}
	a.Fact("since", c.Screen.Stamp(n.Since))
	if n.SeenSeconds != nil {
		a.Fact("seen", duration.Short(*n.SeenSeconds)+" ago")
	}
	a.Fact("load", loadText(*n))
	a.Fact("running", fmt.Sprintf("%d of %d slots", n.Running, n.Slots))
	if n.Speed != nil {
		a.Fact("speed", n.Speed.Text())
	}
	a.Fact("links", wording.FirstFew(task.Map(n.Links, apitype.LinkView.Text), roster.Few, ", "))
	gpuFacts(&a, n)
	labels, vars := task.SplitLabels(n.Labels)
	a.Fact("labels", screen.LabelText(labels))
	for _, kv := range vars {
		a.Fact("variable", task.VarLabel+kv.Name+"="+kv.Value)
	}
	a.Fact("addresses", strings.Join(n.Addresses, ", "))
	a.Fact("vpn", vpnText(n.VPN))
	a.Fact("seat", seatText(n))
	a.Fact("awake", awakeText(n))
	if n.Wake != nil {
		a.Fact("wake", "auto")
	}
	ruleFacts(&a, n.Rules)
	yieldFacts(&a, n)
	a.Fact("note", sleepNote(withStopNote(c, *n), c.Clock.Wall()))
	a.Fact("open port", n.IncomingFix)
	a.Fact("refused", n.Refusal)
	return a
}

// ruleFacts adds the rules of a machine's owner that differ from the defaults.
func ruleFacts(a *screen.Answer, r apitype.RulesView) {
	a.Fact("refuses", screen.Optional("queue %s", strings.Join(r.RefuseQueues, ", ")))
	a.Fact("run as", r.RunAs)
	a.Fact("users", screen.Optional("jobs may ask to run as %s", strings.Join(r.AllowUsers, ", ")))
	if r.Inhibit != task.DefaultInhibit {
		a.Fact("inhibit", r.Inhibit)
	}
	if r.Inhibit != "" && r.ReservePercent != task.DefaultReserve {
		a.Fact("reserve", fmt.Sprintf("%d %% of the machine stays free of jobs", r.ReservePercent))
	}
}

func awakeText(n *apitype.NodeView) string {
	if n.Load == nil || n.Away() || n.State == apitype.NodeLeft {
		return ""
	}
	text := cmp.Or(n.Load.Awake, "may sleep: no task is running")
	if n.Load.Battery {
		text += "; on battery now"
	}
	return text
}

func runNodeDrain(ctx context.Context, c *command.Call) error {
	deadline := c.Flags.Duration("deadline")
	n, err := actOnNode(ctx, c, apitype.DrainNode.With(apitype.DrainBody{DeadlineSeconds: deadline.Seconds(), Reason: c.Flags.String("reason")}))
	if err != nil {
		return err
	}
	if n.OnlyVoter {
		c.Report.Note("%s keeps the only vote, so the cluster waits while it is off. To avoid that, type this before you switch it off: %s", n.Name, undoOnly(n.Name))
	}
	said, saidAway := 0, false
	for c.Opt.Wait && n.Running > 0 {
		if n.Running != said {
			c.Report.Note("waiting for %s on %s …", wording.Count(n.Running, "task"), n.Name)
			said = n.Running
		}
		if n.Away() && !saidAway {
			c.Report.Note("%s", drainAwayText(n))
		}
		saidAway = n.Away()
		if !async.Sleep(ctx, c.Clock, time.Second) {
			return context.Cause(ctx)
		}
		if now, err := c.API.Read(ctx, apitype.GetNode.At(n.ID)); err == nil {
			n = now
		} else if exit.Code(err) != exit.Unreachable {
			return err
		}
	}
	if n.Away() && n.Running > 0 {
		return nodes.Done(c, n, "%s gets no new work. %s Undo: %s", n.Name, drainAwayText(n), paste.Command("lanjobs node resume %s", n.Name))
	}
	return nodes.Done(c, n, "%s gets no new work; %s. Undo: %s", n.Name, drainText(n, deadline), paste.Command("lanjobs node resume %s", n.Name))
}

// drainAwayText says that draining does not move the work of a machine that does not answer.
func drainAwayText(n *apitype.NodeView) string {
	text := n.Name + " does not answer; its work moves when its leases end"
	if n.Absence != nil {
		text = n.Absence.Text
	}
	return text + ". Draining moves nothing sooner, because the tasks may still be running there."
}

func drainText(n *apitype.NodeView, deadline time.Duration) string {
	switch {
	case n.Running == 0:
		return "nothing runs there"
	case deadline > 0:
		return fmt.Sprintf("its work (%s) may finish within %s, then it moves", wording.Count(n.Running, "task"), duration.Long(deadline.Seconds()))
	}
	return "its work stops, and continues when a machine can take it" // no count: a task may have stopped before the reply
}

func runNodeResume(ctx context.Context, c *command.Call) error {
	n, err := actOnNode(ctx, c, apitype.ResumeNode)
	if err != nil {
		return err
	}
	return nodes.Done(c, n, "%s%s", n.Name, resumeText(n))
}

// resumeText says whether a machine takes work again, or what still prevents it.
func resumeText(n *apitype.NodeView) string {
	switch n.State {
	case apitype.NodeDraining:
		return " is still draining: " + paste.Command("lanjobs node resume %s", n.Name)
	case task.NodeYielding:
		return " " + n.Yield.Text + ". To let it work now: " + paste.Command("lanjobs node resume %s", n.Name)
	case apitype.NodeUnstable:
		return " no longer drains, but has crashed too often: " + paste.Command("lanjobs node clear %s", n.Name)
	case apitype.NodeSilent, apitype.NodeAsleep:
		return " takes work again when it is back"
	}
	if n.Yield != nil && !n.Yield.Empty() {
		return " takes work again, until one of its rules for yielding next begins to apply"
	}
	return " takes work again"
}

func runNodeClear(ctx context.Context, c *command.Call) error {
	n, err := actOnNode(ctx, c, apitype.ClearNode)
	if err != nil {
		return err
	}
	return nodes.Done(c, n, "%s%s. Its crash count is reset. To see what it ran when it crashed: %s",
		n.Name, resumeText(n), paste.Command("lanjobs events --node %s", n.Name))
}

// actOnNode requests an action on the named machine, or with --self on this machine.
func actOnNode[B any](ctx context.Context, c *command.Call, act apitype.Endpoint[B, apitype.NodeView]) (*apitype.NodeView, error) {
	switch self := c.Flags.Bool("self"); {
	case self && len(c.Args) > 0:
		return nil, c.Usage("--self and %q cannot be used together.", c.Args[0])
	case !self && len(c.Args) == 0:
		return nil, c.Usage("NODE is missing, or --self for this machine. Usage: %s", command.UsageLine(c.Command, c.Path))
	case !self:
		return c.API.Write(ctx, act.At(c.Args[0]))
	}
	v, err := c.UseLocalNode(ctx)
	if err != nil {
		return nil, err
	}
	return c.API.Write(ctx, act.At(v.Self))
}

func runNodeLabel(ctx context.Context, c *command.Call) error {
	body := apitype.LabelBody{}
	for _, word := range c.Args[1:] {
		name, value, ok := strings.Cut(word, "=")
		if !ok {
			if name, ok = strings.CutSuffix(word, "-"); !ok {
				return c.Usage("%q: write KEY=VALUE to set a label, KEY- to remove one.", word)
			}
		} else if value == "" {
			return c.Usage("%q has no value; to remove the label: %s-", word, name)
		}
		if name == "" {
			return c.Usage("the label %q has no name.", word)
		}
		body.Set = append(body.Set, task.KV{Name: name, Value: value})
	}
	noteAbsentLabels(ctx, c, body.Set)
	n, err := actOnNode(ctx, c, apitype.LabelNode.With(body))
	if err != nil {
		return err
	}
	return nodes.Done(c, n, "%s: %s", n.Name, cmp.Or(screen.LabelText(n.Labels), "no labels"))
}

// noteAbsentLabels says which labels cannot be removed, because the machine does not have them.
func noteAbsentLabels(ctx context.Context, c *command.Call, set []task.KV) {
	n, err := nodes.Get(ctx, c, c.Args[0])
	has := task.Map(n.Labels, func(kv task.KV) string { return kv.Name })
	for _, kv := range set {
		if err == nil && kv.Value == "" && !slices.Contains(has, kv.Name) { // setting the labels reports any error
			c.Report.Note("lanjobs: note: %s has no label %q.%s", n.Name, kv.Name, command.DidYouMean(has, kv.Name))
		}
	}
}

func runNodeRm(ctx context.Context, c *command.Call) error {
	n, err := nodes.Get(ctx, c, c.Args[0])
	if err != nil {
		return err
	}
	question := fmt.Sprintf("Remove %s (%s, %s) permanently? It can come back only by joining again.", n.Name, n.Role, n.State)
	if n.State == apitype.NodeReady || n.State == task.NodeYielding {
		question = fmt.Sprintf(`%s is running. It is safer to run "%s" on it. Remove it anyway?`, n.Name, paste.Command("lanjobs leave"))
	}
	c.SayStrandedSchedules(ctx, n.ID, n.Name)
	if err := c.Confirm(ctx, question); err != nil {
		return err
	}
	var q url.Values
	if c.Flags.Bool("force") {
		q = url.Values{"force": {"1"}}
	}
	if _, err := c.API.Write(ctx, apitype.RemoveNode.At(n.ID).Where(q)); err != nil {
		return err
	}
	return c.Screen.Done(nil, nil, "%s is removed", n.Name)
}

func runNodeWake(ctx context.Context, c *command.Call) error {
	v, err := c.API.Write(ctx, apitype.WakeNode.At(c.Args[0]))
	if err != nil {
		return err
	}
	if c.Screen.ForPrograms() {
		return c.Screen.Done(v, []string{v.Node.Name}, "")
	}
	var senders, silent []string
	for _, s := range v.From {
		if s.Problem != "" {
			silent = append(silent, s.Name)
			continue
		}
		senders = append(senders, fmt.Sprintf("%s (%s)", s.Name, strings.Join(s.Networks, ", ")))
	}
	if len(silent) > 0 {
		c.Report.Note("No packets were sent from %s, which did not respond.", roster.Names(silent))
	}
	return c.Screen.Done(v, []string{v.Node.Name}, "Wake-on-LAN packets for %s were sent from %s. To see whether it woke up: %s",
		v.Node.Name, wording.FirstFew(senders, roster.Few, ", "), paste.Command("lanjobs status"))
}
