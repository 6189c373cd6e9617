package names

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"lanjobs/task"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/typo"
)

// hiddenNames names the invisible characters that are most common in pasted text.
var hiddenNames = map[rune]string{
	'\t': "tab", '\n': "line feed", '\r': "carriage return", 0x1b: "escape", 0x7f: "delete", 0xa0: "no-break space", 0xad: "soft hyphen",
	0x200b: "zero width space", 0x200c: "zero width non-joiner", 0x200d: "zero width joiner", 0x200e: "left-to-right mark",
	0x200f: "right-to-left mark", 0x202a: "left-to-right embedding", 0x202b: "right-to-left embedding", 0x202d: "left-to-right override",
	0x202e: "right-to-left override", 0x202f: "narrow no-break space", 0x2060: "word joiner", 0x2066: "left-to-right isolate",
	0x2067: "right-to-left isolate", 0x3000: "ideographic space", 0x3164: "Hangul filler", 0xfeff: "byte-order mark",
}

// isHidden reports whether a character cannot be seen, or looks like a plain space without being one.
func isHidden(r rune) bool {
	isBlank := unicode.IsSpace(r) || unicode.In(r, unicode.Cc, unicode.Cf, unicode.Z, unicode.Variation_Selector)
	isFiller := unicode.Is(unicode.Other_Default_Ignorable_Code_Point, r) // letters and marks that have no shape
	return r != ' ' && (isBlank || isFiller)
}

// Hidden describes the first invisible character of a name, as in "an invisible character, U+200B (zero width space)"; "" if there is
// none. Two names that differ only by such a character look the same to everybody.
func Hidden(name string) string {
	i := strings.IndexFunc(name, isHidden)
	if i < 0 {
		return ""
	}
	r := []rune(name[i:])[0]
	text := fmt.Sprintf("an invisible character, U+%04X", r)
	if known := hiddenNames[r]; known != "" {
		text += " (" + known + ")"
	}
	return text
}

// Visible returns a name without its invisible characters.
func Visible(name string) string {
	return strings.Map(func(r rune) rune {
		if isHidden(r) {
			return -1
		}
		return r
	}, name)
}

// WhyInvalid returns the end of an error message about an invalid name: "is not allowed", or "has an invisible character, …".
func WhyInvalid(name string) string {
	if hidden := Hidden(name); hidden != "" {
		return "has " + hidden
	}
	return "is not allowed"
}

// Nameless is what Clean returns if it can keep nothing of a text.
const Nameless = "node"

// Clean converts a host name to a node name. It keeps the part before the first dot, in lower case and with only a-z, 0-9 and -.
func Clean(host string) string {
	host, _, _ = strings.Cut(strings.ToLower(host), ".")
	name := strings.Trim(strings.Map(func(r rune) rune {
		if IsLowerOrDigit(r) || r == '-' {
			return r
		}
		return '-'
	}, host), "-")
	if name == "" {
		return Nameless
	}
	return name[:min(len(name), task.MaxNameLength)]
}

// OfMachine returns the name for a new machine. It is Clean(host), unless many hosts would share that: a host name in another script gets
// a suffix. The suffix follows from the host name, so a machine that is installed again gets the same name.
func OfMachine(host string) string {
	name := Clean(host)
	own, _, _ := strings.Cut(Normal(strings.ToLower(host)), ".")
	if name != Nameless || own == Nameless || own == "" {
		return name
	}
	sum := sha256.Sum256([]byte(own))
	return fmt.Sprintf("%s-%x", name, sum[:3])
}

// IsFromHost reports whether name is what this or an earlier version derives from host.
func IsFromHost(name, host string) bool { return name == Clean(host) || name == OfMachine(host) }

// Unfit returns why a string cannot be stored or passed to a program, or "" if it can.
func Unfit(s string) string {
	switch {
	case strings.ContainsRune(s, 0):
		return "has a NUL character, which no program can be given"
	case !utf8.ValidString(s):
		return "is not UTF-8"
	}
	return ""
}

// HasControl reports whether s contains control characters. If lines is true, line feeds and tabs are allowed.
func HasControl(s string, lines bool) bool {
	return strings.ContainsFunc(s, func(r rune) bool {
		if lines && (r == '\n' || r == '\t') {
			return false
		}
		return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) || r == '\u2028' || r == '\u2029'
	})
}

// Quote quotes a user's text for an error message and shortens it if it is long.
func Quote(s string) string {
	const longest = 60
	if len(s) > longest {
		return strconv.Quote(clip.Bytes(s, longest)) + clip.Ellipsis
	}
	return strconv.Quote(s)
}

// Valid reports whether a text is a valid name for a stage, queue or machine. For jobs, see ValidJob.
func Valid(s string) bool {
	return len(s) <= task.MaxNameLength && madeOf(s, lower+digits, "-")
}

const (
	digits  = "0123456789"
	lower   = "abcdefghijklmnopqrstuvwxyz"
	letters = lower + "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
)

// madeOf reports whether s starts with one of the characters in first, and continues with characters from first and later.
func madeOf(s, first, later string) bool {
	return s != "" && strings.Contains(first, s[:1]) && strings.Trim(s, first+later) == ""
}

// Suggest proposes a valid name similar to a text, or else describes valid names.
func Suggest(s string) string {
	const how = "a name has only a-z, 0-9 and -, begins with a letter or digit, and is at most 63 long"
	var b strings.Builder
	for _, r := range strings.ToLower(Visible(strings.TrimSpace(s))) {
		switch {
		case IsLowerOrDigit(r):
			b.WriteRune(r)
		case r < utf8.RuneSelf && r >= ' ':
			b.WriteByte('-')
		default:
			return how // do not guess a replacement for a non-ASCII letter
		}
	}
	name := strings.Trim(b.String(), "-")
	if !Valid(name) {
		return how
	}
	return "write " + name
}

// ValidLabel reports whether a text is a valid name for a label of a job or machine.
func ValidLabel(s string) bool {
	return len(s) <= task.MaxNameLength && madeOf(s, letters+digits, "-_./")
}

// IsAbsolute reports whether a path is absolute on Unix or on Windows. A job may run on a different operating system than this one.
func IsAbsolute(p string) bool {
	if strings.HasPrefix(p, "/") || strings.HasPrefix(p, `\\`) {
		return true
	}
	hasDrive := len(p) > 2 && p[1] == ':' && unicode.IsLetter(rune(p[0]))
	return hasDrive && (p[2] == '/' || p[2] == '\\')
}

// DidYouMean suggests the closest of a few known words, or else lists them all.
func DidYouMean(words []string, word string) string {
	if w := typo.Nearest(words, word); w != "" {
		return fmt.Sprintf("did you mean %q?", w)
	}
	if len(words) == 0 || len(words) > 12 {
		return ""
	}
	return "one of " + strings.Join(words, ", ")
}

// ValidOutput reports whether a task can register an output with this name.
func ValidOutput(s string) bool {
	return len(s) <= task.MaxNameLength && madeOf(s, letters+digits+"_-.", "")
}

// ValidVariable reports whether shells accept a text as the name of a variable.
func ValidVariable(s string) bool { return madeOf(s, letters+"_", digits) }

// IsLowerOrDigit reports whether a character is one of a-z and 0-9.
func IsLowerOrDigit(r rune) bool {
	isLower := r >= 'a' && r <= 'z'
	isDigit := r >= '0' && r <= '9'
	return isLower || isDigit
}
