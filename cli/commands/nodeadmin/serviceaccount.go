package nodeadmin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/localnode/host"
	"lanjobs/cli/localnode/service"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task/system/reading"
)

// windowsAccount returns the account for a Windows service, named as the service manager wants it. Without --as, an installed service keeps
// its account. A new one gets LocalSystem, because any user would need a password.
func windowsAccount(ctx context.Context, c *command.Call, m service.Manager) (*host.Account, error) {
	as := c.Flags.String("as")
	if as == "" {
		st, err := m.State(ctx)
		if err != nil || !st.Installed {
			st.User = "" // the install reports the error
		}
		return &host.Account{Name: cmp.Or(st.User, service.LocalSystem)}, nil
	}
	if service.IsLocalSystem(as) {
		return &host.Account{Name: service.LocalSystem}, nil
	}
	name := strings.TrimPrefix(as, `.\`) // only the service manager knows .\ for this PC
	if _, short, _ := strings.Cut(c.Machine.User, `\`); strings.EqualFold(name, c.Machine.User) || strings.EqualFold(name, short) {
		name = "" // the caller needs no search, which may fail for an account of a domain that is out of reach
	}
	who, err := c.Host.Services.Account(name)
	if err != nil {
		return nil, noSuchUser(as, err)
	}
	if strings.ContainsAny(as, `\@`) {
		who.Name = as
	}
	return who, nil
}

// warnLocalSystem says what tasks gain and lose as LocalSystem, unless --as has asked for that account.
func warnLocalSystem(c *command.Call, spec service.Spec) {
	if c.Machine.GOOS != "windows" || !service.IsLocalSystem(spec.User) || c.Flags.String("as") != "" {
		return
	}
	c.Report.Note("lanjobs: the service runs as LocalSystem, and so do the tasks that others in the cluster submit. They have all rights on this PC,")
	c.Report.Note("%sbut neither your PATH nor your logins for shares.", exit.Indent)
	c.Report.Note(`%sTo run tasks as you, type this command again with: --as "%s"`, exit.Indent, cmp.Or(c.Machine.User, "USER"))
}

// restrictsTasks reports whether the installed service is to run tasks without the rights of an administrator. In doubt they keep them.
func restrictsTasks(ctx context.Context, c *command.Call) bool {
	if c.Machine.GOOS != "windows" {
		return false
	}
	var st service.State
	m, err := c.Host.Services.Manager(false)
	if err == nil {
		st, err = m.State(ctx)
	}
	reading.Process.Note("the settings of the service", err)
	return st.RestrictsTasks
}

// noteRestriction tells the owner of a Windows service what its tasks cannot do, and what to type instead.
func noteRestriction(c *command.Call, st service.State) {
	if st.RestrictsTasks {
		c.Report.Note("Tasks run without an administrator's rights. With --as %s they have all rights, but not your logins for shares.", service.LocalSystem)
	}
}

// logOnAs asks for the password of the account that --as names, and tries it before the running node is stopped. It returns "" if the service
// needs no password, or keeps the one that it has.
func logOnAs(ctx context.Context, c *command.Call, m service.Manager, spec service.Spec) (password string, err error) {
	windows, ok := m.(service.LogOner)
	if !ok || c.Flags.String("as") == "" || !service.HasPassword(spec.User) {
		return "", nil
	}
	if spec.Password, err = readPassword(ctx, c, spec.User); err != nil {
		return "", err
	}
	granted, err := windows.LogOn(spec)
	if granted {
		c.Report.Note("%s now has the right “Log on as a service”.", spec.User)
	}
	if err == nil {
		return spec.Password, nil
	}
	refusal := &exit.Error{Code: exit.NotAllowed, Detail: exit.Sentence(fmt.Sprintf("a service cannot log on as %s: %v", spec.User, err)), Cause: err,
		Hint: "Nothing was installed. The account must be enabled and have a password, and no policy may deny it “Log on as a service”."}
	if errors.Is(err, service.ErrWrongPassword) {
		refusal.Hint = "Nothing was installed. Type the account's password, not its PIN. For a Microsoft account, that is its online password."
	}
	return "", refusal
}

// readPassword asks for the password of the account that a Windows service will run as.
func readPassword(ctx context.Context, c *command.Call, user string) (string, error) {
	read := c.AskSecret
	if !c.Input.TTY {
		read = func(ctx context.Context, _ string) ([]byte, error) { return c.Input.Read(ctx, "-", command.MaxSecret) }
	}
	text, err := read(ctx, fmt.Sprintf("Password of %s (passed to Windows; lanjobs does not store it):", user))
	if command.IsUnanswered(err) {
		return "", c.Usage("%s, pipe the password of %s into this command.", c.WhereUnanswered(), user)
	}
	return passphrase(text).secret(), err
}
