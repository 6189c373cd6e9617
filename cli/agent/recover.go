package agent

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/host"
	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/task/duration"
	"lanjobs/transport"
)

func recoverCommand() *command.Command {
	return &command.Command{
		Name: "recover", Short: "continue with this machine alone after a majority was lost",
		Takes: command.TakesNode | command.TakesOutput | command.TakesYes | command.TakesDryRun,
		Long: `Read "lanjobs help lost-quorum" first. The command refuses if a majority still answers, or if another machine has newer data. To
confirm, type the name of the cluster, or give --yes --cluster NAME. --dry-run only shows which machines are left.`,
		Flags: []command.Flag{{Name: "older", Value: false, Usage: "continue although another machine has newer data, which is lost"}},
		Run:   runRecover,
	}
}

// recoverPatience is how long this machine may take to become the leader.
const recoverPatience = 60 * time.Second

func runRecover(ctx context.Context, c *command.Call) error {
	cl, err := recoverClient(ctx, c)
	if err != nil {
		return err
	}
	v := &transport.RecoverView{}
	if err := cl.Try(ctx, reach.Request{Method: "GET", Path: "/v1/recover"}, v); err != nil {
		return err
	}
	older := c.Flags.Bool("older")
	refused := v.Refusal != "" && !(v.Older && older)
	if c.Opt.DryRun || refused {
		if err := c.Screen.Show(recoverAnswer(v)); err != nil {
			return err
		}
	}
	switch {
	case refused:
		return &exit.Error{Code: exit.Conflict, Detail: v.Refusal, Hint: v.Hint, Cause: task.ErrConflict}
	case c.Opt.DryRun:
		return nil
	}
	if err := typedName(ctx, c, v); err != nil {
		return err
	}
	if err := cl.Post(ctx, "/v1/recover", transport.RecoverBody{Cluster: v.Cluster, Older: older}, v); err != nil {
		return err
	}
	return untilAlone(ctx, c, v)
}

// recoverClient returns a client of the node here. It starts the node if necessary: only a running one can ask the other members.
func recoverClient(ctx context.Context, c *command.Call) (*reach.Client, error) {
	cl, _, err := c.Reach.ConnectHere(ctx)
	if !errors.Is(err, transport.ErrNoNode) {
		return cl, err
	}
	if cluster, exists := reach.NodeIn(c.Reach.DataDir()); !exists || cluster == "" || c.Reach.Cluster != "" && c.Reach.Cluster != cluster {
		return nil, err
	}
	started, err := c.Host.Start(ctx, host.ServeFlags{})
	if err != nil {
		return nil, err
	}
	c.Host.ReportStart(started)
	return c.Reach.ClientHere(), nil
}

// typedName makes the person type the name of the cluster. With --yes the name must be in --cluster, which ConnectHere has compared.
func typedName(ctx context.Context, c *command.Call, v *transport.RecoverView) error {
	if c.Opt.Yes {
		if c.Reach.Cluster == "" {
			return c.Usage("--yes needs the name of the cluster beside it: --cluster %s", v.Cluster)
		}
		return nil
	}
	if !c.Input.TTY {
		return c.Usage("without a terminal, confirm with --yes --cluster %s", v.Cluster)
	}
	a := recoverAnswer(v)
	fmt.Fprintln(c.Screen.Stderr, strings.Join(append(c.Screen.Err().Lines(a.Table), a.Foot...), "\n"))
	fmt.Fprintf(c.Screen.Stderr, "This machine continues alone. Changes that only the lost machines know are lost, and these machines cannot bring them back.\nType the name of the cluster to go on: ")
	if c.Input.Line(ctx) != v.Cluster {
		return &exit.Error{Code: exit.Bad, Detail: "nothing was changed."}
	}
	return nil
}

func recoverAnswer(v *transport.RecoverView) screen.Answer {
	t := screen.Table{Head: []string{"NODE", "ROLE", "ANSWERS", "LOG", "BEHIND", ""}}
	for _, s := range v.Machines {
		answers, log, behind := "no", "-", "-"
		if s.Answers {
			answers = "yes"
		}
		if s.LastIndex > 0 {
			log, behind = fmt.Sprintf("entry %d, term %d", s.LastIndex, s.LastTerm), fmt.Sprint(s.Behind)
		}
		note := s.Refusal
		switch {
		case s.Self:
			note = "this machine"
		case note == "" && !s.Answers && s.AwaySeconds > 0:
			note = "silent for " + duration.Short(s.AwaySeconds)
		}
		t.Rows = append(t.Rows, screen.Cells(s.Name, s.Role, answers, log, behind, screen.InParens(note)))
	}
	foot := fmt.Sprintf("%d of %d voters answer, %d are needed.", v.Answering, v.Voters, v.Needed)
	if v.Answering == 1 {
		foot = fmt.Sprintf("1 of %d voters answers, %d are needed.", v.Voters, v.Needed)
	}
	return screen.Answer{Value: v, Names: []string{v.Best}, Table: t, Foot: []string{foot}}
}

func untilAlone(ctx context.Context, c *command.Call, was *transport.RecoverView) error {
	cl := c.Reach.Prober(c.Reach.DataDir())
	v, now := &task.ClusterView{}, &transport.RecoverView{}
	late := &exit.Error{Code: exit.Unreachable, Detail: fmt.Sprintf("this machine does not lead within %s.", recoverPatience), Hint: "lanjobs status shows its state; its log: " + host.LogName, Cause: task.ErrNoLeader}
	err := reach.Poll(ctx, c.Clock, 200*time.Millisecond, recoverPatience, late, func() (bool, error) {
		if v = cl.Status(ctx); v == nil || cl.Try(ctx, reach.Request{Method: "GET", Path: "/v1/recover"}, now) != nil {
			return false, nil
		}
		for _, n := range v.Notices {
			if strings.HasPrefix(n, "The recovery did not happen") {
				return false, &exit.Error{Code: exit.Bad, Detail: n}
			}
		}
		return now.Generation > was.Generation && v.Leader == v.Self && v.Health != "no_leader", nil
	})
	if err != nil {
		return err
	}
	if err := c.Screen.Done(now, []string{now.Cluster}, "✓ %q goes on with %s (generation %d)", now.Cluster, v.SelfName, now.Generation); err != nil {
		return err
	}
	c.Screen.Say("Survivors come back by themselves. Machines that are lost for good: lanjobs node rm NAME. New ones: lanjobs token create")
	return nil
}
