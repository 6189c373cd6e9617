package preflight

import (
	"slices"

	"lanjobs/task"
	"lanjobs/task/folders/listed"
)

// A task can get a secret of another stage through an output, a file or the job's state. This file finds those values, so that they are
// masked too.

// OtherStage has the variables of another stage of a task's job.
type OtherStage struct {
	Env      []task.KV `json:"env,omitempty"`
	EnvFiles []string  `json:"env_files,omitempty"`
	IsNeeded bool      `json:"is_needed,omitempty"` // the task's stage needs it, directly or through others
}

// OtherStagesOf returns the stages that run before or beside a stage, and have other variables.
func OtherStagesOf(spec *task.Spec, stage int) (others []OtherStage) {
	if len(spec.Stages) == 1 {
		return nil
	}
	own := &spec.Stages[stage]
	isNeeded := map[string]bool{own.Name: true}
	for i := stage; i >= 0; i-- { // the stages are in dependency order
		if st := &spec.Stages[i]; isNeeded[st.Name] {
			for _, name := range st.Needs {
				isNeeded[name] = true
			}
		}
	}
	waitsForOwn := map[string]bool{own.Name: true}
	for i := range spec.Stages {
		st := &spec.Stages[i]
		if slices.ContainsFunc(st.Needs, func(name string) bool { return waitsForOwn[name] }) {
			waitsForOwn[st.Name] = true
		}
		hasVariables := len(st.Env)+len(st.EnvFiles) > 0
		isLikeOwn := slices.Equal(st.Env, own.Env) && slices.Equal(st.EnvFiles, own.EnvFiles)
		if hasVariables && !isLikeOwn && !waitsForOwn[st.Name] {
			_, env := listed.Take(st.Env, "", 0)
			others = append(others, OtherStage{Env: env, EnvFiles: st.EnvFiles, IsNeeded: isNeeded[st.Name]})
		}
	}
	return others
}

// HasEnvFiles reports whether the stage's secrets must be read from a disk.
func (o OtherStage) HasEnvFiles() bool { return len(o.EnvFiles) > 0 }

// secretsOfOthers returns the values that OtherStages would mask on this machine, as far as it can read them. isLacking is
// Program.LacksSecrets.
func (s *Request) secretsOfOthers() (secrets []task.KV, isLacking bool) {
	for _, other := range s.OtherStages {
		q := *s
		q.Stage.Env = other.Env
		q.Stage.EnvFiles = other.EnvFiles
		v, err := q.environment(nil)
		if err == nil {
			secrets = append(secrets, v.secrets(other.Env)...)
		}
		if err == nil && other.HasEnvFiles() {
			if v, err = q.withEnvFiles(v); err == nil {
				secrets = append(secrets, v.secrets(other.Env)...)
			}
		}
		isLacking = isLacking || err != nil && other.IsNeeded
	}
	return secrets, isLacking
}
