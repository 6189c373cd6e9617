package jobs

import (
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
)

// asTypedOnWindows deals with what the shells of Windows do differently to a command line.
func (f *commandFile) asTypedOnWindows(c *command.Call) error {
	if lostBraces(c.After) {
		return c.Usage(`PowerShell has taken a placeholder such as {} for a script. Put each argument that has braces in quotes: "{}" "out/{/.}.mp4"`)
	}
	if c.Machine.GOOS == "windows" {
		for _, patterns := range [][]string{f.Shards.Files, f.Files, f.Results, f.OptionalResults} {
			for i := range patterns {
				patterns[i] = withSlashes.Replace(patterns[i])
			}
		}
	}
	return nil
}

// withSlashes turns a Windows path into a pattern. Of the characters that a backslash escapes in a pattern, names on Windows can have only
// brackets.
var withSlashes = strings.NewReplacer(`\[`, `\[`, `\]`, `\]`, `\`, "/")

// lostBraces reports whether PowerShell has replaced braces in a command by the flags with which it passes a script to another PowerShell.
func lostBraces(words []string) bool {
	program := strings.TrimSuffix(strings.ToLower(filepath.Base(words[0])), ".exe")
	return program != "pwsh" && program != "powershell" &&
		slices.Contains(words, "-encodedCommand") && slices.Contains(words, "-inputFormat") && slices.Contains(words, "-outputFormat")
}
