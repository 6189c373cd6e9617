package itemlist

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
	"lanjobs/task/text/typo"
)

// NearWarning returns a warning if a text in braces that names no column is nearly a heading, and otherwise "". suffix is as in
// NumberWarning.
func (l *List) NearWarning(name, suffix string) string {
	near := l.nearHeading(name)
	if near < 0 {
		return ""
	}
	return fmt.Sprintf("%s is not a column, and stays as it is. For the column %s, write %s.",
		asTyped(name, suffix), names.Quote(l.Headings[near]), asTyped(l.NameOf(near), suffix))
}

// nearHeading returns the index of the heading from which a text differs only in the width of characters, by a typo or in its unit. It
// returns -1 if there is none.
func (l *List) nearHeading(text string) int {
	folded, headings := fold(text), task.Map(l.Headings, fold)
	if same := slices.Index(headings, folded); same >= 0 && folded != "" {
		return same
	}
	if nearest := typo.Nearest(headings, folded); nearest != "" && !isCode(text, nearest) {
		return slices.Index(headings, nearest)
	}
	quantity := withoutUnit(folded)
	if quantity == "" {
		return -1
	}
	return slices.Index(task.Map(headings, withoutUnit), quantity)
}

// fold is typo.Fold that also makes full-width characters plain.
func fold(text string) string { return typo.Fold(norm.NFKC.String(text)) }

// isCode reports whether a text has punctuation of a program that a heading lacks, as {name,x}, {"name"} and { name; } have.
func isCode(text, heading string) bool {
	return strings.ContainsFunc(text, func(r rune) bool {
		isSign := r <= unicode.MaxASCII && unicode.In(r, unicode.P, unicode.S)
		return isSign && !strings.ContainsRune("()[]-_"+heading, r)
	})
}

// unit matches the brackets at the end of a heading such as "Price (USD)". U+3010 and U+3011 are Chinese brackets.
var unit = lazy.Regexp(`[(\[\x{3010}][^()\[\]]*[)\]\x{3011}]$`)

func withoutUnit(text string) string { return unit().ReplaceAllString(text, "") }
