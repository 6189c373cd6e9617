package notify

import (
	"encoding/base64"
	"net/url"
	"slices"
	"strings"

	"lanjobs/task/text/lazy"
)

const hidden = "••••"

// Shorter strings are not redacted, because they are too common. For example, "no" in a URL must not hide part of "no such host".
const shortestSecret, shortestWord = 3, 4

// redact removes the secret parts of a URL (user, password, path and query) from a text. Services and libraries may reformat a secret, so it
// also removes every word that contains a word of a secret.
func redact(text, secretURL string) string {
	var words []string
	secrets := secretsOf(secretURL)
	slices.SortFunc(secrets, func(a, b string) int { return len(b) - len(a) }) // replace long secrets before their substrings
	for _, s := range secrets {
		if len(s) >= shortestSecret {
			text = strings.ReplaceAll(text, s, hidden)
		}
		for _, word := range wordPattern().FindAllString(s, -1) {
			if len(word) >= shortestWord {
				words = append(words, strings.ToLower(word))
			}
		}
	}
	return wordPattern().ReplaceAllStringFunc(text, func(word string) string {
		lower := strings.ToLower(word)
		if slices.ContainsFunc(words, func(secret string) bool { return strings.Contains(lower, secret) }) {
			return hidden
		}
		return word
	})
}

var wordPattern = lazy.Regexp(`[\pL\p{Nd}]+`)

// secretsOf returns the secret parts of a URL, both escaped and unescaped. Except in web and mail URLs the host is secret too, because many
// services put an API key there.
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
		for _, login := range []string{u.User.Username() + ":" + password, "\x00" + u.User.Username() + "\x00" + password, u.User.Username(), password} { // also redact the credentials in the forms that HTTP and SMTP send
			out = append(out, base64.StdEncoding.EncodeToString([]byte(login)))
		}
	}
	if !slices.Contains([]string{"http", "https", "smtp", "smtps", "ntfy"}, scheme) {
		out = append(out, u.Host)
	}
	return out
}
