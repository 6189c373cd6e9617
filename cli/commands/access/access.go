package access

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

func Commands() []*command.Command {
	return []*command.Command{approveCommand(), loginCommand(), logoutCommand(), tokenGroup(), clientGroup(), apiCommand()}
}

func clientGroup() *command.Command {
	return &command.Command{Name: "client", Short: "manage the people and programs that have logged in", Commands: []*command.Command{
		{Name: "ls", Short: "list clients", Takes: command.TakesNode | command.TakesOutput | command.TakesWatch, Run: clients.Ls},
		{Name: "rm", Operands: "CLIENT…", Min: 1, Max: -1, Short: "remove clients at once, by id or name", Takes: command.TakesNode,
			Long: `The jobs and schedules of a removed client go on. To see who has submitted a schedule: "lanjobs schedule show NAME"`,
			Run: command.Rm(apitype.RemoveClient, func(ref string, k *apitype.ClientView) string {
				return fmt.Sprintf("%s (%s) is removed", cmp.Or(k.Name, ref), k.ID)
			})},
	}}
}

var clients = command.Kind[apitype.ClientView]{All: apitype.ListClients,
	List: "ClientList", Many: "clients", Name: func(k *apitype.ClientView) string { return k.ID },
	Head: []string{"ID", "NAME", "ROLE", "SINCE", "LET IN BY"}, Row: clientRow, None: "No clients. To add one: " + paste.Command("lanjobs token create --role operator")}

func clientRow(c *command.Call, k *apitype.ClientView) []any {
	return []any{k.ID, k.Name, k.Role, c.Screen.Stamp(k.Created), cmp.Or(k.By, "-")}
}

func tokenGroup() *command.Command {
	return &command.Command{Name: "token", Short: "manage tokens that let machines join and people log in", Commands: []*command.Command{
		{Name: "create", Operands: "[FOLDER | FILE…]", Max: -1, Short: "create a token and print the command that uses it; with -q only the token",
			Takes: command.TakesNode | command.TakesOutput, Run: runTokenCreate,
			Long: `With --install, prints a one-line installer for sh and one for PowerShell; with -q only the first. On a machine without lanjobs, the installer downloads the
program from this member, checks it, installs it and joins. The member has the program for its own system. FOLDER, which make dist
writes, adds those for other systems. A FILE is one of its archives, or a program. Flags of "lanjobs join" go at the end of the line, here in bash or zsh:

  ssh nas "$(lanjobs token create --install dist/ -q) --node-name nas"`,
			Flags: []command.Flag{
				{Name: "install", Value: false, Usage: "print a one-line installer for a new machine"},
				{Name: "ttl", Value: time.Hour, Usage: "the token expires after `TIME` (default 1h)"},
				{Name: "uses", Value: 1, Usage: "the token can be used `N` times (default 1)"},
				{Name: "worker", Value: false, Usage: "machines that join with the token run jobs, but never vote in leader elections"},
				{Name: "role", Choices: roles, Usage: "create a token for a login as `ROLE`: viewer, operator, admin"},
			}},
		{Name: "ls", Short: "list valid tokens", Takes: command.TakesNode | command.TakesOutput | command.TakesWatch, Run: tokens.Ls},
		{Name: "rm", Operands: "ID…", Min: 1, Max: -1, Short: "revoke tokens", Takes: command.TakesNode,
			Run: command.Rm(apitype.RevokeToken, func(id string, _ *apitype.None) string { return "token " + id + " is revoked" })},
	}}
}

func runTokenCreate(ctx context.Context, c *command.Call) error {
	body := apitype.TokenBody{TTLSeconds: c.Flags.Duration("ttl").Seconds(), Uses: c.Flags.Int("uses"), Worker: c.Flags.Bool("worker"), Role: c.Flags.String("role")}
	if body.TTLSeconds <= 0 || body.Uses < 1 {
		return c.Usage("--ttl must be longer than 0, and --uses at least 1.")
	}
	install := c.Flags.Bool("install")
	switch {
	case len(c.Args) > 0 && !install:
		return c.Usage("unexpected operand %q. A folder with programs needs --install.", c.Args[0])
	case install && body.Role != "":
		return c.Usage("--install and --role cannot be used together: --install is for machines, and --role is for people.")
	}
	verb, whom := "join", "machine"
	if body.Role != "" {
		if body.Worker {
			return c.Usage("--worker and --role cannot be used together: --worker is for machines, and --role is for people.")
		}
		verb, whom = "login", "login"
	}
	v, err := c.RecentStatus(ctx)
	if err != nil {
		return err
	}
	if v.Name == "" {
		return &exit.Error{Code: exit.Conflict, Detail: "this machine is not in a cluster yet, so there is nothing to join.", Hint: "Create a cluster: " + paste.Command("lanjobs init")}
	}
	if install {
		return createInstallToken(ctx, c, v, body)
	}
	t, err := c.API.Write(ctx, apitype.CreateToken.With(body))
	if err != nil {
		return err
	}
	if c.Screen.Quiet && !c.Screen.ForPrograms() {
		return c.Screen.Print(t.Token)
	}
	lines := t.Join
	if len(lines) == 0 {
		lines = []string{paste.Command("lanjobs %s %s --token %s", verb, v.SelfName, t.Token)}
	}
	if err := c.Screen.Show(screen.Answer{Value: t, Names: []string{t.ID}, Head: lines[:1]}); err != nil {
		return err
	}
	for _, l := range lines[1:] {
		c.Report.Note("or: %s", l)
	}
	sayValidity(c, t, whom)
	return nil
}

func sayValidity(c *command.Call, t *apitype.TokenView, whom string) {
	c.Report.Note("The token is valid for %s and %s. It is shown only once. To revoke it: %s",
		duration.Long(t.LeftSeconds), wording.Count(t.UsesLeft, whom), paste.Command("lanjobs token rm %s", t.ID))
}

var tokens = command.Kind[apitype.TokenView]{All: apitype.ListTokens,
	List: "TokenList", Many: "tokens", Name: func(t *apitype.TokenView) string { return t.ID },
	Head: []string{"ID", "FOR", "LEFT", "USES", "ROLE", "BY"}, Row: tokenRow, None: "No tokens. Make one: " + paste.Command("lanjobs token create")}

func tokenRow(_ *command.Call, t *apitype.TokenView) []any {
	what, role := "machine", "voter"
	switch {
	case t.Role != "":
		what, role = "login", t.Role
	case t.Worker:
		role = "worker"
	}
	return []any{t.ID, what, duration.Long(t.LeftSeconds), t.UsesLeft, role, cmp.Or(t.By, "-")}
}
