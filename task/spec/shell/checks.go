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
	return strings.TrimSuffix(line.String(), "; ")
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
	var begin []string
	if len(c.before) > 0 || c.leavesPosix {
		begin = append(begin, checkFunctions())
	}
	for _, option := range []struct {
		isNeeded bool
		command  string
	}{
		{c.hasPipes && c.traps.needStopHandler(), c.traps.stopHandler()},
		{c.needsPipefail, "set -o pipefail"},
		{c.leavesPosix, "_lanjobs_leave_posix"},
		{len(c.before) > 0 && c.traps.awaitMembers(), "_lanjobs_outlasts=1"},
	} {
		if option.isNeeded {
			begin = append(begin, option.command)
		}
	}
	if begin == nil {
		return script
	}
	checked := "{ " + strings.Join(begin, "; ") + "; } 2>/dev/null; " + c.insert(script)
	if c.hasGuardedTrap && !c.hasExited {
		checked += "\n\n" + aside("_lanjobs_end") // the last line may end with a backslash
	}
	return checked
}

// checker collects the texts to insert, by their offsets in the script.
type checker struct {
	before, after map[uint]string

	script      string
	topLevel    []*syntax.Stmt
	isStrict    bool
	hasPipes    bool // see ChecksPipes
	leavesPosix bool // see checks.sh
	functions   functions
	roleOf      func(*syntax.Stmt) role
	reports     map[*syntax.Stmt]report
	traps       traps
	choices     choices

	inPipe         map[*syntax.Stmt]bool // the parts of longer pipelines, which may look like pipelines themselves
	beforeAndOr    map[*syntax.Stmt]bool // the left sides of && and ||
	needsPipefail  bool                  // a pipeline gets no checks, and the script would lack that option
	hasGuardedTrap bool
	hasExited      bool // what follows an exit is data, as in a script that unpacks itself
}

func newChecker(st *task.StageSpec, script string, file *syntax.File) *checker {
	known := functionsOf(file)
	return &checker{
		before:      map[uint]string{},
		after:       map[uint]string{},
		script:      script,
		topLevel:    file.Stmts,
		isStrict:    IsStrict(st),
		hasPipes:    ChecksPipes(st),
		leavesPosix: IsStrict(st) && has(file, is[*syntax.ProcSubst]),
		functions:   known,
		roleOf:      rolesOf(file, known),
		reports:     reportsOf(file, known),
		traps:       trapsOf(file),
		choices:     choicesOf(file, script),
		beforeAndOr: map[*syntax.Stmt]bool{},
		inPipe:      map[*syntax.Stmt]bool{},
	}
}

// visit is a function for syntax.Walk.
func (c *checker) visit(node syntax.Node) bool {
	if c.hasExited {
		return false
	}
	switch n := node.(type) {
	case *syntax.File:
		return !c.choices.tracesFunctions || c.checkWithoutFunctions(n)
	case *syntax.FuncDecl: // another shell, which lacks checks.sh, may get its text
		return !c.choices.exports(n) || c.checkWithoutFunctions(n)
	case *syntax.BinaryCmd:
		c.beforeAndOr[n.X] = !isPipe(n)
	case *syntax.ParamExp: // bash 3.2 ends it at the first }
		return false
	case *syntax.CmdSubst:
		c.inheritErrexit(n)
		return !has(n, isDocument) // bash 5.2 loses the ; that follows one in a substitution
	case *syntax.ProcSubst:
		return !has(n, isDocument)
	case *syntax.Stmt:
		c.hasExited = programOf(n) == "exit" && !n.Background && slices.Contains(c.topLevel, n)
		if members := c.membersOf(n); members != nil && c.hasPipes {
			c.checkPipeline(n, members)
		} else if n.Cmd != nil && !n.Background {
			c.checkForOldShells(n)
		}
	}
	return true
}

// membersOf returns the members of a whole pipeline, and nil for any other statement. It must get outer statements first.
func (c *checker) membersOf(s *syntax.Stmt) []*syntax.Stmt {
	parts, isBinary := s.Cmd.(*syntax.BinaryCmd)
	if !isBinary || !isPipe(parts) {
		return nil
	}
	c.inPipe[parts.X] = true
	c.inPipe[parts.Y] = true
	if c.inPipe[s] {
		return nil
	}
	return pipelineOf(s)
}

// checkWithoutFunctions serves a text that cannot call checks.sh. Each failure in its pipelines counts, except before a question. It
// returns false, as visit does for a node that it has dealt with.
func (c *checker) checkWithoutFunctions(root syntax.Node) bool {
	for node := range syntax.Preorder(root) {
		s, isStatement := node.(*syntax.Stmt)
		if !isStatement || !c.hasPipes || c.choices.setsPipefail {
			continue
		}
		members := c.membersOf(s)
		if members == nil || c.choices.readsResultOf(s) {
			continue
		}
		c.needsPipefail = !c.isStrict
		for i, allowed := range tolerancesOf(members, c.roleOf(s), c.functions) {
			if allowed.asked == askedAlways && !has(members[i], isDocument) {
				start, end := extentOf(members[i])
				c.enclose(start, end, "{ ", " || :; }")
			}
		}
	}
	return false
}

func (c *checker) checkPipeline(pipeline *syntax.Stmt, members []*syntax.Stmt) {
	decidesItself := c.choices.setsPipefail || c.choices.readsResultOf(pipeline)
	if decidesItself && !c.isStrict {
		return
	}
	if !c.isStrict {
		c.lendPipefail(pipeline, members)
	}
	if pipeline.Background || has(pipeline, readsLastCommand) { // a check would change $!, or what the pipeline reads
		return
	}
	last := members[len(members)-1]
	if !decidesItself && c.mayName(last) {
		c.stopOldBash(members[0], last)
		c.checkMember(last, noTolerance, c.reportOf(last, named))
	}
	for i, allowed := range tolerancesOf(members, c.roleOf(pipeline), c.functions) {
		member := members[i]
		switch {
		case !decidesItself:
			c.checkMember(member, allowed, c.reportOf(member, c.reports[member]))
		case allowed.asked != notAsked && !c.choices.setsPipefail: // it has not asked for the pipefail that would spoil the answer
			c.checkMember(member, tolerance{asked: notAsked, cutOff: true}, silent)
		case c.reports[member] == cutsSubshell:
			c.checkMember(member, noTolerance, cutsSubshell)
		}
	}
}

// lendPipefail turns pipefail on for one pipeline of a script with a #! line. The files that such a script sources must not get it.
func (c *checker) lendPipefail(pipeline *syntax.Stmt, members []*syntax.Stmt) {
	if pipeline.Background || has(pipeline, readsLastCommand) { // bash 3.2 looks at the option only when it waits
		c.needsPipefail = true
		return
	}
	lend, takeBack := "{ "+aside("_lanjobs_lend")+"; ", aside("_lanjobs_take_back")
	start, _ := extentOf(members[0])
	last := members[len(members)-1]
	lastStart, end := extentOf(last)
	c.enclose(start, end, lend, "; "+takeBack+"; }")
	if c.traps.areUnknown {
		c.enclose(lastStart, end, "{ "+takeBack+"; ", "; }")
	}
}

// reportOf corrects a report for a script with a #! line. It has no -e inside $(…), but fails if that ends in a failure.
func (c *checker) reportOf(member *syntax.Stmt, how report) report {
	if how == named && !c.isStrict && c.roleOf(member).isSubstituted {
		return namedWithoutErrexit
	}
	return how
}

// mayName reports whether the last member of a pipeline can get a check, which only serves to name it. Under lastpipe it may set variables,
// and bash 3.2 would run no ERR trap after it.
func (c *checker) mayName(last *syntax.Stmt) bool {
	isWanted := c.isProgram(last) && c.reports[last] != silent
	return isWanted && !c.choices.setsLastPipe && !c.traps.handlesError && !c.traps.areUnknown
}

// isProgram reports whether a statement is a simple command that calls no function of the script.
func (c *checker) isProgram(s *syntax.Stmt) bool {
	return programOf(s) != "" && c.functions[programOf(s)] == nil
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
	opening := quietly(fmt.Sprintf("_lanjobs_open %t", !c.isProgram(s)))
	c.enclose(start, end, "{ "+opening+"; ( "+aside("_lanjobs_start")+"; ", " ); "+judge+"; }")
	// The shell has the exit code 1 too, if it cannot open a file or lacks a variable. So this check stands inside the redirections.
	isInside := func(r *syntax.Redirect) bool { return r.Pos().Offset() < s.Cmd.End().Offset() }
	if allowed.noMatch && !slices.ContainsFunc(s.Redirs, isInside) {
		c.enclose(start, s.Cmd.End().Offset(), "{ ", " || "+quietly("_lanjobs_no_match")+"; }")
	}
}

// quietly hides commands from set -x. After a group with redirections that leave out the input, bash would give /dev/null to the next
// program in the background, even inside a pipeline.
func quietly(commands string) string { return "{ " + commands + "; } 2>/dev/null <&0" }

// aside calls a function of checks.sh that returns the exit code which it has found. That code must not count as a second failure.
func aside(function string) string { return quietly(function + " && :") }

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
