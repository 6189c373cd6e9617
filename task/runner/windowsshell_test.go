package runner

import "testing"

func TestWindowsShellsAreKnownByTheirProgram(t *testing.T) {
	for program, want := range map[string]bool{
		`C:\Windows\System32\WindowsPowerShell\v1.0\powershell.exe`: true,
		`C:\WINDOWS\system32\CMD.EXE`:                               true,
		`D:\jobs\backup.bat`:                                        true,
		`D:/jobs/backup.Cmd`:                                        true,
		`C:\Program Files\PowerShell\7\pwsh.exe`:                    false,
		`C:\cmd.exe\python.exe`:                                     false,
	} {
		if isWindowsShell("windows", program) != want || isWindowsShell("linux", program) {
			t.Errorf("%s: want %v, and only on Windows", program, want)
		}
	}
}
