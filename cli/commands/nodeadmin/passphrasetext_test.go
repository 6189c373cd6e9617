package nodeadmin

import "testing"

// Backups are sealed with these secrets, so no row may ever change.
func TestEachPassphraseFileKeepsItsSecret(t *testing.T) {
	const (
		little = "p\x00a\x00s\x00s\x00\xe4\x00"
		big    = "\x00p\x00a\x00s\x00s\x00\xe4"
	)
	for _, c := range []struct{ name, file, secret string }{
		{"no line end", "passä", "passä"},
		{"LF", "passä\nmore\n", "passä"},
		{"CRLF", "passä\r\nmore\r\n", "passä"},
		{"CR", "passä\rmore", "passä"},
		{"spaces", " passä \t\n", " passä \t"},
		{"decomposed accent", "passa\u0308\n", "passa\u0308"},
		{"replacement character", "pass\uFFFD\rmore", "pass\uFFFD"},

		{"UTF-8 with a mark", "\uFEFFpassä\r\n", "passä"},
		{"UTF-8 with two marks", "\uFEFF\uFEFFpassä\n", "\uFEFFpassä"},
		{"only a mark", "\uFEFF", ""},

		{"Latin-1", "pass\xe4\r\r\n", "pass\xe4"},
		{"Latin-1 with CR inside", "pass\xe4\rmore\n", "pass\xe4\rmore"},
		{"Latin-1 after a mark", "\uFEFFpass\xe4\n", "\uFEFFpass\xe4"},
		{"Latin-1 in a later line", "\uFEFFpass\n\xe4\n", "\uFEFFpass"},

		{"UTF-16LE with a mark", "\xff\xfe" + little + "\r\x00\n\x00", "passä"},
		{"UTF-16BE with a mark", "\xfe\xff" + big + "\x00\r\x00\n", "passä"},
		{"UTF-16 with two marks", "\xff\xfe\xff\xfe" + little, "\uFEFFpassä"},
		{"UTF-16 with a surrogate pair", "\xff\xfe" + little + "\x3d\xd8\x00\xde", "passä😀"},
		{"UTF-16 with a replacement character", "\xff\xfe" + little + "\xfd\xff", "passä\uFFFD"},
		{"UTF-16 with a NUL", "\xff\xfe" + little + "\x00\x00", "passä\x00"},
		{"UTF-16 that ends in Punjabi", "\xff\xfe" + little + "\x2a\x0a", "passäਪ"},
		{"UTF-32LE with a mark", "\xff\xfe\x00\x00p\x00\x00\x00\n\x00\x00\x00", "\x00p\x00"},

		{"UTF-16LE without a mark", little + "\n\x00", "passä"},
		{"UTF-16BE without a mark", big + "\x00\n", "passä"},
		{"8 bytes without a mark", "p\x00a\x00s\x00s\x00", "pass"},
		{"6 bytes without a mark", "p\x00a\x00s\x00", "p\x00a\x00s\x00"},
		{"60% ASCII without a mark", "p\x00a\x00s\x00\x34\x04\x30\x04", "p\x00a\x00s\x00\x34\x04\x30\x04"},
		{"67% ASCII without a mark", "p\x00a\x00s\x00s\x00\x34\x04\x30\x04", "passда"},
		{"an accent first without a mark", "\xe4\x00" + little + "\n\x00", "\xe4\x00" + little},

		{"odd length with a mark", "\xff\xfe" + little + "\n", "\xff\xfe" + little},
		{"odd length without a mark", little + "\n", little},
		{"odd length in UTF-16BE", "\xfe\xff" + big + "\x00\n\x00", "\xfe\xff" + big + "\x00"},
		{"half a surrogate pair last", "\xff\xfe" + little + "\x3d\xd8", "\xff\xfe" + little + "\x3d\xd8"},
		{"half a surrogate pair in a later line", "\xff\xfe" + little + "\n\x00\x00\xdea\x00", "\xff\xfe" + little},
		{"UTF-16LE with a line from bash", "\xff\xfe" + little + "\r\x00\n\x00abc\n", "\xff\xfe" + little + "\r\x00"},
		{"UTF-16LE with a short line from bash", "\xff\xfe" + little + "\r\x00\n\x00a\n", "passä"},
		{"UTF-16BE with a line from bash", "\xfe\xff" + big + "\x00\nabc\n", "passä"},

		{"NULs between words", "pass\x00word\x00\r\n", "pass\x00word\x00"},
		{"only NULs", "\x00\x00\x00\x00\x00\x00\x00\x00", "\x00\x00\x00\x00\x00\x00\x00\x00"},
		{"random bytes", "\x81\x00random\r\xff\nbytes", "\x81\x00random\r\xff"},
		{"random bytes that begin like a mark", "\xff\xfe\x81\x93\x0a\x77", "\u9381\u770a"},
	} {
		if got := passphrase(c.file).secret(); got != c.secret {
			t.Errorf("%s: %q seals with %q, want %q", c.name, c.file, got, c.secret)
		}
	}
}
