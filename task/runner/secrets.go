package runner

import (
	"context"
	"errors"
	"path/filepath"
	"sync/atomic"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/lazy"
)

// This file masks all texts that leave the runner with an attempt's report or progress. The values are only in memory, so a node that has
// restarted leaves out what it can no longer mask.

// noteSecrets remembers the values that the preparation of a command has found, whether or not it has succeeded.
func (r *record) noteSecrets(found *preflight.Program, err error) {
	if r.masker == nil { // a restarted node only looks at the attempt's files
		return
	}
	if bad, ok := errors.AsType[*preflight.StartError](err); ok {
		r.masker.Add(bad.Secrets...)
	} else if err == nil {
		r.masker.Add(found.Secrets...)
		if found.LacksSecrets && r.hasGotValues == nil {
			r.hasGotValues = &atomic.Bool{}
		}
	}
	hasSecrets := r.isUnmaskable || r.hasGotValues != nil || len(r.masker.Values()) > 0
	if hasSecrets && !r.IsMasked { // once the command runs, others read the field
		r.IsMasked = true
	}
}

// noteGotValues remembers that the task has asked for the outputs of others, or for the job's state.
func (r *record) noteGotValues() {
	if r.hasGotValues != nil {
		r.hasGotValues.Store(true)
	}
}

// hasLostSecrets reports whether the attempt has values to mask that this process does not know. The unknown secrets of another stage
// count only if lanjobs may have handed them over. Otherwise one env file would hide why any later task on another machine has failed.
func (r *record) hasLostSecrets() bool {
	mayHaveGotSecrets := r.hasGotValues != nil && r.hasGotValues.Load()
	return r.isUnmaskable || mayHaveGotSecrets || r.masker == nil && r.IsMasked
}

var (
	quotation      = lazy.Regexp(`"(\\.|[^"\\])*("|$)`)
	progressNumber = lazy.Regexp(`^(\d+/\d+|[\d.]+%)`)
)

// maskMessage masks a line about the attempt.
func (r *record) maskMessage(line string) string {
	line = r.masker.Message(line)
	if r.hasLostSecrets() {
		line = quotation().ReplaceAllString(line, `"…"`)
	}
	return clip.Bytes(line, task.MaxMessageLength)
}

// maskedTail returns the end of the log of an attempt, or of its setup script.
func (r *Runner) maskedTail(rec *record, x task.ExecutionID) string {
	if rec.hasLostSecrets() {
		return ""
	}
	if rec.IsLauncher {
		if text, err := files.ReadRegular(filepath.Join(rec.Info.Dir, files.LauncherTail), 1<<20); err == nil {
			return clip.LastBytes(rec.masker.Output(string(text)), task.MaxTailBytes)
		}
	}
	return r.cfg.Logs.MaskedTail(x, task.MaxTailBytes, rec.masker.Output)
}

// maskExit masks the texts of an exit. It comes last, because the causes of a failure are found in the text as it was printed.
func (r *Runner) maskExit(a *attempt, exit *Exit) {
	rec, o := a.record, &exit.Outcome
	if !rec.hasLostSecrets() && !rec.IsLauncher && len(rec.masker.Values()) == 0 {
		return
	}
	if o.Tail != "" && o.End != task.EndSetupFailed { // the tail of a setup is masked already
		o.Tail = r.maskedTail(rec, a.x)
	}
	if o.End != task.EndDrained { // the leader recognises these messages, which quote nothing
		o.Message = rec.maskMessage(o.Message)
	}
	if o.End != task.EndUnmet && o.Lacks.Kind == task.NeedProgram { // the first word of the command, with its variables filled in
		o.Lacks.Name = rec.maskMessage(o.Lacks.Name)
	}
	for i := range exit.Warnings {
		exit.Warnings[i].Name = rec.maskMessage(exit.Warnings[i].Name)
	}
	exit.Killed = rec.maskMessage(exit.Killed)
	exit.Dropped.File = rec.maskMessage(exit.Dropped.File)
	exit.Dropped.Unmounted = rec.maskMessage(exit.Dropped.Unmounted)
}

// Progress implements endpoint.Backend.
func (b watchedBackend) Progress(ctx context.Context, as *task.Assignment, text string) error {
	rec := b.attempt.record
	if rec.hasLostSecrets() {
		text = progressNumber().FindString(text)
	}
	return b.Backend.Progress(ctx, as, rec.maskMessage(text))
}

// Inputs implements endpoint.Backend.
func (b watchedBackend) Inputs(ctx context.Context, as *task.Assignment, stage, name string, missing bool) ([]task.Input, error) {
	b.attempt.record.noteGotValues()
	return b.Backend.Inputs(ctx, as, stage, name, missing)
}

// StateGet implements endpoint.Backend.
func (b watchedBackend) StateGet(ctx context.Context, as *task.Assignment, key string) (value []byte, version uint64, err error) {
	b.attempt.record.noteGotValues()
	return b.Backend.StateGet(ctx, as, key)
}
