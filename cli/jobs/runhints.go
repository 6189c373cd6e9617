package jobs

import (
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/task"
	"lanjobs/task/itemlist"
)

// ownPlaceholders are programs in whose arguments {} or ::: has a meaning.
var ownPlaceholders = []string{"find", "fd", "fdfind", "xargs", "parallel", "rush", "jq"}

func hasOwnPlaceholders(words []string) bool {
	return slices.ContainsFunc(strings.Fields(strings.Join(words, " ")), func(word string) bool {
		return slices.Contains(ownPlaceholders, strings.TrimSuffix(filepath.Base(word), ".exe"))
	})
}

// refuseColons returns an error for a list after :::, as GNU parallel takes it. The command would get the list as its arguments.
func refuseColons(c *command.Call) error {
	isColons := func(word string) bool { return word == ":::" || word == "::::" }
	i := slices.IndexFunc(c.After, isColons)
	switch {
	case i < 0 || isColons(c.After[len(c.After)-1]) || hasOwnPlaceholders(c.After[:i]):
		return nil
	case c.After[i] == "::::":
		return c.Usage("lanjobs takes no list after ::::. Write: lanjobs run --lines %s -- COMMAND {}", task.ShowFile(c.After[i+1]))
	}
	return c.Usage("lanjobs takes no list after :::. Write: printf '%%s\\n' a b c | lanjobs run --lines - -- COMMAND {}\n%sFor files: lanjobs run --each '*.txt' -- COMMAND {}", exit.Indent)
}

// hintAtCommand says what a command line probably does not do as its author expects. It refuses nothing, because each of these lines may be
// meant as it is. flag is the one of shardFlags that was given.
func hintAtCommand(c *command.Call, flag string, list *itemlist.List, spec *task.Spec) {
	isPlaceholder := func(word string) bool {
		return slices.ContainsFunc(inBraces().FindAllString(word, -1), func(text string) bool {
			return itemPlaceholders[text] != "" && (text != "{}" || !strings.ContainsAny(word, `"'(:=$`)) // not the {} of JSON or of a program
		})
	}
	stdinRead := list != nil && c.Flags.String(flag) == "-"
	switch i := slices.IndexFunc(c.After, isPlaceholder); {
	case list == nil && flag != "each" && i >= 0 && !hasOwnPlaceholders(c.After):
		c.Screen.Say("lanjobs: note: there is no list, so %s stays as it is. To run the command for each line of standard input, add --lines -; for each file, --each GLOB.",
			inBraces().FindString(c.After[i]))
	case !stdinRead && c.Input.HasUnread():
		c.Screen.Say("lanjobs: note: standard input is not passed on to the command. To run it for each line, add --lines -; to send data, save it in a file and add --files FILE.")
	}
	st := &spec.Stages[0]
	if sent := spec.AllFiles(); flag == "lines" && st.Workdir == "" && isLocalFile(c.Input, list.Items[0]) && listsLocalFiles(c.Input, list) &&
		!slices.ContainsFunc(sent, func(f task.File) bool { return f.Name == filepath.ToSlash(filepath.Clean(list.Items[0])) }) {
		c.Screen.Say("lanjobs: note: lines are text, so %s and the other files are not sent. To send each shard its file, write --each - instead of --lines -", task.ShowFile(list.Items[0]))
	}
}
