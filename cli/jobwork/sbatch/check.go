package sbatch

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

// indexVar is the environment variable in which a task of an array finds its index.
const indexVar = "SLURM_ARRAY_TASK_ID"

var help = paste.Command("lanjobs help other-tools")

// Job is a job, and the place where it is submitted.
type Job struct {
	Spec      *task.Spec
	Dir       string // has the scripts of a stage without a workdir
	Getenv    func(name string) string
	HasShards bool // the line has --shards. The spec does not show that if the number is 1
}

// Check returns an error if the job executes an array without an index, and otherwise one note if it has other #SBATCH lines. A run of a
// schedule is not checked: nobody could correct it, and it must keep its meaning.
func (j Job) Check() (notes []string, err error) {
	if j.Getenv(origin.ArgumentsVar) != "" {
		return nil, nil
	}
	for i := range j.Spec.Stages {
		st := readStage(&j.Spec.Stages[i], folder{dir: j.Dir, home: j.Getenv("HOME")})
		st.hasList = j.HasShards || st.Shards != 1 || len(st.Items) > 0 || st.Range != nil
		for _, s := range st.scripts {
			options := s.options()
			isArray := arrayOption().MatchString(options)
			if isArray && !st.setsIndex() && !st.hasOtherIndex(s) {
				return nil, fmt.Errorf("%s has #SBATCH --array, which lanjobs ignores, so it would run without a %s. To run the array, or one index of it: %s",
					s.name, indexVar, help)
			}
			otherOptions := strings.TrimSpace(arrayOption().ReplaceAllString(options, ""))
			if otherOptions != "" && notes == nil {
				notes = append(notes, fmt.Sprintf("lanjobs ignores the #SBATCH lines of %s. For the flags that replace them: %s", s.name, help))
			}
		}
	}
	return notes, nil
}

// Hint returns a line for the errors of a job file that is really a script for Slurm, or "".
func Hint(text string) string {
	if s := (script{text: text}); s.options() == "" {
		return ""
	}
	return "A script for Slurm is no job file. To run it: " + help
}

var (
	arrayOption = lazy.Regexp(`\s(--ar(r|ra|ray)?[=\s]|-a)\s*\S+`)
	// itemVariable matches the variables that differ between the tasks of a stage.
	itemVariable = lazy.Regexp(`LANJOBS_(SHARD\b|ITEM|RANGE_)`)

	// These patterns say how a script reads the index, which their comments call INDEX.
	orArgument   = indexPattern(`\$\{INDEX:?[-=]"?\$\{?[1-9]|\$\{[1-9]:?-"?\$\{?INDEX`) // ${INDEX:-$1} or ${1:-$INDEX}
	orVariable   = indexPattern(`\$\{INDEX:?[-=][^}]*\$|\$\{\w+:?[-=]"?\$\{?INDEX`)     // ${INDEX:-$N} or ${N:-$INDEX}
	testsIndex   = indexPattern(`-[znv] +"?\$?\{?INDEX`)                                // [ -z "$INDEX" ]
	expandsIndex = indexPattern(`\$\{?INDEX`)                                           // $INDEX in any form
	setsDefault  = indexPattern(`INDEX="?\$\{?INDEX`)                                   // INDEX=${INDEX:-1}
)

func indexPattern(pattern string) func(text string) bool {
	compiled := lazy.Regexp(strings.ReplaceAll(pattern, "INDEX", indexVar))
	return func(text string) bool { return compiled().MatchString(text) }
}

// setsIndex reports whether the job or one of its scripts sets the index. Each machine has its own env_files, so they may set it too.
func (st *stage) setsIndex() bool {
	_, isInEnv := task.Lookup(st.Env)(indexVar)
	return isInEnv || len(st.EnvFiles) > 0 || slices.ContainsFunc(st.scripts, (*script).assignsIndex)
}

// assignsIndex reports whether a script sets the index. A default for a trial without Slurm does not count.
func (s *script) assignsIndex() bool {
	code := s.code()
	if setsDefault(code) {
		return false
	}
	return slices.ContainsFunc(s.calls, func(call shell.Call) bool {
		_, fromWrapper := unwrap(call.Words)
		value, isAssigned := task.Lookup(slices.Concat(call.Assigns, fromWrapper))(indexVar)
		isDefault := testsIndex(code) && !strings.Contains(value, "$")
		isRead := slices.Contains(call.Words, "read") && slices.Contains(call.Words, indexVar)
		return isAssigned && !isDefault || isRead
	})
}

// hasOtherIndex reports whether a script can take its index from elsewhere, and the stage gives it one there.
func (st *stage) hasOtherIndex(s *script) bool {
	code := s.code()
	variables := slices.Concat(st.Env, s.env)
	passed := slices.Concat(s.args, task.Map(variables, func(variable task.KV) string { return variable.Value }))

	readsItem := st.hasList && itemVariable().MatchString(code)
	getsItem := st.hasList && slices.ContainsFunc(passed, itemVariable().MatchString)
	mayLackIndex := orVariable(code) || testsIndex(code) || !expandsIndex(code)
	takesArgument := len(s.args) > 0 && (orArgument(code) || testsIndex(code) && strings.Contains(code, "$1"))
	takesVariable := slices.ContainsFunc(variables, func(variable task.KV) bool {
		return orVariable(code) && strings.Contains(code, "$"+variable.Name)
	})
	return readsItem || getsItem && mayLackIndex || takesArgument || takesVariable
}
