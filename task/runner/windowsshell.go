package runner

import (
	"path"
	"slices"
	"strings"
)

// isWindowsShell reports whether a program is Windows PowerShell or cmd, which also runs batch files. Both may go on with the next line
// of a script after Ctrl-Break. pwsh does not.
func isWindowsShell(goos, program string) bool {
	name := path.Base(strings.ToLower(strings.ReplaceAll(program, `\`, "/")))
	isShell := name == "powershell.exe" || name == "cmd.exe"
	isBatchFile := slices.Contains([]string{".bat", ".cmd"}, path.Ext(name))
	return goos == "windows" && (isShell || isBatchFile)
}

// mayHaveGoneOn reports whether a stopped task may have run further steps on half a result. Its files must then not be saved.
func (r *Runner) mayHaveGoneOn(a *attempt) bool {
	if a.record.WindowsShell {
		r.log.Info("the files of a stopped task are not saved, because Windows PowerShell or cmd may have gone on after the stop", "execution", a.x)
	}
	return a.record.WindowsShell
}
