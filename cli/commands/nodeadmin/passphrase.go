package nodeadmin

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task/text/plaintext"
	"lanjobs/transport"
)

// passphrase is the content of a passphrase file, or what was typed.
type passphrase []byte

// secret returns what seals a backup: the first line, as a person would type it. A file that is not text, such as one of random bytes,
// counts as it is.
func (p passphrase) secret() string {
	text, isText := p.text()
	if !isText {
		return p.raw()
	}
	line, _ := plaintext.CutLine(text)
	return line
}

// raw returns the bytes before the first line feed, without decoding them. The first release sealed backups with these.
func (p passphrase) raw() string {
	line, _, _ := bytes.Cut(p, []byte("\n"))
	return strings.TrimRight(string(line), "\r")
}

// candidates returns the secrets that may have sealed a backup with this passphrase, the likeliest first. The last ones let typed words
// open a backup whose passphrase file is lost and had something invisible in it.
func (p passphrase) candidates() []string {
	words := strings.TrimSpace(p.secret())
	var out []string
	for _, s := range []string{
		p.secret(), p.raw(), words,
		words + " ",      // echo WORDS > FILE in cmd
		"\uFEFF" + words, // UTF-8 with a byte-order mark
		passphrase(plaintext.UTF16(words + "\r\n")).raw(), // echo WORDS > FILE in Windows PowerShell
	} {
		if !slices.Contains(out, s) {
			out = append(out, s)
		}
	}
	return out
}

// surprise says how the secret differs from what a person sees in the file, or returns "".
func (p passphrase) surprise() string {
	text, isText := p.text()
	line, rest := plaintext.CutLine(text)
	switch {
	case !isText:
		return "The passphrase is not UTF-8 text, so typing it may not open the backup. Keep a copy of the passphrase file."
	case strings.TrimSpace(line) != line:
		return "The passphrase begins or ends with a space, which is a part of it."
	case strings.TrimSpace(rest) != "":
		return "Only the first line of the file is the passphrase."
	}
	return ""
}

// newPassphrase reads a new passphrase. On a terminal it asks twice.
func newPassphrase(ctx context.Context, c *command.Call) (passphrase, error) {
	first, err := readPassphrase(ctx, c, fmt.Sprintf("Passphrase (%d characters or more; whoever has it and the file controls the cluster):", transport.MinPassphrase))
	if err != nil || c.Flags.String("passphrase-file") != "" {
		return first, err
	}
	if err := transport.CheckPassphrase([]byte(first.secret())); err != nil { // reject a weak passphrase before asking to repeat it
		return nil, err
	}
	second, err := readPassphrase(ctx, c, "Again:")
	if err == nil && first.secret() != second.secret() {
		err = &exit.Error{Code: exit.BadUsage, Detail: "the two passphrases are not the same. Nothing was written."}
	}
	return first, err
}

// readPassphrase reads a passphrase from a file or from the terminal, without showing it. There is no flag for the passphrase itself, since
// all users can see the arguments of a process.
func readPassphrase(ctx context.Context, c *command.Call, prompt string) (passphrase, error) {
	var p passphrase
	var err error
	if name := c.Flags.String("passphrase-file"); name != "" {
		p, err = c.Input.Small(ctx, name, command.MaxSecret)
	} else {
		p, err = c.AskSecret(ctx, prompt)
	}
	if command.IsUnanswered(err) {
		return nil, c.Usage("%s, the passphrase comes from a file: --passphrase-file FILE.", c.WhereUnanswered())
	}
	if err != nil {
		return nil, c.Usage("the passphrase cannot be read: %v", err)
	}
	if p.raw() == "" {
		return nil, c.Usage("the passphrase is empty.")
	}
	return p, nil
}
