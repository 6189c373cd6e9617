package alerts

import (
	"crypto/sha256"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/listed"
	"lanjobs/task/origin"
)

// work identifies what a job works on: the fields that count for task.ForAlert.
type work struct {
	sum     [sha256.Size]byte
	project task.Sum
}

// ends returns the works whose failures a success of w ends. A job that an earlier version has submitted names no project.
func (w work) ends() []work { return []work{w, {sum: w.sum}} }

// works remembers the work of specs from one evaluation to the next, because a spec may be large.
type works struct{ now, before map[*fsm.Spec]work }

// next forgets the specs that the last evaluation did not ask for.
func (ws *works) next() { ws.now, ws.before = map[*fsm.Spec]work{}, ws.now }

func (ws *works) of(spec *fsm.Spec) work {
	w, known := ws.now[spec]
	if !known {
		w, known = ws.before[spec]
		if !known {
			w = workOf(&spec.Spec)
		}
		ws.now[spec] = w
	}
	return w
}

func workOf(spec *task.Spec) work {
	what := spec.Only(task.ForAlert)
	what.Params = task.Map(origin.PlainValues(what.Params), func(kv task.KV) task.Param { return task.Param{Name: kv.Name, Value: kv.Value} })
	for i := range what.Stages {
		st := &what.Stages[i]
		_, st.Env = listed.Take(st.Env, "", 0)
	}
	if spec.HasReports() { // its files are the code under test, which people edit between a red run and a green one
		removeFiles(what)
	}
	project := what.Home.Project
	what.Home.Project = ""
	return work{what.Sum(), project}
}

func removeFiles(spec *task.Spec) {
	spec.Files = nil
	for i := range spec.Stages {
		st := &spec.Stages[i]
		st.Files = nil
		st.ItemFiles = nil
		st.OwnFiles = task.OwnFiles{}
	}
}
