// Package clip shortens texts without splitting a UTF-8 character. To fit the columns of a terminal, see cli/terminal/screen.
//
// The ledger stores what Bytes and LastBytes return, so their results must never change, not even for invalid UTF-8.
package clip

import (
	"strings"
	"unicode/utf8"
)

// Ellipsis stands for the part of a text that is left out.
const Ellipsis = "…"

// Bytes returns the start of a text, at most n bytes.
func Bytes(text string, n int) string {
	if len(text) <= n {
		return text
	}
	for n > 0 && !utf8.RuneStart(text[n]) {
		n--
	}
	return strings.Clone(text[:n]) // a copy, so that the long text can be freed
}

// ValidBytes is like Bytes, and also drops the bytes that are not valid UTF-8.
func ValidBytes(text string, n int) string {
	return strings.ToValidUTF8(text[:min(len(text), n)], "")
}

// LastBytes returns the end of a text, at most n bytes.
func LastBytes(text string, n int) string {
	if len(text) <= n {
		return text
	}
	from := len(text) - n
	for from < len(text) && !utf8.RuneStart(text[from]) {
		from++
	}
	return text[from:]
}

// End shortens a text to n characters, of which the last is an Ellipsis.
func End(text string, n int) string {
	if r := []rune(text); len(r) > n {
		return string(r[:n-1]) + Ellipsis
	}
	return text
}

// Middle shortens a text to n characters, of which one is an Ellipsis. It keeps both ends, because the names of a list often differ
// only at one of them.
func Middle(text string, n int) string {
	if r := []rune(text); len(r) > n {
		return string(r[:n/3]) + Ellipsis + string(r[len(r)-(n-n/3-1):])
	}
	return text
}
