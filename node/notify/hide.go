package notify

import (
	"encoding/base64"
	"net/url"
	"slices"
	"strings"
	"unicode"
)

const hidden = "••••"

// Shorter texts are too common to be secrets: "no" in a query must not hide the "no" of "no such host".
const shortestSecret, shortestWord = 3, 4

// hide removes from a text whatever is secret in some URLs: user, password, path and query. Services and libraries write these in forms of their
// own, so each word of a secret is also looked for alone, within the words of the text.
func hide(text string, urls ...string) string {
	var secrets, words []string
	for _, raw := range urls {
		secrets = append(secrets, secretsOf(raw)...)
	}
	slices.SortFunc(secrets, func(a, b string) int { return len(b) - len(a) }) // whole ones before their parts
	for _, s := range secrets {
		if len(s) >= shortestSecret {
			text = strings.ReplaceAll(text, s, hidden)
		}
		for _, word := range strings.FieldsFunc(s, notInWord) {
			if len(word) >= shortestWord {
				words = append(words, strings.ToLower(word))
			}
		}
	}
	var out strings.Builder
	for text != "" {
		end := strings.IndexFunc(text, notInWord)
		if end == 0 {
			end = strings.IndexFunc(text, func(r rune) bool { return !notInWord(r) })
		}
		if end < 0 {
			end = len(text)
		}
		piece := text[:end]
		lower := strings.ToLower(piece)
		if slices.ContainsFunc(words, func(word string) bool { return strings.Contains(lower, word) }) {
			piece = hidden
		}
		out.WriteString(piece)
		text = text[end:]
	}
	return out.String()
}

func notInWord(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }

// secretsOf returns the secret parts of a URL, both escaped and unescaped. Only web and mail URLs have a host that is no secret: others
// have a key in its place.
func secretsOf(raw string) []string {
	scheme, rest, _ := strings.Cut(raw, ":")
	u, err := url.Parse(raw)
	if err != nil {
		return []string{rest}
	}
	out := []string{u.Opaque, u.EscapedPath(), u.Path, u.RawQuery, u.Fragment}
	for _, values := range u.Query() {
		out = append(out, values...)
	}
	if u.User != nil {
		password, _ := u.User.Password()
		out = append(out, u.User.String(), u.User.Username(), password)
		for _, login := range []string{u.User.Username() + ":" + password, "\x00" + u.User.Username() + "\x00" + password} { // as sent by HTTP and by SMTP authentication
			out = append(out, base64.StdEncoding.EncodeToString([]byte(login)))
		}
	}
	if !slices.Contains([]string{"http", "https", "smtp", "smtps", "ntfy"}, scheme) {
		out = append(out, u.Host)
	}
	return out
}
