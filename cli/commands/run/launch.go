package run

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/files/syncer"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/format/apitype"
	"lanjobs/task/runner/taskclient"
	"lanjobs/task/spec/origin"
	"lanjobs/task/text/clip"
)

// failedKey is set in the key-value store of a launcher whose line has failed. A further attempt then comes from lanjobs retry.
const failedKey = "failed"

// launcher is the task that repeats a scheduled line (task/launcher.go). A nil launcher stands for a line that a person has typed.
type launcher struct {
	task     *taskclient.Client
	schedule string
	parent   task.Parent
	earlier  task.JobID // the job that an interrupted attempt has left
	retried  bool
	plan     *syncer.Plan // of a line with --sync, once it is known
}

// Launch implements task.LauncherCommand. dispatch parses a command line, and runs it with a function.
func Launch(ctx context.Context, w *command.World, dispatch func(context.Context, []string, command.RunFunc) error) error {
	t, err := taskclient.New(w.Machine.Getenv, w.Clock)
	if err != nil {
		return err
	}
	defer t.Close()
	const again = "Type its line again on this machine, as the owner of the node."
	arguments := origin.DecodeArguments(w.Machine.Getenv(origin.ArgumentsVar))
	if arguments == nil {
		return &exit.Error{Code: exit.BadUsage, Detail: "this schedule has no command to repeat.", Hint: again}
	}
	if w.Machine.Getenv("LANJOBS_NODE_DIR") == "" {
		return &exit.Error{Code: exit.NotAllowed, Detail: "this schedule runs as the user of --run-as, who may not submit jobs.", Hint: again}
	}
	l, err := newLauncher(ctx, t)
	if err != nil {
		return err
	}
	err = dispatch(ctx, append([]string{"run"}, arguments...), commandFor(l).Run)
	if exit.Code(err) == exit.Bad {
		_, _ = t.StatePut(ctx, failedKey, []byte("true"), nil) // without it, a retry only reports the same failure
	}
	return err
}

func newLauncher(ctx context.Context, t *taskclient.Client) (*launcher, error) {
	info, err := t.Info(ctx)
	if err != nil {
		return nil, err
	}
	child, submitted, err := t.StateGet(ctx, task.ChildKey)
	if err != nil && !errors.Is(err, task.ErrNotFound) {
		return nil, err
	}
	_, failed, err := t.StateGet(ctx, failedKey)
	if err != nil && !errors.Is(err, task.ErrNotFound) {
		return nil, err
	}
	l := &launcher{task: t, schedule: info.JobName, parent: task.Parent{Job: info.JobID, Fence: info.Fence}, retried: failed > 0}
	if submitted > failed {
		l.earlier = task.JobID(child)
	}
	return l, nil
}

// child returns a spec as the launcher submits it.
func (l *launcher) child(spec *task.Spec) *task.Spec {
	if l == nil {
		return spec
	}
	child := *spec
	child.Parent = l.parent
	child.IdempotencyKey = ""     // as in every schedule, each run is a job of its own
	if child.Name == l.schedule { // a schedule with "after" would run twice
		child.Name = child.Name[:min(len(child.Name), 50)] + "-work"
	}
	return &child
}

// resume returns the job of an interrupted attempt, or nil. A run keeps the list with which it began, so that no item runs twice.
func (l *launcher) resume(ctx context.Context, c *command.Call) *apitype.SubmitReply {
	if l == nil || l.earlier == "" {
		return nil
	}
	j, err := c.API.Read(ctx, apitype.GetJob.At(l.earlier))
	if err != nil || j.State == task.JobCancelled {
		return nil
	}
	c.Report.Note("lanjobs: this run was interrupted; it goes on with its job %s.", j.ID)
	return &apitype.SubmitReply{ID: j.ID, Name: j.Name}
}

// retriesFailed reports whether a person has asked for this run, so that files that have failed are tried again.
func (l *launcher) retriesFailed(ctx context.Context, c *command.Call) bool {
	if l == nil || l.retried {
		return true
	}
	s, err := c.API.Read(ctx, apitype.GetSchedule.At(l.schedule))
	return err == nil && slices.ContainsFunc(s.Runs, func(r apitype.RunView) bool { return r.ID == l.parent.Job && r.Manual })
}

// givenName returns the --name of a scheduled command, or "". The arguments of its launcher lack that flag, because it names the schedule.
func (l *launcher) givenName(r *request.Request) string {
	if l == nil || !r.IsCommand() || r.IsGeneratedName(l.schedule) {
		return ""
	}
	return l.schedule
}

// notePlan stores the counts of a folder before its work.
func (l *launcher) notePlan(ctx context.Context, f *syncer.Folder, p *syncer.Plan) {
	if l == nil {
		return
	}
	l.plan = p
	if due := len(p.StepsWith(syncer.Start, syncer.Continue)); due > 0 {
		counts := task.FileCounts{Done: p.UpToDate(), Doubtful: len(p.Doubts()), Waiting: due + len(p.StepsWith(syncer.Wait)),
			Failed: len(p.StepsWith(syncer.Skip, syncer.Refuse))}
		_ = l.count(ctx, counts, f.Replaced().Count()) // these are only shown, until noteSummary replaces them
	}
}

// noteSummary stores the counts of a folder after its work. The alerts about failed files and results in doubt read those of the latest
// successful run, and the ledger starts no job with "after" while they show open items. So a run must not succeed without them.
func (l *launcher) noteSummary(ctx context.Context, sum syncer.Summary) error {
	if l == nil {
		return nil
	}
	if sum.Made > 0 { // the run is not idle, even if these results come from the job of another run
		_, _ = l.task.StatePut(ctx, task.ChildKey, nil, new(uint64(0)))
	}
	if l.plan != nil {
		l.noteWaiting(ctx, waitingFiles(l.plan.StepsWith(syncer.Wait)))
	}
	counts := task.FileCounts{Done: sum.Done, Doubtful: sum.Doubtful, Waiting: sum.Waiting, Failed: sum.Failed}
	if sum.IsMixed { // any result may come from the earlier inputs
		counts.Waiting += counts.Done
		counts.Done = 0
	}
	if err := l.count(ctx, counts, sum.Replaced); err != nil {
		return fmt.Errorf("the results are in place, but the cluster cannot store how many files have failed: %w", err)
	}
	return nil
}

// noteWaiting stores the files that are left for the next run, so that the leader notices one that is left out for ever.
func (l *launcher) noteWaiting(ctx context.Context, files []task.WaitingFile) {
	if len(files) == 0 {
		return
	}
	if text, err := json.Marshal(files); err == nil {
		_, _ = l.task.StatePut(ctx, task.WaitingKey, text, nil) // a loss only delays an alert
	}
}

// These limits keep the value of task.WaitingKey small.
const (
	maxWaitingFiles = 20
	maxWaitingName  = 300
)

// waitingFiles returns the sources of some steps that have not changed for the longest time. A row counts as one source.
func waitingFiles(steps []*syncer.Step) []task.WaitingFile {
	all := task.Map(steps, func(s *syncer.Step) task.WaitingFile {
		waiting := task.WaitingFile{Name: clip.LastBytes(s.Show(), maxWaitingName)}
		for _, file := range slices.Concat(s.Inputs()...) {
			if info, err := os.Stat(file.Path); err == nil { // a file that is gone does not wait in the next run
				waiting.Size += info.Size()
				waiting.Modified = max(waiting.Modified, info.ModTime().UnixMilli())
			}
		}
		return waiting
	})
	slices.SortStableFunc(all, func(a, b task.WaitingFile) int { return cmp.Compare(a.Modified, b.Modified) })
	return all[:min(len(all), maxWaitingFiles)]
}

// count stores the counts that schedule show prints.
func (l *launcher) count(ctx context.Context, n task.FileCounts, kept replaced.Amount) error {
	n.Replaced, n.ReplacedBytes = kept.Files, kept.Bytes
	text, err := json.Marshal(n)
	if err == nil {
		_, err = l.task.StatePut(ctx, task.CountsKey, text, nil)
	}
	return err
}
