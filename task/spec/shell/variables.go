package shell

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
)

// In shell code, ${NAME} is the shell's variable. But sudo, ssh or docker may stand before the shell, and drop the task's environment. So a
// spec has $${NAME-${NAME}} there. It expands to ${NAME-VALUE}: the shell's variable, or the task's value if the shell has none.
//
// The spec says this in its own text, so a spec that was stored with a plain ${NAME} keeps its meaning.

// leftVariable matches what LeaveVariables makes of a variable.
var leftVariable = lazy.Regexp(`\$\$\{(\w+)-"?\$\{(\w+)\}"?\}`)

// leftData matches the same for an item that stood outside quotes.
var leftData = lazy.Regexp(`"(\$\$\{\w+-\$\{\w+\}\})"`)

// LeaveVariables returns the command of a stage with the variables of its shell code left to the shell. Those of lanjobs itself stay, and
// so does each one that its author may have meant in two ways: Command.Expand inserts their values. doubt explains the first of the latter.
func LeaveVariables(st *task.StageSpec) (command []string, doubt error) {
	if slices.ContainsFunc(st.Command, hasMark) {
		return st.Command, nil
	}
	l := &leaver{env: valuesOf(st.Env)}
	marked := task.Map(st.Command, l.mark)
	l.readCommand(call{words: marked}, "", 0)
	command = task.Map(marked, func(word string) string { return replaceMarks(word, l.leave) })
	return command, l.firstDoubt
}

// AsWritten undoes LeaveVariables.
func AsWritten(command []string) []string {
	return task.Map(command, func(word string) string {
		if !strings.Contains(word, "$${") {
			return word
		}
		word = leftData().ReplaceAllString(word, "$1")
		return replaceLeft(word, func(name string) string { return "${" + name + "}" })
	})
}

func replaceLeft(word string, with func(name string) string) string {
	return leftVariable().ReplaceAllStringFunc(word, func(text string) string {
		names := leftVariable().FindStringSubmatch(text)
		if names[1] != names[2] {
			return text
		}
		return with(names[1])
	})
}

// A use is a ${NAME} in a command.
type use struct {
	name    string
	isCode  bool    // it stands in shell code
	quoting quoting // in the innermost shell that has read it
	behind  string  // one of otherSessions that starts that shell
}

// otherSessions are programs whose shell has its own sessionVariables.
const (
	otherSessions    = "doas sudo su runuser ssh docker podman"
	sessionVariables = "HOME USER LOGNAME PWD"
)

type leaver struct {
	env        map[string]string
	uses       []use // by the number of their mark
	firstDoubt error
}

// valuesOf returns the variables of an env, each with the values of the earlier ones in it.
func valuesOf(env []task.KV) map[string]string {
	values := map[string]string{}
	for _, kv := range env {
		values[kv.Name], _ = task.ExpandVars(keepingEscapes(kv.Value), maxWord, func(name string) (string, bool) {
			value, isSet := values[name]
			return value, isSet
		})
	}
	return values
}

// keepingEscapes returns a template whose $${ survives one expansion.
func keepingEscapes(template string) string { return strings.ReplaceAll(template, "$${", "$$${") }

// mark returns a word with a mark for each variable that a shell could expand.
func (l *leaver) mark(word string) string {
	marked, fits := task.ExpandVars(keepingEscapes(word), task.MaxSpecBytes, func(name string) (string, bool) {
		isOfLanjobs := isData(name) && name != "PWD"
		if isOfLanjobs || name == "" || nameLength(name) < len(name) {
			return "", false
		}
		l.uses = append(l.uses, use{name: name})
		return markOf(len(l.uses) - 1), true
	})
	if !fits { // too long to start
		return word
	}
	return marked
}

// readCommand reads each shell code among the words and the here-documents of a command.
func (l *leaver) readCommand(command call, behind string, depth int) {
	words := command.words
	for i := 0; i < len(words); i++ {
		if name := programName(words[i]); listed(otherSessions, name) {
			behind = name
		}
		reader := code{interpreter: interpreterOf(words[i]), program: words[i]}
		switch c := codeAt(words, i); {
		case c.isShell():
			l.readScript(c.interpreter, words[c.from:c.to], behind, depth)
			i = c.to - 1
		case reader.isShell() && readsInput(words[i:]):
			l.readScript(sh, command.inputs, behind, depth)
		}
	}
}

// readScript records how the variables are quoted in some shell code, and in the code that it hands to another shell, as to trap.
func (l *leaver) readScript(in *interpreter, words []string, behind string, depth int) {
	text := strings.Join(words, " ")
	marks := marksIn(text)
	if len(marks) == 0 || depth > maxDepth {
		return
	}
	isOnlyValue := strings.TrimSpace(text) == markOf(marks[0]) // the value is the script
	found := scan(text)
	for _, word := range words {
		for _, n := range marksIn(word) {
			u := &l.uses[n]
			if u.quoting.expands() { // an outer shell has done so
				continue
			}
			u.isCode = !isOnlyValue && (in != ssh || isRemoteCode(text, word, u.name))
			u.quoting, u.behind = found.spots[n].quoting, behind
			if u.quoting == bare && isInBraces(word, markOf(n)) {
				u.isCode = false
			}
			if found.err != nil { // a shell may know what our parser does not
				u.quoting = document // its form fits with and without double quotes
			}
		}
	}
	for _, call := range found.calls {
		l.readCommand(call, behind, depth+1)
	}
}

var openBrace = lazy.Regexp(`(^|[^$])\{[^\s{}]*$`)

// isInBraces reports whether a mark stands in a list or a range such as {1..N}, which bash expands before any variable.
func isInBraces(text, mark string) bool {
	before, _, _ := strings.Cut(text, mark)
	return openBrace().MatchString(before)
}

// isRemoteCode reports whether a variable in a word of the command of ssh may be one of the remote shell. A command without any syntax sets
// none, and may be for a server without a shell.
func isRemoteCode(command, word, name string) bool {
	hasSyntax := strings.ContainsAny(placeOfValue().ReplaceAllString(command, "x"), runsCode)
	return ssh.looksLikeProgram(word) && (hasSyntax || listed(sessionVariables, name))
}

// leave returns the text for the use with a mark's number.
func (l *leaver) leave(n int) string {
	u := l.uses[n]
	written := "${" + u.name + "}"
	value, isKnown := l.env[u.name]
	isKnown = isKnown || listed(sessionVariables, u.name) || slices.Contains(task.PassedOn("linux"), u.name)
	hasData := u.name == "PWD" || slices.ContainsFunc(task.VarsIn(value), isData)
	ownText := placeOfValue().ReplaceAllString(value, "x")
	isSplit := u.quoting == bare && strings.ContainsAny(ownText, " \t\n")
	switch {
	case !u.isCode, u.quoting == comment, !u.quoting.expands() && !isKnown:
	case !u.quoting.expands():
		l.doubt(`the shell does not expand %s in this place, as in single quotes. For its value, write "%[1]s". For the text itself, write $%[1]s`, written)
	case u.behind != "" && listed(sessionVariables, u.name):
		l.doubt("%s may have another value behind %s. For the value there, write $%s. For the task's, pass %[1]s as an argument of its own", written, u.behind, u.name)
	case isSplit && hasData: // as in "-i ${LANJOBS_ITEM}", where the shell would split the item too
	case isSplit && strings.ContainsAny(ownText, shellSyntax):
		l.doubt(`the shell splits the value of %s at spaces, and does not read its quotes and operators. For one argument, write "%[1]s". `+
			`To run the value as shell code, write eval "… %[1]s …"`, written)
	case u.quoting == bare && hasData:
		return `"` + withDefault(u.name, written) + `"`
	case u.quoting == double: // 0.14.0 inserts the value as it is, and its } would end the default
		return withDefault(u.name, `"`+written+`"`)
	default:
		return withDefault(u.name, written)
	}
	return written
}

func withDefault(name, text string) string { return "$${" + name + "-" + text + "}" }

func (l *leaver) doubt(format string, args ...any) {
	l.firstDoubt = cmp.Or(l.firstDoubt, fmt.Errorf(format, args...))
}

// withTaskValues returns the words of the command with the task's values in what LeaveVariables has written.
func (x *expansion) withTaskValues() []string {
	words := slices.Clone(x.Words)
	c := findCode(words)
	for i, word := range words {
		if strings.Contains(word, "$${") && !hasMark(word) {
			words[i] = x.withTaskValuesIn(word, c.interpreter == sh && c.from == i)
		}
	}
	return words
}

// withTaskValuesIn does that for one word. A shell that lanjobs starts itself has the task's environment, and needs no values. Another
// script that may unset a variable gets them at its start, because a default would bring the value back.
func (x *expansion) withTaskValuesIn(word string, isScript bool) string {
	var names []string
	marked := replaceLeft(word, func(name string) string {
		names = append(names, name)
		return markOf(len(names) - 1)
	})
	_, isDirect := InlineScript(x.Words)
	var ownSpots map[int]spot
	if isScript && (isDirect || strings.Contains(word, "unset ")) {
		ownSpots = scan(marked).spots
	}
	var start strings.Builder
	word = replaceMarks(marked, func(n int) string {
		name := names[n]
		value, isSet := x.Lookup(name)
		switch isOwn := ownSpots[n].quoting.expands(); {
		case !isSet, isOwn && isDirect:
		case isData(name), x.derived[name] != "": // protectScript quotes it
			return withDefault(name, "${"+name+"}")
		case isOwn:
			start.WriteString(`: "$${` + name + "=" + asDefault(value) + `}"; `)
		default:
			return withDefault(name, asDefault(value))
		}
		return "$${" + name + "}"
	})
	return start.String() + word
}

// asDefault returns what stands for a value in ${NAME-…}. The quotes around that may be those of several shells, and shells read quotes
// inside it in different ways. So printf spells a value that has any syntax.
func asDefault(value string) string {
	const special = shellSyntax + "{}"
	if !strings.ContainsAny(value, special) {
		return value
	}
	var format strings.Builder
	for _, c := range []byte(value) {
		if strings.IndexByte(special+"%-!", c) >= 0 {
			fmt.Fprintf(&format, `\%03o`, c)
		} else {
			format.WriteByte(c)
		}
	}
	return `$(printf "` + format.String() + `")`
}
