package command

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	urfave "github.com/urfave/cli/v2"

	"lanjobs/cli/client"
	"lanjobs/cli/localnode/host"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

// Command defines a command: its operands, flags, help and implementation. A group such as "node" has Commands instead of Run.
type Command struct {
	Name     string
	Operands string   // the operands in the usage line, such as "JOB…"
	Short    string   // a one-line description
	Examples []string // command lines with which the help begins
	Long     string   // the detailed help text
	Min, Max int      // the allowed number of operands; a negative Max means no limit
	Line     bool     // the words after "--" are a command line to run
	Takes    Takes    // the common flags that the command accepts
	Flags    []Flag
	// LineAfter, if set, is the number of operands before the command line. If "--" is missing, no word of that line is read as a flag.
	LineAfter int
	// Instead has advice for flags that the command lacks, such as those of other tools.
	Instead map[string]string
	// Params, if set, returns the parameters that the first operand takes, and the help on them. path is the full name of the command.
	Params func(ctx context.Context, in *Input, path, operand string) ([]task.ParamDef, string)
	// Attachment, if set, returns the attachment of a line whose words Sort has returned.
	Attachment func(sorted []string) Attachment
	Hidden     bool
	Run        RunFunc
	Commands   []*Command
	Default    string // the subcommand that runs if none is named
}

// RunFunc runs a parsed command.
type RunFunc func(ctx context.Context, c *Call) error

// Find returns the named subcommand, or nil if there is none.
func (cmd *Command) Find(name string) *Command {
	for _, sub := range cmd.Commands {
		if sub.Name == name {
			return sub
		}
	}
	return nil
}

// Names returns the names of the subcommands that are not hidden.
func (cmd *Command) Names() (names []string) {
	for _, sub := range cmd.Commands {
		if !sub.Hidden {
			names = append(names, sub.Name)
		}
	}
	return names
}

// Call is one invocation of a command. It holds the parsed command line and the command's dependencies.
type Call struct {
	Command *Command
	Path    string   // the full name of the command, such as "lanjobs node drain"
	AsTyped []string // the flags and operands in the order and spelling of the command line
	Words   []string // the flags and operands, as Command.Sort returns them
	Args    []string // the operands on the command line
	After   []string // the words after "--", if Command.Line is set
	Dash    bool     // the command line contains "--"
	Flags   *urfave.Context
	Opt     options

	Clock   task.Clock
	Screen  *screen.Screen
	Report  *report.Reporter
	Input   *Input
	Machine *client.Machine
	Reach   *client.Reach
	API     *client.Client // sends requests to the local node, or to the cluster of a login
	Host    *host.Host

	limit    timeLimit
	recent   recentStatus
	noLeader error // why a wait for the leader has failed; a command waits only once
}

func NewCall(w *World, cmd *Command, path string) *Call {
	s, h := w.Screen, w.Host
	s.Clock = w.Clock
	r := &client.Reach{Machine: &w.Machine, Clock: w.Clock, Command: path}
	reporter := report.New(&s)
	h.Reach, h.Report = r, reporter
	return &Call{Command: cmd, Path: path, Clock: w.Clock, Screen: &s, Report: reporter, Input: &w.Input, Machine: &w.Machine, Reach: r, Host: &h}
}

// Read copies the flags and operands that urfave/cli has parsed, and validates them.
func (c *Call) Read(u *urfave.Context) error {
	c.Flags, c.Args = u, u.Args().Slice()
	if i := slices.Index(c.Args, "--"); i >= 0 && c.Command.Line {
		c.Args, c.After = c.Args[:i], c.Args[i+1:]
		c.Dash = true
	}
	if err := c.readOptions(); err != nil {
		return c.Usage("%v", err)
	}
	if c.Screen.ErrTTY && !c.Screen.Quiet {
		c.Reach.Slow = func(text string) { c.Report.Note("%s", text) }
	}
	c.API = c.Reach.Client()
	c.API.Stale = sync.OnceFunc(func() {
		c.Report.Note("lanjobs: no leader answers, so this information may be out of date. More: %s", paste.Command("lanjobs status"))
	})
	return cmp.Or(c.countOperands(), c.refuseDryRun())
}

var operandNames = lazy.Regexp(`\b[A-Z]{2,}(\.[A-Z]+)?|bash\|zsh\|fish\|pwsh`)

func (c *Call) countOperands() error {
	n, most := len(c.Args), c.Command.Max
	switch {
	case n < c.Command.Min:
		missing := "an operand"
		if names := operandNames().FindAllString(c.Command.Operands, -1); len(names) > 0 {
			missing = names[min(n, len(names)-1)]
		}
		return c.Usage("%s is missing. Usage: %s", missing, UsageLine(c.Command, c.Path))
	case slices.Contains(c.Args, "") && !c.Command.Line && !strings.HasPrefix(c.Path, "lanjobs task"):
		return c.Usage("an operand is empty (an unset shell variable?). Usage: %s", UsageLine(c.Command, c.Path))
	case most >= 0 && n > most && c.Command.Line && !c.Dash:
		return c.Usage("unexpected operand %q. If you mean a command: %s", c.Args[most], paste.Command("%s -- %s", strings.Fields(c.Path), c.Args))
	case most >= 0 && n > most:
		return c.Usage("unexpected operand %q. Usage: %s", c.Args[most], UsageLine(c.Command, c.Path))
	}
	return nil
}

// Usage returns the error for a wrong command line.
func (c *Call) Usage(format string, args ...any) error { return exit.Usage(c.Path, format, args...) }

// Status requests the status of the cluster.
func (c *Call) Status(ctx context.Context) (*apitype.ClusterView, error) {
	return c.Reach.Connect(ctx, c.API)
}

// UseLocalNode makes c.API send requests only to the local node, never through a login. It returns the status of the cluster.
func (c *Call) UseLocalNode(ctx context.Context) (*apitype.ClusterView, error) {
	c.API = c.Reach.ClientHere()
	return c.Reach.ConnectHere(ctx, c.API)
}

// UsageLine returns a line such as "lanjobs logs [flags] JOB[/STAGE/N[#K]]".
func UsageLine(cmd *Command, path string) string {
	line := path
	if len(cmd.Flags) > 0 || cmd.Takes != 0 {
		line += " [flags]"
	}
	return line + screen.Optional(" %s", cmd.Operands)
}

// World is the environment of all commands. Tests replace it to simulate terminals and machines.
type World struct {
	Clock   task.Clock
	Screen  screen.Screen
	Input   Input
	Machine client.Machine
	Host    host.Host
}
