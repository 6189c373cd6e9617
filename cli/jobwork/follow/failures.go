package follow

import (
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
)

// machineFailures tells once of each machine that fails a job, however many shards it fails. The value is false until it has been told.
type machineFailures map[failureKey]bool

type failureKey struct {
	job   task.JobID
	node  task.NodeID
	lacks task.NeedKind
}

// note takes the end of an attempt, and reports whether due will report it instead. A missing program is reported with its shard too.
func (told machineFailures) note(e task.Event) bool {
	if e.Lacks.Kind == "" || e.End == task.EndUnmet {
		return false
	}
	if key := (failureKey{e.Job, e.Node, e.Lacks.Kind}); !told[key] {
		told[key] = false
	}
	return e.Lacks.Kind != task.NeedProgram
}

// due returns the sentences that are to be printed now. It leaves out lacks whose events the command has told itself (Except).
func (told machineFailures) due(j *apitype.JobView) (out []string) {
	for _, f := range j.Faults {
		key := failureKey{j.ID, f.Node, f.Lacks.Kind}
		said, noted := told[key]
		if said || !noted && key.lacks != "" {
			continue
		}
		before := told.others(key)
		told[key] = true
		if before < roster.Few {
			out = append(out, screen.OneLine(f.Text()))
		} else if before == roster.Few {
			out = append(out, "tasks fail on further machines, which are not named")
		}
	}
	return out
}

// others returns how many other machines have been told to fail the same job.
func (told machineFailures) others(key failureKey) int {
	machines := map[task.NodeID]bool{}
	for k, said := range told {
		if said && k.job == key.job && k.node != key.node {
			machines[k.node] = true
		}
	}
	return len(machines)
}
