package guess

import (
	"slices"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/shell"
)

// stage is a stage that is checked.
type stage struct {
	*task.StageSpec
	job        *Job
	run, setup *script
}

func (j *Job) stage(index int) *stage {
	if s := j.stages[index]; s != nil {
		return s
	}
	st := new(j.Spec.Stages[index])
	st.Command = shell.AsWritten(st.Command)
	s := &stage{StageSpec: st, job: j, run: &script{getenv: j.Getenv}, setup: &script{getenv: j.Getenv}}
	s.setup.readKey(st, st.Setup)
	s.run.readKey(st, st.Run)
	if len(st.Command) > 0 {
		s.run.readCall(shell.Call{Words: st.Command}, reading{})
	}
	if j.stages == nil {
		j.stages = map[int]*stage{}
	}
	j.stages[index] = s
	return s
}

// sample returns the first items, which stand for a list that may have a million.
func (s *stage) sample() []string {
	const size = 20
	if slices.Equal(s.Items, []string{jobfile.StandIn}) {
		return nil
	}
	return s.Items[:min(len(s.Items), size)]
}

// firstItem returns "" if the items are not known.
func (s *stage) firstItem() string {
	if len(s.sample()) == 0 {
		return ""
	}
	return s.Items[0]
}

// variablesOf returns the variables of a task that the spec shows. item is "" if it is not known.
func (s *stage) variablesOf(item string) []task.KV {
	vars := task.ParamVars(s.job.Spec.Params)
	if item != "" {
		vars = slices.Concat(vars, s.ItemVars(item, "/"), []task.KV{{Name: task.ItemsVar, Value: item}})
	}
	for _, kv := range s.Env {
		vars = append(vars, task.KV{Name: kv.Name, Value: fill(kv.Value, vars)})
	}
	return vars
}

func (s *stage) setsVariable(name string) bool {
	return slices.ContainsFunc(s.Env, func(kv task.KV) bool { return kv.Name == name })
}
