package guess

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/mentions"
	"lanjobs/task/spec/shell"
)

// This file is for the files that a job uses where they are, and does not send.

// NamesMachinePath reports whether a job names an absolute path or a home folder, which mean other files on each machine.
func NamesMachinePath(spec *task.Spec) bool {
	job := &Job{Spec: spec}
	for i := range spec.Stages {
		if job.stage(i).namesMachinePath() {
			return true
		}
	}
	return false
}

func (s *stage) namesMachinePath() bool {
	words := []string{s.Workdir}
	vars := s.variablesOf("")
	for _, kv := range s.Env {
		words = append(words, strings.Fields(kv.Value)...)
	}
	for _, c := range s.run.calls {
		words = slices.Concat(words, c.Words, c.Reads, c.Writes, task.Map(c.Assigns, func(kv task.KV) string { return kv.Value }))
		for _, text := range slices.Concat(c.args(), c.Documents, []string{c.code}) {
			words = append(words, mentions.Tokens(text)...)
		}
	}
	return slices.ContainsFunc(words, func(word string) bool {
		word = fill(word, vars)
		if _, value, found := strings.Cut(word, "="); found {
			word = value
		}
		isAbsolute := strings.HasPrefix(word, "/") && strings.Trim(word, "/") != "" && !strings.HasPrefix(word, "/dev/")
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
	for _, c := range s.run.calls {
		name := path.Clean(filepath.ToSlash(c.scriptFile()))
		if filepath.IsLocal(name) && mentions.IsRegular(filepath.Join(workdir, name)) {
			scripts = appendNew(scripts, name)
		}
	}
	return scripts
}
