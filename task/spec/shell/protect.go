package shell

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

const (
	lineEnds = "\n\r"
	// runsCode has the characters with which a text can run or redirect something in sh.
	runsCode = "|&;<>()$`" + lineEnds
	// shellSyntax also has those that change how the text after them is read.
	shellSyntax = runsCode + `\"'#`
	// shellSpecial also has those that make several words of one.
	shellSpecial = shellSyntax + " \t*?[]{}~!^"
)

// protectScript inserts the values into a script of sh so that they stay data.
//
// A value with syntax is set as a variable at the start of the script, where the quoting is certain. So it cannot run, even if scan has
// misread the script. The task's environment cannot carry it, because sudo and docker drop that.
func (x *expansion) protectScript(text string) (_ string, err error) {
	if !hasMark(text) {
		return text, nil
	}
	found := scan(text)
	if err := x.checkCalls(found, 0); err != nil {
		return "", err
	}
	var held []string
	var start strings.Builder
	text = replaceMarks(text, func(n int) string {
		v, at := x.values[n], found.spots[n]
		if text, ok := x.withoutVariable(v, at); ok {
			return text
		}
		if at.quoting == verbatim || at.quoting == arithmetic || at.quoting == unknown {
			if err = unsafe(v, "the shell", sh); found.err != nil {
				err = fmt.Errorf("the script of the shell cannot be read (%w), so %w", found.err, err)
			}
		}
		i := slices.Index(held, v.text)
		if i < 0 {
			i, held = len(held), append(held, v.text)
			start.WriteString("export " + holder(i) + "=" + paste.SingleQuoted(v.text) + "; ") // a child shell may run a function
		}
		return quoted("${"+holder(i)+"?}", at.quoting) // the ? stops a shell that gets the function without the variable
	})
	return start.String() + text, err
}

func holder(i int) string { return "lanjobs_value" + strconv.Itoa(i) }

// withoutVariable returns the text for a value that can stand in the script itself.
func (x *expansion) withoutVariable(v value, at spot) (text string, ok bool) {
	q := at.quoting
	plain := !strings.ContainsAny(v.text, shellSpecial)
	switch {
	case v.kind == ownData && q.expands():
		return quoted("${"+v.name+"}", q), true
	case v.kind == ownText && q.expands():
		return "${" + v.name + "}", true
	case v.kind == gap && q == double:
		return `" "`, true
	case v.kind == gap && (q == single || q == escaping):
		return "' '", true
	case v.kind == gap, v.kind == ownText:
		return v.text, true
	case at.joined && (!plain || v.namesFile()):
		return "", false
	case plain && v.text != "":
		return v.text, true
	case v.meantAsText(at):
		isSplit := at.word && !at.command && strings.ContainsAny(v.text, " \t")
		x.out.Split = x.out.Split || isSplit
		return v.text, true
	case q == verbatim:
		return v.text, !strings.ContainsAny(v.text, lineEnds)
	case strings.ContainsAny(v.text, shellSyntax+"{}"), q == arithmetic, q == unknown:
		return "", false
	case q == bare:
		return `"` + v.text + `"`, true
	}
	return v.text, true
}

// meantAsText reports whether an item stands in a script as arguments, a pattern or a command. A file name never does.
func (v value) meantAsText(at spot) bool {
	if at.quoting != bare && at.quoting != arithmetic {
		return false
	}
	fitsPlace := at.word || at.quoting == arithmetic || !strings.ContainsAny(v.text, " \t")
	words := !strings.ContainsAny(v.text, shellSyntax) && fitsPlace
	return (at.command || words) && v.free()
}

// quoted returns a variable in the form in which the shell replaces it and does not split it.
func quoted(variable string, q quoting) string {
	switch q {
	case double, document, arithmetic:
		return variable
	case single:
		return `'"` + variable + `"'`
	case escaping:
		return `'"` + variable + `"$'`
	}
	return `"` + variable + `"`
}

// setting matches what sets variables in a script of sh. Its groups are the name of an assignment or loop, the operands of read, and cd.
var setting = lazy.Regexp(`(?:^|[\s;&|(])(?:(\w+)\+?=|for\s+(\w+)|read\s([^;&|<\n]*)|(cd|pushd)\b)`)

type pattern = func() *regexp.Regexp

// setIn returns the names of the variables that a script may set. They are left to the shell also in a stored spec that has not passed
// LeaveVariables: replacing the ${PWD} of sh -c 'cd sub && echo ${PWD}' beforehand would insert the old value.
func setIn(script string) (names []string) {
	if !strings.Contains(script, "${") {
		return nil
	}
	for _, m := range setting().FindAllStringSubmatch(script, -1) {
		names = append(names, strings.Fields(m[1]+m[2]+m[3])...)
		if m[4] != "" {
			names = append(names, "PWD")
		}
	}
	return names
}

func (v value) namesFile() bool { return v.isFile != nil && v.isFile() }
