package shell

import (
	"path"
	"slices"

	"mvdan.cc/sh/v3/syntax"

	"lanjobs/task/text/lazy"
)

// This file decides which exit codes of a pipeline's members are failures. docs/reference/tasks.md has the rule as a table.

// tolerance lists the exit codes of a member that do not fail its pipeline, apart from 0.
type tolerance struct {
	cutOff  bool // 141, once its reader has ended, as before head
	noMatch bool // 1, as of grep
	asked   asked
}

// asked says whether a member stands before a question, whose answer is only the exit code of the last member.
type asked string

const (
	notAsked    asked = "-"
	askedAlways asked = "always"
	askedInTest asked = "in-test" // only where a failure would not end the shell, as in if
)

var noTolerance = tolerance{asked: notAsked}

// role says what a script does with the exit code and the output of a statement, or of one that encloses or calls it.
type role struct {
	isCondition   bool // it is itself the condition of if, while or !
	isTested      bool // as a condition, before && or ||, or by a look at $?
	isSubstituted bool // it stands in $(…)
	isSaved       bool // its output goes into a file or a pipe
}

// rolesOf returns the role of each statement. That of a function's statement sums up all calls.
func rolesOf(file *syntax.File, known functions) func(*syntax.Stmt) role {
	conditions := map[*syntax.Stmt]bool{}
	var tests, substitutions, savers []syntax.Node
	var addConditions func(...*syntax.Stmt)
	addConditions = func(list ...*syntax.Stmt) {
		for _, s := range list {
			conditions[s] = true
			tests = append(tests, s)
			if n, isBinary := s.Cmd.(*syntax.BinaryCmd); isBinary && !isPipe(n) {
				addConditions(n.X, n.Y)
			}
		}
	}
	for node := range syntax.Preorder(file) {
		switch n := node.(type) {
		case *syntax.IfClause:
			addConditions(n.Cond...)
		case *syntax.WhileClause:
			addConditions(n.Cond...)
		case *syntax.Stmt:
			if n.Negated {
				addConditions(n)
			}
			if savesOutput(n) {
				savers = append(savers, n)
			}
		case *syntax.BinaryCmd:
			if isPipe(n) {
				savers = append(savers, n.X)
			} else {
				tests = append(tests, n.X)
			}
		case *syntax.CmdSubst:
			substitutions = append(substitutions, n)
		case *syntax.ProcSubst:
			savers = append(savers, n)
		}
		body := bodyOf(node)
		for i := 1; i < len(body); i++ {
			if readsExitCode(body[i]) {
				tests = append(tests, body[i-1])
			}
		}
	}
	tested, substituted, saved := known.reach(tests...), known.reach(substitutions...), known.reach(savers...)
	return func(s *syntax.Stmt) role { return role{conditions[s], tested[s], substituted[s], saved[s]} }
}

// tolerancesOf returns the tolerance of each member of a pipeline but the last, which has none.
func tolerancesOf(members []*syntax.Stmt, how role, known functions) []tolerance {
	last := members[len(members)-1]
	question := questionOf(last, how)
	writers := members[:len(members)-1]
	if question == askedAlways && slices.ContainsFunc(writers, known.hasOtherWork) {
		question = askedInTest
	}
	onlyCounts := programOf(last) == "wc" || isGrep(programOf(last))
	isUsed := how.isTested || how.isSubstituted
	var all []tolerance
	for i, s := range writers {
		program := programOf(s)
		searches := isGrep(program) && (onlyCounts || !isUsed)
		compares := listed("diff cmp", program) && onlyCounts
		all = append(all, tolerance{
			cutOff:  program == "yes" || !known.hasOtherWork(s) && !mustReadAll(members[i+1]),
			noMatch: (searches || compares) && known[program] == nil,
			asked:   question,
		})
	}
	return all
}

// The flags of grep. The letter e begins a pattern.
var (
	quietFlag  = lazy.Regexp(`^(-[a-df-zA-Z]*q|--quiet$|--silent$)`)
	invertFlag = lazy.Regexp(`^(-[a-df-zA-Z]*v|--invert-match$)`)
)

// questionOf tells from the last member whether a pipeline asks a question. A grep whose output is kept is a filter instead.
func questionOf(last *syntax.Stmt, how role) asked {
	program, args := behindWrappers(wordsOf(last))
	if !isGrep(program) && program != "read" || savesOutput(last) {
		return notAsked
	}
	discards := func(r *syntax.Redirect) bool { return setsOutput(r) && r.Word.Lit() == "/dev/null" }
	isQuiet := slices.ContainsFunc(args, quietFlag().MatchString) || slices.ContainsFunc(last.Redirs, discards)
	isKept := how.isSubstituted || how.isSaved
	inverts := slices.ContainsFunc(args, invertFlag().MatchString)
	switch {
	case isQuiet, how.isCondition && !(isKept && inverts):
		return askedAlways
	case how.isTested && !isKept && !inverts:
		return askedInTest
	}
	return notAsked
}

func isGrep(program string) bool {
	return listed("grep egrep fgrep ggrep zgrep zegrep zfgrep bzgrep xzgrep zstdgrep pgrep rg", program)
}

// flagOrValue matches what a wrapper takes before its program: -n, 5, 1m or NAME=VALUE.
var flagOrValue = lazy.Regexp(`^([-\d$]|\w+=)`)

// behindWrappers returns the program that a command starts, as grep for timeout 5 grep, and its arguments.
func behindWrappers(words []string) (program string, args []string) {
	for i, word := range words {
		program = path.Base(word)
		isWrapper := listed("command env sudo doas nice ionice nohup stdbuf time timeout gtimeout busybox", program)
		if !isWrapper && (i == 0 || !flagOrValue().MatchString(word)) {
			return program, words[i+1:]
		}
	}
	return "", nil
}

// These match a first argument with which a program only lists or prints.
var (
	tarOnlyPrints   = lazy.Regexp(`^(-?[a-zA-Z]*[tO]|--list$|--version$)`)
	unzipOnlyPrints = lazy.Regexp(`^-[a-z]*[lpvZ]`)
)

// hasOtherWork reports whether a member is known to write files beside its output. If it is cut off, they are incomplete.
func (all functions) hasOtherWork(member *syntax.Stmt) bool {
	for s := range all.reach(member) {
		program, args := behindWrappers(wordsOf(s))
		first := ""
		if len(args) > 0 {
			first = args[0]
		}
		switch {
		case savesOutput(s),
			listed("tee cp mv rm rsync scp zip", program) && first != "--version",
			program == "tar" && !tarOnlyPrints().MatchString(first),
			program == "unzip" && !unzipOnlyPrints().MatchString(first):
			return true
		}
	}
	return false
}

// mustReadAll reports whether a member that leaves its input unread has lost it, as do docker exec without -i, ssh -n, and a program
// whose input is redirected.
func mustReadAll(member *syntax.Stmt) bool {
	program, _ := behindWrappers(wordsOf(member))
	return slices.ContainsFunc(member.Redirs, setsInput) || listed("docker kubectl mariadb mysql podman psql sqlite3 ssh", program)
}
