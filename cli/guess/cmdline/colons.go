package cmdline

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/mentions"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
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

// HasColons reports whether a command has such a list, and no program that reads it.
func HasColons(words []string) bool {
	at := slices.IndexFunc(words, startsList)
	return at > 0 && at < len(words)-1 && !takesColons(words[:at])
}

// ColonsAdvice returns the word that seems to start the list of a command that HasColons, and what to write instead.
func ColonsAdvice(c *command.Call, req *request.Request) (marker, advice string) {
	at := slices.IndexFunc(req.Command, startsList)
	return req.Command[at], colons{c, req, at}.advice()
}

// colonsHint is for such a list where no person is asked. It may reach a log, so it repeats nothing of the line.
func colonsHint(c *command.Call, req *request.Request) string {
	at := slices.IndexFunc(req.Command, startsList)
	if at < 0 || at == len(req.Command)-1 || hasOwnPlaceholders(req.Command[:at]) {
		return ""
	}
	advice := aboutLists
	switch {
	case !c.AsksPerson():
	case c.Opt.DryRun && at > 0:
		advice = colons{c, req, at}.advice()
	default:
		return "" // the question before the run has said it
	}
	return fmt.Sprintf("%s and what follows are arguments of the command.\n%s%s", req.Command[at], exit.Indent, advice)
}

// These sentences stand in for a line that cannot be rewritten.
const (
	aboutLists  = "For a list, use --each GLOB or --lines FILE."
	aboutTables = "Several lists are the columns of a table: use --csv FILE."
)

// colons is a line whose command has such a list.
type colons struct {
	call    *command.Call
	request *request.Request
	at      int // the first word of the command that starts a list
}

// advice returns a sentence with the line that does what GNU parallel would. If there is no such line, the sentence names the flags.
func (l colons) advice() string {
	marker, items := l.request.Command[l.at], l.request.Command[l.at+1:]
	switch {
	case l.request.List.Repeat != request.Once:
		return fmt.Sprintf("A job has one list, and --%s has given it. %s", l.request.List.Repeat, aboutTables)
	case slices.ContainsFunc(items, startsList):
		return l.forTable()
	case marker == "::::" && len(items) == 1:
		return report.Typing(report.WriteList, paste.Words(l.with("--lines", items[0])...)).String()
	case marker == "::::":
		return aboutTables
	case marker != ":::":
		return aboutLists
	}
	return l.forItems(items)
}

func (l colons) forItems(items []string) string {
	req := l.request
	isLong := len(items) > request.MaxRetyped
	promisesOrder := req.Output.KeepOrder || req.Output.Records
	maySort := !promisesOrder || slices.IsSorted(items) || isLong // --each sorts the names; a shell has sorted a long list
	if pattern := l.patternOf(items); pattern != "" && maySort {
		return report.Typing(report.WriteList, paste.Words(l.with("--each", pattern)...)).String()
	}
	isNoFile := func(item string) bool { return !mentions.IsLocalFile(req.Dir, item) }
	areSent := req.SendsFiles() && !slices.ContainsFunc(items, isNoFile) // only --each sends the files
	mayBeMisread := func(name string) bool { return strings.HasPrefix(name, "-") || strings.ContainsAny(name, `*?[{$~\`) }
	if areSent && !isLong && maySort && !slices.ContainsFunc(items, mayBeMisread) {
		return report.Typing(report.WriteList, paste.Words(l.with(append([]string{"--each"}, items...)...)...)).String()
	}
	flags := []string{"--lines", request.Stdin}
	if areSent {
		flags[0] = "--each"
	}
	canPipe := req.Schedule == nil && l.call.Machine.GOOS != "windows"
	switch {
	case !canPipe && areSent:
		return report.Typing(report.ListByPattern, paste.Words(l.with("--each", "GLOB")...)).String()
	case !canPipe, isLong && !areSent:
		return report.Typing(report.ListInFile, paste.Words(l.with("--lines", "FILE")...)).String()
	case isLong:
		return report.Step{Kind: report.LongList, Use: report.BehindNames, Command: paste.Words(l.with(flags...)...)}.String()
	}
	format := `%s\n`
	if slices.ContainsFunc(items, request.IsUnsafeAsLine) {
		format = `%s\0`
		flags = append(flags, "--null")
	}
	return report.Typing(report.WriteList, paste.Command("printf %s %s | %s", format, items, l.with(flags...))).String()
}

// with returns the words of the line without its list, and with more flags.
func (l colons) with(flags ...string) []string {
	return l.call.Retype(slices.Concat(flags, []string{"--"}, l.program("{}"))...)
}

var shellOperators = []string{"|", "||", "&&", ";", "<", ">", ">>", "2>", "2>&1"}

// program returns the command before the list. GNU parallel joins its words for a shell, so a script gets one. item has the placeholders
// for a script without any, which would otherwise get the item as $0.
func (l colons) program(item string) []string {
	words := l.request.Command[:l.at]
	isOperator := func(word string) bool { return slices.Contains(shellOperators, word) }
	isOneScript := len(words) == 1 && strings.ContainsAny(words[0], " \t\n|;<>&") && !mentions.IsLocalFile(l.request.Dir, words[0])
	endsExec := slices.Contains(words, "-exec") // find has its own ;
	if !isOneScript && (endsExec || !slices.ContainsFunc(words, isOperator)) {
		return words
	}
	script := words[0]
	if !isOneScript {
		script = strings.Join(task.Map(words, inScript), " ")
	}
	if !placeholder().MatchString(script) {
		script += " " + item
	}
	return append(shell.Runner(script), script)
}

// placeholder matches {}, {/.}, {2} and the like, but not ${1}.
var placeholder = lazy.Regexp(`(^|[^$])\{(\d*(\.|//?|/\.)?|[#+])\}`)

// inScript returns a word of a command for a script of sh.
func inScript(word string) string {
	if slices.Contains(shellOperators, word) {
		return word
	}
	if bare := request.InBraces().ReplaceAllString(word, "x"); placeholder().MatchString(word) && paste.QuoteForSh(bare) == bare {
		return word
	}
	return paste.QuoteForSh(word)
}

// patternOf returns the pattern from which a shell may have made some names, such as in/*.tif, or "".
func (l colons) patternOf(names []string) string {
	folder, _ := path.Split(names[0])
	pattern := glob.Escape(folder) + "*" + glob.Escape(path.Ext(names[0]))
	startsElsewhere := l.request.Folder() != "" && !l.request.InCurrentFolder()
	if startsElsewhere || strings.ContainsAny(pattern, "$~") || slices.ContainsFunc(names, request.IsUnsafeAsLine) {
		return ""
	}
	found, _ := glob.Files(os.DirFS(l.request.Dir), pattern, new(0)) // a bad pattern matches nothing
	slices.Sort(found)
	if !slices.Equal(found, slices.Sorted(slices.Values(names))) {
		return ""
	}
	return pattern
}
