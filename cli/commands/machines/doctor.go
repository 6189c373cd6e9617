package machines

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/commands/selftest"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
	"lanjobs/transport"
)

func doctorCommand() *command.Command {
	return &command.Command{
		Name: "doctor", Short: "troubleshoot a machine and its network", Takes: command.TakesNode | command.TakesOutput,
		Long: `Start troubleshooting here. Checks disk, sleep settings, clock, ports, voters and more, and gives advice for each problem. With --all, every machine checks
itself and its connections. It also tries the lines of this machine's "run --schedule" as dry runs. Some checks need a running node. The exit code is 1 if a finding is bad. --fix makes safe repairs on
this machine: it closes the data folder to other users, takes the program out of quarantine on macOS, and opens the Windows
firewall (as administrator).
--test runs a small job on every machine instead: it sends a file, runs a task, saves a checkpoint, fetches a result and cancels a
task. Its table has no secrets, so you can paste it into a bug report. The exit code is 1 if a machine fails or none passes.
The column CPU has the scores of the CPU test for one thread and for all; twice the score means twice the speed.`,
		Flags: []command.Flag{
			{Name: "node", Usage: "check machine `NODE`"},
			{Name: "all", Value: false, Usage: "check every machine"},
			{Name: "fix", Value: false, Usage: "make safe repairs on this machine"},
			{Name: "test", Value: false, Usage: "run a test job on every machine, or only on --node"},
		},
		Run: runDoctor,
	}
}

// doctorTimeout is the timeout for all checks of lanjobs doctor. It is long, because the checks may wait for silent machines.
const doctorTimeout = 60 * time.Second

func runDoctor(ctx context.Context, c *command.Call) error {
	one := c.Flags.String("node")
	all := c.Flags.Bool("all")
	fix := c.Flags.Bool("fix")
	switch {
	case one != "" && all:
		return c.Usage("--node and --all cannot be used together.")
	case c.Flags.Bool("test") && fix:
		return c.Usage("--test and --fix cannot be used together.")
	case c.Flags.Bool("test"):
		return runTest(ctx, c, one)
	case fix && (one != "" || all):
		return c.Usage("--fix repairs only this machine. To repair another one, run %s on it.", paste.Command("lanjobs doctor --fix"))
	}
	l, err := examine(ctx, c, one, all)
	if err != nil {
		return err
	}
	if fix {
		cfg := c.Host.Config()
		port, _ := strconv.Atoi(c.Host.Port(ctx, cfg.DataDir))
		repairs, failures := c.Host.Nodes.Fix(ctx, cfg, c.Machine.GOOS, port, l.Items[0].Findings)
		if len(repairs) == 0 && failures == nil {
			c.Report.Note("Nothing here can be fixed automatically.")
		} else if l, err = examine(ctx, c, one, all); err != nil {
			return err
		}
		for _, line := range repairs {
			c.Report.Note("fixed  %s", line)
		}
		if failures != nil {
			c.Report.Warn("%v", failures)
		}
	}
	if one == "" && !all {
		aimAtDataDir(c, l.Items[0].Findings)
	}
	a, code := doctorAnswer(l)
	switch {
	case c.Screen.SumsUp(len(l.Items)):
		a.Table = findingsTable([]*apitype.DoctorView{{Findings: sumFindings(l.Items)}})
		a.Table.Drop("NODE")
		a.Foot = append(a.Foot, fmt.Sprintf("All findings of the %d machines: %s", len(l.Items), paste.Command("lanjobs doctor --all -o wide")))
	case c.Screen.CalmOut():
		a = calmDoctorAnswer(l)
	}
	if one != "" && l.Items[0].Silent {
		code = exit.Unreachable
	}
	return cmp.Or(c.Screen.Show(a), exit.Silently(code))
}

// aboutThisNode matches the fixes that act on the node of a data folder.
var aboutThisNode = lazy.Regexp(`^lanjobs (restart|stop|init|join|doctor --fix)| service install`)

// aimAtDataDir adds --data-dir to the fixes for this machine. The node that has written them does not know how it was reached.
func aimAtDataDir(c *command.Call, findings []apitype.Finding) {
	for i, f := range findings {
		findings[i].Fix = strings.Join(task.Map(paste.Split(f.Fix), func(piece paste.Piece) string {
			if piece.IsCommand && aboutThisNode().MatchString(piece.Text) && !strings.Contains(piece.Text, "--data-dir") {
				return c.Reach.WithDataDir(piece.Text)
			}
			return piece.String()
		}), "")
	}
}

// runTest tests the machine of a name, or all if the name is empty.
func runTest(ctx context.Context, c *command.Call, name string) error {
	if name == "" {
		return selftest.Run(ctx, c, "")
	}
	only, err := c.API.Read(ctx, apitype.GetNode.At(name))
	if err != nil {
		return err
	}
	return selftest.Run(ctx, c, only.ID)
}

// examine runs the checks of `lanjobs doctor` on the chosen machines. If no node runs here, it checks this machine directly.
func examine(ctx context.Context, c *command.Call, one string, all bool) (l *apitype.List[*apitype.DoctorView], err error) {
	cl := c.API
	chosen := &apitype.List[apitype.NodeView]{}
	switch {
	case one != "":
		var n *apitype.NodeView
		n, err = cl.Read(ctx, apitype.GetNode.At(one))
		chosen.Items = append(chosen.Items, *n)
	case all:
		chosen, err = cl.Read(ctx, apitype.ListNodes)
	default:
		cl = c.Reach.ClientHere() // check this machine, even if the user is logged in to a remote cluster
	}
	if err != nil {
		return nil, err
	}
	var ids []task.NodeID
	nodes := map[task.NodeID]apitype.NodeView{}
	for _, n := range chosen.Items {
		ids = append(ids, n.ID)
		nodes[n.ID] = n
	}
	cl.Slow = nil
	defer c.Report.Busy("Checking; this takes a few seconds …")()
	asker := apitype.AskerScript
	if c.CanShowProgram() {
		asker = apitype.AskerPerson
	}
	l, err = examineInTurns(ctx, cl, ids, asker)
	if errors.Is(err, transport.ErrNoNode) && one == "" && !all {
		return new(screen.List("DoctorList", 0, []*apitype.DoctorView{c.Host.Nodes.Check(ctx, c.Host.Config())})), nil
	}
	isForPerson := c.Screen.OutTTY && !c.Screen.ForPrograms()
	for _, v := range l.Items {
		v.Name = cmp.Or(v.Name, nodes[v.Node].Name)
		if v.Silent && nodes[v.Node].Stopped && isForPerson {
			v.Why = whyStopped
		}
	}
	if err == nil && one == "" {
		status := cl.Status(ctx)
		addProblems(l, status)
		addRefusedLines(ctx, c, cl, l, status)
	}
	return l, err
}

// doctorsAtOnce is how many machines a node checks in one request.
const doctorsAtOnce = 64

// examineInTurns checks some machines, or without ids the one that answers.
func examineInTurns(ctx context.Context, cl *client.Client, ids []task.NodeID, asker apitype.Asker) (*apitype.List[*apitype.DoctorView], error) {
	var earlier []*apitype.DoctorView
	for {
		turn := min(len(ids), doctorsAtOnce)
		request := apitype.RunDoctor.With(apitype.DoctorBody{Nodes: ids[:turn]})
		request.Asker = asker
		l, err := cl.Try(ctx, request, client.Limit(doctorTimeout))
		l.Items = append(earlier, l.Items...)
		earlier, ids = l.Items, ids[turn:]
		if err != nil || len(ids) == 0 {
			return l, err
		}
	}
}

// alertsCheck is the check of the findings that repeat an alert.
const alertsCheck = "alerts"

// addProblems adds the problems that lanjobs status counts to the findings of the machine that has answered. They are warnings, because a
// failed job does not make a machine bad. status may be nil.
func addProblems(l *apitype.List[*apitype.DoctorView], status *apitype.ClusterView) {
	if status == nil || status.Health == apitype.NoLeader || status.Broken { // the checks report these
		return
	}
	i := slices.IndexFunc(l.Items, func(v *apitype.DoctorView) bool { return v.Node == status.Self })
	if i < 0 {
		return
	}
	self := l.Items[i]
	for _, text := range status.Notices {
		saysIt := func(f apitype.Finding) bool { return f.Fix != "" && strings.HasSuffix(f.Text+". "+f.Fix, text) }
		if !slices.ContainsFunc(self.Findings, saysIt) {
			self.Findings = append(self.Findings, apitype.Finding{Check: "status", Level: apitype.LevelWarn, Text: text})
		}
	}
	for _, a := range status.Alerts {
		self.Findings = append(self.Findings, apitype.Finding{Check: alertsCheck, Level: apitype.LevelWarn, Text: a.ID + ": " + a.Text, Fix: a.Fix})
	}
}

// These levels stand in the table for a machine without findings.
const (
	levelSilent  apitype.Level = "silent"
	levelStopped apitype.Level = apitype.NodeStopped
)

// whyStopped replaces, for a person, the error with which a stopped machine could not be reached.
const whyStopped = "its node was stopped"

// absence returns the finding that stands for a machine which has not answered.
func absence(v *apitype.DoctorView) apitype.Finding {
	if v.Why == whyStopped {
		return apitype.Finding{Check: "-", Level: levelStopped, Text: whyStopped}
	}
	return apitype.Finding{Check: "-", Level: levelSilent, Text: "no answer"}
}

var levelStyles = map[apitype.Level]screen.Style{apitype.LevelOK: screen.Green, apitype.LevelWarn: screen.Yellow, apitype.LevelBad: screen.Red,
	levelSilent: screen.Red, levelStopped: screen.Yellow}

// findingsOfACheck is how many different findings of one check and level are shown for many machines.
const findingsOfACheck = 3

// sumFindings leaves out what is fine, and merges equal findings, whose texts then name the machines. Bad findings come first.
func sumFindings(machines []*apitype.DoctorView) (findings []apitype.Finding) {
	names := map[apitype.Finding][]string{}
	different := map[apitype.Finding]int{}
	for _, v := range machines {
		own := slices.DeleteFunc(slices.Clone(v.Findings), func(f apitype.Finding) bool { return f.Level == apitype.LevelOK })
		if v.Silent {
			own = []apitype.Finding{absence(v)}
		}
		for _, f := range own {
			further := apitype.Finding{Check: f.Check, Level: f.Level, Text: "further findings of this check"}
			if names[f] == nil && different[further] >= findingsOfACheck {
				f = further
			}
			if names[f] == nil {
				findings = append(findings, f)
				different[further]++
			}
			if !slices.Contains(names[f], v.Name) {
				names[f] = append(names[f], v.Name)
			}
		}
	}
	urgency := []apitype.Level{apitype.LevelWarn, levelStopped, levelSilent, apitype.LevelBad}
	slices.SortStableFunc(findings, func(a, b apitype.Finding) int {
		return cmp.Or(slices.Index(urgency, b.Level)-slices.Index(urgency, a.Level), cmp.Compare(a.Check, b.Check))
	})
	for i, f := range findings {
		slices.SortFunc(names[f], roster.CompareNames)
		findings[i].Text = roster.Names(names[f]) + ": " + f.Text
	}
	return findings
}

func findingsTable(machines []*apitype.DoctorView) screen.Table {
	t := screen.NewTable("NODE", "LEVEL", "CHECK", "FINDING")
	for _, v := range machines {
		if v.Silent {
			level := absence(v).Level
			t.Add(v.Name, screen.Cell{Text: string(level), Style: levelStyles[level]}, "-", v.Why)
		}
		for _, f := range v.Findings {
			t.Add(v.Name, screen.Cell{Text: string(f.Level), Style: cmp.Or(levelStyles[f.Level], screen.Grey)}, f.Check, f.Text)
			if f.Fix != "" && f.Level != apitype.LevelOK {
				t.Add(v.Name, "", "", "fix: "+f.Fix)
			}
		}
	}
	return t
}

// doctorAnswer lists the findings. It also returns the exit code, which is 1 if a finding is bad.
func doctorAnswer(l *apitype.List[*apitype.DoctorView]) (a screen.Answer, code int) {
	a = screen.Answer{Value: l, Table: findingsTable(l.Items)}
	bads, warns := 0, 0
	for _, v := range l.Items {
		a.Names = append(a.Names, v.Name)
		if v.Silent {
			warns++
		}
		bads, warns = bads+v.Count(apitype.LevelBad), warns+v.Count(apitype.LevelWarn)
	}
	a.Foot = []string{fmt.Sprintf("%d bad, %s", bads, wording.Count(warns, "warning"))}
	if bads+warns == 0 {
		a.Foot = []string{"All is well."}
	}
	if len(l.Items) == 1 {
		a.Table.Drop("NODE")
		a.Table.Head = nil
	}
	if bads > 0 {
		code = exit.Bad
	}
	return a, code
}
