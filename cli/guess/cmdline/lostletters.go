package cmdline

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// LostLetterNotes is for a list that was piped in on Windows. PowerShell 5.1 pipes ASCII to programs, with ? for each other letter
// (Microsoft, about_Preference_Variables, $OutputEncoding). Many programs then take that ? for a wildcard.
func LostLetterNotes(items []string) []string {
	hasOtherLetter := func(item string) bool {
		return strings.ContainsFunc(item, func(r rune) bool { return r > unicode.MaxASCII })
	}
	seemsDamaged := func(item string) bool {
		isURL := strings.Contains(item, "://")
		return strings.Contains(item, "?") && !isURL
	}
	i := slices.IndexFunc(items, seemsDamaged)
	if i < 0 || slices.ContainsFunc(items, hasOtherLetter) {
		return nil
	}
	return []string{fmt.Sprintf("%.60q has a ?, which PowerShell 5.1 pipes in place of a letter such as ä. "+
		"If so, save the list with Out-File -Encoding UTF8, and name that file", items[i])}
}
