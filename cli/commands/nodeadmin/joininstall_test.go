package nodeadmin

import (
	"flag"
	"strings"
	"testing"

	urfave "github.com/urfave/cli/v2"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/localnode/service"
	"lanjobs/cli/terminal/screen"
)

func TestInstallerSaysWhenANodeWithoutAServiceEnds(t *testing.T) {
	for system, want := range map[string]string{
		"windows": "until you sign out",
		"linux":   "until this machine restarts",
		"darwin":  "until this machine restarts",
	} {
		var said strings.Builder
		getenv := func(string) string { return "" }
		w := &command.World{
			Screen:  screen.Screen{Stderr: &said, Getenv: getenv},
			Machine: client.Machine{GOOS: system, User: "anna", Getenv: getenv, Root: func() bool { return false }},
		}
		w.Host.Services.Manager = func(bool) (service.Manager, error) { return nil, service.ErrNoManager }
		c := command.NewCall(w, nil, "")
		c.Flags = urfave.NewContext(nil, &flag.FlagSet{}, nil)
		err := keepRunning(t.Context(), c)
		if err != nil || !strings.Contains(said.String(), want) {
			t.Errorf("%s: got %q, want %q: %v", system, said.String(), want, err)
		}
	}
}
