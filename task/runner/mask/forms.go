package mask

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"lanjobs/task/spec/origin"
	"lanjobs/task/text/lazy"
)

// minPiece is the length of the shortest text that is masked. Shorter ones would match all over the output.
const minPiece = 4

// formsOf returns the texts by which programs print a value, or its secret part.
func formsOf(value string) (forms []string) {
	for _, whole := range append(origin.SecretParts(value), value) {
		for _, piece := range append(strings.FieldsFunc(whole, isEscaped), whole) {
			piece = strings.TrimSpace(piece)
			if len(piece) >= minPiece {
				forms = append(forms, encodings(piece)...)
			}
		}
	}
	forms = append(forms, token().FindAllString(value, -1)...)
	slices.Sort(forms)
	return slices.DeleteFunc(slices.Compact(forms), func(form string) bool { return len(form) < minPiece })
}

// token matches a word that is long enough to be the secret of its value, such as the end of a webhook's URL.
var token = lazy.Regexp(`[\w-]{16,}`)

// isEscaped reports whether most ways of quoting change a character. What lies between such characters stays as it is.
func isEscaped(r rune) bool { return r == '\'' || r == '"' || r == '\\' || unicode.IsControl(r) }

var shellSpecial = lazy.Regexp("[][ !$&()*,;<>?^`{|}]")

func encodings(text string) []string {
	inQuery := url.QueryEscape(text)
	inPath := strings.ReplaceAll(inQuery, "+", "%20")
	decoded, _ := url.PathUnescape(text) // "" if the text is not part of a URL
	return append(inBase64(text),
		text,
		strings.Join(strings.Fields(text), " "), // echo $VALUE
		shellSpecial().ReplaceAllString(text, `\$0`), // printf %q
		inQuery,
		inPath,
		strings.ReplaceAll(inPath, "%2F", "/"), // Python's quote
		url.PathEscape(text),
		decoded,
		inJSON(text, func(r rune) bool { return r >= utf8.RuneSelf }),             // Python
		inJSON(text, func(r rune) bool { return strings.ContainsRune("<>&", r) }), // Go
		strings.ReplaceAll(text, "/", `\/`),                                       // PHP
		inASCII(text, `\%03o`),                                                    // set -x of bash without a UTF-8 locale
		inASCII(text, `\x%02x`),                                                   // Python's bytes
	)
}

// inASCII writes each byte of a text that is not ASCII in a format.
func inASCII(text, format string) string {
	var out strings.Builder
	for _, b := range []byte(text) {
		if b < utf8.RuneSelf {
			out.WriteByte(b)
		} else {
			fmt.Fprintf(&out, format, b)
		}
	}
	return out.String()
}

// inJSON writes some characters of a text as \uXXXX.
func inJSON(text string, escapes func(rune) bool) string {
	var out strings.Builder
	for _, r := range text {
		if !escapes(r) {
			out.WriteRune(r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(&out, `\u%04x`, unit)
		}
	}
	return out.String()
}

// inBase64 returns the characters that depend on nothing but the text, for each of the three places at which it can begin in a longer
// one. curl -v prints a password so, behind the user's name.
func inBase64(text string) (forms []string) {
	const minLength = 6 // a shorter text would leave too few characters to tell it from others
	if len(text) < minLength {
		return nil
	}
	for before := range 3 {
		encoded := base64.RawStdEncoding.EncodeToString(append(make([]byte, before), text...))
		first := (before*8 + 5) / 6
		end := (before + len(text)) * 8 / 6
		forms = append(forms, encoded[first:end])
	}
	return forms
}
