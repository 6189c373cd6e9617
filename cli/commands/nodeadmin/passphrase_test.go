package nodeadmin

import (
	"bytes"
	"context"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// TestShortPassphraseIsRejectedBeforeConfirmation: the length is checked before the passphrase is asked for again.
func TestShortPassphraseIsRejectedBeforeConfirmation(t *testing.T) {
	asked := 0
	w := &command.World{Screen: screen.Screen{Stderr: io.Discard, Getenv: os.Getenv}}
	w.Input.TTY, w.Input.Secret = true, func(context.Context, func()) ([]byte, error) { asked++; return []byte("short"), nil }
	c := command.NewCall(w, nil, "")
	_, err := newPassphrase(t.Context(), c)
	if exit.Code(err) != exit.BadUsage || asked != 1 {
		t.Errorf("asked %d times: %v", asked, err)
	}
}

const (
	fourWords   = "my 4 wörds"
	markedWords = "\xef\xbb\xbf" + fourWords
	wideWords   = "\xff\xfem\x00y\x00 \x004\x00 \x00w\x00\xf6\x00r\x00d\x00s\x00\r\x00"
)

func TestPassphraseFilesSealAndOpen(t *testing.T) {
	for _, c := range []struct {
		file     string
		secret   string // what seals a backup today
		former   string // what the first release sealed it with
		typed    bool   // the words alone open both
		surprise string
	}{
		{fourWords + "\n", fourWords, fourWords, true, ""},
		{markedWords + "\r\n", fourWords, markedWords, true, ""},
		{wideWords + "\n\x00", fourWords, wideWords, true, ""},
		{fourWords + " \r\n", fourWords + " ", fourWords + " ", true, "space"},
		{fourWords + "\nmore\n", fourWords, fourWords, true, "first line"},
		{fourWords + "\rmore", fourWords, fourWords + "\rmore", false, "first line"},
		{"\x81\x00random\r\xff\nbytes", "\x81\x00random\r\xff", "\x81\x00random\r\xff", false, "not UTF-8"},
	} {
		p := passphrase(c.file)
		if got := p.secret(); got != c.secret {
			t.Errorf("%q seals with %q", c.file, got)
		}
		for _, sealed := range []string{c.secret, c.former} {
			if !slices.Contains(p.candidates(), sealed) || c.typed && !slices.Contains(passphrase(fourWords).candidates(), sealed) {
				t.Errorf("%q: a backup that was sealed with %q does not open", c.file, sealed)
			}
		}
		if got := p.surprise(); !strings.Contains(got, c.surprise) || (got == "") != (c.surprise == "") {
			t.Errorf("%q: says %q", c.file, got)
		}
	}
	if !slices.Contains(passphrase(fourWords+" ").candidates(), fourWords) {
		t.Error("a space after the words keeps the backup shut")
	}
}

func TestBackupSealedWithRawBytesOpens(t *testing.T) {
	tier.Slow(t)
	const plain = `{"cluster_id":"c1"}` + "\nstate"
	file, err := transport.SealBackup([]byte(plain), []byte(wideWords))
	if err != nil {
		t.Fatal(err)
	}
	w := &command.World{Screen: screen.Screen{Stderr: io.Discard, Getenv: os.Getenv}}
	w.Input.TTY, w.Input.Secret = true, func(context.Context, func()) ([]byte, error) { return []byte(wideWords + "\n\x00"), nil }
	sealed, err := transport.ReadBackup(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := openBackup(t.Context(), command.NewCall(w, nil, ""), "old.backup", sealed); err != nil || string(got.State) != plain {
		t.Errorf("%+v, %v", got, err)
	}
}
