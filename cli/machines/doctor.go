package machines

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/host"
	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/transport"
)

func doctorCommand() *command.Command {
	return &command.Command{
		Name: "doctor", Short: "check a machine and its network", Takes: command.TakesNode | command.TakesOutput,
		Long: `Checks disk, sleep settings, clock, ports, voters and more, and gives advice for each problem. With --all, every machine checks
itself and its connections. Some checks need a running node. The exit code is 1 if a finding is bad. --fix makes safe repairs on
this machine: it closes the data folder to other users, takes the program out of quarantine on macOS, and opens the Windows
firewall (as administrator).`,
		Flags: []command.Flag{
			{Name: "node", Usage: "check machine `NODE`"},
			{Name: "all", Value: false, Usage: "check every machine"},
			{Name: "fix", Value: false, Usage: "fix what can be fixed here without risk"},
		},
		Run: runDoctor,
	}
}

// doctorPatience is how long the checks may take. A machine may have to wait for others.
const doctorPatience = 60 * time.Second

func runDoctor(ctx context.Context, c *command.Call) error {
	one, all, fix := c.Flags.String("node"), c.Flags.Bool("all"), c.Flags.Bool("fix")
	switch {
	case one != "" && all:
		return c.Usage("--node and --all exclude each other.")
	case fix && (one != "" || all):
		return c.Usage("--fix is for this machine: run it there.")
	}
	l, err := examine(ctx, c, one, all)
	if err != nil {
		return err
	}
	var did []string
	if fix {
		if did, err = fixHere(ctx, c, l.Items[0]); err != nil {
			return err
		}
		if len(did) > 0 {
			if l, err = examine(ctx, c, one, all); err != nil {
				return err
			}
		}
	}
	a, bad := doctorAnswer(l)
	for _, line := range did {
		c.Screen.Say("fixed  %s", line)
	}
	if fix && len(did) == 0 {
		c.Screen.Say("Nothing here can be fixed automatically.")
	}
	if err := c.Screen.Show(a); err != nil {
		return err
	}
	switch {
	case bad:
		return exit.Silently(exit.Bad)
	case one != "" && l.Items[0].Silent:
		return exit.Silently(exit.Unreachable)
	}
	return nil
}

// examine checks the chosen machines. Without a node, this process checks its own machine.
func examine(ctx context.Context, c *command.Call, one string, all bool) (*task.List[*task.DoctorView], error) {
	l := &task.List[*task.DoctorView]{}
	cl := c.Reach.ClientHere() // this machine is meant, not the one that a login happens to reach
	if one != "" || all {
		cl = c.Reach.Client()
	}
	cl.Slow = nil
	var body transport.DoctorBody
	names := map[task.NodeID]string{}
	switch {
	case one != "":
		n := &task.NodeView{}
		if err := cl.Get(ctx, nodes.PathOf(one), nil, n); err != nil {
			return nil, err
		}
		body.Nodes, names[n.ID] = []task.NodeID{n.ID}, n.Name
	case all:
		ns := &task.List[task.NodeView]{}
		if err := cl.Get(ctx, "/v1/nodes", nil, ns); err != nil {
			return nil, err
		}
		for _, n := range ns.Items {
			body.Nodes, names[n.ID] = append(body.Nodes, n.ID), n.Name
		}
	}
	text, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	c.Screen.Say("Checking; this takes some seconds …")
	err = cl.Try(ctx, reach.Request{Method: "POST", Path: "/v1/doctor", Body: text, Limit: doctorPatience}, l)
	switch {
	case errors.Is(err, transport.ErrNoNode) && one == "" && !all:
		cfg, err := c.Host.Config(host.ServeFlags{})
		if err != nil {
			return nil, err
		}
		l.Kind, l.Items = "DoctorList", []*task.DoctorView{c.Host.Nodes.Check(ctx, cfg)}
	case err != nil:
		return nil, err
	}
	for _, v := range l.Items {
		if v.Name == "" {
			v.Name = names[v.Node]
		}
	}
	return l, nil
}

func fixHere(ctx context.Context, c *command.Call, v *task.DoctorView) ([]string, error) {
	cfg, err := c.Host.Config(host.ServeFlags{})
	if err != nil {
		return nil, err
	}
	port, err := strconv.Atoi(c.Host.Port(ctx, cfg.DataDir))
	if err != nil {
		return nil, err
	}
	return c.Host.Nodes.Fix(ctx, cfg, c.Machine.GOOS, port, v.Findings), nil
}

// doctorAnswer lists the findings. It reports whether one of them is bad.
func doctorAnswer(l *task.List[*task.DoctorView]) (a screen.Answer, bad bool) {
	a = screen.Answer{Value: l}
	several := len(l.Items) > 1
	row := func(v *task.DoctorView, values ...any) {
		if several {
			values = append([]any{v.Name}, values...)
		}
		a.Table.Rows = append(a.Table.Rows, screen.Cells(values...))
	}
	if several {
		a.Table.Head = []string{"NODE", "LEVEL", "CHECK", "FINDING"}
	}
	bads, warns := 0, 0
	for _, v := range l.Items {
		a.Names = append(a.Names, v.Name)
		if v.Silent {
			row(v, screen.Cell{Text: "silent", Style: screen.Red}, "-", v.Why)
			warns++
		}
		for _, f := range v.Findings {
			row(v, screen.Cell{Text: string(f.Level), Style: levelStyle(f.Level)}, f.Check, f.Text)
			if f.Fix != "" && f.Level != task.LevelOK {
				row(v, "", "", "fix: "+f.Fix)
			}
		}
		bads, warns = bads+v.Count(task.LevelBad), warns+v.Count(task.LevelWarn)
	}
	a.Foot = []string{fmt.Sprintf("%d bad, %s", bads, task.Count(warns, "warning"))}
	if bads+warns == 0 {
		a.Foot = []string{"All is well."}
	}
	return a, bads > 0
}

func levelStyle(l task.Level) screen.Style {
	switch l {
	case task.LevelOK:
		return screen.Green
	case task.LevelWarn:
		return screen.Yellow
	case task.LevelBad:
		return screen.Red
	}
	return screen.Grey
}
