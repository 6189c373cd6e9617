package slurm

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task/text/names"
)

// Line is what a line of lanjobs run already says.
type Line struct {
	Keys      []string // the keys of a job file that it sets, such as timeout and env.NAME
	Dir       string   // the folder in which the command runs; "" for a private one
	Tasks     Tasks
	MayBePipe bool // the corrected line may read its list from a pipe of sh
}

// Tasks says how often a line runs its command.
type Tasks int

// The values of Tasks.
const (
	Once      Tasks = iota
	Numbered        // --shards
	EachLine        // --lines
	OtherList       // files, rows, blocks or machines
)

// Advice says what a line lacks to run a script as sbatch would.
type Advice struct {
	IsWrong bool     // the script is an array that cannot do without its index
	Ignored []string // the options of the header that the line could express, but does not
	Empty   []string // the variables that the script needs, and nobody sets

	Pipe      string   // a command of sh that prints the indexes for "--lines -", which then replaces --shards
	IsExample bool     // the header has no array, so Pipe prints made-up indexes
	Flags     []string // to be added to the line
	Prefix    []string // to be put before the command
	NeedsList bool     // the line cannot be corrected, because the indexes have no place in it

	LeftOut  []string // the options that lanjobs does not translate
	Unknown  []string // the variables that the line should set, but for which there is no value
	Programs []string // what the script calls that a machine without Slurm may lack
}

// HasFindings reports whether the line lacks anything. Options that no line can express do not count.
func (a *Advice) HasFindings() bool { return len(a.Ignored)+len(a.Empty) > 0 }

// Advise compares a line with what the script asks of Slurm.
func (s *Script) Advise(line Line) *Advice {
	a := &Advice{Programs: s.slurmPrograms()}
	a.Empty = slices.DeleteFunc(slices.Clone(s.uses.unguarded), func(name string) bool { return s.isSet(name, line) || s.setsDefault(name) })
	if s.hasOwnIndex(line) {
		a.Empty = slices.DeleteFunc(a.Empty, func(name string) bool { return name == IndexVar })
	}
	tasks := s.adviseArray(a, line)
	s.adviseName(a, line)
	s.adviseLimits(a, line)
	s.adviseVariables(a, line, tasks)
	return a
}

// isSet reports whether the line or the script sets a variable.
func (s *Script) isSet(name string, line Line) bool {
	mayBeInFile := slices.Contains(line.Keys, "env_files") // each machine has its own
	return mayBeInFile || slices.Contains(line.Keys, "env."+name) || slices.Contains(s.supplied, name) || slices.Contains(s.uses.assigned, name)
}

func (s *Script) setsDefault(name string) bool { return slices.Contains(s.uses.defaulted, name) }

// getsArgs reports whether the script has arguments. An item of a list becomes one.
func (s *Script) getsArgs(line Line) bool { return s.hasArgs || line.Tasks >= EachLine }

// hasOwnIndex reports whether the script gets its index without Slurm, as with ${SLURM_ARRAY_TASK_ID:-$1}.
func (s *Script) hasOwnIndex(line Line) bool {
	hasValue := func(name string) bool {
		switch {
		case strings.Trim(name, "123456789@*") == "":
			return s.getsArgs(line)
		case strings.HasPrefix(name, "LANJOBS_"):
			return line.Tasks != Once
		case slices.Contains(s.uses.assigned, name): // without an input, it is the same in each run
			return s.hasArgs || line.Tasks != Once
		}
		return s.isSet(name, line)
	}
	isAlwaysGuarded := !slices.Contains(s.uses.unguarded, IndexVar) || s.setsDefault(IndexVar)
	return s.isSet(IndexVar, line) || isAlwaysGuarded && slices.ContainsFunc(s.uses.fallbacks, hasValue)
}

// exampleArray stands for an array that was given on the command line of sbatch.
var exampleArray = array{indexes: []int{1, 2, 3, 4}}

// adviseArray gives each task its index, and returns the array.
func (s *Script) adviseArray(a *Advice, line Line) array {
	value, hasArray := s.header.value("array")
	tasks, isValid := parseArray(value)
	needsIndex := hasArray || slices.Contains(a.Empty, IndexVar)
	if !needsIndex || s.hasOwnIndex(line) {
		return tasks
	}
	if hasArray {
		a.Ignored = append(a.Ignored, option{"array", value}.String())
		a.IsWrong = s.isSh && slices.Contains(a.Empty, IndexVar) && !slices.Contains(s.uses.tested, IndexVar)
	}
	switch {
	case line.Tasks == EachLine:
		a.Flags = setFlag("env."+IndexVar, "${LANJOBS_ITEM}")
	case line.Tasks == Numbered && !hasArray:
		a.Flags = setFlag("env."+IndexVar, "${LANJOBS_SHARD}")
	case line.Tasks == OtherList, !line.MayBePipe, hasArray && !isValid:
		a.NeedsList = true
	default:
		if !hasArray {
			a.IsExample = true
			tasks = exampleArray
		}
		a.Pipe = tasks.printer()
		a.Flags = []string{"--lines", "-"}
		a.Prefix = []string{"env", IndexVar + "={}"} // without a placeholder, the index would become an argument
	}
	limitsTasks := tasks.atOnce > 0 && tasks.atOnce < len(tasks.indexes)
	if limitsTasks && !slices.Contains(line.Keys, "parallelism") {
		a.Flags = append(a.Flags, "-j", strconv.Itoa(tasks.atOnce))
	}
	return tasks
}

// adviseName names the job, which would otherwise be called after the first word of its command.
func (s *Script) adviseName(a *Advice, line Line) {
	name, hasName := s.header.value("job-name")
	if !hasName && len(a.Prefix) == 0 || slices.Contains(line.Keys, "name") {
		return
	}
	stem := strings.TrimSuffix(s.fileName(), path.Ext(s.fileName()))
	a.Flags = append(a.Flags, "--name", names.Clean(cmp.Or(name, stem)))
}

func (s *Script) adviseLimits(a *Advice, line Line) {
	for _, o := range s.header {
		if o.name == "array" || o.name == "job-name" {
			continue
		}
		l := limitOf(o)
		if l.leftOut != "" {
			a.LeftOut = append(a.LeftOut, l.leftOut)
		}
		if l.value == "" || slices.Contains(line.Keys, l.key) {
			continue
		}
		a.Ignored = append(a.Ignored, o.String())
		if l.key == gpuKey {
			a.Flags = append(a.Flags, "--gpu", l.value)
			continue
		}
		a.Flags = append(a.Flags, setFlag(l.key, l.value)...)
		if l.key == cpuKey && !s.isSet(cpusVar, line) { // also the programs that the script starts look for it
			a.Flags = append(a.Flags, setFlag("env."+cpusVar, l.value)...)
		}
	}
}

// adviseVariables sets the other variables that the script reads.
func (s *Script) adviseVariables(a *Advice, line Line, tasks array) {
	values := s.values(line, tasks)
	for _, name := range s.uses.read {
		isNeeded := slices.Contains(a.Empty, name)
		// Slurm sets these two only on request, and a script that tests a variable would believe that it runs under Slurm.
		keepsDefault := name == cpusVar || name == "SLURM_NTASKS" || slices.Contains(s.uses.tested, name)
		helpsArray := len(tasks.indexes) > 0 && !keepsDefault && !s.isSet(name, line)
		needsNumber := slices.Contains(jobIDs, name) && slices.Contains(s.uses.passedOn, name)
		flag := setFlag("env."+name, values[name])
		switch {
		case name == IndexVar, slices.Contains(a.Flags, flag[1]):
		case values[name] == "" && isNeeded, needsNumber && (isNeeded || helpsArray):
			a.Unknown = append(a.Unknown, name)
		case values[name] != "" && (isNeeded || helpsArray):
			a.Flags = append(a.Flags, flag...)
		}
	}
}

func setFlag(key, value string) []string { return []string{"--set", key + "=" + value} }
