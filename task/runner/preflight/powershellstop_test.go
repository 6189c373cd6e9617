package preflight

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// asWindowsPowerShell makes pwsh pass for version 5.1. Once the file ready exists, another thread does what that version does at Ctrl-Break,
// and writes the file told.
const asWindowsPowerShell = `$PSVersionTable.PSVersion = [version]'5.1'
function Get-CimInstance { Get-Process | Where-Object { $_.Parent.Id -eq $PID } | ForEach-Object { @{Name = $_.Name; ProcessId = $_.Id} } }
$null = [powershell]::Create().AddScript({ param($debugger)
	while (-not (Test-Path ready)) { Start-Sleep -Milliseconds 20 }
	$debugger.SetDebuggerStepMode($true); New-Item told
}).AddArgument($host.Runspace.Debugger).BeginInvoke()
`

func TestPowerShell5EndsItsScriptAtCtrlBreak(t *testing.T) {
	tier.Medium(t)
	systemtest.NeedUnixPrograms(t, "pwsh", "sh")
	// The program prints a line after the stop, and needs some time for its save.
	const program = `sh -c 'echo > ready; until [ -e told ]; do sleep 0.02; done; echo line; sleep 1; echo > saved'`
	for name, c := range map[string]struct {
		before, script string
		files          string
		succeeds       bool
	}{
		"the next statement":      {script: program + "; New-Item next", files: "saved"},
		"a pipeline":              {script: program + " | ForEach-Object { New-Item next }", files: "saved"},
		"catch and finally":       {script: "try { " + program + "; New-Item next } catch { New-Item next } finally { New-Item tidied }", files: "saved tidied"},
		"no statement is left":    {script: program, files: "saved", succeeds: true},
		"the last program fails":  {script: strings.Replace(program, "> saved", "> saved; exit 3", 1), files: "saved"},
		"no stop":                 {script: "New-Item next", files: "next", succeeds: true},
		"the handler is refused":  {before: "$ExecutionContext.SessionState.LanguageMode = 'ConstrainedLanguage'\n", script: "New-Item next; $?", files: "next"},
		"a later version is left": {before: "$PSVersionTable.PSVersion = [version]'7.4'\n", script: "if ($host.DebuggerEnabled) { New-Item next }", files: "next", succeeds: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			file := filepath.Join(dir, "script.ps1")
			if err := os.WriteFile(file, []byte(c.script+powerShellEnd(c.script)), 0o600); err != nil {
				t.Fatal(err)
			}
			cmd := exec.Command("pwsh", append(shells["pwsh"].flags[:3:3], "-Command", asWindowsPowerShell+c.before+powerShellLine(file, c.script))...)
			cmd.Dir = dir
			out, err := cmd.CombinedOutput()
			var files []string
			for _, name := range []string{"next", "saved", "tidied"} {
				_, missing := os.Stat(filepath.Join(dir, name))
				if missing == nil {
					files = append(files, name)
				}
			}
			if strings.Join(files, " ") != c.files || (err == nil) != c.succeeds {
				t.Errorf("it has written %v, and ended with %v: %s", files, err, out)
			}
		})
	}
}
