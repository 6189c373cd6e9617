package cli

import (
	"cmp"
	"context"
	"embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/system/fileop"
	"lanjobs/task/text/paste"
)

func helpCommand() *command.Command {
	return &command.Command{
		Name: "help", Operands: "[TOPIC|COMMAND…]", Max: -1, Short: "show help about a command or a topic",
		Long: "To list all commands: lanjobs help all\nTopics: " + strings.Join(topicNames(), ", ") + ".\n" +
			"Any other word is searched for in all help: lanjobs help cron\nAt a terminal, a long help leaves out the rare flags. --verbose shows them.",
		Run: func(_ context.Context, c *command.Call) error {
			if slices.Equal(c.Args, []string{allCommands}) {
				return writeHelp(c.Screen, c.Machine, helpOn(Tree(), "lanjobs"))
			}
			cmd, path, rest := find(c.Args)
			text := helpFor(c.Screen, cmd, path)
			if path == "lanjobs upgrade" { // the topic is older than the command, and many messages point to it
				rest = c.Args
			}
			if len(rest) > 0 {
				word, ok := rest[0], false
				if text, ok = topic(word); !ok || len(c.Args) > 1 {
					advice := screen.Optional("%s\n\n", strings.Join(c.Screen.Out().Wrap(command.InsteadOf(word)), "\n"))
					text = advice + searchHelp(strings.Join(c.Args, " "))
				}
				if text == "" {
					hint := command.DidYouMean(helpWords(), word)
					return c.Usage("there is no help on %q.%s Topics: %s; commands: %s", word, hint, strings.Join(topicNames(), ", "), paste.Command("lanjobs help all"))
				}
			}
			return writeHelp(c.Screen, c.Machine, text)
		},
	}
}

// writeHelp shows a page of the help, with its examples in the shell of this machine.
func writeHelp(s *screen.Screen, m *client.Machine, page string) error {
	return s.Write(s.Out().Text(paste.ShellOf(m.GOOS).Help(page)))
}

// allCommands is the operand of help that asks for the whole main help.
const allCommands = "all"

// helpWords returns the operands of help that name a page.
func helpWords() []string { return slices.Concat(topicNames(), Tree().Names(), []string{allCommands}) }

// helpOn returns the whole help of a command or group.
func helpOn(cmd *command.Command, path string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s\n\n", path, cmd.Short)
	switch {
	case cmd.Run != nil:
		commandHelp(&b, cmd, path)
	case path == cmd.Name:
		rootHelp(&b, cmd)
	default:
		w := columns(&b)
		for _, sub := range cmd.Commands {
			operands := strings.TrimSuffix(sub.Operands, " [NAME=VALUE…]") // it would leave no room for the descriptions
			if sub.Run == nil {
				operands = "…"
			}
			fmt.Fprintf(w, "  %s\t%s\n", strings.TrimSpace(path+" "+sub.Name+" "+operands), sub.Short)
		}
		w.Flush()
		fmt.Fprintf(&b, "\nHelp on a command: %s COMMAND --help\n", path)
	}
	return foldHelp(b.String())
}

// firstSteps begins the main help.
const firstSteps = `First steps
  lanjobs run -- echo hello  run a command; this needs no setup
  lanjobs run video FILE     transcode a video
  lanjobs init               on the first machine: create a cluster
  lanjobs join MACHINE       on each other machine
  lanjobs submit job.yaml    give the cluster a job; keys: lanjobs help job.yaml
  lanjobs status             see the machines and jobs
`

func rootHelp(b *strings.Builder, root *command.Command) {
	b.WriteString(firstSteps + "\n" + moreHelp())
	for _, s := range sections {
		fmt.Fprintf(b, "\n%s\n", s.title)
		for _, name := range s.names {
			cmd := root.Find(name)
			usage := strings.TrimSpace(name + " " + cmd.Operands + strings.Join(cmd.Names(), "|"))
			if screen.ASCIIWidth(usage) > helpWidth-2 {
				usage = name + " …"
			}
			entry(b, usage, cmd.Short)
		}
	}
	fmt.Fprintf(b, "\nAdvanced topics: %s\n", strings.Join(advancedTopics, ", "))
}

// descriptionColumn is the column at which command descriptions start in the main help.
const descriptionColumn = 29

// entry writes a command and its description to the help text. A long command gets a line of its own.
func entry(b *strings.Builder, name, text string) {
	if len([]rune(name)) > descriptionColumn-4 {
		fmt.Fprintf(b, "  %s\n", name)
		name = ""
	}
	fmt.Fprintf(b, "  %-*s%s\n", descriptionColumn-2, name, text)
}

func commandHelp(b *strings.Builder, cmd *command.Command, path string) {
	explainCommand(b, cmd, path)
	b.WriteString(flagList("Flags", cmd.Flags) + commonFlagList(cmd.Takes))
}

// explainCommand writes the part of a command's help that comes before its flags.
func explainCommand(b *strings.Builder, cmd *command.Command, path string) {
	if len(cmd.Examples) > 0 {
		fmt.Fprintf(b, "  %s\n\n", strings.Join(cmd.Examples, "\n  "))
	}
	fmt.Fprintf(b, "Usage: %s\n", command.UsageLine(cmd, path))
	if cmd.Long != "" {
		fmt.Fprintf(b, "\n%s\n", strings.Trim(cmd.Long, "\n"))
	}
}

func commonFlagList(takes command.Takes) string {
	return flagList("Common flags and their environment variables", command.CommonFlags(takes))
}

// flagList returns flags with their descriptions. heading is that of the flags before the first group.
func flagList(heading string, flags []command.Flag) string {
	b := &strings.Builder{}
	flags = slices.DeleteFunc(slices.Clone(flags), func(f command.Flag) bool { return f.Hidden })
	width := 0
	for _, f := range flags {
		width = max(width, len(flagName(f)))
	}
	for i, f := range flags {
		if i == 0 || f.Group != "" {
			fmt.Fprintf(b, "\n%s:\n", cmp.Or(f.Group, heading))
		}
		_, text := placeholder(f.Usage)
		fmt.Fprintf(b, "  %-*s  %s%s\n", width, flagName(f), text, screen.Optional(" [%s]", f.Env))
	}
	return foldHelp(b.String())
}

// flagName returns a text such as "--jobs, -j N".
func flagName(f command.Flag) string {
	name := "--" + f.Name + screen.Optional(", -%s", f.Short)
	if value, _ := placeholder(f.Usage); f.TakesValue() {
		name += " " + cmp.Or(value, "VALUE")
	}
	return name
}

// placeholder extracts the back-quoted value name from a flag's help text. It also returns the text without the quotes.
func placeholder(text string) (value, rest string) {
	before, after, _ := strings.Cut(text, "`")
	value, after, _ = strings.Cut(after, "`")
	return value, before + value + after
}

func columns(b *strings.Builder) *tabwriter.Writer { return tabwriter.NewWriter(b, 0, 0, 2, ' ', 0) }

//go:embed topics
var topicFiles embed.FS

// The main help names guideTopics at its top, and advancedTopics at its end.
var (
	guideTopics    = []string{"job.yaml", "schedules", "sweep", "test", "watch", "disk", "upgrade", "uninstall"}
	advancedTopics = []string{"tasks", "checkpoints", "queues", "environment", "exit-codes", "stuck", "lost-quorum", "other-tools", "job.schema.json", "grafana.json", "prometheus-rules.yaml"}
)

func topicNames() []string { return slices.Concat(guideTopics, advancedTopics) }

// topic returns the text of a help topic. The topics about job files are generated from the schema.
func topic(name string) (string, bool) {
	switch name {
	case "hung", "hang", "hangs":
		return topic("stuck")
	case "job.yaml":
		return foldHelp(jobfile.SchemaHelp()), true
	case "job.schema.json":
		return string(jobfile.JSONSchema()), true
	}
	if strings.Contains(name, ".") { // a file for another program
		text, err := topicFiles.ReadFile("topics/" + name)
		return string(text), err == nil
	}
	text, err := topicFiles.ReadFile("topics/" + name + ".txt")
	return foldHelp(string(text)), err == nil
}

func manCommand() *command.Command {
	return &command.Command{
		Name: "man", Short: "show the manual page",
		Long: "On a terminal, this opens the page with man(1). Otherwise it prints the page's source, which you can install: lanjobs man > lanjobs.1",
		Run: func(_ context.Context, c *command.Call) error {
			page := manPage()
			if c.Screen.OutTTY {
				return readWithMan(page)
			}
			return c.Screen.Write(page)
		},
	}
}

func readWithMan(page string) error {
	program, err := exec.LookPath("man")
	if err != nil {
		return &exit.Error{Code: exit.NotFound, Detail: "cannot show the manual page, because man is not installed.",
			Hint: "All commands: " + paste.Command("lanjobs help all") + "   One command: " + paste.Command("lanjobs COMMAND --help"), Cause: err}
	}
	dir, err := os.MkdirTemp("", "lanjobs-man-")
	if err != nil {
		return err
	}
	defer fileop.RemoveAll(dir)
	file := filepath.Join(dir, "lanjobs.1")
	if err := os.WriteFile(file, []byte(page), 0o600); err != nil {
		return err
	}
	cmd := exec.Command(program, file)
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	return cmd.Run()
}

func manPage() string {
	var b strings.Builder
	g := Tree()
	fmt.Fprintf(&b, ".TH lanjobs 1\n.SH NAME\nlanjobs \\- %s\n", g.Short)
	manCommands(&b, g, g.Name)
	return b.String()
}

func manCommands(b *strings.Builder, cmd *command.Command, path string) {
	literal := strings.NewReplacer("\\", `\e`, "-", `\-`, "\n.", "\n\\&.", "\n'", "\n\\&'")
	if cmd.Run != nil && !cmd.Hidden {
		fmt.Fprintf(b, ".SH %s\n.nf\n%s.fi\n", path, literal.Replace(helpOn(cmd, path)))
	}
	for _, sub := range cmd.Commands {
		manCommands(b, sub, path+" "+sub.Name)
	}
}
