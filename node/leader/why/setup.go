package why

import (
	"fmt"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// SetupReason says how the setup script of a stage has failed, if the stage has ended for that. Otherwise it returns "".
func (e *Explainer) SetupReason(j *fsm.Job, stage int) string {
	if !j.EndedBySetup(stage) {
		return ""
	}
	var failures remarks
	for _, s := range j.Stages[stage].Setups {
		failures.add(e.Nodes.NameOf(s.Node), s.Outcome.Message)
	}
	return "setup failed on " + wording.FirstFew(task.Map(failures, func(r remark) string {
		return wording.FirstFew(r.names, maxNamed, ", ") + ": " + r.text
	}), maxNamed, "; on ")
}

// failedSetup says how a setup script has failed on a machine. It is worded to follow the machine's name.
func failedSetup(s *fsm.Setup, spec *task.StageSpec) string {
	tries := ""
	if !s.Spent(spec) {
		tries = fmt.Sprintf(", try %d of %d", s.Fails, spec.Retry.Attempts)
	}
	return "has failed the setup (" + s.Outcome.Message + tries + ")"
}

// listSetups adds to l the machines on which the stage's setup script has failed, each with the end of its output.
func (s *Stage) listSetups(l *list) {
	if s.stage.State == task.StageSucceeded {
		return
	}
	for i := range s.stage.Setups {
		f := &s.stage.Setups[i]
		if f.Fails == 0 {
			continue
		}
		name := s.Nodes.NameOf(f.Node)
		why := failedSetup(f, s.spec)
		fix := setupFix(s.spec)
		if s.stage.State.Done() {
			fix += ", then: " + paste.Command("lanjobs retry %s", s.job.ID)
		}
		at := slices.IndexFunc(l.items, func(x *item) bool { return x.key == key{s.spec.Name, name, why} })
		if at >= 0 {
			l.items[at].tail = f.Outcome.Tail
		} else {
			l.add(s.spec.Name, name, -1, why, fix).tail = f.Outcome.Tail
		}
	}
}

func setupFix(spec *task.StageSpec) string {
	switch {
	case spec.Image == "":
		return "correct the script, or install what it needs"
	case spec.Setup == "":
		return "correct image or image_args, or pull the image there by hand"
	}
	return "correct the script, image or image_args"
}
