package exit

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"lanjobs/task"
	"lanjobs/task/jobfile"
	"lanjobs/transport"
)

// The exit codes. They never change, so scripts may rely on them.
const (
	Done        = 0   // includes a partial success that meets the job's threshold
	Bad         = 1   // it worked, but the answer is bad: job failed, cluster degraded
	BadUsage    = 2   // wrong usage or invalid job file, nothing was sent
	NoNode      = 3   // no node here, or it is no member
	NotAllowed  = 4   // not allowed, approval needed
	NotFound    = 5   // no such job, node, queue
	Unreachable = 6   // no leader, no quorum, peer unreachable: try again
	Conflict    = 7   // same key with another file, lease lost, changed meanwhile
	TimedOut    = 8   // --timeout passed while waiting, the job goes on
	Interrupted = 130 // Ctrl-C, the job goes on
)

// Error ends a command with a code and a text. An empty text means that everything was already said.
type Error struct {
	Code         int
	Detail, Hint string
	Bare         bool // without "lanjobs: " in front
	Cause        error
}

func (e *Error) Error() string { return e.Detail }

func (e *Error) Unwrap() error { return e.Cause }

// Silently returns an error without a text.
func Silently(code int) error { return &Error{Code: code} }

// Code returns the exit code for an error.
func Code(err error) int {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}
	if _, ok := errors.AsType[*usageError](err); ok {
		return BadUsage
	}
	for _, m := range []struct {
		err  error
		code int
	}{
		{transport.ErrNoNode, NoNode}, {ErrInterrupted, Interrupted}, {ErrTimedOut, TimedOut},
		{task.ErrNotAllowed, NotAllowed}, {transport.ErrSocketPermission, NotAllowed}, {task.ErrNotFound, NotFound}, {task.ErrNoLeader, Unreachable},
		{task.ErrConflict, Conflict}, {task.ErrStaleToken, Conflict},
		{task.ErrInvalid, BadUsage}, {task.ErrTooLarge, BadUsage},
	} {
		if errors.Is(err, m.err) {
			return m.code
		}
	}
	return Bad
}

// Early replaces an error that was caused by Ctrl-C or --timeout. Errors that already explain this stay, and so does a "no leader" error.
func Early(err, cause error) error {
	if _, ok := errors.AsType[*Error](err); ok {
		return err
	}
	switch {
	case errors.Is(cause, ErrInterrupted):
		return &Error{Code: Interrupted, Cause: ErrInterrupted}
	case errors.Is(cause, ErrTimedOut) && errors.Is(err, task.ErrNoLeader):
		return err
	case errors.Is(cause, ErrTimedOut):
		return &Error{Code: TimedOut, Detail: "time is up (--timeout).", Cause: ErrTimedOut}
	case errors.Is(cause, context.Canceled):
		return &Error{Code: Interrupted}
	}
	return err
}

type usageError struct{ path, text string }

func (e *usageError) Error() string { return e.path + ": " + e.text }

func Usage(path, format string, args ...any) error {
	return &usageError{path, fmt.Sprintf(format, args...)}
}

// Causes for which a command's context ends.
var (
	ErrInterrupted = errors.New("interrupted")
	ErrTimedOut    = errors.New("time is up")
)

// Indent stands before all lines of an error but the first.
const Indent = "      "

// Explain returns the text of an error: what happened, why, and what to type.
func Explain(err error) string {
	if e, ok := errors.AsType[*Error](err); ok {
		if e.Bare || e.Detail == "" {
			return withHint(e.Detail, e.Hint)
		}
		return withHint("lanjobs: "+e.Detail, e.Hint)
	}
	if e, ok := errors.AsType[*usageError](err); ok {
		return e.Error()
	}
	if errors.Is(err, transport.ErrNoNode) {
		return withHint("lanjobs: "+transport.ErrNoNode.Error()+".", noNodeHint)
	}
	p := task.Explain(err)
	if len(p.Faults) > 0 {
		// Errors that the node finds in a job file carry no file name, because only the client read the file.
		return strings.TrimRight(jobfile.Render("job.yaml", p.Faults), "\n")
	}
	hint := p.Hint
	if hint == "" && p.Code == "no_leader" {
		hint = "Try again in a moment; lanjobs status shows who is there."
	}
	return withHint("lanjobs: "+Sentence(p.Detail), hint)
}

const noNodeHint = "run a job here: lanjobs run job.yaml · start a cluster: lanjobs init · join one: lanjobs join MACHINE"

func withHint(text, hint string) string {
	if hint == "" {
		return text
	}
	return text + "\n" + Indent + strings.ReplaceAll(hint, "\n", "\n"+Indent)
}

// Sentence adds a full stop if a text has none.
func Sentence(s string) string {
	s = strings.TrimRight(s, " \n")
	if s == "" || strings.ContainsAny(s[len(s)-1:], ".!?:)") {
		return s
	}
	return s + "."
}
