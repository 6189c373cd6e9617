package shell

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"sync"

	"mvdan.cc/sh/v3/syntax"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
)

// This file adds checks to a script. They stand in the lines that they check, so line numbers stay the same. They are plain sh, because a
// script is written before its shell is found, which may happen in a container.

//go:embed checks.sh
var checksSource string

// checkFunctions is checks.sh in one line.
var checkFunctions = sync.OnceValue(func() string {
	var line strings.Builder
	for text := range strings.Lines(checksSource) {
		text = strings.TrimSpace(text)
		switch {
		case text == "" || text[0] == '#':
		case strings.HasSuffix(text, "{") || strings.HasSuffix(text, " in") || strings.HasSuffix(text, ";;"):
			line.WriteString(text + " ")
		default:
			line.WriteString(text + "; ")
		}
	}
	return line.String()
})

// CutSubshellNote follows "SCRIPT: line N: " in the log if a pipeline has ended a subshell whose failure the script does not notice.
// checks.sh prints it.
const CutSubshellNote = "a pipeline has failed, and the rest of its subshell did not run"

// ChecksPipes reports whether a stage's script gets the rule for pipes and the handler for a stop. Any other has chosen a shell with its rules.
func ChecksPipes(st *task.StageSpec) bool { return IsStrict(st) || WrittenFor(st) == "bash" }

// Checked returns a stage's script for sh or bash with its checks. One that cannot be parsed gets none.
func Checked(st *task.StageSpec) string {
	script := Normalized(st.Run)
	file := parseToCheck(script)
	if file == nil {
		return script
	}
	c := newChecker(st, script, file)
	syntax.Walk(file, c.visit)
	begin := ""
	if ChecksPipes(st) && c.traps.needStopHandler() {
		begin += stopHandler
	}
	if c.needsPipefail && !IsStrict(st) {
		begin += "set -o pipefail; "
	}
	if len(c.before) > 0 || c.leavesPosix {
		begin += checkFunctions()
	}
	if c.leavesPosix {
		begin += "_lanjobs_leave_posix; "
	}
	if c.traps.handlesTerm && !c.traps.ignoresTerm && c.needsPipefail {
		begin += "_lanjobs_outlasts=1; "
	}
	if begin == "" {
		return script
	}
	checked := quietly(strings.TrimSuffix(begin, "; ")) + "; " + c.insert(script)
	if c.hasGuardedTrap && !c.hasExited {
		checked += "\n\n" + quietly("_lanjobs_end && :") // the last line may end with a backslash
	}
	return checked
}

// checker collects the texts to insert, by their offsets in the script.
type checker struct {
	before, after map[uint]string

	script    string
	isStrict  bool
	hasPipes  bool // see ChecksPipes
	functions functions
	roleOf    func(*syntax.Stmt) role
	reports   map[*syntax.Stmt]report
	traps     traps
	choices   choices
	inPipe    map[*syntax.Stmt]bool // the left parts of longer pipelines, which look like pipelines themselves
	topLevel  []*syntax.Stmt

	leavesPosix    bool // see checks.sh
	needsPipefail  bool
	hasGuardedTrap bool
	hasExited      bool // what follows an exit is data, as in a script that unpacks itself
}

func newChecker(st *task.StageSpec, script string, file *syntax.File) *checker {
	known := functionsOf(file)
	return &checker{
		before: map[uint]string{}, after: map[uint]string{}, inPipe: map[*syntax.Stmt]bool{},
		script: script, isStrict: IsStrict(st), hasPipes: ChecksPipes(st), topLevel: file.Stmts, leavesPosix: IsStrict(st) && substitutesProcess(file),
		functions: known, roleOf: rolesOf(file, known), reports: reportsOf(file, known), traps: trapsOf(file), choices: choicesOf(file, script),
	}
}

// visit is a function for syntax.Walk.
func (c *checker) visit(node syntax.Node) bool {
	if c.hasExited {
		return false
	}
	switch n := node.(type) {
	case *syntax.FuncDecl: // another shell, which lacks checks.sh, may get its text
		return !c.choices.exportsAll && (n.Name == nil || !slices.Contains(c.choices.exported, n.Name.Value))
	case *syntax.CmdSubst: // the offsets do not count the backslashes that backquotes remove
		c.inheritErrexit(n)
		return !n.Backquotes || !strings.Contains(c.textOf(n), `\`)
	case *syntax.Stmt:
		c.hasExited = programOf(n) == "exit" && !n.Background && slices.Contains(c.topLevel, n)
		if members := pipelineOf(n); len(members) > 1 {
			c.checkPipeline(n, members)
		} else if n.Cmd != nil && !n.Background {
			c.checkForOldShells(n)
		}
	}
	return true
}

func (c *checker) checkPipeline(pipeline *syntax.Stmt, members []*syntax.Stmt) {
	parts := pipeline.Cmd.(*syntax.BinaryCmd)
	c.inPipe[parts.X] = true
	c.inPipe[parts.Y] = true
	decidesItself := c.choices.setsPipefail || c.choices.readsPipeStatus
	if c.inPipe[pipeline] || !c.hasPipes || decidesItself && !c.isStrict {
		return
	}
	c.needsPipefail = true
	if pipeline.Background || strings.Contains(c.textOf(parts), "PIPESTATUS") { // a check would change $! or that array
		return
	}
	last := members[len(members)-1]
	if !decidesItself && c.mayName(last) {
		c.stopOldBash(members[0], last)
		c.checkMember(last, noTolerance, named)
	}
	for i, allowed := range tolerancesOf(members, c.roleOf(pipeline), c.functions) {
		member := members[i]
		switch {
		case !decidesItself:
			c.checkMember(member, allowed, c.reports[member])
		case allowed.asked != notAsked && !c.choices.setsPipefail: // it has not asked for the pipefail that would spoil the answer
			c.checkMember(member, tolerance{asked: notAsked, cutOff: true}, silent)
		case c.reports[member] == cutsSubshell:
			c.checkMember(member, noTolerance, cutsSubshell)
		}
	}
}

// mayName reports whether the last member of a pipeline can get a check, which only serves to name it. Under lastpipe it may set variables,
// and bash 3.2 would run no ERR trap after it.
func (c *checker) mayName(last *syntax.Stmt) bool {
	program := programOf(last)
	isProgram := program != "" && c.functions[program] == nil && !listed("read mapfile readarray", program)
	return isProgram && c.reports[last] != silent && !c.traps.handlesError && !c.traps.areUnknown
}

// plainName matches a name that needs no quotes.
var plainName = lazy.Regexp(`^[\w.+-]{1,64}$`)

// checkMember runs a member in a subshell of its own. So -e still applies inside it, and the check outlives its failure.
func (c *checker) checkMember(s *syntax.Stmt, allowed tolerance, how report) {
	seesOnlyItsOwnShell := listed("jobs trap times", programOf(s))
	if allowed == noTolerance && how == silent || seesOnlyItsOwnShell {
		return
	}
	name, _ := behindWrappers(wordsOf(s))
	if !plainName().MatchString(name) {
		name = "'a command'"
	}
	start, end := extentOf(s)
	judge := fmt.Sprintf("_lanjobs_judge %s %t %s %d %s", allowed.asked, allowed.cutOff, cmp.Or(string(how), "-"), s.Pos().Line(), name)
	c.enclose(start, end, "{ "+quietly("_lanjobs_open")+"; ( "+quietly("_lanjobs_start && :")+"; ", " ); "+aloud(judge)+"; }")
	// The shell has the exit code 1 too, if it cannot open a file or lacks a variable. So this check stands inside the redirections.
	isInside := func(r *syntax.Redirect) bool { return r.Pos().Offset() < s.Cmd.End().Offset() }
	if allowed.noMatch && !slices.ContainsFunc(s.Redirs, isInside) {
		c.enclose(start, s.Cmd.End().Offset(), "{ ", " || "+quietly("_lanjobs_no_match")+"; }")
	}
}

// quietly hides commands from set -x.
func quietly(commands string) string { return "{ " + commands + "; } 2>/dev/null" }

// aloud is like quietly, but the commands have the script's standard error as the file 3.
func aloud(commands string) string { return "{ " + commands + "; } 3>&2 2>/dev/null" }

// enclose puts texts around a part of the script, inside those that it already has.
func (c *checker) enclose(start, end uint, before, after string) {
	c.before[start] += before
	c.after[end] = after + c.after[end]
}

func (c *checker) insert(script string) string {
	var out strings.Builder
	for offset := range uint(len(script)) {
		out.WriteString(c.after[offset] + c.before[offset])
		out.WriteByte(script[offset])
	}
	return out.String() + c.after[uint(len(script))]
}

func (c *checker) textOf(node syntax.Node) string {
	end := min(node.End().Offset(), uint(len(c.script)))
	return c.script[min(node.Pos().Offset(), end):end]
}

// extentOf returns the offsets of a statement with its redirections, but without a ! before it and the text of its here-documents.
func extentOf(s *syntax.Stmt) (start, end uint) {
	start = s.End().Offset()
	if s.Cmd != nil {
		start, end = s.Cmd.Pos().Offset(), s.Cmd.End().Offset()
	}
	for _, r := range s.Redirs {
		start = min(start, r.Pos().Offset())
		end = max(end, r.Word.End().Offset())
	}
	return start, end
}

// choices are what a script does that a check would disturb.
type choices struct {
	setsPipefail    bool // or unsets it
	readsPipeStatus bool
	exported        []string // functions that it exports or prints
	exportsAll      bool
}

// The flags with which declare takes functions, and set exports all.
var (
	functionFlag = lazy.Regexp(`^-[a-z]*f[a-z]*$`)
	exportFlag   = lazy.Regexp(`^(-[a-zA-Z]*a[a-zA-Z]*|allexport)$`)
)

func choicesOf(file *syntax.File, script string) (c choices) {
	first, _ := Shebang(script)
	c.setsPipefail = slices.ContainsFunc(first.Args, func(arg string) bool { return strings.Contains(arg, "pipefail") })
	for node := range syntax.Preorder(file) {
		switch n := node.(type) {
		case *syntax.Lit:
			c.readsPipeStatus = c.readsPipeStatus || n.Value == "PIPESTATUS"
		case *syntax.DeclClause:
			c.noteDeclaration(n)
		case *syntax.Stmt:
			words := wordsOf(n)
			switch programOf(n) {
			case "set", "shopt":
				c.setsPipefail = c.setsPipefail || slices.Contains(words, "pipefail")
				c.exportsAll = c.exportsAll || slices.ContainsFunc(words, exportFlag().MatchString)
			case "type":
				c.exported = append(c.exported, words[1:]...)
			case "trap", "eval":
				c.readsPipeStatus = c.readsPipeStatus || strings.Contains(strings.Join(words, " "), "PIPESTATUS")
			}
		}
	}
	return c
}

// noteDeclaration looks for export -f NAME and declare -f NAME.
func (c *choices) noteDeclaration(declaration *syntax.DeclClause) {
	var names []string
	hasFunctions, hasUnknownName := false, false
	for _, arg := range declaration.Args {
		switch {
		case arg.Name != nil:
			names = append(names, arg.Name.Value)
		case arg.Value != nil && functionFlag().MatchString(arg.Value.Lit()):
			hasFunctions = true
		case arg.Value != nil && !strings.HasPrefix(arg.Value.Lit(), "-"):
			hasUnknownName = true
		}
	}
	if hasFunctions {
		c.exported = append(c.exported, names...)
		c.exportsAll = c.exportsAll || hasUnknownName || names == nil
	}
}
