package sbatch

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
)

// stage is a stage with its own text, and the files that this text executes.
type stage struct {
	*task.StageSpec
	scripts []*script
	hasList bool // its tasks differ by an item or a number
}

// script is a text that a task executes.
type script struct {
	name  string // for messages
	text  string
	args  []string
	env   []task.KV    // the variables that its command sets
	calls []shell.Call // none unless sh can parse the text
}

// options returns what stands behind #SBATCH before the first command, where sbatch stops reading.
func (s *script) options() string {
	var options strings.Builder
	for line := range strings.Lines(s.text) {
		if rest, isDirective := strings.CutPrefix(line, "#SBATCH"); isDirective {
			withoutComment, _, _ := strings.Cut(rest, "#")
			options.WriteString(" " + withoutComment)
		} else if strings.TrimSpace(line) != "" && !isComment(line) {
			break
		}
	}
	return options.String()
}

// code returns the text without its lines of comments.
func (s *script) code() string {
	return strings.Join(slices.DeleteFunc(slices.Collect(strings.Lines(s.text)), isComment), "")
}

func isComment(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "#") }

func readStage(spec *task.StageSpec, f folder) *stage {
	st := &stage{StageSpec: spec}
	if filepath.IsAbs(spec.Workdir) || shell.BeginsAtHome(spec.Workdir) {
		f = f.enter(spec.Workdir)
	}
	own := &script{name: "the script of the stage " + spec.Name, text: spec.Run, calls: shell.OutlineOf(spec.Run).Calls}
	if len(spec.Command) > 0 {
		own.calls = []shell.Call{{Words: spec.Command}}
	}
	st.add(own, f)
	return st
}

// add adds a text of the job itself, and the scripts that it executes. A file that it only names, as cat and sbatch do, is not among them.
func (st *stage) add(own *script, f folder) {
	st.scripts = append(st.scripts, own)
	for _, call := range own.calls {
		words, env := unwrap(call.Words)
		text, isInline := shell.InlineScript(words)
		at := scriptIn(words)
		switch {
		case isInline:
			args := words[slices.Index(words, text)+1:]
			text = strings.ReplaceAll(text, "$${", "${")
			st.add(&script{name: own.name, text: text, args: args, calls: shell.OutlineOf(text).Calls}, f)
		case len(words) == 2 && words[0] == "cd":
			f = f.enter(words[1])
		case at >= 0:
			st.addFile(words[at], words[at+1:], slices.Concat(call.Assigns, env), f)
		}
	}
}

// addFile adds a script for Slurm. The files that it sources count as a part of it, because they may set its index.
func (st *stage) addFile(name string, args []string, env []task.KV, f folder) {
	text := f.read(name)
	if !strings.Contains(text, "#SBATCH") && !strings.Contains(text, indexVar) {
		return
	}
	s := &script{name: task.ShowFile(name), text: text, args: args, env: env, calls: shell.OutlineOf(text).Calls}
	st.scripts = append(st.scripts, s)
	for _, call := range s.calls {
		if len(call.Words) > 1 && isSource(call.Words[0]) {
			sourced := f.read(call.Words[1])
			s.text += "\n:\n" + sourced // the command ends the #SBATCH lines
			s.calls = append(s.calls, shell.OutlineOf(sourced).Calls...)
		}
	}
}

func isSource(program string) bool { return program == "." || program == "source" }

// scriptIn returns the index of the file that a command such as ./fit.sh or bash -e fit.sh executes, or -1.
func scriptIn(words []string) int {
	switch {
	case len(words) == 0:
		return -1
	case shell.IsSh(words[0]), shell.IsPython(words[0]), isSource(words[0]):
		return operandIn(words)
	case strings.ContainsAny(words[0], `/\`): // each machine has a PATH of its own for other names
		return 0
	}
	return -1
}

// operandIn returns the index of the file that an interpreter runs, or -1.
func operandIn(words []string) int {
	for i := 1; i < len(words); i++ {
		switch word := words[i]; {
		case !strings.HasPrefix(word, "-"):
			return i
		case strings.HasPrefix(word, "--"):
		case strings.ContainsAny(word, "cmns"): // the program is elsewhere, or is only checked
			return -1
		case strings.HasSuffix(word, "o"): // as in -eo pipefail
			i++
		}
	}
	return -1
}

// wrappers run the command that follows their flags, numbers and assignments.
var wrappers = []string{"env", "exec", "ionice", "nice", "nohup", "setsid", "stdbuf", "time", "timeout"}

// flagsWithWord are the flags of wrappers whose value is no number, as in timeout -s KILL.
var flagsWithWord = []string{"-s", "--signal", "-u", "--unset"}

// unwrap returns the command behind programs such as env and nice, and the variables that they set.
func unwrap(words []string) (command []string, variables []task.KV) {
	if len(words) == 0 || !slices.Contains(wrappers, path.Base(words[0])) {
		return words, nil
	}
	for i, word := range words {
		name, value, isAssignment := strings.Cut(word, "=")
		isFlagOrNumber := strings.IndexAny(word, "-0123456789") == 0
		isValueOfFlag := i > 0 && slices.Contains(flagsWithWord, words[i-1])
		switch {
		case isFlagOrNumber, isValueOfFlag:
		case isAssignment:
			variables = append(variables, task.KV{Name: name, Value: value})
		case !slices.Contains(wrappers, path.Base(word)):
			return words[i:], variables
		}
	}
	return nil, variables
}

// folder is the place on this machine where the relative names of a task start.
type folder struct{ dir, home string }

func (f folder) path(name string) string {
	if rest, isAtHome := strings.CutPrefix(name, "~/"); isAtHome {
		return filepath.Join(f.home, rest)
	}
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(f.dir, name)
}

func (f folder) enter(name string) folder { return folder{dir: f.path(name), home: f.home} }

const maxScriptBytes = 256 << 10

// read returns the beginning of a text file, or "". Opening a named pipe would block, and reading a stream would take the task's input.
func (f folder) read(name string) string {
	file := f.path(name)
	isOwnStream := strings.HasPrefix(file, "/dev/std") || strings.HasPrefix(file, "/dev/fd/")
	if isOwnStream || !mentions.IsRegular(file) {
		return ""
	}
	opened, err := os.Open(file)
	if err != nil {
		return ""
	}
	defer opened.Close()
	text, _ := io.ReadAll(io.LimitReader(opened, maxScriptBytes)) // the #SBATCH lines come first
	if slices.Contains(text, 0) {
		return ""
	}
	return strings.TrimPrefix(string(text), "\ufeff")
}
