package submit

import (
	"bytes"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/guess"
	"lanjobs/cli/jobwork/loader"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
	"lanjobs/task/text/paste"
)

// confirmReplace prints which schedules the submitted files replace. It asks for confirmation if a new file runs different
// commands, because two jobs may have the same name by accident. It also asks if a value from --set is lost, or if a line moves its
// schedule.
func (s *Submitter) confirmReplace(ctx context.Context, specs []*task.Spec) error {
	c := s.Call
	for _, spec := range specs {
		r, err := s.findReplaced(ctx, spec)
		if err != nil {
			return err
		}
		if r.isSame {
			s.unchanged = append(s.unchanged, spec.Name)
		}
		if !r.keepsFiles && guess.StoredFilesNote(spec) != "" {
			c.Report.Note("lanjobs: %s: %s", spec.Name, guess.StoredFilesNote(spec))
		}
		if r.text == "" {
			continue
		}
		c.Report.Note("lanjobs: this replaces %s.", r.text)
		if r.move != "" {
			c.Report.Warn("lanjobs: this moves %s %s.%s", spec.Name, r.move, screen.Optional(" %s", changeTimes(c, spec, r).String()))
			r.question = strings.TrimSpace(r.question + " Its runs will work on the files of the new place.")
		}
		if err := r.confirm(ctx, c); err != nil {
			return err
		}
	}
	return nil
}

func checkOwner(s *apitype.ScheduleView, mayReplace bool) error {
	if s.ColleaguesSchedule && !mayReplace {
		return apitype.ColleaguesSchedule(s.Name, s.By)
	}
	return nil
}

// Consent returns the query of a request that changes a schedule. The node changes the schedule of another account only with it.
func Consent(isColleagues bool) url.Values {
	if !isColleagues {
		return url.Values{}
	}
	return url.Values{"replace": {"1"}}
}

// changeTimes is for a person who has typed a line in another place, only to change the times of its schedule. They can still say no.
func changeTimes(c *command.Call, spec *task.Spec, r replacement) report.Step {
	when := c.FlagText("schedule")
	if !r.otherTimes || when == "" || !c.AsksPerson() {
		return report.Step{}
	}
	return report.Typing(report.ChangeTimes, paste.Command("lanjobs schedule edit %s --schedule %s", spec.Name, when))
}

// replacement is how a job file would change the schedule of the same name.
type replacement struct {
	text       string // empty if there is no such schedule, or no change
	question   string // a reason to ask first, if there is one
	move       string // see moveOf
	isSame     bool   // the schedule exists, and stays as it is
	keepsFiles bool   // the schedule exists, and has the same input files
	otherTimes bool
	otherWork  bool // the schedule runs other commands; only about that has every release asked
}

func (r replacement) confirm(ctx context.Context, c *command.Call) error {
	question := r.question + " Replace it?"
	switch {
	case r.otherWork:
		return c.ConfirmIfAsked(ctx, question)
	case r.question != "":
		return c.ConfirmBriefly(ctx, question, "the schedule is replaced")
	}
	return nil
}

// findReplaced describes what a spec replaces. It also gives spec the values that the schedule keeps (see loader.Loader.KeepSetValues), and
// sets s.takesOver.
func (s *Submitter) findReplaced(ctx context.Context, spec *task.Spec) (r replacement, err error) {
	if spec.Schedule == nil {
		return r, nil
	}
	var view *apitype.ScheduleView
	old, err := s.Call.API.Read(ctx, apitype.GetScheduleSpec.At(spec.Name))
	if err == nil {
		view, err = s.Call.API.Read(ctx, apitype.GetSchedule.At(spec.Name))
	}
	if exit.Code(err) == exit.NotFound {
		return r, checkHasLine(spec)
	}
	s.takesOver = s.takesOver || err == nil && s.Replace && view.ColleaguesSchedule
	var reverted []string
	if err == nil && origin.Of(spec).Line == "" { // a line has all its values
		reverted, err = s.Loader.KeepSetValues(ctx, old, spec)
	}
	changes := loader.ChangedKeys(old, spec)
	if err != nil || len(changes) == 0 {
		return replacement{isSame: err == nil, keepsFiles: true}, err
	}
	if err := checkOwner(view, s.Replace); err != nil {
		return r, err
	}
	r.otherTimes = slices.ContainsFunc(changes, func(key string) bool { return strings.HasPrefix(key, "schedule.") })
	r.keepsFiles = slices.EqualFunc(old.AllFiles(), spec.AllFiles(), sameFile)
	r.move = moveOf(old, spec)
	r.text = "the schedule " + spec.Name + screen.Optional(" of %s", view.By) + "; it changes " + strings.Join(changes, ", ")
	if len(view.Runs) > 0 && view.Runs[0].State == task.JobPending && spec.Schedule.Overlap != task.OverlapAllow {
		r.text += fmt.Sprintf(". Its run %s has not begun and is replaced by a run of the new job file", view.Runs[0].ID)
	}
	if len(reverted) > 0 {
		r.text += ". The file's own value replaces that of an earlier --set " + strings.Join(reverted, " --set ")
		r.question = "The schedule loses what was given with --set."
	}
	r.otherWork = !slices.EqualFunc(old.Stages, spec.Stages, sameWork)
	if r.otherWork {
		r.question = "The existing schedule runs other commands."
	}
	return r, nil
}

func sameFile(a, b task.File) bool {
	return a.Name == b.Name && a.Sum == b.Sum && bytes.Equal(a.Data, b.Data)
}

func sameWork(a, b task.StageSpec) bool {
	return a.Name == b.Name && a.Run == b.Run && slices.Equal(a.Command, b.Command)
}

// storedSchedules returns the schedules that the jobs with parameters in a file would replace, by name. They keep the values that are not
// given again.
func (s *Submitter) storedSchedules(ctx context.Context, f *loader.File) map[string]*task.Spec {
	stored := map[string]*task.Spec{}
	if len(f.Params) == 0 {
		return stored
	}
	for _, o := range jobfile.Outlines(f.Text) {
		if !o.Scheduled || o.Name == "" {
			continue
		}
		if !s.Call.Opt.DryRun && s.ConnectToLeader(ctx) != nil {
			break // the submit reports it
		}
		if old, err := s.Call.API.Read(ctx, apitype.GetScheduleSpec.At(o.Name)); err == nil && old.Name == o.Name {
			stored[o.Name] = old
		}
	}
	return stored
}

// checkHasLine refuses a new launcher whose job file lacks its line. Each of its runs would fail.
func checkHasLine(spec *task.Spec) error {
	from := origin.Of(spec)
	if from.Kind != origin.Launcher || from.Arguments() != nil {
		return nil
	}
	return &exit.Error{Code: exit.BadUsage, Detail: "the job file of " + spec.Name + " repeats a line of lanjobs run, but lacks that line. Nothing was submitted.",
		Hint: "Type the line again, in its folder. The cluster that the file came from shows it with the schedule."}
}
