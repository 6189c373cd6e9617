package mask

import (
	"encoding/base64"
	"strings"
	"testing"

	"lanjobs/task"
)

func masking(value string) *Masker {
	m := &Masker{}
	m.Add(task.KV{Name: "KEY", Value: value})
	return m
}

func TestOutput(t *testing.T) {
	for name, c := range map[string]struct{ value, printed, want string }{
		"as it is":          {"hunter2", "a hunter2 b hunter2", "a ${KEY} b ${KEY}"},
		"too short":         {"yes", "yes", "yes"},
		"set -x":            {"don't-tell", `+ login 'don'\''t-tell'`, `+ login 'don'\''${KEY}'`},
		"printf %q":         {"pa$$ word", `pa\$\$\ word`, "${KEY}"},
		"without quotes":    {"two  words", "two words", "${KEY}"},
		"one line of many":  {"-----BEGIN\nabcdef\r\n-----END", "bad line abcdef", "bad line ${KEY}"},
		"JSON":              {`back\slash"quote`, `"back\\slash\"quote"`, `"${KEY}\\${KEY}\"${KEY}"`},
		"JSON in ASCII":     {"gehäim", `geh\u00e4im`, "${KEY}"},
		"set -x in ASCII":   {"gehäim", `$'geh\303\244im'`, "$'${KEY}'"},
		"Python's bytes":    {"gehäim", `b'geh\xc3\xa4im'`, "b'${KEY}'"},
		"a webhook's path":  {"https://chat.example/hooks/0123456789abcdef", "> POST /hooks/0123456789abcdef", "> POST /hooks/${KEY}"},
		"in a query":        {"a b/c+d", "?k=a+b%2Fc%2Bd", "?k=${KEY}"},
		"in a path":         {"a b/c+d", "/a%20b/c%2Bd", "/${KEY}"},
		"a URL's password":  {"postgres://me:p%40ssword@nas/db", "bad password p@ssword for me", "bad password ${KEY} for me"},
		"a setting":         {"host=nas password=hunter2", "nas refuses hunter2", "nas refuses ${KEY}"},
		"a header":          {"Authorization: Bearer abc123", "no token abc123", "no token ${KEY}"},
		"a colour inside":   {"hunter2", "\x1b[31mhunt\x1b[0mer2", "${KEY}"},
		"a colour around":   {"hunter2", "\x1b[31mhunter2\x1b[0m", "\x1b[31m${KEY}\x1b[0m"},
		"overlapping forms": {"abcd'cdef", "abcdef", "${KEY}"},
	} {
		if got := masking(c.value).Output(c.printed); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestBase64IsMaskedAtEachOffset(t *testing.T) {
	for _, user := range []string{"a", "ab", "abc"} {
		encoded := base64.StdEncoding.EncodeToString([]byte(user + ":hunter2-secret"))
		if got := masking("hunter2-secret").Output(encoded); !strings.Contains(got, "${KEY}") || len(got) > 16 {
			t.Errorf("got %q for %s, want little more than the placeholder", got, encoded)
		}
	}
}

func TestAMaskedTextStaysAsItIs(t *testing.T) {
	m := &Masker{}
	m.Add(task.KV{Name: "DB_PASSWORD", Value: "PASSWORD"})
	if got := m.Message(m.Output("is PASSWORD")); got != "is ${DB_PASSWORD}" {
		t.Errorf("got %q, want one placeholder", got)
	}
}

func TestMessageMasksAValueThatWasCut(t *testing.T) {
	value := "hunter2" + strings.Repeat("x", 100)
	for _, line := range []string{task.OneLine(strings.Repeat("-", task.MaxMessageLength-10) + value), `the name "` + value[:80] + `" is not allowed`} {
		if got := masking(value).Message(line); strings.Contains(got, "hunter2") {
			t.Errorf("got %q, want no part of the value", got)
		}
	}
	const otherPath = `cannot read "/data/a"`
	if got := masking("/data/archive").Message(otherPath); got != otherPath {
		t.Errorf("got %q, want %q", got, otherPath)
	}
}
