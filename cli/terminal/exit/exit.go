package exit

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// The exit codes. They never change, so scripts may rely on them.
const (
	Done        = 0   // success, including a partial success that meets the job's threshold
	Bad         = 1   // a job failed, the cluster is degraded, or another error occurred
	BadUsage    = 2   // the command line or job file is invalid; nothing was sent
	NoNode      = 3   // no node is running on this machine
	NotAllowed  = 4   // the user lacks permission or approval
	NotFound    = 5   // the named job, node or queue does not exist
	Unreachable = 6   // the cluster has no leader, or a machine cannot be reached; try again
	Conflict    = 7   // the request conflicts with the current state, for example after a lease was lost
	TimedOut    = 8   // --timeout expired; the job keeps running
	Interrupted = 130 // the user pressed Ctrl-C; the job keeps running
)

// Error ends a command with an exit code and a message. Detail is empty if the command has already printed the reason.
type Error struct {
	Code         int
	Detail, Hint string
	Bare         bool // print the message without the prefix "lanjobs: "
	Cause        error
	// Command is set for an invalid command line. It is the command that the message begins with, such as "lanjobs node drain".
	Command string
	// Signal, if set, is what the process dies of. Code is for a system on which it cannot.
	Signal syscall.Signal
}

func (e *Error) Error() string {
	if e.Command != "" {
		return e.Command + ": " + e.Detail
	}
	return e.Detail
}

func (e *Error) Unwrap() error { return e.Cause }

// Silently returns an error that sets the exit code and prints nothing. It returns nil for exit code 0.
func Silently(code int) error {
	if code == Done {
		return nil
	}
	return &Error{Code: code}
}

// Code returns the exit code for an error.
func Code(err error) int {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}
	for _, m := range []struct {
		err  error
		code int
	}{
		{transport.ErrNoNode, NoNode}, {ErrInterrupted, Interrupted}, {ErrTimedOut, TimedOut},
		{task.ErrNotAllowed, NotAllowed}, {transport.ErrSocketPermission, NotAllowed}, {task.ErrNotFound, NotFound}, {task.ErrNoLeader, Unreachable},
		{task.ErrConflict, Conflict}, {task.ErrStaleFence, Conflict},
		{task.ErrInvalid, BadUsage}, {task.ErrTooLarge, BadUsage},
	} {
		if errors.Is(err, m.err) {
			return m.code
		}
	}
	return Bad
}

// Early returns the error for a command that Ctrl-C or --timeout has ended. It returns err unchanged if err says more: if the
// command built its own Error, or if it timed out because the cluster has no leader.
func Early(err, cause error) error {
	switch e, explained := errors.AsType[*Error](err); {
	case explained && e.Code != BadUsage:
	case errors.Is(cause, ErrInterrupted), errors.Is(cause, context.Canceled):
		return Silently(Interrupted)
	case errors.Is(cause, ErrTimedOut) && !errors.Is(err, task.ErrNoLeader):
		return &Error{Code: TimedOut, Detail: "the command timed out (--timeout)."}
	}
	return err
}

// Usage returns the error for an invalid command line. path is the command, such as "lanjobs node drain".
func Usage(path, format string, args ...any) error {
	return &Error{Code: BadUsage, Bare: true, Command: path, Detail: fmt.Sprintf(format, args...)}
}

// Causes for which a command's context ends.
var (
	ErrInterrupted = errors.New("interrupted")
	ErrTimedOut    = errors.New("timed out")
)

// Indent is the indentation of the second and later lines of an error message.
const Indent = "      "

// Explain returns the text of an error: what happened, why, and what to type.
func Explain(err error) string {
	if e, ok := errors.AsType[*Error](err); ok {
		if e.Bare || e.Detail == "" {
			return withHint(e.Error(), e.Hint)
		}
		return withHint("lanjobs: "+e.Detail, e.Hint)
	}
	if errors.Is(err, transport.ErrNoNode) {
		return withHint("lanjobs: "+transport.ErrNoNode.Error()+".", noNodeHint)
	}
	p := task.Explain(err)
	if len(p.Diagnostics) > 0 {
		// Errors that the node finds in a job file carry no file name, because only the client read the file.
		return strings.TrimRight(jobfile.Render("job.yaml", p.Diagnostics), "\n")
	}
	hint := p.Hint
	if hint == "" && p.Code == "no_leader" {
		hint = "Try again in a moment; " + paste.Command("lanjobs status") + " shows which machines respond."
	}
	return withHint("lanjobs: "+Sentence(p.Detail), hint)
}

var noNodeHint = "run a job here: " + paste.Command("lanjobs run job.yaml") + " · start a cluster: " + paste.Command("lanjobs init") + " · join one: " + paste.Command("lanjobs join MACHINE")

func withHint(text, hint string) string {
	if hint == "" {
		return text
	}
	return text + "\n" + Indent + strings.ReplaceAll(hint, "\n", "\n"+Indent)
}

// Sentence adds a full stop if a text has none, unless it ends in a command.
func Sentence(s string) string {
	s = strings.TrimRight(s, " \n")
	if s == "" || paste.EndsInCommand(s) || strings.ContainsAny(s[len(s)-1:], ".!?:)") {
		return s
	}
	return s + "."
}
