package guess

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/mentions"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/lazy"
)

// role says what a command does with a name.
type role int

const (
	asProgram  role = iota // it starts the file by its path
	asScript               // an interpreter runs it
	asImport               // a Python script imports it, if it exists
	asInput                // it reads the file or the folder
	asArgument             // it may read the file, write it, or mean no file at all
	asTarget               // the last of several arguments, which is often the output
	asText                 // a program in another language has the name in quotes
	asOutput               // it writes the file, or copes without it
)

// use is a name in a command that may be that of a file.
type use struct {
	name string
	file string // what name means for the first item
	role role
	call int // its place in script.calls
}

// Programs, by what they do with their operands.
const (
	namesNoFile = "echo printf : true false exit return set shift sleep date read getopts unset trap eval kill ssh docker podman kubectl lanjobs git " +
		"apt apt-get brew basename dirname command which type systemctl"
	readsAll  = "for cd pushd cat zcat bzcat xzcat paste wc sort head tail cut diff cmp comm join md5sum sha1sum sha256sum shasum gzip gunzip bzip2 xz zstd ls du find"
	writesAll = "mkdir touch tee rm rmdir test ["
	copies    = "cp mv rsync scp"
	// After these, the folder has files that no command names, or the script is in another folder.
	changesFolder = "cd pushd git unzip 7z 7za unrar wget make cmake ninja cargo go npm npx yarn pnpm mvn gradle"
)

// uses returns the names in a script, in its order. It ends where a name may mean another file than the one beside the job file.
func (s *script) uses() (all []use) {
	for i, c := range s.calls {
		if c.inMakefile {
			continue
		}
		for _, u := range usesOf(c) {
			u.name, u.call = path.Clean(filepath.ToSlash(u.name)), i
			u.file = path.Clean(fill(u.name, s.item))
			all = append(all, u)
		}
		if c.changesFolder() {
			break
		}
	}
	return all
}

func (c call) changesFolder() bool {
	switch name, args := c.name(), c.args(); {
	case name == "tar":
		return !c.createsArchive()
	case name == "lanjobs":
		return slices.Contains(args, "get")
	case name == "curl":
		return slices.ContainsFunc(args, func(arg string) bool { return isShortFlags(arg) && strings.Contains(arg, "O") })
	case listed(copies, name):
		return len(args) > 0 && path.Clean(args[len(args)-1]) == "."
	}
	return listed(changesFolder, c.name())
}

func isShortFlags(word string) bool {
	return strings.HasPrefix(word, "-") && !strings.HasPrefix(word, "--")
}

// createsArchive is for a call of tar.
func (c call) createsArchive() bool {
	if len(c.args()) == 0 {
		return false
	}
	first := c.args()[0]
	return first == "--create" || !strings.HasPrefix(first, "--") && strings.Contains(first, "c")
}

func usesOf(c call) (all []use) {
	add := func(r role, names ...string) {
		for _, name := range names {
			if name != "" && name != "-" {
				all = append(all, use{name: name, role: r})
			}
		}
	}
	if isPath(c.program()) {
		add(asProgram, c.program())
	}
	add(asScript, c.file)
	add(asInput, c.Reads...)
	add(asOutput, c.Writes...)
	if c.isPython {
		c.code = pythonComment().ReplaceAllString(c.code, "")
		add(asImport, c.importedFiles()...)
		add(asInput, filesReadBy(c.code)...)
		add(asOutput, filesWrittenBy(c.code)...)
	}
	add(asText, quotedIn(c.code)...)
	name := c.name()
	if listed(namesNoFile, name) {
		return all
	}
	inputs, outputs, operands := sortArguments(c)
	add(asInput, inputs...)
	add(asOutput, outputs...)
	last := len(operands) - 1
	switch {
	case last < 0, isPip(name):
	case listed(readsAll, name):
		add(asInput, operands...)
	case listed(writesAll, name):
		add(asOutput, operands...)
	case listed(copies, name):
		add(asInput, operands[:last]...)
		add(asOutput, operands[last])
	case name == "tar" && slices.Contains(c.args(), "-C") && c.createsArchive(): // the names start in another folder
	case name == "tar" && c.createsArchive(), name == "zip":
		add(asOutput, operands[0])
		add(asInput, operands[1:]...)
	case last+len(inputs) > 0 && len(outputs)+len(c.Writes) == 0:
		add(asArgument, operands[:last]...)
		add(asTarget, operands[last])
	default:
		add(asArgument, operands...)
	}
	return all
}

// sortArguments returns the values of the flags that usually name an input or an output, and all other words that are no flags.
func sortArguments(c call) (inputs, outputs, operands []string) {
	args := c.args()
	if c.name() == "tar" && len(args) > 0 && !strings.HasPrefix(args[0], "-") { // its first flags need no dash
		args = args[1:]
	}
	flag := ""
	for _, word := range args {
		value := word
		if key, rest, found := strings.Cut(word, "="); found && !strings.ContainsAny(key, "/ ") {
			flag, value = key, rest
		} else if strings.HasPrefix(word, "-") {
			flag = word
			continue
		}
		switch {
		case word == c.file, flag == "-m" && word == c.module(), listed("--exclude -name -iname -path", flag):
		case listed("-o -O of --log --logfile", flag), strings.HasPrefix(flag, "--out"), strings.HasPrefix(flag, "--junit"):
			outputs = append(outputs, value)
		case listed("-i if --input", flag) && c.name() != "sed", flag == "-r" && isPip(c.name()):
			inputs = append(inputs, value)
		default:
			operands = append(operands, value)
		}
		flag = ""
	}
	return inputs, outputs, operands
}

func isPip(name string) bool { return name == "pip" || name == "pip3" }

var quotedName = lazy.Regexp(`["']([\w./*-][\w./* -]*)["']`)

// quotedIn returns the texts in quotes that may be names of files, in a program of any language.
func quotedIn(code string) (names []string) {
	for _, match := range quotedName().FindAllStringSubmatch(code, maxCalls) {
		names = append(names, match[1])
	}
	return names
}

// NamesMachinePath reports whether a job names an absolute path or a home folder, which mean other files on each machine.
func NamesMachinePath(spec *task.Spec) bool {
	stored := *spec
	stored.Dir = ""
	for i := range spec.Stages {
		if (&Job{Spec: &stored}).stage(i).namesMachinePath() {
			return true
		}
	}
	return false
}

func (s *stage) namesMachinePath() bool {
	words := []string{s.Workdir}
	for _, kv := range s.Env {
		words = append(words, strings.Fields(kv.Value)...)
	}
	for _, c := range s.run.calls {
		words = slices.Concat(words, c.Words, c.Reads, c.Writes, quotedIn(c.code), task.Map(c.Assigns, func(kv task.KV) string { return kv.Value }))
	}
	return slices.ContainsFunc(words, func(word string) bool {
		if _, value, found := strings.Cut(word, "="); found {
			word = value
		}
		isAbsolute := len(word) > 1 && word[0] == '/' && !strings.HasPrefix(word, "/dev/")
		return isAbsolute || shell.BeginsAtHome(word) || strings.HasPrefix(word, "${HOME}") || strings.HasPrefix(word, "$HOME")
	})
}

// ScriptsInWorkdir returns the scripts and programs that a stage starts from its workdir, as far as this machine has them. They are not
// sent, so a task gets the version that is there when it starts.
func (j *Job) ScriptsInWorkdir(stage int) (scripts []string) {
	s := j.stage(stage)
	workdir, _ := task.Literal(s.Workdir)
	if workdir == "" || len(j.Spec.AllFiles()) > 0 {
		return nil
	}
	for _, u := range s.uses {
		isStarted := u.role == asProgram || u.role == asScript
		if isStarted && filepath.IsLocal(u.name) && mentions.IsRegular(filepath.Join(workdir, u.name)) {
			scripts = appendNew(scripts, u.name)
		}
	}
	return scripts
}
