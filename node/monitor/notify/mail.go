package notify

import (
	"context"
	"errors"
	"fmt"
	"net/textproto"
	"strings"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/email/smtp"
	"github.com/nicholas-fedor/shoutrrr/pkg/types"
)

// htmlMail keeps a task's output from becoming markup. The library would send the text as it is.
const htmlMail = "<pre>{{.message | html}}</pre>"

// mail sends a message to the one address of a service.
func (c *call) mail(ctx context.Context, service *smtp.Service, m message) error {
	if err := service.SetTemplateString("HTML", htmlMail); err != nil {
		return err
	}
	params := types.Params{"subject": m.title}
	err := service.SendContext(ctx, m.text, &params)
	if failedAt(err, smtp.FailAuthenticating) && service.Config.Auth == smtp.AuthPlain && !options(c.to).Has("auth") {
		params["auth"] = "Login" // some servers, such as Microsoft's, lack the library's default, PLAIN
		second := service.SendContext(ctx, m.text, &params)
		if !failedAt(second, smtp.FailAuthenticating) || replyCode(second) == wrongPassword && replyCode(err) != wrongPassword {
			err = second
		}
	}
	if err == nil || failedAt(err, smtp.FailClosingSession) { // the server has accepted the mail before that
		return nil
	}
	return c.mailProblem(ctx, err)
}

// wrongPassword is the code with which a mail server refuses a login.
const wrongPassword = 535

// replyCode returns the code of a mail server's refusal, or 0.
func replyCode(err error) int {
	if reply, ok := errors.AsType[*textproto.Error](err); ok {
		return reply.Code
	}
	return 0
}

// mailProblem converts an error of the library into one that has advice and no secrets.
func (c *call) mailProblem(ctx context.Context, err error) error {
	host := c.to.Hostname()
	reply, isRefused := errors.AsType[*textproto.Error](err)
	isLogin := failedAt(err, smtp.FailAuthenticating)
	switch {
	case isRefused && isLogin:
		return fmt.Errorf("%s refused the login: %d %s", host, reply.Code, line(redact(reply.Msg, c.pasted), maxReason))
	case isRefused:
		refusal := fmt.Errorf("%s refused the email: %d %s", host, reply.Code, line(redact(reply.Msg, c.pasted), maxReason))
		if reply.Code >= 500 {
			return finalError{refusal}
		}
		return refusal
	case errors.Is(err, smtp.ErrServerNoStartTLS):
		return invalid(host+" offers no encryption.", "To send without it, add &requirestarttls=no to the URL.")
	case isLogin && strings.Contains(err.Error(), "unencrypted connection"): // net/smtp has no sentinel for it
		return invalid("the password is not sent to "+host+" without encryption.", "Turn on TLS in the server, or leave the user and the password out of the URL.")
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	}
	return unreachable(host, err, c.pasted, tlsAdvice{
		plain:      "For STARTTLS, write smtp:// instead of smtps://.",
		selfSigned: "To accept any certificate, add &skiptlsverify=yes to the URL.",
	})
}

// failedAt reports whether an error of the library names a step of the mail session. The library does not export the type of its steps.
func failedAt[Step comparable](err error, step Step) bool {
	type failure interface {
		error
		ID() Step
	}
	for {
		f, found := errors.AsType[failure](err)
		if !found || f.ID() == step {
			return found
		}
		err = errors.Unwrap(f)
	}
}
