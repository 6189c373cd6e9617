package names

import (
	"fmt"
	"strings"
	"unicode"
)

// lookalikes are the characters that web pages and word processors put in place of those that a program expects.
var lookalikes = map[rune]struct {
	name  string
	plain rune
}{
	'\u2010': {"typographic hyphen", '-'}, '\u2011': {"no-break hyphen", '-'}, '\u2012': {"figure dash", '-'},
	'\u2013': {"en dash", '-'}, '\u2014': {"em dash", '-'}, '\u2212': {"minus sign", '-'},
	'\u2018': {"curly quote", '\''}, '\u2019': {"curly quote", '\''},
	'\u201c': {"curly quote", '"'}, '\u201d': {"curly quote", '"'}, '\u201e': {"curly quote", '"'},
	'\u2217': {"asterisk operator", '*'}, '\uff0a': {"full-width asterisk", '*'}, '\uff0c': {"full-width comma", ','},
}

// Lookalike describes the first character of a text that only looks like a plain one, or like none, as in "U+2013 (en dash) in place of -".
// It also returns the text with plain characters. found is "" if there is no such character.
func Lookalike(text string) (found, plain string) {
	plain = strings.Map(func(r rune) rune {
		like, isKnown := lookalikes[r]
		description := ""
		switch {
		case isKnown:
			description = fmt.Sprintf("U+%04X (%s) in place of %c", r, like.name, like.plain)
		case r <= unicode.MaxASCII || !isHidden(r):
			return r
		case unicode.IsSpace(r):
			description, like.plain = Hidden(string(r)), ' '
		default:
			description, like.plain = Hidden(string(r)), -1
		}
		if found == "" {
			found = description
		}
		return like.plain
	}, text)
	return found, plain
}
