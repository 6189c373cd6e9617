package typed

import (
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/commands/run/request"
	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/mentions"
	"lanjobs/task/spec/shell"
)

// Rows describes a --sync command whose items are not files: the rows of --csv, the lines of --lines, or a single command.
type Rows struct {
	List     string   // the value of --csv or --lines; "" for a single command
	Columns  []string // none unless it is a table
	Headings []string // see task.StageSpec.Headings
	Script   string   // the first script that the command names, or ""
	// Workdir is where the command runs, in a form that stays the same when the current folder moves.
	Workdir string
	Folder  string // the same as a path, if the command runs in a folder of this machine
	// Names are the command's words that may be paths, and are the same for every row. OwnNames are those that may be paths once a row's cells
	// are filled in.
	Names, OwnNames []string
	InHome          []string // the words that begin with ~/ or $HOME/, normalized to ~/

	// OtherCopy is set if the request selects its machines, and all of them are known to have different files from this machine.
	OtherCopy *OtherCopy
	// UsesOtherFolders is as in Job.
	UsesOtherFolders bool

	results map[string][]string // the per-item patterns for each result pattern
}

// newRows describes the rows of a --sync request: which of its words may name inputs, and which results belong to each row.
func newRows(req *request.Request, l *list, f *jobFile) *Rows {
	r := &Rows{Columns: l.Columns, Headings: l.KeptHeadings(), results: map[string][]string{}}
	switch {
	case req.InCurrentFolder():
		r.Workdir = "."
	case req.Place.Workdir != nil:
		r.Workdir = *req.Place.Workdir
	}
	if filepath.IsAbs(req.Folder()) {
		r.Folder = req.Folder()
	}
	command := req.Command
	if req.List.Repeat.HasList() {
		r.List = req.List.Sources[0]
		command, _ = (&translator{list: l}).command(req.Command, false) // newJobFile has reported any error, but has quoted the items
		r.OwnNames = []string{itemVar}
	}
	if l.isTable() {
		r.OwnNames = l.columnVars() // a script may read them from its environment
	}
	for _, name := range mentions.NamesIn(command) {
		r.addName(name, command[0])
	}
	for _, pattern := range slices.Concat(f.Results, f.OptionalResults) {
		r.addResult(pattern, l, f)
	}
	return r
}

// addName files a word of the command under Script, InHome, Names or OwnNames, as far as it fits them.
func (r *Rows) addName(name, program string) {
	if r.Script == "" && shell.LooksLikeScript(name) {
		r.Script = name
	}
	for _, home := range []string{"~/", "$HOME/", "${HOME}/"} {
		if below, isInHome := strings.CutPrefix(name, home); isInHome {
			r.InHome = append(r.InHome, "~/"+below)
		}
	}
	vars := task.VarsIn(name)
	isOfMachine := func(variable string) bool { return !task.IsItemVar(variable) }
	isInstalled := name == program && isSystemPath(name)
	switch {
	case isInstalled, slices.ContainsFunc(vars, isOfMachine), strings.ContainsAny(name, "|<>"):
	case len(vars) == 0:
		r.Names = append(r.Names, name)
	case r.List != "" && !slices.Contains(r.OwnNames, name):
		r.OwnNames = append(r.OwnNames, name)
	}
}

// addResult records the per-item patterns of a result pattern, for ResultsOf. A single command gets only its literal results.
func (r *Rows) addResult(pattern string, l *list, f *jobFile) {
	isLiteral := !glob.HasWildcard(pattern) && len(task.VarsIn(pattern)) == 0
	switch {
	case r.List != "":
		r.results[pattern] = f.perItemPatterns(l, pattern)
	case isLiteral: // a wildcard may match the inputs too
		r.results[pattern] = []string{pattern}
	}
}

// ResultsOf returns the patterns that match a single row's share of a result pattern. There are none if that share cannot be told.
func (r *Rows) ResultsOf(pattern string) []string { return r.results[pattern] }

// isSystemPath reports whether name is an absolute path in one of the systemFolders.
func isSystemPath(name string) bool {
	top, _, _ := strings.Cut(strings.TrimPrefix(filepath.ToSlash(name[len(filepath.VolumeName(name)):]), "/"), "/")
	return filepath.IsAbs(name) && slices.Contains(systemFolders, top)
}

// AbsoluteNamesIn returns the absolute paths in a stage's command, except for the program itself and system paths.
func AbsoluteNamesIn(st *task.StageSpec) []string {
	words := shell.AsWritten(st.Command)
	if len(words) == 0 {
		words = []string{"sh", st.Run}
	}
	return slices.DeleteFunc(mentions.NamesIn(words), func(name string) bool { return !filepath.IsAbs(name) || name == words[0] || isSystemPath(name) })
}
