package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/crontab"
	"lanjobs/cli/commands/submit"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/jobwork/loader"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/format/apitype"
	"lanjobs/task/runner/permit"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/runline"
	"lanjobs/task/system/async"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
)

func scheduleGroup() *command.Command {
	return &command.Command{Name: "schedule", Short: "manage jobs that run at set times or after other jobs", Commands: []*command.Command{
		{Name: "ls", Short: "list schedules", Takes: command.TakesNode | command.TakesOutput | command.TakesWatch | command.TakesSelector, Run: schedules.Ls,
			Long: `A schedule is made by lanjobs run --schedule, or by a job file with the key schedule: lanjobs submit nightly.yaml.
To change one: lanjobs schedule edit NAME
LAST has the latest runs, the newest first: ✓ succeeded, ✕ failed or expired, – cancelled, → running, … waiting. IN is the time until
the next run. A narrow terminal leaves out WHEN, and -o wide adds dates and counts.
  lanjobs schedule ls -l team=media`},
		{Name: "show", Operands: "SCHEDULE", Min: 1, Max: 1, Short: "show a schedule with its next and last runs",
			Takes: command.TakesNode | command.TakesOutput | command.TakesWatch, Run: runScheduleShow,
			Flags: []command.Flag{{Name: "next", Value: 5, Max: 100, Usage: "show the next `N` runs, at most 100"},
				{Name: "file", Value: false, Usage: "print a job file that makes the schedule as it is now, or with -o json the parsed job"}},
			Long: `  lanjobs schedule show nightly --next 20
  lanjobs schedule show nightly --file > nightly.yaml
FIRED counts the runs that started. MISSED counts those that were due while the cluster had no leader; the job file's "missed"
says whether they run later. SKIPPED counts those left out because the previous run had not ended (see "overlap").`},
		crontab.Import(),
		scheduleEditCommand(),
		{Name: "pause", Operands: "SCHEDULE…", Min: 1, Max: -1, Short: "pause schedules; running jobs continue",
			Takes: command.TakesNode | command.TakesOutput, Run: stopSchedules(schedules, "", schedules.Act(apitype.PauseSchedule, pausedText))},
		{Name: "resume", Operands: "SCHEDULE…", Min: 1, Max: -1, Short: "resume schedules; runs that were due during the pause are skipped",
			Takes: command.TakesNode | command.TakesOutput, Run: schedules.Each("", schedules.Act(apitype.ResumeSchedule, resumedText))},
		{Name: "trigger", Operands: "SCHEDULE [NAME=VALUE…]", Min: 1, Max: -1, Short: "run a schedule now and print the id of the job",
			Takes: command.TakesNode | command.TakesOutput | command.TakesWait | command.TakesYes, Run: runScheduleTrigger,
			Flags: []command.Flag{{Name: "scheduled-for", Usage: "planned `TIME` of the run, in the schedule's zone; a date alone picks the run of that day"}},
			Long: `The schedule's overlap rule applies. With overlap: skip, the command fails with exit code 7 while an earlier run is active.
  id=$(lanjobs schedule trigger nightly)
  lanjobs schedule trigger nightly --wait
  lanjobs schedule trigger nightly --scheduled-for 2026-01-03      the run of another day; scripts see it as $LANJOBS_SCHEDULED_FOR
  lanjobs schedule trigger nightly keep=7                          with another value for a parameter, for this run
  lanjobs run nightly.yaml --set env.DAY=2026-01-03                run once with other values, without changing the schedule
A schedule with "after" runs for the latest success of the other job.`},
		{Name: "ack", Operands: "SCHEDULE…", Min: 1, Max: -1, Short: "acknowledge missed runs, so that status no longer shows them",
			Takes: command.TakesNode | command.TakesOutput, Run: schedules.Each("", schedules.Act(apitype.AckSchedule, func(s *apitype.ScheduleView) string {
				return fmt.Sprintf("the missed runs of %s are acknowledged; %s will show only new ones.", s.Name, paste.Command("lanjobs status"))
			}))},
		{Name: "rm", Operands: "SCHEDULE…", Min: 1, Max: -1, Short: "remove schedules; their jobs stay",
			Takes: command.TakesNode | command.TakesOutput | command.TakesYes, Flags: []command.Flag{submit.ReplaceFlag},
			Run: stopSchedules(schedulesToChange, "Remove", removeSchedule)},
	}}
}

func runScheduleShow(ctx context.Context, c *command.Call) error {
	if c.Flags.Bool("file") {
		return showScheduleFile(ctx, c, c.Args[0])
	}
	return c.Screen.ShowOrWatch(ctx, func(ctx context.Context) (screen.Answer, error) {
		s, err := c.API.Read(ctx, apitype.GetSchedule.At(c.Args[0]).Where(c.Query("next")))
		if err != nil {
			return screen.Answer{}, err
		}
		return scheduleAnswer(c, s), nil
	})
}

var overlapWords = map[task.Overlap]string{
	task.OverlapSkip: "a run is skipped while the previous run is active", task.OverlapQueue: "at most one run waits for the previous run to end",
	task.OverlapReplace: "the previous run is cancelled", task.OverlapAllow: "runs may overlap",
}

func scheduleAnswer(c *command.Call, s *apitype.ScheduleView) screen.Answer {
	now := c.Clock.Wall()
	state := s.State
	if s.Condition() != state {
		state += ", " + s.Condition()
	}
	a := screen.Answer{Value: s, Names: []string{s.Name}, Head: []string{fmt.Sprintf("%s   %s", s.Name, state)}, Gap: true}
	a.Fact("line", runline.ForPasting(s.Line))
	if s.Line == "" {
		addSteps(&a, s)
	}
	a.Fact("machine", cmp.Or(s.Machine, s.Placement))
	a.Fact("folder", s.Folder)
	a.Fact("files", filesText(s))
	a.Fact("replaced", replacedText(s))
	a.Fact("when", s.When)
	a.Fact("overlap", fmt.Sprintf("%s: %s", s.Schedule.Overlap, overlapWords[s.Schedule.Overlap]))
	missed := string(s.Schedule.Missed)
	if s.Schedule.Missed != task.MissedSkip && s.Schedule.MissedWithin > 0 {
		missed += ", up to " + duration.Format(s.Schedule.MissedWithin) + " late"
	}
	if s.Schedule.MissedMax > 0 {
		missed += fmt.Sprintf(", the latest %d", s.Schedule.MissedMax)
	}
	if s.Schedule.After == "" {
		a.Fact("missed", missed)
	}
	a.Fact("queue", fmt.Sprintf("%s, priority %d", s.Queue, s.Priority))
	a.Fact("values", task.ShowParams(s.Params))
	a.Fact("labels", screen.LabelText(s.Labels))
	a.Fact("submitted", c.Screen.Stamp(&s.Created)+screen.Optional(" by %s", s.By))
	a.Fact("runs", fmt.Sprintf("%d fired, %d missed, %d skipped", s.Fired, s.Missed, s.Skipped))
	isLast := func(r apitype.RunView) bool { return r.ScheduledFor != nil && r.ScheduledFor.Equal(s.Last.Due) }
	if s.Last != nil && slices.ContainsFunc(s.Runs, isLast) { // after a resume, Last has the time of the resume
		a.Fact("last", s.Last.Local)
	}
	if s.Waiting != nil {
		a.Fact("waiting", s.Waiting.Local)
	}
	for _, w := range s.Wakes {
		a.Fact("wake", w.Text)
	}
	for _, warning := range s.Warnings {
		a.Fact("warning", screen.OneLine(warning))
	}
	a.Fact("note", s.Note)
	if s.Line != "" { // typing the line again would move the schedule here, and need its hidden values
		a.Fact("change", paste.Command("lanjobs schedule edit %s", s.Name))
	}
	next := screen.NewTable("NEXT", "HERE", "IN")
	for _, o := range s.Next {
		next.Add(o.Local, screen.LocalTime(o.Due), duration.Short(o.Due.Sub(now).Seconds()))
	}
	isInOtherZone := slices.ContainsFunc(s.Next, func(o apitype.OccurrenceView) bool { return o.Local != screen.LocalTime(o.Due) })
	if c.Screen.CalmOut() && !isInOtherZone {
		next.Drop("HERE")
	}
	runs := screen.NewTable("RUN", "STATE", "AFTER", "FOR", "STARTED", "TOOK")
	for _, r := range s.Runs {
		took := "-"
		if r.Started != nil && r.Ended != nil && !r.HadBreak {
			took = duration.Long(r.Ended.Sub(*r.Started).Seconds())
		}
		if r.Idle {
			took += " (nothing to do)"
		}
		runs.Add(r.ID, screen.State(string(r.State)), cmp.Or(r.After, "-"), c.Screen.Stamp(r.ScheduledFor), c.Screen.Stamp(r.Started), took)
	}
	if s.Schedule.After == "" {
		runs.Drop("AFTER")
	}
	if len(next.Rows)+len(runs.Rows) > 0 {
		a.Head = append(a.Head, "")
	}
	a.Table, a.More = next, []screen.Table{runs}
	return a
}

func filesText(s *apitype.ScheduleView) string {
	if s.Files == nil {
		return ""
	}
	text := fmt.Sprintf("%d done, %d waiting, %d failed", s.Files.Done, s.Files.Waiting, s.Files.Failed)
	if s.Files.Doubtful > 0 {
		text += fmt.Sprintf(", %d in doubt (the log of each run names them)", s.Files.Doubtful)
	}
	if s.Files.Failed > 0 {
		text += "; to try those again: " + paste.Command("lanjobs schedule trigger %s", s.Name)
	}
	return text
}

func replacedText(s *apitype.ScheduleView) string {
	var kept replaced.Amount
	switch {
	case s.Replaced != nil:
		kept = replaced.Amount{Files: s.Replaced.Files, Bytes: s.Replaced.Bytes}
	case s.Files != nil: // a run of a release before 0.10.0 has stored only this count
		kept = replaced.Amount{Files: s.Files.Replaced, Bytes: s.Files.ReplacedBytes}
	}
	if kept.Files == 0 {
		return ""
	}
	return fmt.Sprintf("%s kept in %s beside the results", kept, replaced.DirName)
}

// stopSchedules returns a command that pauses or removes schedules, and names the runs that go on.
func stopSchedules(kind command.Kind[apitype.ScheduleView], verb string, stop command.Change[apitype.ScheduleView]) command.RunFunc {
	return func(ctx context.Context, c *command.Call) error {
		all, err := kind.ChangeAll(ctx, c, verb, stop)
		if err != nil {
			return err
		}
		for _, s := range all {
			noteUnfinishedRuns(c, s)
		}
		return schedules.ShowChanged(c, all)
	}
}

// noteUnfinishedRuns names the runs that may still start a task. One that waits for its machine can do so days later.
func noteUnfinishedRuns(c *command.Call, s *apitype.ScheduleView) {
	for _, run := range s.Runs {
		if run.State.Final() {
			continue
		}
		fate := "has begun, and goes on"
		if run.State == task.JobPending {
			fate = "is waiting, and can still start"
		}
		c.Report.Note("lanjobs: note: the run %s of %s %s. To cancel it: %s", run.ID, s.Name, fate, paste.Command("lanjobs cancel %s", run.ID))
	}
}

func pausedText(s *apitype.ScheduleView) string {
	return fmt.Sprintf("%s is paused. Undo: %s", s.Name, paste.Command("lanjobs schedule resume %s", s.Name))
}

func removeSchedule(ctx context.Context, c *command.Call, s *apitype.ScheduleView) (*apitype.ScheduleView, string, error) {
	s, text, err := schedules.Remove(apitype.DeleteSchedule.Where(submit.Consent(s.ColleaguesSchedule)), "%s is removed; its jobs stay")(ctx, c, s)
	if err == nil && s.Machine != "" && !c.Reach.UsesLogin() {
		err = permit.Revoke(c.Reach.DataDir(), s.Name)
	}
	return s, text, err
}

// resumedText says when a schedule runs again, and what may keep it from that, such as a run that lanjobs pause has paused.
func resumedText(s *apitype.ScheduleView) string {
	runsAgain := len(s.Next) > 0 || s.Schedule.After != ""
	if runsAgain && s.Note != "" {
		return nextRunText(s) + ". Note: " + s.Note
	}
	return nextRunText(s)
}

func nextRunText(s *apitype.ScheduleView) string {
	if len(s.Next) > 0 {
		return fmt.Sprintf("%s runs again, next %s", s.Name, s.Next[0].Local)
	}
	if s.Schedule.After != "" {
		return s.Name + " runs again " + s.When + ". For a success during the pause: " + paste.Command("lanjobs schedule trigger %s", s.Name)
	}
	return s.Name + " is resumed, but it has no further runs"
}

// triggerBody returns the request for the operands and flags of schedule trigger.
func triggerBody(ctx context.Context, c *command.Call) (apitype.TriggerBody, error) {
	body, values := apitype.TriggerBody{ScheduledFor: c.Flags.String("scheduled-for")}, map[string]string{}
	for _, word := range c.Args[1:] {
		if _, _, is := loader.CutValue(word); !is {
			return body, c.Usage("unexpected operand %q. Usage: %s", word, command.UsageLine(c.Command, c.Path))
		}
		if err := loader.AddValue(c, values, word); err != nil {
			return body, err
		}
	}
	if len(values) == 0 {
		return body, nil
	}
	s, err := schedules.Get(ctx, c, c.Args[0])
	if err == nil && len(s.Params) == 0 {
		err = c.Usage("the schedule %s has no parameters: its job file has no key params.", s.Name)
	}
	body.Params = map[string]apitype.ParamValue{}
	for name, value := range values {
		body.Params[name] = apitype.ParamValue(value)
	}
	return body, err
}

// explainValues returns a refusal that names the schedule, if the API has refused its values.
func explainValues(name string, err error) error {
	if p, is := errors.AsType[*task.Problem](err); is && len(p.Diagnostics) > 0 {
		return loader.BadJobFile(jobfile.Render(name, p.Diagnostics))
	}
	return err
}

func runScheduleTrigger(ctx context.Context, c *command.Call) error {
	body, err := triggerBody(ctx, c)
	if err != nil {
		return err
	}
	before, err := eventsSoFar(ctx, c)
	if err != nil {
		return err
	}
	r, err := c.API.Write(ctx, apitype.TriggerSchedule.At(c.Args[0]).With(body))
	if err != nil {
		return explainValues(c.Args[0], err)
	}
	err = c.Screen.Done(r, []string{string(r.ID)}, "%s", r.ID)
	if err != nil {
		return err
	}
	switch {
	case r.Note != "":
		c.Report.Note("lanjobs: %s: %s.", r.ID, r.Note)
	case !c.Opt.Wait && c.Report.Calm():
		c.Report.Note("%s was submitted. %s", r.Name, report.Typing(report.FollowNew, paste.Command("lanjobs logs %s -f", r.ID)))
	case !c.Opt.Wait && c.Screen.ErrTTY:
		c.Report.Note("%s was submitted. Follow it: %s · its state: %s",
			r.Name, paste.Command("lanjobs logs %s -f", r.ID), paste.Command("lanjobs show %s", r.ID))
	}
	if !c.Opt.Wait {
		return nil
	}
	if err := awaitCreated(ctx, c, r); err != nil {
		return err
	}
	return await.ScheduledRun(ctx, c, r.ID, before)
}

// awaitCreated waits until the job of a triggered run exists. The schedule may delay the job until its previous run has ended.
func awaitCreated(ctx context.Context, c *command.Call, r *apitype.SubmitReply) error {
	for {
		s, err := schedules.Get(ctx, c, r.Schedule) // fetch the schedule before the job, or a run that starts in between would be missed
		if err != nil && exit.Code(err) != exit.NotFound {
			return err
		}
		isReplaced := s.WaitingJob != r.ID
		if _, err := Jobs.Get(ctx, c, string(r.ID)); exit.Code(err) != exit.NotFound || s.Waiting == nil || isReplaced {
			return err
		}
		if !async.Sleep(ctx, c.Clock, time.Second) {
			return context.Cause(ctx)
		}
	}
}
