package preflight

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// PowerShell also takes typographic quotes.
const (
	singleQuoteRunes = "'‘’‚‛"
	doubleQuoteRunes = `"“”„`
)

// What powerShellCode puts in the place of each byte of text and of comments.
const (
	textMask    = '\''
	commentMask = ' '
)

// powerShellCode returns a script with its comments and the text of its strings masked, so that a search finds only code. Each byte keeps
// its position. Variables and $(…) in double quotes are code, and ${name} reads as $name. If a quote is left open, the script is wrong or
// was misread, and comes back as it is.
func powerShellCode(script string) string {
	s := &powerShellScanner{rest: script}
	s.code(false)
	if s.unclosed {
		return script
	}
	return s.out.String()
}

// powerShellScanner knows the quoting rules of PowerShell, but not its grammar.
type powerShellScanner struct {
	rest     string
	out      strings.Builder
	unclosed bool
	depth    int // of $(…) in strings
}

// maxPowerShellDepth limits the nesting of strings that is followed.
const maxPowerShellDepth = 100

// next returns the next character and its length, which is 0 at the end.
func (s *powerShellScanner) next() (rune, int) { return utf8.DecodeRuneInString(s.rest) }

func (s *powerShellScanner) keep(n int) {
	s.out.WriteString(s.rest[:n])
	s.rest = s.rest[n:]
}

func (s *powerShellScanner) mask(n int, with byte) {
	for range n {
		s.out.WriteByte(with)
	}
	s.rest = s.rest[n:]
}

// lengthTo returns the number of bytes before the first character that is in chars, or else all that are left.
func (s *powerShellScanner) lengthTo(chars string) int {
	if n := strings.IndexAny(s.rest, chars); n >= 0 {
		return n
	}
	return len(s.rest)
}

// code scans commands to the end of the script, or if nested, to the bracket that closes $(.
func (s *powerShellScanner) code(nested bool) {
	brackets, inWord := 0, false
	for s.rest != "" {
		r, n := s.next()
		continues := false // a # after this step is a part of a word
		switch {
		case r == '`':
			continues = !strings.ContainsRune("\r\n", s.escape())
		case !inWord && r == '#':
			s.mask(s.lengthTo("\r\n"), commentMask)
		case !inWord && strings.HasPrefix(s.rest, "<#"):
			_, after, closed := strings.Cut(s.rest[len("<#"):], "#>")
			s.unclosed = s.unclosed || !closed
			s.mask(len(s.rest)-len(after), commentMask)
		case !inWord && strings.HasPrefix(s.rest, "--%"): // up to a pipe, quotes and variables mean nothing
			s.mask(s.lengthTo("|\r\n"), textMask)
		case r == '@' && s.hereString():
		case strings.ContainsRune(singleQuoteRunes, r):
			s.quoted(singleQuoteRunes)
		case strings.ContainsRune(doubleQuoteRunes, r):
			s.quoted(doubleQuoteRunes)
		case r == '$':
			s.variable()
			continues = inWord
		case r == ')' && nested && brackets == 0:
			return
		default:
			if r == '(' {
				brackets++
			} else if r == ')' {
				brackets--
			}
			continues = !unicode.IsSpace(r) && !strings.ContainsRune(";,(){}|&"+byteOrderMark, r)
			s.keep(n)
		}
		inWord = continues
	}
}

// escape masks a backtick and the character after it, and returns that character. An escaped line end counts as a space.
func (s *powerShellScanner) escape() rune {
	r, n := utf8.DecodeRuneInString(s.rest[1:])
	if r == '\r' || r == '\n' {
		s.mask(1+n, commentMask)
	} else {
		s.mask(1+n, textMask)
	}
	return r
}

// variable scans a dollar sign and the name that follows it, if any.
func (s *powerShellScanner) variable() {
	if end := s.lengthTo("}"); strings.HasPrefix(s.rest, "${") && end < len(s.rest) {
		name := s.rest[len("${"):end]
		if name != "?" && strings.TrimFunc(name, inVariableName) != "" {
			name = strings.Repeat("_", len(name))
		}
		s.out.WriteString(" $" + name + " ")
		s.rest = s.rest[end+1:]
		return
	}
	if strings.HasPrefix(s.rest, "$?") || strings.HasPrefix(s.rest, "$$") {
		s.keep(2)
		return
	}
	s.keep(len(s.rest) - len(strings.TrimLeftFunc(s.rest[1:], inVariableName)))
}

func inVariableName(r rune) bool {
	return unicode.IsLetter(r) || unicode.IsDigit(r) || r == '_' || r == ':'
}

// quoted scans a string that begins here. A doubled quote needs no rule: it reads like two strings in a row.
func (s *powerShellScanner) quoted(quotes string) {
	_, n := s.next()
	for s.mask(n, textMask); s.rest != ""; s.inString(quotes) {
		if r, n := s.next(); strings.ContainsRune(quotes, r) {
			s.mask(n, textMask)
			return
		}
	}
	s.unclosed = true
}

// hereString scans a string from @' to '@, or from @" to "@, and reports whether one begins here.
func (s *powerShellScanner) hereString() bool {
	r, n := utf8.DecodeRuneInString(s.rest[1:])
	quotes := singleQuoteRunes
	if !strings.ContainsRune(quotes, r) {
		quotes = doubleQuoteRunes
	}
	if !strings.ContainsRune(quotes, r) || !startsWithLineEnd(strings.TrimLeft(s.rest[1+n:], " \t")) {
		return false
	}
	for s.mask(1+n, textMask); s.rest != ""; s.inString(quotes) {
		r, n := utf8.DecodeRuneInString(s.rest[1:])
		if startsWithLineEnd(s.rest) && strings.ContainsRune(quotes, r) && strings.HasPrefix(s.rest[1+n:], "@") {
			s.mask(1+n+len("@"), textMask)
			return true
		}
	}
	s.unclosed = true
	return true
}

func startsWithLineEnd(text string) bool {
	return strings.HasPrefix(text, "\n") || strings.HasPrefix(text, "\r")
}

// inString scans one character of a string, or what double quotes replace.
func (s *powerShellScanner) inString(quotes string) {
	r, n := s.next()
	switch {
	case quotes == singleQuoteRunes:
		s.mask(n, textMask)
	case r == '`' && !startsWithLineEnd(s.rest[1:]):
		s.escape()
	case strings.HasPrefix(s.rest, "$(") && s.depth < maxPowerShellDepth:
		s.keep(len("$("))
		s.depth++
		s.code(true)
		s.depth--
	case r == '$':
		s.variable()
	default:
		s.mask(n, textMask)
	}
}
