package cmdline

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"lanjobs/cli/command"
	"lanjobs/cli/guess"
	"lanjobs/task/text/paste"
)

// SplitFlag explains the words -c: and v. Behind the word --, PowerShell makes them of -c:v, which most lines of ffmpeg have
// (issue 17399 of github.com/PowerShell/PowerShell). It is a guess, so the command runs as it has arrived.
func SplitFlag(w *command.World, args []string) guess.Finding {
	dashes := slices.Index(args, "--")
	if w.Machine.GOOS != "windows" || dashes < 0 {
		return guess.Finding{}
	}
	for i := dashes + 1; i+1 < len(args); i++ {
		flag, next := args[i], args[i+1]
		endsAtColon := strings.HasPrefix(flag, "-") && !strings.HasPrefix(flag, "--") && strings.HasSuffix(flag, ":")
		startsWithLetter := strings.IndexFunc(next, unicode.IsLetter) == 0
		if endsAtColon && startsWithLetter {
			return guess.Finding{What: fmt.Sprintf("%s and %s have arrived as two words. If you typed one, PowerShell has split it. Put quotes around it: %s",
				flag, next, paste.PowerShell.Command("%s", flag+next))}
		}
	}
	return guess.Finding{}
}
