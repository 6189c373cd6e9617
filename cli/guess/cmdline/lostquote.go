package cmdline

import (
	"fmt"
	"os"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/guess"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task/text/paste"
)

// LostQuote explains an argument such as .\My Videos" --into out. The Tab key of PowerShell writes '.\My Videos\', and version 5.1
// passes that on as ".\My Videos\", where the backslash escapes the quote (issue 4358 of github.com/PowerShell/PowerShell). cmd does the same.
//
// It is a guess, so the command runs as it has arrived. The warning comes first, because a wrong --into may fail only hours later.
func LostQuote(w *command.World, args []string) guess.Finding {
	if w.Machine.GOOS != "windows" {
		return guess.Finding{}
	}
	for _, arg := range args {
		before, after, hasQuote := strings.Cut(arg, `"`)
		endsWord := after == "" || after[0] == ' '
		quoteEndsWord := hasQuote && endsWord && !strings.Contains(after, `"`)
		if quoteEndsWord && looksLikeFolder(&w.Input, before) {
			return guess.Finding{What: fmt.Sprintf("%s has arrived with a quote at its end, and with any words that followed it.\n"+
				"%sPowerShell 5.1 and cmd do that to a backslash before the closing quote. Leave that backslash out: %s",
				before, exit.Indent, paste.PowerShell.Command("%s", before))}
		}
	}
	return guess.Finding{}
}

func looksLikeFolder(in *command.Input, name string) bool {
	info, err := os.Stat(in.Path(name))
	exists := name != "" && err == nil && info.IsDir()
	return exists || strings.Contains(name, `\`)
}
