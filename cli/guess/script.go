package guess

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/shell"
)

// script is the text that a stage has for its task or its setup, and the exported functions that it calls. The files that it starts are
// never opened.
type script struct {
	calls     []call
	variables []shell.Variable // those that it reads
	assigned  []string         // the variables that it sets
	functions []string         // the exported functions that it calls
	setsPath  bool             // it chooses its programs by itself
	bashUses  []bashUse
	// mayAssignAny is true if its shell runs a text that only the task can see.
	mayAssignAny bool

	getenv func(string) string
}

// call is a command without wrappers such as nice.
type call struct {
	shell.Call
	code     string // a program text that is not parsed, such as one in Python
	isHidden bool   // its failure does not fail the script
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
	at := slices.Index(c.Words, "-m")
	if at > 0 && at+1 < len(c.Words) && shell.IsPython(c.program()) {
		return c.Words[at+1]
	}
	return path.Base(filepath.ToSlash(c.program()))
}

// scriptFile returns the script or program that the call starts by its path, as in ./fit or python3 -u fit.py. It returns "" for none.
func (c call) scriptFile() string {
	startsScript := shell.IsInterpreter(c.program()) || listed(". source", c.program())
	if !startsScript && isPath(c.program()) {
		return c.program()
	}
	at := slices.IndexFunc(c.args(), shell.LooksLikeScript)
	if !startsScript || at < 0 {
		return ""
	}
	return c.args()[at]
}

func isPath(program string) bool { return strings.ContainsAny(program, `/\`) }

// Limits of a script. What lies beyond them is not checked.
const (
	maxCalls     = 1000
	maxDepth     = 8
	maxWordBytes = 64 << 10
)

// reading says how a text of sh gets run.
type reading struct {
	name     string      // of the text, for a message
	toBash   string      // how to let bash run it; "" unless plain sh runs it
	input    shell.Input // its standard input
	pipefail bool        // a pipe fails if any of its commands does
	isHidden bool        // the failure of the whole text is hidden
	depth    int         // how many texts enclose it
}

// readKey reads the value of a stage's key run or setup.
func (s *script) readKey(st *task.StageSpec, text string) {
	if text == "" {
		return
	}
	language := shell.LanguageOf(st, text)
	if shell.IsSh(language) {
		s.readText(text, readingOfKey(st, text))
	}
	if len(s.calls) == 0 {
		s.calls = []call{{Words: []string{language}, code: text}}
	}
}

func (s *script) readText(text string, how reading) {
	if how.depth > maxDepth {
		return
	}
	outline := shell.OutlineOf(text)
	how.pipefail = how.pipefail || strings.Contains(text, "pipefail")
	s.variables = append(s.variables, outline.Variables...)
	if how.toBash != "" && len(outline.BashWords) > 0 {
		s.bashUses = append(s.bashUses, bashUse{how, outline.BashWords})
	}
	for _, c := range outline.Calls {
		s.readCall(c, how)
	}
}

func (s *script) readCall(written shell.Call, how reading) {
	if len(s.calls) >= maxCalls {
		return
	}
	c := call{Call: written}
	isHiddenByPipe := written.IsPiped && !how.pipefail
	isLoop := c.program() == "for" // it takes a pattern without a match for a word
	c.isHidden = how.isHidden || isHiddenByPipe || written.IsWord || isLoop
	c.Words = s.unwrap(c.Words)
	if c.Input == shell.ScriptInput {
		c.Input = how.input
	}
	s.noteEffects(c)
	inner := reading{input: c.Input, pipefail: how.pipefail, isHidden: c.isHidden, depth: how.depth + 1}
	text, isInline := shell.InlineScript(c.Words)
	switch {
	case isInline:
		inner.name = "the script of " + c.name() + " -c"
		inner.toBash = ifPlainSh(c.program(), "Start it with bash instead of "+c.name())
		inner.pipefail = slices.Contains(c.Words, "pipefail")
		c.Words = slices.DeleteFunc(slices.Clone(c.Words), func(word string) bool { return word == text })
	case c.name() == "eval":
		text = strings.Join(c.args(), " ")
	default:
		text = s.exportedFunction(c.program())
	}
	s.calls = append(s.calls, c)
	if text != "" {
		s.readText(text, inner)
	}
}

// noteEffects records what a call does to the variables of the script.
func (s *script) noteEffects(c call) {
	s.assign(namesOf(c.Assigns)...)
	if listed("read getopts mapfile unset", c.name()) {
		s.assign(c.args()...)
	}
	activates := slices.ContainsFunc(c.args(), func(arg string) bool { return path.Base(arg) == "activate" || arg == "run" })
	switch {
	case activates && listed(". source conda mamba micromamba", c.program()):
		s.setsPath = true
	case listed(". source eval", c.program()):
		s.mayAssignAny = true
	}
}

func (s *script) assign(names ...string) {
	s.assigned = append(s.assigned, names...)
	s.setsPath = s.setsPath || slices.Contains(names, "PATH")
}

// wrappers start the program that follows their own flags.
const wrappers = "env nice ionice time timeout nohup exec xargs stdbuf taskset setsid caffeinate xvfb-run mpirun mpiexec"

// unwrap returns the command that a program such as nice starts. The first word that is no flag, number or assignment is its program.
func (s *script) unwrap(words []string) []string {
	for len(words) > 0 && listed(wrappers, path.Base(words[0])) {
		for words = words[1:]; len(words) > 0; words = words[1:] {
			name, _, isAssignment := strings.Cut(words[0], "=")
			isOption := words[0] == "" || strings.ContainsAny(words[0][:1], "-0123456789")
			if !isOption && !isAssignment {
				break
			}
			if !isOption {
				s.assign(name)
			}
		}
	}
	return words
}

// functionVariable returns the environment variable in which bash exports a function.
func functionVariable(name string) string { return "BASH_FUNC_" + name + "%%" }

// exportedFunction returns the text of a function that the person's shell exports. It returns "" for none, and for one that was read before.
func (s *script) exportedFunction(name string) string {
	if s.getenv == nil || slices.Contains(s.functions, name) {
		return ""
	}
	body := s.getenv(functionVariable(name))
	if body == "" {
		return ""
	}
	s.functions = append(s.functions, name)
	return "f" + body
}

// fill returns a word with the values of some variables.
func fill(word string, vars []task.KV) string {
	filled, _ := task.ExpandVars(word, maxWordBytes, task.Lookup(vars)) // too long a word names no file
	return filled
}
