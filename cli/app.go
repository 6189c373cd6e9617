package cli

import (
	"context"
	"slices"
	"strings"

	urfave "github.com/urfave/cli/v2"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/access"
	"lanjobs/cli/commands/alerts"
	"lanjobs/cli/commands/intask"
	"lanjobs/cli/commands/jobs"
	"lanjobs/cli/commands/machines"
	"lanjobs/cli/commands/nodeadmin"
	"lanjobs/cli/commands/run"
	"lanjobs/cli/commands/submit"
	"lanjobs/cli/commands/upgrade"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/paste"
)

// dispatch parses a command line with urfave/cli, and runs the command with do. Tests replace that function.
func dispatch(ctx context.Context, w *command.World, words []string, do command.RunFunc) error {
	if len(words) > 0 && words[0] == "--version" {
		return write(w, "lanjobs "+w.Host.Version+"\n")
	}
	if slices.Equal(words, task.LauncherCommand[1:]) {
		return launch(ctx, w, do)
	}
	cmd, path, rest := find(words)
	sorted, help, err := cmd.Sort(rest)
	namesNoSubcommand := len(rest) == 0 || command.IsFlag(rest[0])
	if !help && cmd.Default != "" && namesNoSubcommand {
		cmd, path, rest = find(slices.Insert(slices.Clone(words), slices.Index(words, cmd.Name)+1, cmd.Default))
		sorted, help, err = cmd.Sort(rest)
	}
	var params []task.ParamDef
	var paramHelp string
	dashes := slices.Index(sorted, "--")
	operands := sorted[dashes+1:]
	w.Screen.Verbose = slices.Contains(sorted[:dashes], "--verbose=true") // help is shown before the flags are parsed
	needsExplaining := help || err != nil
	if needsExplaining && cmd.Params != nil && len(operands) > 0 {
		params, paramHelp = cmd.Params(ctx, &w.Input, path, operands[0])
	}
	switch name := paramAsFlag(params, rest); {
	case help && paramHelp != "":
		return write(w, paramHelp)
	case err != nil && name != "" && command.FindFlag(cmd.AllFlags(), name) == nil && !help:
		return exit.Usage(path, "%s is a parameter, not a flag. Write %[1]s=VALUE, without dashes.", name)
	case help:
		return writeHelp(&w.Screen, &w.Machine, helpFor(&w.Screen, cmd, path))
	case err != nil:
		sentence := err.Error()
		switch {
		case paste.EndsInCommand(sentence):
			sentence += " ·"
		case !strings.HasSuffix(sentence, "?"):
			sentence = strings.TrimSuffix(sentence, ".") + "."
		}
		return exit.Usage(path, "%s All flags: %s --help", sentence, path)
	}
	sorted, notes := cmd.JoinRepeats(sorted)
	for _, note := range notes {
		report.New(&w.Screen).Note("lanjobs: note: %s", note)
	}
	root := parser(w, Tree(), "lanjobs", strings.Fields(path)[1:], func(ctx context.Context, c *command.Call) error {
		c.AsTyped, c.Words = rest, sorted
		return do(ctx, c)
	})
	app := &urfave.App{
		Name: root.Name, Flags: root.Flags, Commands: root.Subcommands, Action: root.Action, OnUsageError: root.OnUsageError, HideHelp: true,
		DisableSliceFlagSeparator: true,                            // do not split flag values at commas
		ExitErrHandler:            func(*urfave.Context, error) {}, // keep urfave/cli from exiting the process
	}
	return app.RunContext(ctx, append(strings.Fields(path), sorted...))
}

// launch runs the line of a schedule as its launcher.
func launch(ctx context.Context, w *command.World, do command.RunFunc) error {
	return run.Launch(ctx, w, func(ctx context.Context, line []string, asLauncher command.RunFunc) error {
		return dispatch(ctx, w, line, func(ctx context.Context, c *command.Call) error {
			c.Command.Run = asLauncher
			return do(ctx, c)
		})
	})
}

// paramAsFlag returns the first parameter that the command line writes as a flag, or "".
func paramAsFlag(params []task.ParamDef, words []string) string {
	for _, word := range words {
		if name, _, _ := strings.Cut(strings.TrimLeft(word, "-"), "="); command.IsFlag(word) && jobfile.Declares(params, name) {
			return name
		}
	}
	return ""
}

// find returns the command or group that a command line names, its full name, and the remaining words. Common flags may come before the
// command's name. In that position, --data-dir and --cluster are ignored by commands that lack them, so that a shell alias can set them.
func find(words []string) (cmd *command.Command, path string, rest []string) {
	cmd, path = Tree(), "lanjobs"
	common := command.CommonFlags(^command.Takes(0))
	var early [][]string
	for len(words) > 0 && cmd.Run == nil {
		n := 1
		if command.IsFlag(words[0]) {
			if f := command.FindFlag(common, words[0]); f != nil && f.TakesValue() && !strings.Contains(words[0], "=") {
				n = min(2, len(words))
			}
			early = append(early, words[:n])
		} else if sub := cmd.Find(words[0]); sub != nil {
			cmd, path = sub, path+" "+sub.Name
		} else {
			break
		}
		words = words[n:]
	}
	for _, flag := range early {
		f := command.FindFlag(common, flag[0])
		choosesCluster := f != nil && (f.Name == "data-dir" || f.Name == "cluster")
		if !choosesCluster || command.FindFlag(cmd.AllFlags(), f.Name) != nil {
			rest = append(rest, flag...)
		}
	}
	return cmd, path, append(rest, words...)
}

// parser converts a command to a urfave/cli command. names is the subcommand that the user typed, such as ["node", "drain"].
// Other branches of the command tree are not converted.
func parser(w *command.World, cmd *command.Command, path string, names []string, do command.RunFunc) *urfave.Command {
	p := &urfave.Command{Name: cmd.Name, HideHelp: true}
	for _, f := range cmd.AllFlags() {
		p.Flags = append(p.Flags, f.Parser())
	}
	for _, sub := range cmd.Commands {
		if len(names) == 0 || sub.Name == names[0] {
			p.Subcommands = append(p.Subcommands, parser(w, sub, path+" "+sub.Name, names[min(1, len(names)):], do))
		}
	}
	p.OnUsageError = func(_ *urfave.Context, err error, _ bool) error { return exit.Usage(path, "%v", err) } // an environment variable has an invalid value
	p.Action = func(u *urfave.Context) error {
		word := u.Args().First()
		mayMeanMachines := path == cmd.Name || cmd.Name == "node"
		switch {
		case path == cmd.Name && slices.Contains(guideTopics, word):
			return exit.Usage(path, "no command %q. See: %s", word, paste.Command("lanjobs help %s", word))
		case mayMeanMachines && command.InsteadOf(word) != "":
			return exit.Usage(path, "no command %q. %s", word, command.InsteadOf(word))
		case path == cmd.Name && word != "" && command.Meant(cmd, u.Args().Slice()).Command != "":
			return exit.Usage(path, "no command %q. %s", word, command.Meant(cmd, u.Args().Slice()))
		case cmd.Run == nil && word != "":
			return exit.Usage(path, "no command %q.%s All commands: %s --help", word, command.DidYouMean(cmd.Names(), word), path)
		case cmd.Run == nil && path == cmd.Name:
			return writeHelp(&w.Screen, &w.Machine, helpFor(&w.Screen, cmd, path))
		case cmd.Run == nil:
			return exit.Usage(path, "a command is missing.\n%s", strings.TrimRight(helpOn(cmd, path), "\n"))
		}
		c := command.NewCall(w, cmd, path)
		if err := c.Read(u); err != nil {
			return c.WithMeant(u.Context, err)
		}
		return c.WithMeant(u.Context, do(u.Context, c))
	}
	return p
}

func write(w *command.World, text string) error { return w.Screen.Write(w.Screen.Out().Text(text)) }

// Tree returns all commands. Help, shell completion and the parser are generated from it.
func Tree() *command.Command {
	return &command.Command{
		Name: "lanjobs", Short: "run jobs on the machines of a small network",
		Commands: slices.Concat(
			[]*command.Command{run.Command(), submit.Command()},
			jobs.Commands(),
			[]*command.Command{jobs.RecipeGroup()},
			nodeadmin.Commands(),
			machines.Commands(),
			[]*command.Command{alerts.Group(), upgrade.Command()},
			access.Commands(),
			[]*command.Command{intask.Group(), simulateCommand(), helpCommand(), completionCommand(), manCommand(), versionCommand(), completeCommand()},
		),
	}
}

// sections groups the commands in the main help, in the order in which a new user needs them.
var sections = []struct {
	title string
	names []string
}{
	{"start", []string{"init", "join", "approve", "run", "submit", "status", "ui", "doctor", "help"}},
	{"jobs", []string{"ls", "ps", "show", "logs", "exec", "wait", "get", "cancel", "retry", "pause", "resume", "rm", "schedule", "recipe"}},
	{"machines", []string{"node", "alerts", "service", "stop", "restart", "upgrade", "backup", "token", "login", "logout", "leave", "version"}},
	{"advanced", []string{"queue", "priority", "events", "client", "serve", "api", "task", "simulate", "recover", "completion", "man"}},
}
