package request

import (
	"path/filepath"
	"slices"
	"strings"
)

// useSlashes converts the backslashes of Windows paths to slashes in all glob patterns of the request.
func (r *Request) useSlashes() {
	lists := [][]string{r.Files.Patterns, r.Results.Required, r.Results.Optional, r.Results.Reports, r.Needs.SetupFiles}
	if r.List.Repeat == EachFile {
		lists = append(lists, r.List.Sources)
	}
	for _, patterns := range lists {
		for i := range patterns {
			patterns[i] = withSlashes.Replace(patterns[i])
		}
	}
}

// withSlashes turns a Windows path into a pattern. Of the characters that a backslash escapes in a pattern, names on Windows can have only
// brackets.
var withSlashes = strings.NewReplacer(`\[`, `\[`, `\]`, `\]`, `\`, "/")

// powerShellAteBraces guesses whether PowerShell has taken an unquoted {} for a script block, and replaced it with -encodedCommand and
// related flags. It is false if the program is PowerShell itself. words must not be empty.
func powerShellAteBraces(words []string) bool {
	program := strings.TrimSuffix(strings.ToLower(filepath.Base(words[0])), ".exe")
	return program != "pwsh" && program != "powershell" &&
		slices.Contains(words, "-encodedCommand") && slices.Contains(words, "-inputFormat") && slices.Contains(words, "-outputFormat")
}
