package systemtest

import (
	"strings"

	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

// Equal reports whether a text with printed commands is the wanted one, which was written for Unix. On Windows, a word may differ only
// by having exactly the quotes that PowerShell needs for it.
func Equal(text, want string) bool {
	rest, found := cutPrefix(paste.Here(), text, want)
	return found && rest == ""
}

// Contains is like Equal for a part of a text.
func Contains(text, part string) bool {
	if paste.Here() == paste.Unix || part == "" {
		return strings.Contains(text, part)
	}
	for i := range text {
		if _, found := cutPrefix(paste.PowerShell, text[i:], part); found {
			return true
		}
	}
	return false
}

// unixWord matches what paste writes for a word on Unix.
var unixWord = lazy.Regexp(`^(?:(?:'[^'\n]*'|\\')+|[^\s'"]+)`)

func cutPrefix(shell paste.Shell, text, want string) (rest string, found bool) {
	if shell == paste.Unix {
		return strings.CutPrefix(text, want)
	}
	for want != "" {
		written := unixWord().FindString(want)
		quoted := shell.Quote(unquote(written))
		switch {
		case written != "" && quoted != written && strings.HasPrefix(text, quoted) && needsOtherQuotes(written, quoted):
			text, want = text[len(quoted):], want[len(written):]
		case strings.HasPrefix(text, want[:1]):
			text, want = text[1:], want[1:]
		default:
			return "", false
		}
	}
	return text, true
}

// needsOtherQuotes reports false if the quotes of a word only seem to be those of a command, as around 'a' in a sentence.
func needsOtherQuotes(written, quoted string) bool {
	return quoted != unquote(written) || paste.Unix.Quote(quoted) == written
}

func unquote(word string) string { return strings.NewReplacer(`\'`, "'", "'", "").Replace(word) }
