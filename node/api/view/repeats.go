package view

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// addRepeats lists the work of each stage that has run more than once in its workdir.
func (v *View) addRepeats(out *apitype.JobView, j *fsm.Job) {
	for _, w := range j.Warnings {
		switch w.Kind {
		case fsm.WarnStartedOver:
			out.Stages[w.Stage].StartedOver = v.Why().Repeated(j, w)
		case fsm.WarnRanAgain:
			out.Stages[w.Stage].RanAgain = v.Why().Repeated(j, w)
		}
	}
}

// repeatNote names the newest recent run of a schedule that has repeated work in a workdir, or returns "". No alert reports that.
func (v *View) repeatNote(s *fsm.Schedule) string {
	for _, id := range slices.Backward(s.Recent) {
		run := v.Jobs.Get(id)
		if run == nil {
			continue
		}
		for _, j := range append(v.Jobs.Children(run), run) {
			if j.HasRepeatedWork() {
				return "a recent run has repeated work in its folder: " + paste.Command("lanjobs show %s", j.ID)
			}
		}
	}
	return ""
}
