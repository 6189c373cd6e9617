package submit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// showSubmitted prints the id to standard output and hints to standard error.
func (s *Submitter) showSubmitted(r *apitype.SubmitReply) error {
	c := s.Call
	isNamedBelow := r.Schedule != "" && c.Screen.CalmOut() && c.Report.Calm() && !c.Screen.Quiet
	if !c.Screen.ForPrograms() && !isNamedBelow {
		if err := c.Screen.Print(cmp.Or(string(r.ID), r.Schedule)); err != nil {
			c.Report.Note("lanjobs: submitted %s, but could not write its id to standard output.", cmp.Or(string(r.ID), r.Schedule))
			return err
		}
	}
	s.saySchedules(r)
	switch note := Note(r); {
	case r.Schedule != "":
		s.reportSchedule(r)
	case note != "":
		c.Report.Note("%s", note)
	case r.ScheduleStays && !s.FromRun: // saySchedules has given the command's one hint
	case !c.Opt.Wait && c.Report.Calm():
		c.Report.Note("%s was submitted. %s", r.Name, report.Typing(report.FollowNew, paste.Command("lanjobs logs %s -f", r.ID)))
	case !c.Opt.Wait && c.Screen.ErrTTY:
		c.Report.Note("%s was submitted. %s · %s", r.Name,
			report.Typing(report.FollowNew, paste.Command("lanjobs logs %s -f", r.ID)),
			report.Typing(report.ShowState, paste.Command("lanjobs show %s", r.ID)))
	}
	return nil
}

// reportSchedule says when a schedule runs next, and what may prevent it.
func (s *Submitter) reportSchedule(r *apitype.SubmitReply) {
	c := s.Call
	var verb string
	switch {
	case slices.Contains(s.unchanged, r.Schedule):
		verb = "is unchanged"
	case r.Existed:
		verb = "is updated"
	default:
		verb = "is scheduled"
	}
	next := "it has no further runs"
	if r.Next != nil {
		when := "in " + duration.Short(r.Next.Due.Sub(c.Clock.Wall()).Seconds())
		if here := screen.LocalTime(r.Next.Due); here != r.Next.Local { // the schedule uses another time zone than this machine
			when = here + " here, " + when
		}
		next = fmt.Sprintf("next %s (%s)", r.Next.Local, when)
	}
	if r.After != "" {
		next = fmt.Sprintf("it runs after each success of %s from now on", r.After)
	}
	c.Report.Note("lanjobs: %s %s: %s.", r.Schedule, verb, next)
	if r.Note != "" {
		c.Report.Note("lanjobs: %s is scheduled, but %s.", r.Schedule, strings.TrimRight(r.Note, "."))
	}
	if r.NoChannel {
		c.Report.Note("lanjobs: note: nobody gets a message when a run fails. %s",
			report.Typing(report.FirstChannel, paste.Command("lanjobs alerts channel add phone https://ntfy.sh/TOPIC")))
	}
}

// sayWhereResultsStay tells the author of a schedule that its results do not arrive by themselves.
func sayWhereResultsStay(c *command.Call, r *apitype.SubmitReply, specs []*task.Spec) {
	i := slices.IndexFunc(specs, func(spec *task.Spec) bool { return spec.Schedule != nil && spec.Name == r.Schedule })
	if i < 0 || !specs[i].HasResults() {
		return
	}
	span := duration.Format(specs[i].Retain)
	if specs[i].KeepsResults {
		span += ", and those of the newest success until there is another"
	}
	c.Report.Note("lanjobs: note: the results of a run stay in the cluster for %s. %s", span,
		report.Typing(report.FetchRun, paste.Command("lanjobs get %s", r.Schedule)))
}

// Note returns a notice if a submitted job already existed or cannot start yet, and "" otherwise.
func Note(r *apitype.SubmitReply) string {
	switch {
	case r.Existed && r.Note != "":
		return fmt.Sprintf("lanjobs: %s was submitted before with this idempotency key, as %s, but %s", r.Name, r.ID, r.Note)
	case r.Existed:
		return fmt.Sprintf("lanjobs: %s was submitted before with this idempotency key; this is the same job.", r.Name)
	case r.Note != "":
		return fmt.Sprintf("lanjobs: submitted %s, but %s. %s", r.ID, strings.TrimRight(r.Note, "."), report.Typing(report.AskWhy, paste.Command("lanjobs show %s --why", r.ID)))
	}
	return ""
}

// SayDeleted tells which finished jobs have made room for a new one.
func SayDeleted(c *command.Call, reply *apitype.SubmitReply) {
	if n := len(reply.Deleted); n > 0 {
		c.Report.Note("lanjobs: the cluster's ledger was full, so %s had to go: %s.", wording.Count(n, "old finished job"), wording.FirstFew(task.Strings(reply.Deleted), 5, ", "))
	}
}

// SayFollowers names the schedules that a new job will start. Its author may mean it as a trial, whose results nothing should publish.
func SayFollowers(c *command.Call, reply *apitype.SubmitReply) {
	if len(reply.Followers) > 0 {
		c.Report.Note("lanjobs: note: a success of %s starts %s. A trial starts nothing if it has another name, as with --set name=trial",
			reply.Name, wording.FirstFew(reply.Followers, 5, ", "))
	}
}

// saySchedules says how a single job concerns the schedules of the cluster. A script that only submits the first job of a chain gets no note.
func (s *Submitter) saySchedules(reply *apitype.SubmitReply) {
	c := s.Call
	if s.FromRun || reply.ScheduleStays || c.Screen.ErrTTY {
		SayFollowers(c, reply)
	}
	if reply.ScheduleStays && !s.FromRun { // lanjobs run leaves the schedule of a job file out on purpose
		c.Report.Note("lanjobs: note: this job runs once, and the schedule %s goes on unchanged; %s",
			reply.Name, report.Typing(report.RemoveSchedule, paste.Command("lanjobs schedule rm %s", reply.Name)))
	}
}
