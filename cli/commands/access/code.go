package access

import (
	"context"
	"fmt"
	"strings"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/localnode/host"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/plaintext"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

type pairingCode struct {
	Kind        string  `json:"kind"` // always "PairingCode"
	Code        string  `json:"code"`
	Peer        string  `json:"peer"`
	LeftSeconds float64 `json:"left_seconds"`
}

// CodePrompt shows pairing codes while a command waits for its approval.
type CodePrompt struct {
	Brief string // what a terminal gets in place of the peer and todo

	call       *command.Call
	peer, todo string
	endWait    func() // removes the line that says so; nil until a code was shown
}

// NewCodePrompt returns a prompt. todo tells the user what to do with the code.
func NewCodePrompt(c *command.Call, peer, todo string) *CodePrompt {
	return &CodePrompt{Brief: todo, call: c, peer: peer, todo: todo}
}

// Show prints a code, which is valid for the time left.
func (p *CodePrompt) Show(code string, left time.Duration) {
	c := p.call
	switch {
	case c.Screen.ForPrograms():
		_ = c.Screen.Show(screen.Answer{Value: pairingCode{"PairingCode", code, p.peer, left.Seconds()}})
		return
	case p.endWait != nil: // an earlier code has had the explanation
	case c.Report.Calm():
		c.Report.Note("%s", p.Brief)
	default:
		c.Report.Note("Found a lanjobs cluster at %s. %s", p.peer, p.todo)
	}
	// Show the code even with -q, because the approval needs it.
	c.Report.Warn("    %s", paste.Command("lanjobs approve %s", code))
	wait := "The code works once, within %d minutes. Waiting for approval… (Ctrl-C cancels; nothing has changed yet)"
	if c.Report.Calm() {
		wait = "The code works once, within %d minutes. Waiting for approval… (Ctrl-C cancels)"
	}
	p.endWait = c.Report.Busy(wait, int(left.Round(time.Minute).Minutes()))
}

// Close ends the wait.
func (p *CodePrompt) Close() {
	if p.endWait != nil {
		p.endWait()
	}
}

// loginByCode shows a code, waits until a person on a member approves it, and saves the login.
func loginByCode(ctx context.Context, c *command.Call, peer, role string) error {
	prompt := NewCodePrompt(c, peer, fmt.Sprintf("To approve your login as %s, run this on any machine of the cluster:", role))
	a, err := c.Machine.LogInByCode(ctx, join.CodeLogin{
		LoginConfig: loginConfig(c, peer, "", c.Machine.User, role), Version: c.Host.Version,
		Show: func(code identity.PairCode, left time.Duration) { prompt.Show(code.String(), left) },
		Say:  func(text string) { c.Report.Note("%s", text) },
		Approved: func(g join.PairGrant) {
			text := "✓ approved by " + Person(g.By)
			if g.Role != role {
				text += fmt.Sprintf(", as %s (asked for: %s)", screen.OneLine(g.Role), role)
			}
			c.Report.Note("%s", text)
		},
	})
	prompt.Close()
	if err != nil {
		return err
	}
	return saveLogin(ctx, c, a)
}

// Person formats user@machine as "user on machine".
func Person(by string) string { return strings.Replace(screen.OneLine(by), "@", " on ", 1) }

// PeerAddress converts a host name or address from the command line to HOST:PORT.
func PeerAddress(path, s string) (string, error) {
	_, addr, err := join.PeerAddr(s)
	if err != nil {
		return "", exit.Usage(path, "%q is not a valid address: write a host name or an IP address, and add :PORT if the port is not %s.", s, host.DefaultPort)
	}
	return addr, nil
}

// ReadToken reads the token from --token, from a file or from standard input. It returns "" if none was given.
func ReadToken(ctx context.Context, c *command.Call) (string, error) {
	token, file := c.Flags.String("token"), c.Flags.String("token-file")
	switch {
	case token != "" && file != "":
		return "", c.Usage("--token and --token-file cannot be used together.")
	case file == "-":
		if c.Input.TTY {
			c.Report.Note("Token: ")
		}
		token, _ = c.Input.Line(ctx) // an empty token is refused below
	case file != "":
		data, err := c.Input.Small(ctx, file, command.MaxSecret)
		if err != nil {
			return "", c.Usage("%v", err)
		}
		if token, err = plaintext.DecodeLoosely(data); err != nil {
			return "", c.Usage("%s is not a token file: %v. On a member: %s", file, err, paste.Command("lanjobs token create"))
		}
	}
	if bad := names.Unfit(token); bad != "" {
		return "", c.Usage("the token %s; %s. For a new token, type on a member: %s", bad, plaintext.Advice, paste.Command("lanjobs token create"))
	}
	token = strings.TrimSpace(token)
	if token == "" && (file != "" || c.Flags.IsSet("token")) {
		return "", c.Usage("the token is empty. On a member: %s", paste.Command("lanjobs token create"))
	}
	return token, nil
}
