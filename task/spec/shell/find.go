package shell

import (
	"slices"
	"strings"

	"lanjobs/task/text/lazy"
)

// code says which words of a command are program text. It is zero if none is.
type code struct {
	*interpreter
	program  string
	from, to int
}

func (c code) has(word int) bool { return word >= c.from && word < c.to }

// isShell reports whether sh or one of its relatives reads the text.
func (c code) isShell() bool {
	return c.interpreter == sh || c.interpreter != nil && listed("eval trap su runuser flock ssh", programName(c.program))
}

// findCode finds the first program text in a command.
func findCode(words []string) code {
	for i := range words {
		if c := codeAt(words, i); c.interpreter != nil {
			return c
		}
	}
	return code{}
}

// codeAt finds the program text of the interpreter that a word of a command names. No list can name all programs that run their arguments,
// as nice and sudo do. So the name of an interpreter counts in any place, if what it would read looks like a program. That of
// grep -c awk FILE does not.
func codeAt(words []string, i int) code {
	word, args := words[i], words[i+1:]
	program, isEntrypoint := strings.CutPrefix(word, "--entrypoint=")
	isEntrypoint = isEntrypoint || i > 0 && words[i-1] == "--entrypoint" // docker takes the image before the flags of this program
	in := interpreterOf(program)
	if in == nil {
		return code{}
	}
	from := in.operandIn(args)
	if in.operand == 0 || in == sh && isEntrypoint {
		from = in.afterFlagIn(args, i == 0)
	}
	if from < 0 {
		return code{}
	}
	text := in.textAt(args, from)
	c := code{in, program, i + 1 + from, i + 1 + from + len(text)}
	switch {
	case i == 0:
		return c
	case in.operand == 2 && isOnlyNamed(in, words[i-1], args[from-1]):
	case in.looksLikeProgram(text...):
		return c
	case in == sh && !slices.ContainsFunc(words[:i], searches):
		return c
	}
	return code{}
}

// searches reports whether a word names a kind of grep. Behind it, sh -c FILE counts the lines with "sh"; behind any other program it runs FILE.
func searches(word string) bool {
	name := programName(word)
	return strings.HasSuffix(name, "grep") || listed("rg ag ack", name)
}

var (
	placeOfValue = lazy.Regexp(`\x00\d+\x00|\$\{\w+\}`)
	shortFlags   = lazy.Regexp(`^[-+]\w+$`)
	flagOfLine   = lazy.Regexp(`^(-[a-z]*c|(?i:--?command|-com\w*|-c|/[ck]))$`)
	flagOfCode   = lazy.Regexp(`^(-[A-Za-z]*c|-[0-9alnpstwBNT]*[eE]|-[pr]|--(eval|print|execute|command))$`)
	scriptFile   = lazy.Regexp(`^-m$|\.(py|pl|rb|js|php|ps1|R)$`)
)

// looksLikeProgram reports whether the author has written more around the values than a path, such as in/{}.txt.
func (in *interpreter) looksLikeProgram(words ...string) bool {
	written := placeOfValue().ReplaceAllString(strings.Join(words, " "), "x")
	if in.readsFiles() { // a file could follow its name also in grep, and may have spaces and brackets
		return strings.ContainsAny(written, `{"$`) || delimiters(written) != ""
	}
	isRemotePath := in.rest && BeginsAtHome(written)
	return strings.ContainsAny(written, runsCode+" \t'\"{") || delimiters(written) != "" || isRemotePath
}

// readsFiles reports whether this is awk or sed, whose text is followed by files.
func (in *interpreter) readsFiles() bool { return in.operand == 1 && !in.line && !in.rest }

// operandIn returns the index of the operand with the program text, or -1.
func (in *interpreter) operandIn(args []string) int {
	operands, hasText := 0, in != sh
	for i := 0; i < len(args) && operands < in.operand; i++ {
		switch arg, short := args[i], shortFlags().MatchString(args[i]); {
		case in.readsFiles() && strings.HasPrefix(arg, "-f"):
			return -1
		case short || strings.HasPrefix(arg, "-"):
			hasText = hasText || short && strings.Contains(arg, "c")
			endsInValuedFlag := short && strings.IndexAny(arg, in.valued) == len(arg)-1
			if endsInValuedFlag || arg == "--rcfile" || arg == "-separator" {
				i++
			}
		default:
			operands++
			if operands == in.operand && hasText {
				return i
			}
		}
	}
	return -1
}

// afterFlagIn returns the index of the program text that follows a flag such as -c, or -1. first means that the interpreter surely runs.
func (in *interpreter) afterFlagIn(args []string, first bool) int {
	flag := flagOfCode()
	if in.line {
		flag = flagOfLine()
	}
	for i := 1; i < len(args); i++ {
		before := args[i-1]
		runsAnother := in.line && interpreterOf(before) != nil && strings.HasPrefix(args[i], "-") // flock FILE sh -c
		if runsAnother || scriptFile().MatchString(before) {
			return -1
		}
		// Elsewhere a plain word may be the value of another flag: ruby -r json, perl -c FILE, flock FILE wc -c FILE.
		isEarlyLine := in.line && i <= 2
		isFirstArgument := i == 1 && (before == "-e" || in == python)
		isUsualPlace := isEarlyLine || isFirstArgument
		certain := in.rest || first && isUsualPlace
		isValueOfFlag := flag.MatchString(before) && !strings.HasPrefix(args[i], "-")
		if isValueOfFlag && (certain || in.looksLikeProgram(args[i])) {
			return i
		}
	}
	return -1
}

// textAt returns the arguments of the program text that begins at an index.
func (in *interpreter) textAt(args []string, from int) []string {
	to := from + 1
	for from > 0 && args[from-1] == "-e" && to+1 < len(args) && args[to] == "-e" { // perl and sed take their program in parts
		to += 2
	}
	if in.rest {
		to = len(args)
	}
	return args[from:to]
}

// isOnlyNamed reports whether a command mentions a program such as ssh without running it, as do "rsync -e ssh" and "grep ssh logs/a".
func isOnlyNamed(in *interpreter, wordBefore, firstOperand string) bool {
	return wordBefore == "-e" || in.line && strings.Contains(firstOperand, "/")
}
