package preflight

import (
	"lanjobs/task"
	"lanjobs/task/runner/files"
)

// withoutWorkdir does what the stage's missing_workdir says. why is the reason that this machine cannot enter the workdir.
func (s *Request) withoutWorkdir(why error) (string, error) {
	if s.Stage.MissingWorkdir == task.WorkdirPrivate {
		return s.Dir, nil
	}
	need := task.Need{Kind: task.NeedFolder, Name: s.Stage.Workdir}
	return "", Unmet(need, "%s: %v", need, files.Reason(why))
}
