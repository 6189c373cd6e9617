package cli

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/text/paste"
)

// maxHelpLines is the length above which the help of a command is shortened at a terminal: two screens of 24 lines.
const maxHelpLines = 48

// helpFor returns the help of a command or group. Only a terminal gets a short form, so that grep and less see everything.
func helpFor(s *screen.Screen, cmd *command.Command, path string) string {
	whole := helpOn(cmd, path)
	isLong := strings.Count(whole, "\n") > maxHelpLines
	switch {
	case !s.CalmOut() || !isLong:
		return whole
	case path == cmd.Name:
		return shortRootHelp(cmd)
	case cmd.Run != nil:
		return shortCommandHelp(cmd, path)
	}
	return whole
}

// shortRootHelp fits one screen. It has only the names of the commands.
func shortRootHelp(root *command.Command) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s\n\n%s\n", root.Name, root.Short, firstSteps)
	b.WriteString("Commands, each explained in \"lanjobs help all\"\n")
	for _, s := range sections {
		fmt.Fprintf(&b, "  %-10s%s\n", s.title, strings.Join(s.names, ", "))
	}
	b.WriteString("\n" + moreHelp())
	return foldHelp(b.String())
}

// moreHelp returns the lines of the main help that lead to the other pages.
func moreHelp() string {
	const forms = `Help: lanjobs COMMAND --help · lanjobs help TOPIC · search: lanjobs help WORD`
	return forms + "\nTopics: " + strings.Join(guideTopics, ", ") + "\n"
}

// shortCommandHelp leaves out the rare flags.
func shortCommandHelp(cmd *command.Command, path string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s\n\n", path, cmd.Short)
	explainCommand(&b, cmd, path)
	b.WriteString(flagList("Everyday flags", ungrouped(cmd.AllFlags(), func(f command.Flag) bool { return f.Rare })))
	fmt.Fprintf(&b, "\nAll flags: %s\n", paste.Plain(paste.Command("lanjobs help %s --verbose", strings.Fields(path)[1:])))
	return foldHelp(b.String())
}

// ungrouped returns some of the flags, without the headings of their groups.
func ungrouped(flags []command.Flag, isLeftOut func(command.Flag) bool) []command.Flag {
	flags = slices.DeleteFunc(slices.Clone(flags), isLeftOut)
	for i := range flags {
		flags[i].Group = ""
	}
	return flags
}
