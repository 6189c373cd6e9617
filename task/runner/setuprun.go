package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
	"lanjobs/task/runner/output"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/runner/setupcache"
	"lanjobs/task/runner/users"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/spec/shell"
	"lanjobs/task/system/async"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/termtext"
)

// setups runs the setup scripts of stages. The first attempt that needs a script's folder runs the script, and the others wait for it.
//
// To the guard, such a run is an attempt of its own. It borrows the lease of the attempt that has started it: it gets the same deadlines
// and stop orders, and is never reported to the worker.
type setups struct {
	runner *Runner
	cache  setupcache.Cache

	mu     sync.Mutex
	failed map[setupOf]setupFailure // entries are dropped after failureKept
}

type setupOf struct {
	job task.JobID
	key setupcache.Key
}

// setupFailure is the answer for the attempts that were granted before a script failed. The leader decides when it is tried again.
type setupFailure struct {
	outcome task.Outcome
	at      int64         // cluster time, like task.Assignment.Granted
	noted   time.Duration // by Clock.Awake
}

const (
	failureKept     = time.Minute
	setupSweepEvery = time.Hour
	setupLogBytes   = 256 << 10 // how much of a script's output goes into the log of its attempt
)

// setupRunOf returns the id of the setup run that an attempt starts.
func setupRunOf(x task.ExecutionID) task.ExecutionID { return output.SetupPrefix + x }

func (s *setups) init(r *Runner) {
	s.runner, s.failed = r, map[setupOf]setupFailure{}
	s.cache = setupcache.Cache{Root: filepath.Join(files.Holder(r.cfg.Dir, files.Setups), files.Setups), Clock: r.clock, InUse: s.inUse,
		Empty: func(ctx context.Context, dir string) error {
			if u := users.OwnerOf(dir); u != nil {
				return r.preparer.others.Clear(ctx, u, task.ExecutionID(dir), dir)
			}
			return files.ClearDir(dir)
		}}
}

func (s *setups) inUse(key setupcache.Key) bool {
	return len(s.find(func(a *attempt) bool { return a.record.SetupKey == key })) > 0
}

func (s *setups) find(is func(*attempt) bool) (found []*attempt) {
	s.runner.mu.Lock()
	defer s.runner.mu.Unlock()
	for _, a := range s.runner.attempts {
		if is(a) {
			found = append(found, a)
		}
	}
	return found
}

// run kills the setup runs from before the node restarted, whose attempts are lost. It then removes old folders until the runner closes.
func (s *setups) run(left []*attempt) {
	r := s.runner
	for _, run := range left {
		r.Stop(run.x, task.StopShutdown, 0)
	}
	for _, run := range left {
		s.await(r.ctx, run)
		r.Forget(run.x)
	}
	for more := true; more; more = async.Sleep(r.ctx, r.clock, setupSweepEvery) {
		s.sweep()
	}
}

func (s *setups) sweep() {
	if err := s.cache.Sweep(s.runner.ctx); err != nil && s.runner.ctx.Err() == nil {
		s.runner.log.Warn("cannot remove the old folders of setup scripts", "error", err)
	}
}

// await waits for the end of a setup run, and reports whether that came before the end of ctx.
func (s *setups) await(ctx context.Context, run *attempt) bool {
	over := s.runner.untilEnd(run.x)
	return over == nil || async.Wait(ctx, over)
}

// madeSetup is what a setup script has left for an attempt. It is zero if the stage has no such script.
type madeSetup struct {
	dir string
	log string // what the script has printed, if this attempt ran it
}

// setupOrder is what it takes to run a setup script for an attempt.
type setupOrder struct {
	attempt *attempt
	user    *users.User
	stage   *task.StageSpec
	files   []task.File
	request *preflight.Request
	key     setupcache.Key
}

// provide returns the folder of a stage's setup script, and runs the script if this machine does not have the folder yet.
func (s *setups) provide(ctx context.Context, a *attempt, u *users.User, stage *task.StageSpec, given []task.File) (madeSetup, error) {
	if stage.Setup == "" {
		return madeSetup{}, nil
	}
	r, began := s.runner, s.runner.clock.Boot()
	o := &setupOrder{attempt: a, user: u, stage: stage, files: stage.FilesOfSetup(given)}
	if err := s.findKey(ctx, o); err != nil {
		return madeSetup{}, err
	}
	defer s.tellProgress(ctx, o)()
	unlock, err := s.cache.Lock(ctx, o.key)
	if err != nil {
		return madeSetup{}, err
	}
	defer unlock()
	made, id := madeSetup{dir: s.cache.Dir(o.key)}, setupOf{a.assignment.Job, o.key}
	if s.cache.Ready(o.key) {
		return made, nil
	}
	if f, failed := s.failure(id); failed && a.assignment.Granted <= f.at {
		return madeSetup{}, &workspace.Ended{Outcome: f.outcome}
	}
	made.log, err = s.make(ctx, o)
	if ended, ok := errors.AsType[*workspace.Ended](err); ok && ended.End == task.EndSetupFailed {
		s.noteFailure(id, setupFailure{ended.Outcome, a.assignment.Granted + r.clock.Boot().Sub(began).Milliseconds(), r.clock.Awake()})
	}
	if err != nil && made.log != "" { // no command will start, so the guard writes no log
		w := output.NewWriter(files.LogDir(r.cfg.Dir), a.x, r.clock, a.assignment.Granted)
		w.Note(made.log)
		w.Close()
	}
	return made, err
}

func (s *setups) failure(id setupOf) (setupFailure, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for other, f := range s.failed {
		if s.runner.clock.Awake()-f.noted > failureKept {
			delete(s.failed, other)
		}
	}
	f, failed := s.failed[id]
	return f, failed
}

func (s *setups) noteFailure(id setupOf, f setupFailure) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failed[id] = f
}

// findKey checks that this machine has what the stage needs, and sets the order's request and key. The script gets no variable that
// differs between shards or jobs, because they share its result.
func (s *setups) findKey(ctx context.Context, o *setupOrder) error {
	r, rec := s.runner, o.attempt.record
	o.request = r.preparer.request(rec, o.user, new(preflight.SetupStage(o.stage)))
	o.request.Own = []task.KV{{Name: "LANJOBS", Value: "1"}, {Name: "LANJOBS_NODE", Value: r.cfg.NodeName}}
	o.request.Own = append(o.request.Own, o.stage.ParamVarsOfSetup(rec.params)...)
	check := *o.request
	check.OnlyNeeds = true
	found, err := r.preparer.setUp(ctx, rec, o.user, &check)
	if err != nil {
		return err
	}
	st := &check.Stage
	recipe := setupcache.Recipe{Script: st.Run, Shell: st.Shell, Owner: rec.Owner, Env: r.cfg.asBeforeMove(found.Env), Files: o.files, Strict: shell.IsStrict(st)}
	if st.Workdir != "" {
		recipe.Workdir = st.Workdir
		if o.stage.SetupFiles == nil { // nobody has said what the script reads there
			recipe.Job = rec.Assignment.Job
		}
	}
	if o.stage.Image != "" {
		recipe.Image = append([]string{rec.image.ID}, o.stage.ImageArgs...)
	}
	o.key = recipe.Key()
	r.mu.Lock()
	defer r.mu.Unlock()
	rec.SetupKey = o.key
	return nil
}

// make runs a setup script, and returns what it has printed. The caller holds the lock of the key.
func (s *setups) make(ctx context.Context, o *setupOrder) (log string, err error) {
	r := s.runner
	for _, old := range s.find(func(a *attempt) bool { return a.record.SetupRun && a.record.SetupKey == o.key }) {
		if !s.await(ctx, old) { // a run from before a restart of the node must not write into the new folder
			return "", ctx.Err()
		}
	}
	r.wg.Go(s.sweep)
	run := &attempt{x: setupRunOf(o.attempt.x), record: &record{Assignment: o.attempt.record.Assignment, SetupKey: o.key, SetupRun: true,
		Image: o.stage.Image, image: o.attempt.record.image, masker: o.attempt.record.masker}}
	run.record.noteShell(&o.request.Stage)
	if err := r.admit(run); err != nil {
		return "", err
	}
	defer r.Forget(run.x)
	if err := s.start(ctx, o, run); err != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.endLocked(run, &guard.Exit{})
		if _, ended := errors.AsType[*workspace.Ended](err); ended || errors.Is(err, task.ErrStaleFence) || ctx.Err() != nil {
			return "", err
		}
		failed := task.Outcome{End: task.EndSetupFailed, Message: task.OneLine(err.Error())}
		if bad, ok := errors.AsType[*preflight.StartError](err); ok && (bad.OfMachine || bad.Unmet) {
			failed.Lacks = bad.Lacks
		}
		return "", &workspace.Ended{Outcome: failed}
	}
	if !s.await(r.ctx, run) { // after a stop of the attempt, too, the lock is held until the script's processes are gone
		return "", errClosed
	}
	log = r.cfg.Logs.Tail(run.x, setupLogBytes)
	if log != "" {
		log = fmt.Sprintf("[lanjobs: output of setup on %s]\n%s\n[lanjobs: end of setup]\n", r.cfg.NodeName, strings.TrimSuffix(log, "\n"))
	}
	if err := s.judge(run); err != nil {
		return log, err
	}
	preflight.AddPython3(s.cache.Dir(o.key))
	if err := s.cache.Commit(o.key); err != nil {
		return log, workspace.End(task.EndSetupFailed, 0, "its folder cannot be kept: %v", err)
	}
	return log, nil
}

// start makes the folder and hands the script to the guard.
func (s *setups) start(ctx context.Context, o *setupOrder, run *attempt) error {
	r := s.runner
	a := o.attempt
	q := o.request
	p := run.record.paths(r.cfg)
	q.SetupDir = s.cache.Dir(o.key)
	q.Dir = s.cache.FilesDir(o.key)
	if q.Stage.Workdir != "" {
		q.Dir = p.Dir
	}
	var stored []task.File
	for _, f := range o.files {
		if f.Size > 0 {
			stored = append(stored, f)
		} else {
			q.Files = append(q.Files, f)
		}
	}
	if err := os.Mkdir(p.Dir, 0o700); err != nil {
		return err
	}
	if o.stage.Image != "" {
		if err := makeSharedFolders(p); err != nil {
			return err
		}
	}
	err := s.cache.Begin(ctx, o.key, a.record.Owner, func() error {
		if len(stored) == 0 {
			return nil
		}
		return r.cfg.Carrier.Fetch(ctx, &workspace.Workspace{Ref: a.assignment.Ref(), Fence: a.assignment.Fence, Dir: q.Dir, Owner: a.record.Owner, Only: stored})
	})
	if err != nil {
		return err
	}
	if q.Script, err = preflight.WriteScript(p, &q.Stage); err != nil {
		return err
	}
	if err := chownFiles(o.user, p, q.Script); err != nil {
		return err
	}
	q.Own = slices.Concat(q.Own, []task.KV{{Name: task.SetupDirVar, Value: q.SetupDir}, {Name: files.MarkName, Value: p.Dir}}, task.GPUVars(a.assignment.GPUs))
	found, err := r.preparer.setUp(ctx, a.record, o.user, q)
	if err != nil {
		return err
	}
	launch := launchOf(found, o.user, p, o.stage, a.record)
	launch.Timeout = o.stage.SetupLimit()
	launch.StallTimeout = 0
	launch.HasReader = false
	launch.ExitCodes = nil // they are for the task
	if err := r.containers.start(ctx, run.record, o.stage, found, launch); err != nil {
		return err
	}
	r.mu.Lock()
	a.setupRun = run
	run.deadlines = a.deadlines
	run.stop = a.stop
	r.mu.Unlock()
	return r.handOver(run, launch, nil)
}

// judge returns nil if a setup run has succeeded, and otherwise the error that ends its attempt.
func (s *setups) judge(run *attempt) error {
	r := s.runner
	r.mu.Lock()
	exit := *run.exit
	if exit.Reason == "" && run.killing {
		exit.Reason = run.stop
	}
	r.mu.Unlock()
	byRuntime := r.containers.addFate(run.record, &exit)
	run.record.applyOnOOM(&exit)
	o := r.judgeShell(run, &exit, outcomeOf(&exit))
	switch {
	case exit.Reason == task.StopTimeout:
		o.Message = "it did not end within " + duration.Format(exit.Limit)
	case exit.Reason != "": // a script that was told to stop has not finished, even if it exits with 0
		return &workspace.Ended{End: exit.Reason.End(), Message: task.StoppedMessage(exit.Reason)}
	case exit.GuardDied:
		return &workspace.Ended{Outcome: o}
	case byRuntime:
		o = blameRuntime(run.record, o)
	case o.End == task.EndExited && exit.CutWork != "":
		o.Message = explainCutWork(runtime.GOOS, exit.CutWork)
	case o.End == task.EndExited && o.ExitCode == 0:
		return nil
	default:
		o.Message = o.String() + o.Detail()
	}
	return &workspace.Ended{End: task.EndSetupFailed, Message: task.OneLine(o.Message), Lacks: o.Lacks,
		Tail: r.maskedTail(run.record, run.x)}
}

// tellProgress tells the leader that an attempt waits for a setup script, and what that has printed last. It goes on until the returned
// function is called.
func (s *setups) tellProgress(ctx context.Context, o *setupOrder) (stop func()) {
	r, run := s.runner, setupRunOf(o.attempt.x)
	return r.tellEachSecond(ctx, o.attempt, func() string {
		if len(s.find(func(a *attempt) bool { return a.x == run && a.link == nil })) > 0 {
			return "" // the download of the script's files tells its own progress
		}
		text := task.SettingUp + r.cfg.NodeName
		tail := strings.TrimSpace(termtext.Plain(r.maskedTail(o.attempt.record, run)))
		if tail != "" {
			text += ": " + tail[strings.LastIndexByte(tail, '\n')+1:]
		}
		return text
	})
}

// tellEachSecond sends the progress of an attempt that has not started, unless it is "". It goes on until the returned function is called.
func (r *Runner) tellEachSecond(ctx context.Context, a *attempt, progress func() string) (stop func()) {
	told := false
	tell := func(ctx context.Context, text string) {
		_ = r.cfg.Backend.Progress(ctx, &a.assignment, text) // only people read it
	}
	waiting, cancel := context.WithCancel(ctx)
	var telling sync.WaitGroup
	telling.Go(func() {
		for async.Sleep(waiting, r.clock, time.Second) {
			if text := progress(); text != "" {
				told = true
				tell(waiting, task.OneLine(text))
			}
		}
	})
	return func() {
		cancel()
		telling.Wait()
		if told {
			tell(ctx, "")
		}
	}
}
