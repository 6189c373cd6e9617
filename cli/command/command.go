package command

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	urfave "github.com/urfave/cli/v2"

	"lanjobs/cli/exit"
	"lanjobs/cli/host"
	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/task"
)

// Command is one command of the program: what may be typed, and what it does. A group such as "node" has commands instead of Run.
type Command struct {
	Name     string
	Operands string // as usage shows them: "JOB…"
	Short    string // one line in lists
	Long     string // the rest of its help
	Min, Max int    // number of operands; max < 0: any number
	Line     bool   // the words after "--" are a command line to run
	Takes    Takes  // the common flags that it has
	Flags    []Flag
	Hidden   bool
	Run      func(ctx context.Context, c *Call) error
	Commands []*Command
	Default  string // of a group: the command that runs if none is named
}

// Find returns the command of a name in a group, nil if there is none.
func (cmd *Command) Find(name string) *Command {
	for _, sub := range cmd.Commands {
		if sub.Name == name {
			return sub
		}
	}
	return nil
}

// Names returns the names of a group's commands that help shows.
func (cmd *Command) Names() (names []string) {
	for _, sub := range cmd.Commands {
		if !sub.Hidden {
			names = append(names, sub.Name)
		}
	}
	return names
}

// Call is one use of a command: what was typed, and what the command works with.
type Call struct {
	Command *Command
	Path    string   // "lanjobs node drain"
	Args    []string // operands
	After   []string // the words after "--", if Command.Line is set
	Dash    bool     // "--" was there
	Flags   *urfave.Context
	Opt     options

	Clock   task.Clock
	Screen  *screen.Screen
	Input   *Input
	Machine *reach.Machine
	Reach   *reach.Reach
	Host    *host.Host
}

func NewCall(w *World, cmd *Command, path string) *Call {
	s, h := w.Screen, w.Host
	s.Clock = w.Clock
	r := &reach.Reach{Machine: &w.Machine, Clock: w.Clock, Command: path}
	h.Reach, h.Screen = r, &s
	return &Call{Command: cmd, Path: path, Clock: w.Clock, Screen: &s, Input: &w.Input, Machine: &w.Machine, Reach: r, Host: &h}
}

// Read copies the flags and operands that urfave/cli has parsed, and validates them.
func (c *Call) Read(u *urfave.Context) error {
	c.Flags, c.Args = u, u.Args().Slice()
	if i := slices.Index(c.Args, "--"); i >= 0 && c.Command.Line {
		c.Args, c.After, c.Dash = c.Args[:i], c.Args[i+1:], true
	}
	if err := c.readOptions(); err != nil {
		return c.Usage("%v", err)
	}
	if c.Screen.ErrTTY && !c.Screen.Quiet {
		c.Reach.Slow = func(text string) { c.Screen.Say("%s", text) }
	}
	return c.countOperands()
}

var operandNames = regexp.MustCompile(`\b[A-Z]{2,}(\.[A-Z]+)?|bash\|zsh\|fish\|pwsh`)

func (c *Call) countOperands() error {
	n, most := len(c.Args), c.Command.Max
	switch {
	case n < c.Command.Min:
		missing := "an operand"
		if names := operandNames.FindAllString(c.Command.Operands, -1); len(names) > 0 {
			missing = names[min(n, len(names)-1)]
		}
		return c.Usage("%s is missing. Usage: %s", missing, UsageLine(c.Command, c.Path))
	case slices.Contains(c.Args, "") && !c.Command.Line && !strings.HasPrefix(c.Path, "lanjobs task"):
		return c.Usage("an operand is empty (an unset variable?). Usage: %s", UsageLine(c.Command, c.Path))
	case most >= 0 && n > most && c.Command.Line && !c.Dash:
		return c.Usage("unexpected operand %q. If you mean a command: %s -- %s", c.Args[most], c.Path, strings.Join(c.Args, " "))
	case most >= 0 && n > most:
		return c.Usage("unexpected operand %q. Usage: %s", c.Args[most], UsageLine(c.Command, c.Path))
	}
	return nil
}

// Usage returns the error for a wrong command line.
func (c *Call) Usage(format string, args ...any) error { return exit.Usage(c.Path, format, args...) }

// Confirm asks a person. It fails without a terminal and without the answer "y" or "yes".
func (c *Call) Confirm(ctx context.Context, question string) error {
	if c.Opt.Yes {
		return nil
	}
	if !c.Input.TTY {
		return c.Usage("%s Without a terminal, confirm with --yes.", question)
	}
	fmt.Fprintf(c.Screen.Stderr, "%s [y/N] ", question)
	switch strings.ToLower(c.Input.Line(ctx)) {
	case "y", "yes":
		return nil
	}
	return &exit.Error{Code: exit.Bad, Detail: "nothing was changed."}
}

// Asking wraps a function that needs an API client into a command.
func Asking(run func(context.Context, *Call, *reach.Client) error) func(context.Context, *Call) error {
	return func(ctx context.Context, c *Call) error {
		cl, err := c.Reach.Ask(ctx)
		if err != nil {
			return err
		}
		return run(ctx, c, cl)
	}
}

// UsageLine returns a line such as "lanjobs logs [flags] JOB[/STAGE/N[#K]]".
func UsageLine(cmd *Command, path string) string {
	line := path
	if len(cmd.Flags) > 0 || cmd.Takes != 0 {
		line += " [flags]"
	}
	if cmd.Operands != "" {
		line += " " + cmd.Operands
	}
	return line
}

// World is the environment of all commands. Tests replace it to simulate terminals and machines.
type World struct {
	Clock   task.Clock
	Screen  screen.Screen
	Input   Input
	Machine reach.Machine
	Host    host.Host
}
