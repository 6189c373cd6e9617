package access

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/transport/identity"
)

func approveCommand() *command.Command {
	return &command.Command{
		Name: "approve", Operands: "[CODE]", Max: 2, Short: "approve a request to join or log in",
		Takes: command.TakesNode | command.TakesOutput | command.TakesYes,
		Long: `CODE is what "lanjobs join" or "lanjobs login" shows on the other machine: 8 letters and digits, in upper or lower case. Without CODE
it lists who is waiting. The code is never sent over the network. The command works on any member and with an admin's login.`,
		Flags: []command.Flag{{Name: "role", Choices: append([]string{"voter", "worker"}, roles...),
			Usage: "`ROLE` for a machine: worker, voter; for a person: viewer, operator, admin (default: as requested)"}},
		Run: runApprove,
	}
}

// admittedTimeout is how long lanjobs approve waits for the approved machine to join.
const admittedTimeout = 30 * time.Second

func runApprove(ctx context.Context, c *command.Call) error {
	if len(c.Args) == 0 {
		return listWaiting(ctx, c)
	}
	code, err := identity.ParsePairCode(strings.Join(c.Args, " ")) // the user may type the pairing code as two words
	if err != nil {
		return err
	}
	if !c.Opt.Yes && !c.MayAsk() {
		return c.Usage("%s, confirm with --yes.", c.WhereUnanswered()) // fail before the one-time code is used up
	}
	v, err := c.API.Write(ctx, apitype.FindPairing.With(apitype.PairCodeBody{Code: code.String()}))
	if err != nil {
		return err
	}
	decision, err := decide(c, v, code, c.Flags.String("role"))
	if err != nil {
		return err
	}
	if err := c.Confirm(ctx, introduce(c, v, decision)); err != nil {
		if _, told := c.API.Write(context.WithoutCancel(ctx), apitype.RefusePairing.At(v.ID)); told != nil {
			c.Report.Note("could not tell %s that it was refused: %v", v.Name, told)
		}
		return err
	}
	if v, err = c.API.Write(ctx, apitype.ApprovePairing.At(v.ID).With(decision)); err != nil {
		return err
	}
	if v.Role != "" {
		return c.Screen.Done(v, []string{v.Name}, "✓ %s may use the cluster as %s. Undo: %s", v.Name, v.Role, paste.Command("lanjobs client rm %s", v.Name))
	}
	in, err := awaitAdmitted(ctx, c, v.Node)
	switch {
	case err != nil:
		return err
	case in == nil:
		return c.Screen.Done(v, []string{v.Name}, "✓ %s was approved, but has not joined yet. Check it: %s", v.Name, paste.Command("lanjobs node ls"))
	}
	return c.Screen.Done(in, []string{v.Name}, "✓ %s is in.", v.Name)
}

// decide chooses the role for a join or login request, from --role and the requested role. It fails if a machine would get a person's
// role, such as admin, or the reverse.
func decide(c *command.Call, v *apitype.PairingView, code identity.PairCode, role string) (apitype.PairDecision, error) {
	forPerson := slices.Contains(roles, role)
	again := fmt.Sprintf("The code is still valid: %s", paste.Command("lanjobs approve %s", code))
	switch {
	case v.Role == "" && forPerson:
		return apitype.PairDecision{}, c.Usage("%s is a machine that wants to join: --role %s is for people; use worker or voter. %s", v.Name, role, again)
	case v.Role == "":
		return apitype.PairDecision{Worker: role == "worker"}, nil
	case role != "" && !forPerson:
		return apitype.PairDecision{}, c.Usage("%s is a person who wants to log in, but --role %s is for machines; use viewer, operator or admin. %s", v.Name, role, again)
	}
	return apitype.PairDecision{Role: cmp.Or(role, v.Role)}, nil
}

func roleMeans(role string) string {
	return cmp.Or(map[string]string{
		"viewer":   "can only read",
		"operator": "can read, submit and change jobs, and so run programs on the machines",
		"admin":    "can do everything, including giving access to others",
	}[role], "unknown role")
}

// introduce prints the machine or person that waits for approval, and returns the confirmation question.
func introduce(c *command.Call, v *apitype.PairingView, d apitype.PairDecision) string {
	from := fmt.Sprintf("%s/%s   lanjobs %s   from %s   asked %s ago", v.OS, v.Arch, v.Version, v.Address, duration.Long(v.AskedSeconds))
	if v.Role == "" {
		c.Report.Note("  %s   %s", v.Name, from)
		return "Let it in? It will run jobs of this cluster and see their files."
	}
	c.Report.Note("  %s wants to log in as %s (%s)   %s", v.Name, v.Role, roleMeans(v.Role), from)
	if d.Role != v.Role {
		return fmt.Sprintf("Let %s in as %s instead (%s)?", v.Name, d.Role, roleMeans(d.Role))
	}
	return fmt.Sprintf("Let %s in as %s?", v.Name, d.Role)
}

// listWaiting lists the requests that wait for approval. It cannot show their codes, because only the requesting machines know them.
func listWaiting(ctx context.Context, c *command.Call) error {
	l, err := c.API.Read(ctx, apitype.ListPairings)
	if err != nil {
		return err
	}
	a := screen.Answer{Value: l, Table: screen.NewTable("NAME", "WANTS", "SYSTEM", "VERSION", "FROM", "ASKED")}
	for _, v := range l.Items {
		a.Add(v.Name, v.Name, wants(&v), v.OS+"/"+v.Arch, v.Version, v.Address, duration.Long(v.AskedSeconds)+" ago")
	}
	a.Foot = []string{"Each of these machines shows a code. To approve one: " + paste.Command("lanjobs approve CODE")}
	if len(l.Items) == 0 {
		a.Foot = []string{"No machine is waiting for approval. On the new machine, run: " + paste.Command("lanjobs join MACHINE") + ", or " + paste.Command("lanjobs login MACHINE")}
	}
	return c.Screen.Show(a)
}

func wants(v *apitype.PairingView) string {
	switch {
	case v.Role != "":
		return "login as " + v.Role
	case v.Worker:
		return "join as worker"
	}
	return "join"
}

// awaitAdmitted waits until the cluster knows an approved machine. It returns nil if that takes too long.
func awaitAdmitted(ctx context.Context, c *command.Call, id task.NodeID) (in *apitype.NodeView, err error) {
	err = client.Poll(ctx, c.Clock, 200*time.Millisecond, admittedTimeout, nil, func() (bool, error) {
		node, err := c.API.Read(ctx, apitype.GetNode.At(id))
		if err == nil {
			in = node
		}
		if code := exit.Code(err); err != nil && code != exit.NotFound && code != exit.Unreachable {
			return false, fmt.Errorf("the machine was approved, but its state cannot be read: %w", err)
		}
		return err == nil, nil
	})
	return in, err
}
