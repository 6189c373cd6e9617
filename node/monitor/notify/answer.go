package notify

import (
	"encoding/json"
	"regexp"
	"strings"
	"sync"

	"lanjobs/task/text/lazy"
	"lanjobs/task/text/termtext"
)

// quote returns the start of what a service has answered, as one line without secrets. It removes them before it cuts, because a part of a
// secret would not be recognised.
func (e *exchange) quote(answer string) string {
	text := strings.Join(strings.Fields(strings.ToValidUTF8(unescapeJSON(answer), "?")), " ")
	text = redact(hideCredentials(termtext.Plain(text)), e.secret)
	return line(text, maxReason)
}

var jsonEscapes = lazy.Regexp(`(\\u[0-9a-fA-F]{4}|\\[/nrt\\])+`)

// unescapeJSON replaces escapes such as \u4e2d, which people cannot read and which would disguise a secret. Quotes stay escaped.
func unescapeJSON(text string) string {
	startsAsJSON := strings.IndexAny(strings.TrimSpace(text), `{["`) == 0 // a long answer is cut, so it need not be valid
	if !startsAsJSON {
		return text
	}
	return jsonEscapes().ReplaceAllStringFunc(text, func(escapes string) (plain string) {
		_ = json.Unmarshal([]byte(`"`+escapes+`"`), &plain) // the pattern matches only valid escapes
		return plain
	})
}

const secretName = `[\w-]*(?:token|secret|passw|passphrase|pass\b|pwd|key|auth|cookie|session|sign|credential)[\w-]*`

var (
	// namedSecrets match a secret after its name, which is their first group.
	namedSecrets = sync.OnceValue(func() []*regexp.Regexp {
		return []*regexp.Regexp{
			regexp.MustCompile(`(?i)(` + secretName + `" ?: ?)(?:"(?:\\.|[^"])*"|\[[^\]]*\]|\d+)`),        // in JSON
			regexp.MustCompile(`(?i)(` + secretName + `(?:\\"|') ?: ?)(?:\\".*?\\"|'[^']*')`),             // in JSON within a string, or as Python prints it
			regexp.MustCompile(`(?i)(` + secretName + `=["']?)[^\s"'&<]+`),                                // in a query or a form
			regexp.MustCompile(`(?i)(<` + secretName + `>)(?:<!\[CDATA\[.*?\]\]>|[^<]+)`),                 // in XML
			regexp.MustCompile(`(?i)((?:password|secret): |authorization: (?:bearer |basic )?)[^\s"'<]+`), // in YAML or a header
			// These words also occur in sentences, as in "bad token: expired", so the value needs a digit or =.
			regexp.MustCompile(`(?i)((?:token|key): |\bbearer |\bbasic )[^\s"'<]*[\d=][^\s"'<]*`),
			regexp.MustCompile(`(://)[^\s/@"]+@`), // the login in a URL
		}
	})
	longWord = lazy.Regexp(`[A-Za-z0-9_+-]{20,}`)
)

// hideCredentials hides what looks like a secret of the service itself, which redact cannot know. It can only guess.
func hideCredentials(text string) string {
	for _, pattern := range namedSecrets() {
		text = pattern.ReplaceAllString(text, "${1}"+hidden)
	}
	return longWord().ReplaceAllStringFunc(text, func(word string) string {
		if strings.ContainsAny(word, "0123456789") {
			return hidden
		}
		return word
	})
}
