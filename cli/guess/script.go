package guess

import (
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/mentions"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/lazy"
)

// script is what a task runs: its own commands, and those of the scripts, Makefiles and exported functions that they start.
type script struct {
	calls     []call
	variables []shell.Variable // those that it reads
	assigned  []string         // the variables that it sets
	functions []string         // the exported functions that it calls
	setsPath  bool             // it chooses its programs by itself
	bashUses  []bashUse
	// mayAssignAny is true if its shell runs a text that only the task can see.
	mayAssignAny bool

	dir    string // where its files are on this machine; "" if that is not known
	getenv func(string) string
	item   []task.KV         // the variables of the first item
	values map[string]string // of the other variables, as far as they are known
	read   []string          // the files that were opened
	depth  int               // how many scripts enclose the one that is read now
	now    reading
}

// call is a command without wrappers such as nice. Its words have the values of known variables, but not those of the item.
type call struct {
	shell.Call
	file       string // the script that it gives to an interpreter, or ""
	code       string // the program text that it runs, if that is in another language than sh
	isPython   bool   // code is Python
	inMakefile bool
}

func (c call) program() string {
	if len(c.Words) == 0 {
		return ""
	}
	return c.Words[0]
}

func (c call) args() []string { return c.Words[min(1, len(c.Words)):] }

// name returns the program without its folder. For python -m pip, that is pip.
func (c call) name() string {
	if module := c.module(); module != "" {
		return module
	}
	return path.Base(filepath.ToSlash(c.program()))
}

// module returns the module of python -m, or "".
func (c call) module() string {
	at := slices.Index(c.Words, "-m")
	if at < 0 || at+1 == len(c.Words) || c.file != "" || !shell.IsPython(c.program()) {
		return ""
	}
	return c.Words[at+1]
}

// Limits of a script. What lies beyond them is not checked.
const (
	maxFiles       = 8
	maxFileBytes   = 64 << 10
	maxCalls       = 1000
	maxDepth       = 8
	maxWordBytes   = 64 << 10
	maxCheckedUses = 1000
)

const (
	// wrappers start the program that follows their own flags.
	wrappers  = "env nice ionice time timeout nohup exec xargs stdbuf taskset setsid caffeinate xvfb-run mpirun mpiexec"
	makefiles = "GNUmakefile makefile Makefile"
)

// inStageText reads the script or the setup of a stage.
func (s *script) inStageText(st *task.StageSpec, text string) {
	switch language := shell.LanguageOf(st, text); {
	case text == "":
	case shell.IsSh(language):
		s.now = readingOfKey(st, text)
		s.inText(text)
	default:
		s.calls = append(s.calls, call{Words: []string{language}, code: text, isPython: shell.IsPython(language)})
	}
}

// inText reads a text of sh.
func (s *script) inText(text string) {
	if s.depth == maxDepth {
		return
	}
	s.depth++
	outline := shell.OutlineOf(text)
	s.variables = append(s.variables, outline.Variables...)
	if s.now.toBash != "" && len(outline.BashWords) > 0 {
		s.bashUses = append(s.bashUses, bashUse{s.now, outline.BashWords})
	}
	for _, c := range outline.Calls {
		s.inCall(c)
	}
	s.depth--
}

func (s *script) inCall(written shell.Call) {
	if len(s.calls) >= maxCalls {
		return
	}
	c := call{Assigns: written.Assigns, Reads: task.Map(written.Reads, s.resolve), Writes: task.Map(written.Writes, s.resolve),
		Words: s.unwrap(task.Map(written.Words, s.resolve)),
		Input: written.Input}
	if c.Input == shell.ScriptInput {
		c.Input = s.now.input
	}
	for _, kv := range written.Assigns {
		s.assign(kv.Name, s.resolve(kv.Value))
	}
	c.file = scriptFile(c.Words)
	inline, isInline := shell.InlineScript(c.Words)
	if isInline {
		c.Words = c.Words[:1]
	}
	text := s.textOf(&c)
	if c.isPython && c.file == "" {
		c.code = strings.Join(slices.Concat(c.args(), written.Documents), "\n")
	}
	s.calls = append(s.calls, c)
	sourcesUnknown := listed(". source", c.program()) && text == "" && path.Base(c.file) != "activate"
	s.mayAssignAny = s.mayAssignAny || sourcesUnknown || c.name() == "eval"
	outer := s.now
	s.now = outer.startedBy(c, text)
	switch name := c.name(); {
	case isInline && isOneVariable().MatchString(inline): // the items are the commands
		s.inText(fill(inline, s.item))
	case isInline:
		s.inText(inline)
	case text != "":
		s.inText(text)
	case name == "eval":
		s.inText(strings.Join(c.args(), " "))
	case name == "make":
		s.inMakefile()
	case listed("read getopts mapfile unset", name):
		for _, variable := range c.args() {
			s.assign(variable, shell.Unknown)
		}
	default:
		s.inFunction(c.program())
	}
	s.now = outer
	activates := slices.ContainsFunc(c.args(), func(arg string) bool { return path.Base(arg) == "activate" || arg == "run" })
	if activates && listed(". source conda mamba micromamba", c.program()) {
		s.setsPath = true
	}
}

var isOneVariable = lazy.Regexp(`^\$\{\w+\}$`)

// textOf reads the file that a call runs. It returns a text of sh, and stores one of another language in the call.
func (s *script) textOf(c *call) string {
	interpreter, text := c.program(), ""
	switch {
	case c.file != "":
		text = s.open(c.file)
	case isPath(c.program()) && !shell.IsInterpreter(c.program()):
		text = s.open(c.program())
		first, found := shell.Shebang(text)
		if !found {
			return ""
		}
		interpreter = first.Program
		s.calls = append(s.calls, call{Words: []string{interpreter}})
	}
	if shell.IsSh(interpreter) || listed(". source", interpreter) {
		return text
	}
	c.code, c.isPython = text, shell.IsPython(interpreter)
	return ""
}

func isPath(program string) bool { return strings.ContainsAny(program, `/\`) }

// scriptFile returns the script of a command such as python3 -u fit.py, or "".
func scriptFile(words []string) string {
	if len(words) < 2 {
		return ""
	}
	if listed(". source", words[0]) {
		return words[1]
	}
	at := 1 + slices.IndexFunc(words[1:], func(word string) bool { return !strings.HasPrefix(word, "-") })
	if at == 0 || !shell.IsInterpreter(words[0]) || listed("awk eval flock sed ssh su trap", path.Base(words[0])) {
		return ""
	}
	_, isInline := shell.InlineScript(words)
	mayBeValue := at > 1 && !shell.LooksLikeScript(words[at])
	followsCodeFlag := !shell.IsSh(words[0]) && listed("-c -e -m -", words[at-1])
	if isInline || mayBeValue || followsCodeFlag {
		return ""
	}
	if !shell.IsSh(words[0]) && !shell.IsPython(words[0]) && !shell.LooksLikeScript(words[at]) { // sqlite3 takes a database
		return ""
	}
	return words[at]
}

// unwrap returns the command that a program such as nice starts. The first word that is no flag, number or assignment is its program.
func (s *script) unwrap(words []string) []string {
	for len(words) > 0 && listed(wrappers, path.Base(words[0])) {
		for words = words[1:]; len(words) > 0; words = words[1:] {
			name, value, isAssignment := strings.Cut(words[0], "=")
			isOption := words[0] == "" || strings.ContainsAny(words[0][:1], "-0123456789")
			if !isOption && !isAssignment {
				break
			}
			if !isOption {
				s.assign(name, value)
			}
		}
	}
	return words
}

func (s *script) assign(name, value string) {
	s.assigned = append(s.assigned, name)
	s.values[name] = value
	s.setsPath = s.setsPath || name == "PATH"
}

// makeLine matches the command of a rule, and the value in a line such as PYTHON ?= python3.
var makeLine = lazy.Regexp(`(?m)^(?:\w+ *[:?]?=|\t[@+-]*)(.*)`)

// inMakefile adds the programs that any rule may start. It takes neither their files nor their variables, which make fills in.
func (s *script) inMakefile() {
	rules := &script{dir: s.dir, values: map[string]string{}, depth: s.depth, getenv: s.getenv}
	for name := range strings.FieldsSeq(makefiles) {
		text := s.open(name)
		rules.read = s.read
		for _, line := range makeLine().FindAllStringSubmatch(text, maxCalls) {
			rules.inText(line[1])
		}
	}
	for _, c := range rules.calls {
		c.inMakefile = true
		s.calls = append(s.calls, c)
	}
	s.setsPath = s.setsPath || rules.setsPath
}

// functionVariable returns the environment variable in which bash exports a function.
func functionVariable(name string) string { return "BASH_FUNC_" + name + "%%" }

// inFunction reads the function of a name, if the person's shell exports one.
func (s *script) inFunction(name string) {
	if s.getenv == nil || slices.Contains(s.functions, name) {
		return
	}
	if body := s.getenv(functionVariable(name)); body != "" {
		s.functions = append(s.functions, name)
		s.inText("f" + body)
	}
}

// withoutExtension matches ${NAME%.mp4} and ${NAME%.*}.
var withoutExtension = lazy.Regexp(`\$\{(\w+)%\.(?:\w+|\*)\}`)

// rootOf has the variable that has the value of another one without its extension.
var rootOf = map[string]string{"${LANJOBS_ITEM}": "${LANJOBS_ITEM_ROOT}", "${LANJOBS_ITEM_NAME}": "${LANJOBS_ITEM_STEM}"}

// resolve fills the known variables into a word, except those of the item.
func (s *script) resolve(word string) string {
	lookup := func(name string) (string, bool) {
		value, known := s.values[name]
		return value, known
	}
	word = withoutExtension().ReplaceAllStringFunc(word, func(text string) string {
		name := withoutExtension().FindStringSubmatch(text)[1]
		for _, whole := range []string{s.values[name], "${" + name + "}"} {
			if root := rootOf[whole]; root != "" {
				return root
			}
		}
		return text
	})
	word = strings.ReplaceAll(word, "${LANJOBS_ITEM_DIR}/${LANJOBS_ITEM_STEM}", "${LANJOBS_ITEM_ROOT}") // a typed {.} may be written so
	resolved, fits := task.ExpandVars(word, maxWordBytes, lookup)
	if !fits {
		return shell.Unknown
	}
	return resolved
}

// fill returns a word with the values of some variables.
func fill(word string, vars []task.KV) string {
	filled, _ := task.ExpandVars(word, maxWordBytes, task.Lookup(vars)) // too long a word names no file
	return filled
}

// open returns the beginning of a file. It returns "" for one that was read before, because scripts may start each other.
func (s *script) open(name string) string {
	name = fill(name, s.item)
	if !filepath.IsAbs(name) {
		if s.dir == "" {
			return ""
		}
		name = filepath.Join(s.dir, name)
	}
	if len(s.read) >= maxFiles || slices.Contains(s.read, name) || !mentions.IsRegular(name) {
		return ""
	}
	s.read = append(s.read, name)
	return beginningOf(name)
}

func beginningOf(file string) string {
	f, err := os.Open(file)
	if err != nil {
		return ""
	}
	defer f.Close()
	text, _ := io.ReadAll(io.LimitReader(f, maxFileBytes)) // a part is enough for a guess
	return string(text)
}
