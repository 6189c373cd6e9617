package autosave

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/async"
)

// Task is the running task. Look and Hold return nil while it is frozen or ending.
type Task interface {
	// Look returns what the task is writing.
	Look() *guard.Look
	// Hold is like Look, but the task then stands still for guard.HoldLimit. Release must follow, also after nil.
	Hold() *guard.Look
	// Renew counts that time anew.
	Renew()
	// Release lets the task go on, and reports whether it has stood still until now.
	Release() (wasHeld bool)
}

// Config configures a Saver.
type Config struct {
	Period    time.Duration
	Dir       string // for the copies; it need not exist
	Task      Task
	Workspace *workspace.Workspace
	Carrier   workspace.Carrier
	Clock     task.Clock
	// CheckRoom returns an error if copies of that size could fill the disk.
	CheckRoom func(size int64) error
	// Describe is called while the task stands still. It returns what records the checkpoint of that moment.
	Describe func() (workspace.CheckpointRecorder, error)
	// RecipeWords returns the words of the commands that make is running for the task. It may be nil.
	RecipeWords func() map[string]bool
	// Warn gives the job a warning, which the next checkpoint takes back.
	Warn func(context.Context, task.Obstacle)
}

// Saver saves the files of one attempt.
type Saver struct {
	Config
	history history
	// These times are those of the history.
	due, warnAt, warnMissingAt time.Duration

	saving sync.Mutex             // held during a turn, so that no checkpoint replaces a newer one; it protects the fields below
	saved  map[string]files.Stamp // the files of the last checkpoint, or those of the start
	sums   map[string]task.Sum    // of those whose stamp would show any change
}

const (
	quickestLook = 250 * time.Millisecond // the pause between two looks while a save is due
	slowestLook  = 2 * time.Second        // the pause during a long period
	// restPerLook makes the pause that many times as long as a slow look, within the limits of Saver.pause.
	restPerLook = 50
	// A job warns if a save is overdue by a period and this time. A log needs that period to be known as one.
	warnAfter = 5 * time.Second
	// missingFor is how long a pattern may match nothing without a warning, unless two periods are longer.
	missingFor = time.Minute
	// retryAfter is the pause after a save has failed, unless the period is shorter.
	retryAfter = time.Minute
)

// New returns the Saver of an attempt that has run for some time, or is about to start.
func New(cfg Config, ran time.Duration) *Saver {
	s := &Saver{Config: cfg, history: history{period: cfg.Period, now: ran, files: map[string]*fileHistory{}}}
	s.beginPeriod()
	s.warnMissingAt = max(2*cfg.Period, missingFor)
	if ran > 0 {
		return s
	}
	list, err := cfg.Workspace.ListCheckpoint()
	if err == nil { // the next look reports an error
		s.history.noteGiven(list)
		s.saved = list.Stamps()
	}
	return s
}

func (s *Saver) beginPeriod() {
	s.due = s.history.now + s.Period
	s.warnAt = s.due + s.Period + warnAfter
}

// Run saves the files once in each period, until ctx ends.
func (s *Saver) Run(ctx context.Context) {
	s.removeCopies()
	for pause := quickestLook; async.Sleep(ctx, s.Clock, pause); {
		pause = s.turn(ctx)
	}
}

// Exclude runs a save that the task has asked for.
func (s *Saver) Exclude(save func()) {
	s.saving.Lock()
	defer s.saving.Unlock()
	s.sums = nil // the store frees the files of a replaced checkpoint
	save()
}

// turn looks at the files, and saves them if it is time. It returns the pause before the next turn.
func (s *Saver) turn(ctx context.Context) time.Duration {
	s.saving.Lock()
	defer s.saving.Unlock()
	began := s.Clock.Awake()
	look, list, err := s.look()
	took := s.Clock.Awake() - began
	if look == nil {
		return min(slowestLook, s.Period/2)
	}
	switch {
	case s.history.now < s.due:
	case err != nil:
		s.warnIfOverdue(ctx, obstacleOf(err))
	case s.hasNews(list, look):
		s.saveIfWhole(ctx)
	default: // the next change is saved at once
		s.due = s.history.now + min(s.Period/10, slowestLook)
		s.warnAt = s.due + s.Period + warnAfter
	}
	if err == nil {
		s.warnOfMissing(ctx, list)
	}
	return s.pause(took)
}

// pause returns how long to wait after a look that took some time.
func (s *Saver) pause(took time.Duration) time.Duration {
	relaxed := min(max(slowestLook, restPerLook*took), s.Period/10)
	return max(min(relaxed, s.due-s.history.now), quickestLook, took)
}

// look adds a look to the history. That look is nil if the task is frozen or ending.
func (s *Saver) look() (*guard.Look, workspace.Listing, error) {
	ask := s.Task.Look
	if guard.LooksOnlyWhenHeld {
		ask = s.Task.Hold
		defer s.Task.Release()
	}
	look := ask()
	if look == nil {
		return nil, workspace.Listing{}, nil
	}
	list, err := s.note(look)
	return look, list, err
}

// note lists the files after a look, and adds both to the history.
func (s *Saver) note(look *guard.Look) (workspace.Listing, error) {
	s.Workspace.ReviewRevived() // the task may make such a file anew, and delete it before the next save
	list, err := s.Workspace.ListCheckpoint()
	if look.Unknown != "" {
		err = errors.New(look.Unknown)
	}
	if err != nil {
		s.history.now = look.Ran.Duration()
		return list, err
	}
	s.history.add(look, list)
	return list, nil
}

// saveIfWhole saves the files unless one is half written.
func (s *Saver) saveIfWhole(ctx context.Context) {
	err := s.checkWhole()
	if err == nil {
		err = s.save(ctx)
	}
	_, isHalfWritten := errors.AsType[halfWrittenError](err)
	switch {
	case err == nil:
		s.beginPeriod()
		s.warnMissingAt = max(2*s.Period, missingFor)
	case errors.Is(err, errNotHeld), isHalfWritten:
		s.warnIfOverdue(ctx, obstacleOf(err))
	case ctx.Err() == nil:
		s.due = s.history.now + min(s.Period, retryAfter)
		s.Warn(ctx, obstacleOf(err))
	}
}

// halfWrittenError is the name of a file.
type halfWrittenError string

func (e halfWrittenError) Error() string { return task.ShowFile(string(e)) + " is half written" }

func (s *Saver) checkWhole() error {
	if name := s.history.halfWritten(nil); name != "" {
		return halfWrittenError(name)
	}
	return nil
}

func obstacleOf(err error) task.Obstacle {
	if name, isHalfWritten := errors.AsType[halfWrittenError](err); isHalfWritten {
		return task.Obstacle{Kind: task.ObstacleHalfWritten, Detail: string(name)}
	}
	return task.Obstacle{Kind: task.ObstacleError, Detail: task.OneLine(err.Error())}
}

// warnIfOverdue repeats its warning now and then, because the checkpoint of another shard takes it back.
func (s *Saver) warnIfOverdue(ctx context.Context, obstacle task.Obstacle) {
	if s.history.now >= s.warnAt {
		s.warnAt = s.history.now + s.Period + warnAfter
		s.Warn(ctx, obstacle)
	}
}

// warnOfMissing warns of a pattern that may be misspelt, once after each checkpoint. A result may be missing until the task's end.
func (s *Saver) warnOfMissing(ctx context.Context, list listing) {
	if s.warnMissingAt == 0 || s.history.now < s.warnMissingAt {
		return
	}
	s.warnMissingAt = 0
	for _, pattern := range s.Workspace.CheckpointFiles {
		count, _ := measure(pattern, list.Stamps())
		if count == 0 && !slices.Contains(s.Workspace.Results, pattern) {
			s.Warn(ctx, task.Obstacle{Kind: task.ObstacleNoMatch, Detail: pattern})
			return
		}
	}
}
