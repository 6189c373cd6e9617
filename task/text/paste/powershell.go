package paste

import (
	"fmt"
	"strings"
	"unicode"
)

// PowerShell first reads a word, and then writes it into the program's command line. Its versions differ only in the second step. Since 7.3
// each word arrives as it is. Version 5.1 drops an empty word, puts quotes around one with a space, and escapes nothing. The sources are
// Microsoft's about_Parsing ("Passing arguments to native commands"), and the issues 1995, 4358 and 26432 of github.com/PowerShell/PowerShell.

// quoteForWindows returns an argument that cmd and PowerShell read alike. If there is none, it writes for PowerShell.
func quoteForWindows(word string) string {
	switch {
	case isPlain(word, `_+=:./-\`) && !isSplitAsParameter(word):
		return word
	case dependsOnVersion(word):
		// An older version would pass on another word, so the line stops there. Only the versions that pass each word as it is have this
		// variable. Its value Legacy counts as false.
		return fmt.Sprintf("$(if ($PSNativeCommandArgumentPassing) {%s} else {throw 'this needs PowerShell 7.3 or later'})", PowerShellString(word))
	case !isVisible(word) || strings.ContainsAny(word, "$`%“”„") || strings.HasSuffix(word, `\`):
		return PowerShellString(word)
	}
	return `"` + word + `"`
}

// isSplitAsParameter reports whether PowerShell may break a word without quotes in two. It makes -a and .b of -a.b (its issue 6291), and
// behind the word -- it makes -c: and v of -c:v (issue 17399).
func isSplitAsParameter(word string) bool {
	hasOneDash := strings.HasPrefix(word, "-") && !strings.HasPrefix(word, "--")
	return hasOneDash && strings.ContainsAny(word, ".:")
}

// dependsOnVersion reports whether 5.1 would drop or change a word.
func dependsOnVersion(word string) bool {
	escapesItsQuote := strings.HasSuffix(word, `\`) && strings.ContainsFunc(word, unicode.IsSpace)
	return word == "" || strings.Contains(word, `"`) || escapesItsQuote
}

// PowerShellString returns a text as a string of PowerShell, for one of its own commands. The result has only visible characters.
func PowerShellString(text string) string {
	var out strings.Builder
	if isVisible(text) {
		for _, r := range text {
			if strings.ContainsRune("'‘’‚‛", r) { // PowerShell also ends a string at a typographic quote
				out.WriteRune(r)
			}
			out.WriteRune(r)
		}
		return "'" + out.String() + "'"
	}
	for _, r := range text {
		if unicode.IsPrint(r) && !strings.ContainsRune("\"$`“”„", r) {
			out.WriteRune(r)
		} else {
			fmt.Fprintf(&out, "$([char]::ConvertFromUtf32(%d))", r)
		}
	}
	return `"` + out.String() + `"`
}
