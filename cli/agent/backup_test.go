package agent

import (
	"context"
	"io"
	"os"
	"testing"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/screen"
)

// TestShortPassphraseIsRejectedBeforeConfirmation: the length is checked before the passphrase is asked for again.
func TestShortPassphraseIsRejectedBeforeConfirmation(t *testing.T) {
	asked := 0
	w := &command.World{Screen: screen.Screen{Stderr: io.Discard, Getenv: os.Getenv}}
	w.Input.TTY, w.Input.Secret = true, func(context.Context) ([]byte, error) { asked++; return []byte("short"), nil }
	c := command.NewCall(w, nil, "")
	_, err := newPassphrase(t.Context(), c)
	if exit.Code(err) != exit.BadUsage || asked != 1 {
		t.Errorf("asked %d times: %v", asked, err)
	}
}
