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

// failedKey is set in a launcher's key-value store when its command has failed. It tells the next attempt that lanjobs retry started it,
// not an interruption.
const failedKey = "failed"

// launcher is the task that runs a schedule's stored command line (task/launcher.go). It is nil in a command that a user runs directly,
// and the methods that the Executor calls accept that.
type launcher struct {
	task           *taskclient.Client
	schedule       string
	parent         task.Parent
	dir            string       // the task's private folder
	isProtected    bool         // see protect
	interruptedJob task.JobID   // the job that an interrupted attempt submitted, or ""
	retried        bool         // an earlier attempt failed, and lanjobs retry started this attempt
	plan           *syncer.Plan // with --sync, set by storePlanCounts
}

// Launch implements task.LauncherCommand: it runs the schedule's stored arguments as lanjobs run. dispatch parses the arguments, and calls
// the given RunFunc.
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
	err = dispatch(ctx, append([]string{"run"}, arguments...), func(ctx context.Context, c *command.Call) error {
		err := newCommand(l).Run(ctx, c)
		l.explainFailure(ctx, c, err)
		return err
	})
	if exit.Code(err) == exit.Bad {
		_, _ = t.StatePut(ctx, failedKey, []byte("true"), nil) // without it, a retry only reports the same failure
	}
	return err
}

// newLauncher returns the launcher for the task t. It reads the task's key-value store to learn whether an earlier attempt was interrupted
// or has failed.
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
	l := &launcher{task: t, schedule: info.JobName, dir: info.Dir, parent: task.Parent{Job: info.JobID, Fence: info.Fence}, retried: failed > 0}
	if submitted > failed {
		l.interruptedJob = task.JobID(child)
	}
	return l, nil
}

// childSpec returns a copy of spec that is marked as the launcher's child job. The copy has no idempotency key, and is renamed if it has
// the schedule's name. A nil launcher returns spec itself.
func (l *launcher) childSpec(spec *task.Spec) *task.Spec {
	if l == nil {
		return spec
	}
	child := *spec
	child.Parent = l.parent
	child.IdempotencyKey = ""     // as in every schedule, each run is a job of its own
	if child.Name == l.schedule { // a schedule with "after" would run twice
		child.Name = workName(child.Name)
	}
	return &child
}

// workName returns the name for a job that must not start the followers of name.
func workName(name string) string {
	const maxStem = 50
	return name[:min(len(name), maxStem)] + "-work"
}

// resume returns the job that an interrupted attempt submitted, for the caller to follow instead of submitting another, so that no item
// runs twice. It prints a note then. It returns nil if there is no such job, or if the job was cancelled or cannot be read.
func (l *launcher) resume(ctx context.Context, c *command.Call) *apitype.SubmitReply {
	if l == nil || l.interruptedJob == "" {
		return nil
	}
	j, err := c.API.Read(ctx, apitype.GetJob.At(l.interruptedJob))
	if err != nil || j.State == task.JobCancelled {
		return nil
	}
	c.Report.Note("lanjobs: this run was interrupted; it goes on with its job %s.", j.ID)
	return &apitype.SubmitReply{ID: j.ID, Name: j.Name}
}

// shouldRetryFailed reports whether items that failed before should run again. They do if a user has typed, triggered or retried this run.
func (l *launcher) shouldRetryFailed(ctx context.Context, c *command.Call) bool {
	if l == nil || l.retried {
		return true
	}
	s, err := c.API.Read(ctx, apitype.GetSchedule.At(l.schedule))
	return err == nil && slices.ContainsFunc(s.Runs, func(r apitype.RunView) bool { return r.ID == l.parent.Job && r.Manual })
}

// explicitName returns the --name that the user gave a scheduled typed command. It returns "" for a generated name, a job file, or a nil
// launcher. The flag names the schedule, so it is not among the launcher's arguments.
func (l *launcher) explicitName(r *request.Request) string {
	if l == nil || !r.IsCommand() || r.IsGeneratedName(l.schedule) {
		return ""
	}
	return l.schedule
}

// storePlanCounts stores the item counts of a --sync plan for schedule show, if any work is about to start. It also keeps p in l.plan, for
// storeFinalCounts.
func (l *launcher) storePlanCounts(ctx context.Context, f *syncer.Folder, p *syncer.Plan) {
	if l == nil {
		return
	}
	l.plan = p
	if due := len(p.StepsWith(syncer.Start, syncer.Continue)); due > 0 {
		counts := task.FileCounts{Done: p.UpToDate(), Doubtful: len(p.Doubts()), Waiting: due + len(p.StepsWith(syncer.Wait)),
			Failed: len(p.StepsWith(syncer.Skip, syncer.Refuse))}
		_ = l.storeCounts(ctx, counts, f.Replaced().Count()) // these are only shown, until storeFinalCounts replaces them
	}
}

// storeFinalCounts stores the item counts and the postponed files after a --sync run. The run must fail if the counts cannot be stored:
// alerts about failed and doubtful items read those of the last successful run, and the ledger starts no "after" job while they show open
// items.
func (l *launcher) storeFinalCounts(ctx context.Context, sum syncer.Summary) error {
	if l == nil {
		return nil
	}
	if sum.Made > 0 { // the run is not idle, even if these results come from the job of another run
		_, _ = l.task.StatePut(ctx, task.ChildKey, nil, new(uint64(0)))
	}
	if l.plan != nil {
		l.storeWaitingFiles(ctx, oldestWaitingFiles(l.plan.StepsWith(syncer.Wait)))
	}
	counts := task.FileCounts{Done: sum.Done, Doubtful: sum.Doubtful, Waiting: sum.Waiting, Failed: sum.Failed}
	if sum.IsMixed { // any result may come from the earlier inputs
		counts.Waiting += counts.Done
		counts.Done = 0
	}
	if err := l.storeCounts(ctx, counts, sum.Replaced); err != nil {
		return fmt.Errorf("the results are in place, but the cluster cannot store how many files have failed: %w", err)
	}
	return nil
}

// storeWaitingFiles stores the files that are postponed to the next run, so that the leader can raise an alert for a file that is
// postponed for ever.
func (l *launcher) storeWaitingFiles(ctx context.Context, files []task.WaitingFile) {
	if len(files) > 0 {
		_ = l.storeJSON(ctx, task.WaitingKey, files) // a loss only delays an alert
	}
}

// These limits keep the value of task.WaitingKey small.
const (
	maxWaitingFiles = 20
	maxWaitingName  = 300
)

// oldestWaitingFiles returns the name, size and mtime of up to maxWaitingFiles items, least recently modified first. All input files of a
// row count as one entry.
func oldestWaitingFiles(steps []*syncer.Step) []task.WaitingFile {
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

// storeCounts stores the counts that schedule show prints.
func (l *launcher) storeCounts(ctx context.Context, n task.FileCounts, kept replaced.Amount) error {
	n.Replaced, n.ReplacedBytes = kept.Files, kept.Bytes
	return l.storeJSON(ctx, task.CountsKey, n)
}

// storeJSON writes value to the launcher's key-value store.
func (l *launcher) storeJSON(ctx context.Context, key string, value any) error {
	text, err := json.Marshal(value)
	if err == nil {
		_, err = l.task.StatePut(ctx, key, text, nil)
	}
	return err
}
