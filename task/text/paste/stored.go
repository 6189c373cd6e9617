package paste

import (
	"strings"

	"lanjobs/task/text/lazy"
)

// This file is the decoder of the lines that the ledger stores, such as the fix of an alert. The ledger holds no marks, because older
// versions read it too, and it keeps the lines that they have written. So a command has a fixed place in such a line, which
// TestEveryPrintedCommandIsMarked checks.

// storedCommand is how a command stands in a stored text: first or after a colon, and last or before a gap.
var storedCommand = lazy.Regexp(`(^|: )((?:sudo )?lanjobs [a-z].*?)(   | · |$)`)

// Stored marks the commands in a line from the ledger.
func Stored(text string) string {
	if !strings.Contains(text, "lanjobs ") || strings.Contains(text, begin) {
		return text
	}
	return storedCommand().ReplaceAllString(text, "${1}"+begin+"${2}"+end+"${3}")
}

// InLines breaks a stored text after each command, for readers who copy whole lines.
func InLines(stored string) string {
	return Plain(strings.ReplaceAll(Stored(stored), end+"   ", end+"\n"))
}
