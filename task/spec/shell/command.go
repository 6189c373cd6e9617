package shell

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
)

// Command is the command of a stage, with what is needed to expand it.
//
// The values of the LANJOBS_ variables and of PWD are data: the job's author has not chosen them. So are the parts of Env that come from
// them. All other variables are the author's own text, and are inserted as they are, unless LeaveVariables has left them to a shell.
type Command struct {
	Words  []string
	Env    []task.KV                        // the stage's env, as written
	Lookup func(name string) (string, bool) // the environment of the task
	// IsFile reports whether the item names a file. Any other item may be a list of arguments or a whole command.
	IsFile func() bool
	// ViaCmd means that the program is a .cmd or .bat file, whose arguments cmd reads as a line of its own language.
	ViaCmd bool
	// Items are what ${LANJOBS_ITEMS} stands for.
	Items []string
}

// expansion is a Command that is being expanded.
type expansion struct {
	*Command
	values  []value
	derived map[string]string // the variables of Env that contain data, with marks
	out     Expanded
}

// Expanded is the result of Command.Expand.
type Expanded struct {
	Args []string
	Env  []task.KV // more variables for the task
	// Split means that a shell makes several arguments of the item, because it is no file and stands outside quotes.
	Split bool
}

// Expand replaces each ${NAME} in the words, and a leading ~/. Data stays data: it is quoted for sh and cmd. For other interpreters,
// Expand returns an error if a value could change the program around it.
func (c *Command) Expand() (Expanded, error) {
	x := &expansion{Command: c, derived: map[string]string{}}
	x.derive()
	words, atHome, err := x.markWords()
	if err != nil {
		return Expanded{}, err
	}
	code := findCode(words)
	switch {
	case c.ViaCmd:
		err = x.protectCmd(words)
	case code.interpreter == cmd:
		x.useBackslashes(words[code.from:])
		err = x.protectCmd(words[code.from:])
	case code.interpreter == sh:
		words[code.from], err = x.protectScript(words[code.from])
	default:
		err = x.check(words, code, 0)
	}
	if err != nil {
		return Expanded{}, err
	}
	for i := range words {
		words[i] = x.filled(words[i])
		if atHome[i] && !code.has(i) { // a shell knows its own home, perhaps on another machine
			if words[i], err = ExpandHome(words[i], c.Lookup); err != nil {
				return Expanded{}, fmt.Errorf("argument %d of the command %w", i, err)
			}
		}
	}
	x.out.Args = words
	return x.out, nil
}

// The sizes that operating systems pass to a program.
const (
	maxWord  = 128 << 10
	maxWords = 2 << 20
)

// markWords expands the words, with marks for the data, and tells which of them the author has begun with ~/. An ordinary word with
// ${LANJOBS_ITEMS} is repeated for each item, as in --in=a --in=b. In program text the items stand side by side.
func (x *expansion) markWords() (words []string, atHome []bool, err error) {
	code, size := findCode(x.Words), 0
	for i, word := range x.withTaskValues() {
		groups := [][]string{x.Items}
		inProgram := code.has(i) && word != "${"+task.ItemsVar+"}"
		if len(x.Items) > 0 && !inProgram && slices.Contains(task.VarsIn(word), task.ItemsVar) {
			groups = slices.Collect(slices.Chunk(x.Items, 1))
		}
		var own []string
		if inProgram && code.interpreter == sh && code.program == x.Words[0] { // behind sudo or docker, the shell would not inherit the variables
			own = setIn(word)
		}
		for _, items := range groups {
			text, fits := task.ExpandVars(word, maxWord, func(name string) (string, bool) {
				if name == task.ItemsVar && len(items) > 0 {
					return strings.Join(items, " "), true
				}
				return x.Lookup(name)
			})
			size += len(text)
			switch {
			case !fits:
				return nil, nil, fmt.Errorf("argument %d of the command is too long: it has more than %d KiB, which is %w", i, maxWord>>10, errTooLong)
			case size > maxWords:
				return nil, nil, fmt.Errorf("the arguments of the command are too long: they have more than %d MiB, which is %w", maxWords>>20, errTooLong)
			case hasMark(text):
				return nil, nil, fmt.Errorf("argument %d of the command contains a zero byte", i)
			}
			words, atHome = append(words, x.marked(word, items, own)), append(atHome, BeginsAtHome(word))
		}
	}
	return words, atHome, nil
}

// isData reports whether the value of a variable is chosen by somebody else than the author of the job.
func isData(name string) bool {
	return name == "PWD" || strings.HasPrefix(strings.ToUpper(name), "LANJOBS_")
}

func (x *expansion) mark(v value) string {
	x.values = append(x.values, v)
	return markOf(len(x.values) - 1)
}

func (x *expansion) filled(s string) string {
	return replaceMarks(s, func(n int) string { return x.values[n].text })
}

// marked expands a text, with a new mark for each use of data and of the variables that the text sets itself.
func (x *expansion) marked(text string, items, own []string) string {
	const room = 16 // a mark may be this many times as long as its value
	out, _ := task.ExpandVars(text, room*maxWord, func(name string) (string, bool) {
		text, ok := x.Lookup(name)
		v := value{text: text, name: name}
		derived, isDerived := x.derived[name]
		switch isOwn := slices.Contains(own, name); {
		case name == task.ItemsVar && len(items) > 0:
			marks := task.Map(items, func(item string) string { return x.mark(value{text: item}) })
			return marks[0] + strings.Join(task.Map(marks[1:], func(m string) string { return x.mark(value{text: " ", kind: gap}) + m }), ""), true
		case !ok:
			return "", false
		case isOwn && (isDerived || name == "PWD"):
			v.kind = ownData
		case isOwn && !isData(name):
			v.kind = ownText
		case isDerived:
			return replaceMarks(derived, func(n int) string { return x.mark(x.values[n]) }), true
		case text == "" || !isData(name):
			return text, true
		case strings.HasPrefix(name, "LANJOBS_ITEM"):
			v.isFile = x.IsFile
		}
		return x.mark(v), true
	})
	return out
}

// derive finds the data in the variables of Env, as in IN: "in/${LANJOBS_ITEM}".
func (x *expansion) derive() {
	for _, kv := range x.Env {
		hasData := func(name string) bool { return isData(name) || x.derived[name] != "" }
		actual, _ := x.Lookup(kv.Name)
		if !slices.ContainsFunc(task.VarsIn(kv.Value), hasData) || isData(kv.Name) || hasMark(actual) {
			continue
		}
		text := x.marked(kv.Value, nil, nil)
		if x.filled(text) != actual { // it also uses a variable that has changed since, so its parts are unknown
			text = x.mark(value{text: actual})
		}
		x.derived[kv.Name] = text
	}
}
