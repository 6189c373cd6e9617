package upgrade

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"lanjobs/task"
)

const (
	// StartWithin is how long a new program may take to open its node, and how long it may then be out of touch with the cluster.
	StartWithin = time.Minute
	// maxStarts is how often a trial begins again after it ended without a trace, as in a power cut. The new program may be the cause.
	maxStarts = 3
	// ExitSwitch is the exit code by which a node asks its shim to read the record again.
	ExitSwitch = 75
)

// ErrSwitch means that a node has stopped so that another program can take its place.
var ErrSwitch = errors.New("the node restarts with another program")

// Shim runs a node with the program that the record names.
type Shim struct {
	Folder       Folder
	Exe, Version string // of the installed program
	Start        func(path string) (Child, error)
	Orderly      func(code int) bool // reports whether a node exits with this code after it was told to stop or to leave
	Clock        task.Clock
	Log          *slog.Logger
}

// Run runs the node until it ends for another reason than an upgrade, and returns how it has ended. When ctx ends, the node is asked to stop.
func (s *Shim) Run(ctx context.Context) (Exit, error) {
	for ctx.Err() == nil {
		path, trial, err := s.choose(ctx)
		if err != nil {
			return Exit{}, err
		}
		end, killed := s.watch(ctx, path, trial)
		failed := false
		if trial != nil {
			if failed, err = s.judge(end, killed, ctx.Err() != nil); err != nil {
				return end, err
			}
		}
		if !failed && !killed && end.Code != ExitSwitch {
			return end, nil
		}
	}
	return Exit{}, nil
}

// choose returns the program to start, and its trial if it is on one. It records the start of a trial, and drops programs that cannot run.
func (s *Shim) choose(ctx context.Context) (path string, trial *Trial, err error) {
	r, err := s.Folder.Read()
	if err != nil {
		s.Log.Warn("cannot read which program an upgrade has left here; running the installed one", "error", err)
	}
	for p := r.Wanted(s.Version); p != nil; p = r.Wanted(s.Version) {
		path, err := s.Folder.ForNode(p.Sum)
		if err == nil {
			err = s.Folder.verify(context.WithoutCancel(ctx), p.Sum)
		}
		switch {
		case p == r.Current && err == nil:
			return path, nil, nil
		case p == r.Current:
			s.Log.Warn("cannot use the program of the last upgrade; running the installed one", "version", p.Version, "error", err)
			r.Current = nil
		case err != nil:
			r.failTrial("the new program cannot be used: " + err.Error())
		case r.Trial.Starts >= maxStarts:
			r.failTrial(fmt.Sprintf("the machine or lanjobs went down %d times during the new program's trial", maxStarts))
		default:
			r.Trial.Starts, r.Trial.Up = r.Trial.Starts+1, false
			return path, r.Trial, s.Folder.write(r)
		}
		if err := s.Folder.write(r); err != nil {
			return "", nil, err
		}
	}
	return s.Exe, nil, nil
}

// watch runs a program until it ends. It kills a program on trial that is late.
func (s *Shim) watch(ctx context.Context, path string, trial *Trial) (end Exit, killed bool) {
	child, err := s.Start(path)
	if err != nil {
		return Exit{-1, err.Error()}, false
	}
	began, stop := s.Clock.Awake(), ctx.Done()
	for {
		var look <-chan time.Time
		if trial != nil {
			look = s.Clock.After(time.Second)
		}
		select {
		case end = <-child.Exited:
			return end, killed
		case <-stop:
			stop = nil
			child.Stop(context.Cause(ctx))
		case <-look:
			r, err := s.Folder.Read()
			if err == nil {
				trial = r.Trial
			}
			if trial != nil && s.Clock.Awake()-began >= trial.limit() {
				killed, trial = true, nil
				child.Kill()
			}
		}
	}
}

// limit returns how long after its start a program on trial counts as hanging. Once it is up, it has time to give up by itself, which gives
// a better reason.
func (t *Trial) limit() time.Duration {
	if !t.Up {
		return StartWithin
	}
	return 2 * (StartWithin + t.HealthyFor.Duration())
}

// judge records the end of a program that began on trial, and reports whether the trial has failed. asked means that the shim has told
// the program to stop.
func (s *Shim) judge(end Exit, killed, asked bool) (failed bool, err error) {
	r, err := s.Folder.Read()
	switch {
	case err != nil || r.Trial == nil: // the node has ended its trial itself
		return false, nil
	case end.Code == ExitSwitch && r.Trial.Starts == 0: // the node has kept its program, and begun the trial of the next one
		return false, nil
	case killed && !r.Trial.Up:
		r.failTrial(fmt.Sprintf("the new program did not come up within %.0f s", StartWithin.Seconds()))
	case killed:
		r.failTrial("the new program came up, and then hung")
	case asked || r.Trial.Up && s.Orderly(end.Code):
		r.Trial.Starts = 0
		return false, s.Folder.write(r)
	case r.Trial.Up:
		r.failTrial("the new program came up, and then ended (" + end.Text + ")")
	default:
		r.failTrial("the new program did not come up (" + end.Text + ")")
	}
	s.Log.Error("the upgrade has failed", "error", r.Outcome.Problem)
	return true, s.Folder.write(r)
}
