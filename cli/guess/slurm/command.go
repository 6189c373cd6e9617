package slurm

import (
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/shell"
)

// ReadFunc returns the text of a file that a command names, or "" if it is not a regular file.
type ReadFunc func(name string) string

// inFolder returns the function that reads files after a cd.
func (read ReadFunc) inFolder(dir string) ReadFunc {
	return func(name string) string {
		if path.IsAbs(name) || strings.HasPrefix(name, "~") {
			return read(name)
		}
		return read(path.Join(dir, name))
	}
}

// Script is a script that was written for Slurm, as a command executes it.
type Script struct {
	Name string // "" for the text of sh -c
	// IsWindowsText means that it has CRLF line ends or a byte order mark, on which sh and sbatch fail.
	IsWindowsText bool

	text      string
	header    header
	uses      uses
	isSh      bool
	calls     []shell.Call
	supplied  []string // the variables that the command, or a file that the script sources, sets
	hasArgs   bool
	followsCd bool // the command changes its folder before it starts the script
}

// Parse returns the script in a file, or nil if it neither has #SBATCH lines nor reads a variable of Slurm.
func Parse(name, text string) *Script {
	mentionsSlurm := strings.Contains(text, "#SBATCH") || strings.Contains(text, varPrefix)
	if !mentionsSlurm || strings.ContainsRune(text, 0) {
		return nil
	}
	plain := strings.ReplaceAll(strings.TrimPrefix(text, "\ufeff"), "\r\n", "\n")
	first, hasShebang := shell.Shebang(plain)
	s := &Script{Name: name, IsWindowsText: plain != text, text: plain, header: readHeader(plain), isSh: !hasShebang || first.IsShell()}
	if s.isSh {
		s.uses = usesOf(plain)
		s.calls = shell.OutlineOf(plain).Calls
	}
	if len(s.header)+len(s.uses.read) == 0 {
		return nil
	}
	return s
}

// Command returns the words that start the script. sbatch also takes a file that is not executable.
func (s *Script) Command(isExecutable bool) []string {
	file := s.Name
	if !strings.ContainsAny(file, `/\`) {
		file = "./" + file
	}
	first, hasShebang := shell.Shebang(s.text)
	switch {
	case !hasShebang:
		return []string{"bash", file}
	case isExecutable:
		return []string{file}
	}
	return slices.Concat([]string{first.Program}, first.Args, []string{file})
}

// ExecutedBy returns the scripts for Slurm that a command executes. A file that it only names, as cat and sbatch do, is not among them.
func ExecutedBy(command []string, read ReadFunc) []*Script {
	words, supplied := unwrap(command)
	if len(words) == 0 {
		return nil
	}
	var found []*Script
	if text, isInline := shell.InlineScript(words); isInline {
		found = inInline(text, read)
		for _, s := range found {
			s.hasArgs = s.hasArgs || s.Name == "" && words[len(words)-1] != text
		}
	} else if s := inFile(words, read); s != nil {
		found = []*Script{s}
	}
	for _, s := range found {
		s.supplied = append(s.supplied, supplied...)
	}
	return found
}

// inFile returns the script of a command such as ./fit.sh or bash -e fit.sh.
func inFile(words []string, read ReadFunc) *Script {
	at := 0
	switch program := words[0]; {
	case shell.IsSh(program), shell.IsPython(program), program == ".", program == "source":
		at = scriptOperand(words)
	case !strings.ContainsAny(program, `/\`): // each machine has a PATH of its own
		return nil
	}
	if at < 0 {
		return nil
	}
	s := Parse(words[at], read(words[at]))
	if s == nil {
		return nil
	}
	if shell.IsPython(words[0]) {
		s.isSh, s.uses, s.calls = false, uses{}, nil
	}
	s.hasArgs = at < len(words)-1
	s.addSourced(read)
	return s
}

// scriptOperand returns the index of the file that an interpreter runs, or -1.
func scriptOperand(words []string) int {
	for i := 1; i < len(words); i++ {
		word := words[i]
		switch {
		case word == "--rcfile", word == "--init-file":
			i++
		case strings.HasPrefix(word, "--"):
		case !strings.HasPrefix(word, "-") && !strings.HasPrefix(word, "+"):
			return i
		case strings.ContainsAny(word, "cmns"): // the program is elsewhere, or is only checked
			return -1
		case strings.HasSuffix(word, "o"), strings.HasSuffix(word, "O") && shell.IsSh(words[0]):
			i++
		}
	}
	return -1
}

// addSourced notes the variables that the script gets from other files.
func (s *Script) addSourced(read ReadFunc) {
	for _, call := range s.calls {
		if len(call.Words) > 1 && (call.Words[0] == "." || call.Words[0] == "source") {
			other := usesOf(read(call.Words[1]))
			s.supplied = append(s.supplied, other.assigned...)
			s.uses.defaulted = addOnce(s.uses.defaulted, other.defaulted...)
			s.uses.fallbacks = addOnce(s.uses.fallbacks, other.fallbacks...)
		}
	}
}

// inInline returns the scripts that the text of sh -c executes, and the text itself if it needs the array index.
func inInline(text string, read ReadFunc) (found []*Script) {
	inline := &Script{isSh: true, uses: usesOf(text), calls: shell.OutlineOf(text).Calls}
	inline.addSourced(read)
	if slices.Contains(inline.uses.unguarded, IndexVar) {
		found = append(found, inline)
	}
	followsCd := false
	for _, call := range inline.calls {
		if len(call.Words) > 0 && call.Words[0] == "cd" { // later names mean other files
			isLiteral := len(call.Words) == 2 && call.Words[1] != "-" && !strings.Contains(call.Words[1], "$")
			if !isLiteral {
				break
			}
			read = read.inFolder(call.Words[1])
			followsCd = true
		}
		words, supplied := unwrap(call.Words)
		if len(words) == 0 {
			continue
		}
		if s := inFile(words, read); s != nil {
			s.supplied = slices.Concat(s.supplied, supplied, inline.supplied, inline.uses.assigned, inline.uses.defaulted)
			s.followsCd = followsCd
			found = append(found, s)
		}
	}
	return found
}

// wrappers are the programs that run the rest of their arguments, each with its flags that take a value.
var wrappers = map[string][]string{
	"env": {"-u", "--unset"}, "nice": {"-n"}, "ionice": {"-c", "-n"}, "time": {"-f", "-o"}, "timeout": {"-k", "-s"},
	"stdbuf": {"-i", "-o", "-e"}, "nohup": nil, "setsid": nil, "exec": nil,
}

// unwrap returns the command behind programs such as env and nice, and the variables that they set.
func unwrap(words []string) (command, supplied []string) {
	for len(words) > 0 {
		program := path.Base(words[0])
		valued, isWrapper := wrappers[program]
		if !isWrapper {
			break
		}
		words = words[1:]
		for len(words) > 0 && strings.HasPrefix(words[0], "-") {
			if slices.Contains(valued, words[0]) && len(words) > 1 {
				words = words[1:]
			}
			words = words[1:]
		}
		if program == "timeout" && len(words) > 0 {
			words = words[1:]
		}
		for program == "env" && len(words) > 0 && strings.Contains(words[0], "=") {
			name, _, _ := strings.Cut(words[0], "=")
			supplied = append(supplied, name)
			words = words[1:]
		}
	}
	return words, supplied
}

// slurmPrograms returns what the script calls that usually exists only on a cluster with Slurm.
func (s *Script) slurmPrograms() []string {
	programs := task.Map(s.calls, func(call shell.Call) string { return strings.Join(call.Words[:min(1, len(call.Words))], "") })
	return slices.DeleteFunc([]string{"srun", "scontrol", "module"}, func(name string) bool { return !slices.Contains(programs, name) })
}
