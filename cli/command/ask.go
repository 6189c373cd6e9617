package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"lanjobs/cli/terminal/exit"
)

// This file has all questions of the program. docs/reference/scripts.md lists them.
//
// A question that is added to a command after its release must use ConfirmBriefly or AskBriefly. Any other would stop the scripts that
// people have started from a terminal.

const (
	patience      = time.Minute     // how long a question waits if a script may have caused it
	shortPatience = 5 * time.Second // how long it waits if only an answer that is on its way can come
)

// Errors of Ask and AskSecret.
var (
	ErrNobody   = errors.New("nobody can answer")
	ErrNoAnswer = errors.New("no answer came in 1 minute") // somebody may have seen the question, and may yet want to say no
)

// IsUnanswered reports whether an error is ErrNobody or ErrNoAnswer.
func IsUnanswered(err error) bool { return errors.Is(err, ErrNobody) || errors.Is(err, ErrNoAnswer) }

// Declined returns the error of a command that ends because of an answer.
func Declined() error { return &exit.Error{Code: exit.Bad, Detail: "nothing was changed."} }

// IsYes reports whether an answer is yes.
func IsYes(answer string) bool {
	return strings.EqualFold(answer, "y") || strings.EqualFold(answer, "yes")
}

// Confirm returns an error unless the answer is yes. A script needs --yes.
func (c *Call) Confirm(ctx context.Context, question string) error {
	if c.Opt.Yes {
		return nil
	}
	answer, err := c.Ask(ctx, question+" [y/N]")
	if errors.Is(err, ErrNobody) {
		where := c.WhereUnanswered()
		return c.Usage("%s %s, confirm with --yes.", question, strings.ToUpper(where[:1])+where[1:])
	}
	return c.verdict(answer, err)
}

// ConfirmIfAsked asks a person, and returns an error unless the answer is yes. A script goes on without --yes.
func (c *Call) ConfirmIfAsked(ctx context.Context, question string) error {
	answer, err := c.Ask(ctx, question+" [y/N]")
	if errors.Is(err, ErrNobody) {
		return nil
	}
	return c.verdict(answer, err)
}

// ConfirmBriefly asks a yes-or-no question that some release did not ask, and returns an error if a person declines. A script goes on, and
// so does a terminal at which nobody answers for a minute. otherwise says what happens then.
func (c *Call) ConfirmBriefly(ctx context.Context, question, otherwise string) error {
	return c.verdict(c.AskBriefly(ctx, question+" [y/N]", "y", otherwise))
}

func (c *Call) verdict(answer string, err error) error {
	switch {
	case errors.Is(err, ErrNoAnswer):
		return c.Usage("%v, so nothing was changed. In a script, confirm with --yes.", err)
	case err != nil, !IsYes(answer):
		return Declined()
	}
	return nil
}

// Ask returns the answer to a question that every release of the command has asked. It waits for a person without a limit.
func (c *Call) Ask(ctx context.Context, question string) (string, error) {
	who := c.asked()
	answer, err := c.await(ctx, who, question, func(ctx context.Context, prompt func()) (string, error) {
		prompt()
		return c.answer(ctx)
	})
	switch {
	case !errors.Is(err, io.EOF):
		return answer, err
	case who == blindTypist:
		return "", ErrNobody
	}
	return "", nil // Ctrl-D
}

// AskSecret is like Ask, but does not show what is typed. --yes cannot answer it.
func (c *Call) AskSecret(ctx context.Context, question string) ([]byte, error) {
	secret, err := c.await(ctx, c.audience(), question, func(ctx context.Context, prompt func()) (string, error) {
		typed, err := c.Input.Secret(ctx, prompt)
		if ctx.Err() == nil {
			fmt.Fprintln(c.Screen.Stderr) // the terminal has not shown Enter
		}
		return string(typed), err
	})
	return []byte(secret), err
}

// await gives read as much time as the audience deserves. read prints the question by calling prompt.
func (c *Call) await(ctx context.Context, who audience, question string, read func(ctx context.Context, prompt func()) (string, error)) (string, error) {
	stop := func() {}
	switch who {
	case nobody:
		return "", ErrNobody
	case blindTypist:
		ctx, stop = context.WithTimeoutCause(ctx, shortPatience, ErrNobody)
	case onlooker:
		ctx, stop = context.WithTimeoutCause(ctx, patience, ErrNoAnswer)
	}
	defer stop()
	answer, err := read(ctx, func() { c.Screen.Ask("%s", question) })
	if err != nil && ctx.Err() != nil {
		fmt.Fprintln(c.Screen.Stderr)
	}
	return answer, err
}

// AskBriefly returns the answer to a question that some release did not ask. Only a person is asked, and only for a minute. Without an
// answer it returns unasked, which must lead to what that release did. otherwise says what that is, as in "the retry starts".
func (c *Call) AskBriefly(ctx context.Context, question, unasked, otherwise string) (string, error) {
	if !c.AsksPerson() {
		return unasked, nil
	}
	defer c.limit.pause()() // that release had all of --timeout for its work
	waiting, stop := context.WithTimeout(ctx, patience)
	defer stop()
	c.Report.Note("lanjobs: without an answer in 1 minute, %s. --yes skips this question.", otherwise)
	c.Screen.Ask("%s", question)
	answer, err := c.answer(waiting)
	if err == nil {
		return answer, nil
	}
	fmt.Fprintln(c.Screen.Stderr)
	switch {
	case ctx.Err() != nil:
	case waiting.Err() != nil:
		c.Report.Note("lanjobs: %v, so %s.", ErrNoAnswer, otherwise)
	default: // a terminal without a keyboard, as from ssh -tt under cron; or Ctrl-D, which a person may mean as no
		c.Report.Note("lanjobs: the input has ended, so in %d seconds %s. To prevent that, press Ctrl-C.", shortPatience/time.Second, otherwise)
		select {
		case <-time.After(shortPatience):
		case <-ctx.Done():
		}
	}
	return unasked, context.Cause(ctx)
}

// Offer invites a person to type y while the command goes on. It returns a function that waits for the answer until its context ends, and
// reports whether that is yes. It returns nil if there is no person to invite.
func (c *Call) Offer(invitation string) func(context.Context) bool {
	if !c.AsksPerson() || c.Screen.OutPipe { // a pager behind the pipe reads the terminal itself
		return nil
	}
	c.Report.Note("%s", invitation)
	return func(ctx context.Context) bool {
		answer, _ := c.answer(ctx) // without an answer, the offer is not taken
		return IsYes(answer)
	}
}

// keyPoll is how soon a question notices that its time is over.
const keyPoll = 50 * time.Millisecond

// answer reads a line from the terminal. It starts to read only when that cannot block, because a blocked read cannot be taken back: it would
// swallow the next line, or stop the command after Ctrl-Z and bg.
func (c *Call) answer(ctx context.Context) (string, error) {
	for !c.canRead() {
		select {
		case <-time.After(keyPoll):
		case <-ctx.Done():
			return "", context.Cause(ctx)
		}
	}
	return c.Input.Line(ctx)
}

func (c *Call) canRead() bool {
	hasTyped := c.Input.HasTyped == nil || c.Input.HasTyped()
	return hasTyped && c.audience() != nobody
}
