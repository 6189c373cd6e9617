package shell

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
)

// maxDepth limits how often a program in a program is followed.
const maxDepth = 16

// check returns an error if a value could change the program text of a command.
func (x *expansion) check(words []string, c code, depth int) error {
	text := strings.Join(words[c.from:c.to], " ")
	if !hasMark(text) {
		return nil
	}
	found := &script{} // no value counts as quoted
	if depth < maxDepth {
		found = c.read(text)
	}
	if err := x.checkCalls(found, depth); err != nil {
		return err
	}
	for _, n := range marksIn(text) {
		v, at := x.values[n], found.spots[n]
		isQuoted := slices.Contains([]quoting{single, double, escaping, document, verbatim}, at.quoting) || c.interpreter == sed
		alone := text == markOf(n)
		special := c.specialInQuotes(text, at.quoting)
		if !isQuoted {
			special += shellSpecial
		}
		if c.interpreter == pwsh { // a backslash is a part of a path there, and a comma makes a list
			special = strings.ReplaceAll(special, `\`, "")
			if !isQuoted {
				special += ",@"
			}
		}
		if v.kind == gap || v.kind == ownText || !strings.ContainsAny(v.text, special) {
			continue
		}
		// An item that is no file is meant as code outside quotes: a number, an expression or a command.
		standsAsCode := alone || !isQuoted && !c.line
		if meant := v.meantAsText(at) || standsAsCode && v.free(); !meant {
			return unsafe(v, x.filled(c.program), c.interpreter)
		}
	}
	return nil
}

var stringLiteral = lazy.Regexp(`(?s)'(\\.|[^'\\])*'|"(\\.|[^"\\])*"`)

var commentStart = lazy.Regexp(`#|//|--`)

// read finds the values that stand in quotes. A command line is read as sh reads it; of other programs only the strings are known.
func (c code) read(text string) *script {
	if c.line || c.rest {
		if found := scan(text); found.err == nil {
			return found
		}
	}
	found := &script{spots: map[int]spot{}}
	unsure := commentStart().MatchString(stringLiteral().ReplaceAllString(text, "")) // a comment may have a quote that begins no string
	for _, literal := range stringLiteral().FindAllString(text, -1) {
		at := spot{quoting: double}
		if unsure {
			at.quoting = document
		} else if literal[0] == '\'' {
			at.quoting = single
		}
		for _, n := range marksIn(literal) {
			found.spots[n] = at
		}
	}
	return found
}

// readsStrings matches what makes a program read its own strings again: an f-string of Python, or the call of a shell.
var readsStrings = lazy.Regexp(`\b(?i:r?f|fr)['"]|\b(system|popen|exec\w*|eval|getoutput)\b|shell ?=`)

// specialInQuotes returns the characters that could end a string of a program, or run something in it.
func (c code) specialInQuotes(text string, q quoting) string {
	var special strings.Builder
	special.WriteString(lineEnds)
	if q != single || c.interpreter == cmd || c.interpreter == pwsh { // cmd has no single quotes, and PowerShell has more kinds
		special.WriteString(c.special)
	}
	if q != single || !c.line {
		special.WriteString(`\`)
	}
	runsStrings := !c.line && readsStrings().MatchString(text)
	expands := q != single && !c.literal
	if expands || c.interpreter == cmd || runsStrings {
		special.WriteString("$`{}")
	}
	for quote, kind := range map[string]quoting{"'": single, `"`: double} {
		mayBeInside := q != single && q != double && strings.Contains(text, quote)
		if q == kind || mayBeInside || runsStrings {
			special.WriteString(quote)
		}
	}
	if c.interpreter == sed {
		special.WriteString(delimiters(text))
	}
	return special.String()
}

var sedCommand = lazy.Regexp(`(?:^|[;\s])[\d,$]*s([^\w\s\x00])`)

// delimiters returns the characters that separate the parts of the s commands in a script of sed.
func delimiters(text string) (out string) {
	for _, m := range sedCommand().FindAllStringSubmatch(text, -1) {
		out += m[1]
	}
	return out
}

// checkCalls checks the program text that the commands of a script hand to other interpreters, as arguments or on standard input.
func (x *expansion) checkCalls(found *script, depth int) error {
	for _, call := range found.calls {
		words, c := call.words, findCode(call.words)
		if c.interpreter == nil && len(words) > 0 && readsInput(words) {
			words, c = call.inputs, code{interpreterOf(words[0]), words[0], 0, len(call.inputs)}
		}
		if err := x.check(words, c, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// readsInput reports whether a command without program text is an interpreter that reads its program from standard input.
func readsInput(words []string) bool {
	in, args := interpreterOf(words[0]), words[1:]
	i := slices.IndexFunc(args, func(word string) bool { return word == "-" || word == "-s" || !strings.HasPrefix(word, "-") })
	if in == nil {
		return false
	}
	takesUser := in.line && in != sh
	namesNoScript := in.operand == 2 || in == sql || takesUser // its operand is a host, a database or a user
	return namesNoScript || i < 0 || strings.HasPrefix(args[i], "-")
}

// unsafe returns the error for a value that an interpreter could read as program text.
func unsafe(v value, program string, in *interpreter) error {
	way := in.safeForm
	if in != sh && in != cmd && strings.Contains(v.text, `\`) && v.free() { // probably a pattern, such as \d+
		way += `. If it is meant as program text, let a shell insert it: sh -c '` + program + ` … "… $LANJOBS_ITEM …"'`
	}
	return &UnsafeError{Value: v.text, Program: program, way: way}
}

// UnsafeError says that a value could change the program text into which it would be inserted.
type UnsafeError struct {
	Value, Program string
	way            string // a safe form of the command
}

func (e *UnsafeError) Error() string {
	return fmt.Sprintf("%s would become program text for %s. %s", names.Quote(e.Value), e.Program, e.way)
}
