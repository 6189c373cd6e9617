package attach

import (
	"errors"
	"syscall"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
)

// The exit codes of an attached command that are not those of its program. They are the same as those of timeout(1).
const (
	TimedOut = 124
	Failed   = 125 // lanjobs itself has failed
)

// Status returns the error with which a command ends that has returned err. signal is the first one that the command has got, or 0.
func Status(how command.Attachment, signal syscall.Signal, err error) error {
	switch {
	case how == command.Unattached:
		return err
	case signal != 0: // even after a success, or a loop of the shell would go on
		return killedBy(signal)
	case err == nil, errors.Is(err, errOfProgram):
		return err
	case exit.Code(err) == exit.TimedOut:
		return withCode(err, TimedOut)
	case how == command.AsProgram: // any other code of lanjobs could be taken for one of the program
		return withCode(err, Failed)
	}
	return err
}

// killedBy returns the error of a command that dies of a signal, as its program would have.
func killedBy(signal syscall.Signal) error {
	e := ProgramError(128+int(signal), "")
	e.Signal = signal
	return e
}

// withCode returns an error with the same text and another exit code.
func withCode(err error, code int) error {
	own, isOwn := errors.AsType[*exit.Error](err)
	if !isOwn {
		return &exit.Error{Code: code, Bare: true, Detail: exit.Explain(err)}
	}
	changed := *own
	changed.Code = code
	return &changed
}
