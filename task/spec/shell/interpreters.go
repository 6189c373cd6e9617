package shell

import (
	"strings"
	"sync"

	"lanjobs/task/text/lazy"
)

// An interpreter is a program that takes program text as an argument.
type interpreter struct {
	names string // as programName returns them, with spaces between
	// operand says which operand is the text, counted from 1. If it is 0, the text follows a flag such as -c or -e.
	operand  int
	valued   string // the letters of the flags whose value is no operand
	rest     bool   // the text is all remaining words, joined by spaces
	line     bool   // the text is a command line, in which an item stands for arguments and not for code
	literal  bool   // "…" replaces no variables and runs no commands, as is true of '…' in every language
	special  string // characters that have a meaning in the strings of this language only
	safeForm string
}

const readVariable = "Read the variable instead: "

var (
	sh  = &interpreter{names: "sh bash dash ash ksh mksh zsh", operand: 1, valued: "oO", line: true, safeForm: `Pass it as an argument: sh -c '… "$1" …' sh "${LANJOBS_ITEM}"`}
	sed = &interpreter{names: "sed gsed", operand: 1, literal: true, special: "&", safeForm: `Let awk read the environment variable instead: ENVIRON["LANJOBS_ITEM"]`}
	cmd = &interpreter{names: "cmd", rest: true, line: true, special: cmdSyntax + "%",
		safeForm: `Write the program and each argument as words of their own. cmd cannot take ", %NAME% or a line break in them`}
	pwsh   = &interpreter{names: "pwsh powershell", rest: true, line: true, special: "‘’‚‛“”„", safeForm: readVariable + "$env:LANJOBS_ITEM"}
	python = &interpreter{names: "python pypy py", literal: true, safeForm: `Pass it as an argument: python3 -c 'import sys; … sys.argv[1] …' "${LANJOBS_ITEM}"`}
	sql    = &interpreter{names: "psql mysql mariadb", literal: true, safeForm: readAsParameter}
	ssh    = &interpreter{names: "ssh", operand: 2, valued: "BbcDEeFIiJLlmOoPpQRSWw", rest: true, line: true,
		safeForm: `Let bash quote it: bash -c 'ssh HOST PROGRAM "$(printf %q "$LANJOBS_ITEM")"'`}

	interpreters = []*interpreter{sh, sed, cmd, pwsh, python, sql, ssh,
		{names: "eval", operand: 1, rest: true, safeForm: readVariable + `'… "$LANJOBS_ITEM" …'`},
		{names: "trap", operand: 1, line: true, safeForm: readVariable + `'… "$LANJOBS_ITEM" …'`},
		{names: "su runuser flock fish csh tcsh", line: true, safeForm: readVariable + `'… "$LANJOBS_ITEM" …'`},
		{names: "perl", special: "@", safeForm: readVariable + "$ENV{LANJOBS_ITEM}"},
		{names: "awk gawk mawk", operand: 1, valued: "Fv", literal: true, safeForm: readVariable + `ENVIRON["LANJOBS_ITEM"]`},
		{names: "sqlite", operand: 2, rest: true, literal: true, safeForm: readAsParameter},
		{names: "ruby php julia", safeForm: readVariable + `LANJOBS_ITEM, as in ENV["LANJOBS_ITEM"]`},
		{names: "node nodejs bun rscript lua osascript", literal: true, safeForm: readVariable + "LANJOBS_ITEM, as in process.env.LANJOBS_ITEM"},
	}
)

const readAsParameter = "Let a script read the environment variable LANJOBS_ITEM and pass it as a parameter of the query"

var interpretersByName = sync.OnceValue(func() map[string]*interpreter {
	byName := map[string]*interpreter{}
	for _, in := range interpreters {
		for name := range strings.FieldsSeq(in.names) {
			byName[name] = in
		}
	}
	return byName
})

// interpreterOf returns the interpreter that a word names, or nil.
func interpreterOf(word string) *interpreter { return interpretersByName()[programName(word)] }

// IsInterpreter reports whether a word names a program that runs scripts, such as sh or python3.
func IsInterpreter(word string) bool { return interpreterOf(word) != nil }

// IsSh reports whether a word names sh or one of its relatives.
func IsSh(word string) bool { return interpreterOf(word) == sh }

// IsPython reports whether a word names a version of Python.
func IsPython(word string) bool { return interpreterOf(word) == python }

func listed(list, word string) bool { return strings.Contains(" "+list+" ", " "+word+" ") }

// programName returns the name of a program without folder, .exe and version: python for /usr/bin/python3.12.
func programName(word string) string {
	name := strings.ToLower(word[strings.LastIndexAny(word, `/\`)+1:])
	return strings.TrimRight(strings.TrimSuffix(name, ".exe"), "0123456789.")
}

// LooksLikeScript goes by the name of a file alone. The key of a record of --sync depends on it, so it must stay as it is.
func LooksLikeScript(name string) bool { return scriptName().MatchString(name) }

var scriptName = lazy.Regexp(`^[^\s$]+\.(?i:py|ipynb|sh|bash|zsh|ps1|r|jl|m|js|mjs|ts|rb|pl|php|lua|go|java|jar)$`)
