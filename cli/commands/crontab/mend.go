package crontab

import (
	"path"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"lanjobs/task/text/lazy"
)

// This file finds the scripts whose exit code does not say whether they have done their work. Cron ignores exit codes, but alerts follow
// them. It only proposes another script, because the owner may want to hear that a test is false.

// parseScript returns the statements of a script, or nil if it cannot be parsed.
func parseScript(script string) []*syntax.Stmt {
	file, err := syntax.NewParser().Parse(strings.NewReader(script), "")
	if err != nil {
		return nil
	}
	return file.Stmts
}

// everyStatement returns statements with all those inside them.
func everyStatement(list []*syntax.Stmt) (all []*syntax.Stmt) {
	for _, outer := range list {
		syntax.Walk(outer, func(node syntax.Node) bool {
			if s, is := node.(*syntax.Stmt); is {
				all = append(all, s)
			}
			return true
		})
	}
	return all
}

// hasBackground reports whether the author of a script has started a command with &.
func hasBackground(script string) bool { return anyInBackground(parseScript(script)) }

func anyInBackground(list []*syntax.Stmt) bool {
	return slices.ContainsFunc(everyStatement(list), func(s *syntax.Stmt) bool { return s.Background })
}

// goesOnAfterBackground reports whether a script has a command that can fail while an earlier one still runs in the background.
func goesOnAfterBackground(script string) bool {
	started, goesOn := false, false
	visit := func(node syntax.Node) bool {
		s, isStatement := node.(*syntax.Stmt)
		switch {
		case !isStatement:
		case s.Background:
			started = true
			return false
		case started && !isWait(s):
			goesOn = true
		}
		return true
	}
	for _, outer := range parseScript(script) {
		syntax.Walk(outer, visit)
		for _, loop := range loopsIn(outer) { // its next round comes after the & too
			syntax.Walk(loop, visit)
		}
	}
	return goesOn
}

// loopsIn returns the loops in a statement that start a command in the background.
func loopsIn(outer *syntax.Stmt) (loops []syntax.Command) {
	for _, s := range everyStatement([]*syntax.Stmt{outer}) {
		switch s.Cmd.(type) {
		case *syntax.ForClause, *syntax.WhileClause:
			if !s.Background && anyInBackground([]*syntax.Stmt{s}) {
				loops = append(loops, s.Cmd)
			}
		}
	}
	return loops
}

// isWait reports whether a statement waits for all commands in the background.
func isWait(s *syntax.Stmt) bool {
	call, isCall := s.Cmd.(*syntax.CallExpr)
	return isCall && len(call.Args) == 1 && call.Args[0].Lit() == "wait"
}

// flaw is a way in which an exit code misleads. Its text says so, and ends with a clause that the edit completes.
type flaw string

const (
	falseTest flaw = "it exits with an error whenever its test is false. Cron ignores that, but lanjobs raises an alert. " +
		"To let a false test count as success, and still hear when the command itself fails"
	goodNews flaw = "grep exits with 1 when it finds nothing. Cron ignores that, but lanjobs raises an alert. " +
		"To get an alert only when grep finds something, or the command fails"
	noMatch flaw = "it exits with 1 when nothing matches. Cron ignores that, but lanjobs raises an alert. " +
		"To let that count as success, and still hear of other failures"
	lastAmpersand flaw = "it ends with &, so each run succeeds at once, and no alert says if the program fails or hangs. " +
		"Unless the program is a daemon, let the run wait for it"
	dashRedirect flaw = "this shell reads &> as & and >, so the command runs in the background, and no alert says if it fails. " +
		"To redirect its output instead"
)

// mender collects the changes to a script.
type mender struct {
	changes []change
	flaws   []flaw
}

// change replaces the bytes of a script from one offset up to another.
type change struct {
	from, to uint
	text     string
}

// mend returns a script whose exit code says whether it has failed, and the flaws of the given one. isDash is set if the shell lacks &>.
func mend(script string, isDash bool) (mended string, flaws []flaw) {
	list := parseScript(script)
	m := &mender{}
	if hasBackground(script) {
		m.mendAmpersand(list)
	} else if isDash {
		m.mendRedirects(list)
	}
	m.mendLast(list)
	slices.SortStableFunc(m.changes, func(a, b change) int { return int(a.from) - int(b.from) })
	for _, c := range slices.Backward(m.changes) {
		script = script[:c.from] + c.text + script[c.to:]
	}
	return strings.TrimRight(script, blanks), m.flaws
}

func (m *mender) found(f flaw) {
	if !slices.Contains(m.flaws, f) {
		m.flaws = append(m.flaws, f)
	}
}

func (m *mender) insert(at syntax.Pos, text string) { m.replace(at, "", text) }

func (m *mender) replace(at syntax.Pos, old, text string) {
	m.changes = append(m.changes, change{at.Offset(), at.Offset() + uint(len(old)), text})
}

// mendAmpersand removes the & at the end of a script, unless the script looks as if it keeps a daemon alive.
func (m *mender) mendAmpersand(list []*syntax.Stmt) {
	checksFirst := slices.ContainsFunc(everyStatement(list), func(s *syntax.Stmt) bool {
		return isTest(s) || joined(s, syntax.OrStmt) != nil || programOf(s) == "flock"
	})
	if last := list[len(list)-1]; last.Background && !checksFirst {
		m.found(lastAmpersand)
		m.replace(last.Semicolon, "&", "")
	}
}

func (m *mender) mendRedirects(list []*syntax.Stmt) {
	for _, s := range everyStatement(list) {
		for _, r := range s.Redirs {
			if r.Op == syntax.RdrAll || r.Op == syntax.AppAll {
				m.found(dashRedirect)
				m.replace(r.OpPos, "&", "")
				m.insert(r.End(), " 2>&1")
			}
		}
	}
}

// mendLast mends the statement that gives a list its exit code.
func (m *mender) mendLast(list []*syntax.Stmt) {
	if len(list) == 0 {
		return
	}
	s := list[len(list)-1]
	if s.Background || s.Negated {
		return
	}
	switch cmd := s.Cmd.(type) {
	case *syntax.Block:
		m.mendLast(cmd.Stmts)
	case *syntax.Subshell:
		m.mendLast(cmd.Stmts)
	case *syntax.IfClause:
		for branch := cmd; branch != nil; branch = branch.Else {
			m.mendLast(branch.Then)
		}
	}
	and, or := joined(s, syntax.AndStmt), joined(s, syntax.OrStmt)
	switch {
	case or != nil:
		m.mendLast([]*syntax.Stmt{or.Y})
	case and != nil:
		onlyAsserts := isTest(and.Y) && !isSearch(and.Y)
		if !onlyAsserts {
			m.mendGuard(and.X)
			m.mendLast([]*syntax.Stmt{and.Y})
		}
	case isSearch(s) && isReport(lastOfPipe(s)):
		m.found(goodNews)
		m.wrap(s, "; [ $? = 1 ]", "; [ $? = 1 ] && exit $code")
	case isSearch(s):
		m.found(noMatch)
		m.wrap(s, " || [ $? = 1 ]", "; [ $? -le 1 ] && exit $code")
	}
}

// mendGuard lets the tests before && end the script with success. Other commands there, such as cd, still fail it.
func (m *mender) mendGuard(s *syntax.Stmt) {
	if and := joined(s, syntax.AndStmt); and != nil {
		m.mendGuard(and.X)
		m.mendGuard(and.Y)
	} else if isTest(s) {
		m.found(falseTest)
		m.wrap(s, " || exit 0", " || exit $code")
	}
}

// wrap puts a statement in braces, with an ending. If it pipes a tool into grep, the tool runs first, because a pipe would lose its exit
// code. The statement then gets toolEnding, in which $code is that exit code.
func (m *mender) wrap(s *syntax.Stmt, ending, toolEnding string) {
	m.insert(s.Pos(), "{ ")
	if pipe := pipeIntoGrep(s); pipe != nil {
		m.insert(s.Pos(), "out=$( ")
		m.replace(pipe.OpPos, "|", `); code=$?; printf %s "$out" |`)
		ending = toolEnding
	}
	withoutSemicolon := *s
	withoutSemicolon.Semicolon = syntax.Pos{}
	m.insert(withoutSemicolon.End(), ending+"; }")
}

// joined returns the two halves of a statement if an operator joins them, and otherwise nil.
func joined(s *syntax.Stmt, operator syntax.BinCmdOperator) *syntax.BinaryCmd {
	if cmd, is := s.Cmd.(*syntax.BinaryCmd); is && cmd.Op == operator && !s.Negated {
		return cmd
	}
	return nil
}

func lastOfPipe(s *syntax.Stmt) *syntax.Stmt {
	if pipe := joined(s, syntax.Pipe); pipe != nil {
		return pipe.Y
	}
	return s
}

// pipeIntoGrep returns the pipe from a tool into the greps at the end of a statement, or nil.
func pipeIntoGrep(s *syntax.Stmt) *syntax.BinaryCmd {
	pipe := joined(s, syntax.Pipe)
	switch {
	case pipe == nil || !grep().MatchString(programOf(pipe.Y)):
		return nil
	case isTest(pipe.X):
		return pipeIntoGrep(pipe.X)
	}
	return pipe
}

// wordsOf returns the words of a simple command, with the program's name first. A word with quotes or variables is empty.
func wordsOf(s *syntax.Stmt) (words []string) {
	if call, is := s.Cmd.(*syntax.CallExpr); is {
		for _, word := range call.Args {
			words = append(words, word.Lit())
		}
	}
	if len(words) > 0 {
		words[0] = path.Base(words[0])
	}
	return words
}

func programOf(s *syntax.Stmt) string {
	if words := wordsOf(s); len(words) > 0 {
		return words[0]
	}
	return ""
}

var (
	grep = lazy.Regexp(`^z?[ef]?grep$`)
	// question matches the commands whose exit code is an answer.
	question = lazy.Regexp(`^(\[|test|command -[vV]|which|type|hash|z?[ef]?grep|pgrep|pidof|kill -0|mountpoint|findmnt|ping6?|nc -z\w*|cmp|diff|on_ac_power|` +
		`systemctl( -\S+)* is-\w+)( |$)`)
	quietFlag = lazy.Regexp(`^(-[a-zA-Z]*q[a-zA-Z]*|--quiet|--silent)$`)
	countFlag = lazy.Regexp(`^(-[a-zA-Z]*c[a-zA-Z]*|--count)$`)
)

// isTest reports whether an exit code other than 0 means "no" and not "failed".
func isTest(s *syntax.Stmt) bool {
	if s.Negated {
		return true
	}
	switch cmd := s.Cmd.(type) {
	case *syntax.TestClause, *syntax.ArithmCmd:
		return true
	case *syntax.Block:
		return len(cmd.Stmts) == 1 && isTest(cmd.Stmts[0])
	case *syntax.Subshell:
		return len(cmd.Stmts) == 1 && isTest(cmd.Stmts[0])
	case *syntax.BinaryCmd:
		isPipe := cmd.Op == syntax.Pipe || cmd.Op == syntax.PipeAll
		return isTest(cmd.Y) && (isPipe || isTest(cmd.X))
	}
	return question().MatchString(strings.Join(wordsOf(s), " "))
}

// isSearch reports whether a statement acts on matches, and exits with 1 if there are none. A grep without output is a check instead.
func isSearch(s *syntax.Stmt) bool {
	last := lastOfPipe(s)
	program := programOf(last)
	isSilent := slices.ContainsFunc(wordsOf(last), quietFlag().MatchString) || outputOf(last) == "/dev/null"
	kills := program == "pkill" || program == "killall"
	return kills || grep().MatchString(program) && !isSilent
}

// isReport reports whether a command is a grep whose matches cron would mail.
func isReport(s *syntax.Stmt) bool {
	return grep().MatchString(programOf(s)) && outputOf(s) == "" && !slices.ContainsFunc(wordsOf(s), countFlag().MatchString)
}

// outputOf returns the file to which a command sends its standard output, or "".
func outputOf(s *syntax.Stmt) (file string) {
	for _, r := range s.Redirs {
		writes := slices.Contains([]syntax.RedirOperator{syntax.RdrOut, syntax.AppOut, syntax.RdrAll, syntax.AppAll}, r.Op)
		if writes && (r.N == nil || r.N.Value == "1") {
			file = path.Clean(r.Word.Lit()) // "." for a name with quotes or variables
		}
	}
	return file
}
