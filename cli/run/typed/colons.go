package typed

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/run/request"
	"lanjobs/task/glob"
)

// This file is for people who end a command with a list as GNU parallel takes it: convert {} small/{} ::: *.tif. The program would get
// all of that as arguments, and many programs overwrite their last one.

func startsList(word string) bool {
	return slices.Contains([]string{":::", "::::", ":::+", "::::+"}, word)
}

// takesColons reports whether a command has a program that reads such lists itself.
func takesColons(words []string) bool {
	return slices.ContainsFunc(strings.Fields(strings.Join(words, " ")), func(word string) bool {
		program := strings.TrimSuffix(filepath.Base(word), ".exe")
		return slices.Contains([]string{"parallel", "env_parallel", "rust-parallel", "parset"}, program)
	})
}

// ConfirmColons shows the line that was probably meant if a command has such a list, and asks whether to run it as it is typed. It returns
// an error if the answer is no.
func ConfirmColons(ctx context.Context, c *command.Call, req *request.Request) error {
	at := slices.IndexFunc(req.Command, startsList)
	if at < 1 || at == len(req.Command)-1 || takesColons(req.Command[:at]) {
		return nil
	}
	c.Screen.Warn("lanjobs: %s starts no list here. It and all words after it would be arguments of the command.", req.Command[at])
	c.Screen.Warn("%sFor a list, write: %s", exit.Indent, meantLine(c, req, at))
	return c.ConfirmBriefly(ctx, "Run the command as you have typed it?", "the command runs as it is typed")
}

// maxRetyped is how many items a suggested line repeats.
const maxRetyped = 50

// meantLine returns the line for a command whose list starts at a word.
func meantLine(c *command.Call, req *request.Request, at int) string {
	const anyList = `printf '%s\n' a b c | lanjobs run --lines - -- COMMAND {}, or for files --each '*.txt'`
	words, marker := req.Command[:at], req.Command[at]
	items := req.Command[at+1:]
	if len(words) == 1 && strings.Contains(words[0], " ") { // GNU parallel gives it to a shell
		words = []string{"sh", "-c", words[0]}
	}
	with := func(flags ...string) string { return c.Retype(slices.Concat(flags, []string{"--"}, words)...) }
	switch {
	case req.List.Repeat != request.Once:
		return anyList
	case slices.ContainsFunc(items, startsList):
		return `printf '%s\n' {a,b},{1,2,3} | lanjobs run --csv - --no-header -- COMMAND {1} {2}`
	case marker == "::::" && len(items) == 1:
		return with("--lines", items[0])
	case marker != ":::":
		return anyList
	}
	if pattern := patternOf(req.Dir, items); pattern != "" {
		return with("--each", pattern)
	}
	if len(items) > maxRetyped {
		return anyList
	}
	isNoFile := func(item string) bool { return !isLocalFile(req.Dir, item) || strings.HasPrefix(item, "-") }
	if req.SendsFiles() && !slices.ContainsFunc(items, isNoFile) { // only --each sends the files
		return with(append([]string{"--each"}, items...)...)
	}
	return `printf '%s\n' ` + command.Join(items) + " | " + with("--lines", request.Stdin)
}

// patternOf returns the pattern from which a shell may have made some names, such as in/*.tif, or "".
func patternOf(dir string, names []string) string {
	folder, _ := path.Split(names[0])
	pattern := glob.Escape(folder) + "*" + glob.Escape(path.Ext(names[0]))
	found, _ := glob.Files(os.DirFS(dir), pattern, new(0)) // a bad pattern matches nothing
	slices.Sort(found)
	if !slices.Equal(found, slices.Sorted(slices.Values(names))) {
		return ""
	}
	return pattern
}
