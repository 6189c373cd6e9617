package commands

import (
	"context"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task/text/plaintext"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

func TestTokenFilesAsPeopleSaveThem(t *testing.T) {
	wide := string(plaintext.UTF16(loginToken + "\r\n"))
	for form, data := range map[string]string{"byte-order mark": "\uFEFF" + loginToken + "\r\n", "UTF-16": wide} {
		for _, file := range []string{"token.txt", "-"} {
			t.Run(form+" in "+file, func(t *testing.T) {
				b := away(t, newRemoteCluster(t, "home"))
				b.write("token.txt", data)
				b.w.Input.Stdin = strings.NewReader(data)
				got, logIn := "", b.w.Machine.LogIn
				b.w.Machine.LogIn = func(ctx context.Context, cfg join.LoginConfig) (*identity.Access, error) {
					got = cfg.Token
					return logIn(ctx, cfg)
				}
				if b.expect(exit.Done, "login", "mini-1", "--token-file", file); got != loginToken {
					t.Errorf("logged in with %q", got)
				}
			})
		}
	}
}

func TestTokenInUTF16WithoutAMarkIsRefused(t *testing.T) {
	data := string(plaintext.UTF16(loginToken + "\r\n")[2:])
	for _, file := range []string{"token.txt", "-"} {
		b := away(t, newRemoteCluster(t, "home"))
		b.write("token.txt", data)
		b.w.Input.Stdin = strings.NewReader(data)
		b.expect(exit.BadUsage, "login", "mini-1", "--token-file", file)
		if said := b.err.String(); !strings.Contains(said, "UTF-8") {
			t.Errorf("%s: got %q, want the advice to save it as UTF-8", file, said)
		}
	}
}
