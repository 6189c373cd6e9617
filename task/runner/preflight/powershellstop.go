package preflight

// Windows PowerShell takes Ctrl-Break for a request to debug. It enters its debugger before the next statement, finds no input there, and
// goes on. So a cancelled "ffmpeg ...; Remove-Item $source" would delete the source. PowerShell 6 and later end the script by themselves.

// powerShellStop makes the debugger of Windows PowerShell end the script instead. It needs no compiler. If it fails, as in Constrained
// Language Mode, the script runs without it.
const powerShellStop = "if ($PSVersionTable.PSVersion.Major -lt 6) { try { " +
	"$host.Runspace.Debugger.add_DebuggerStop({ " + endScript + " }); " +
	"$host.DebuggerEnabled = $false " + // switches off only the debugger's prompt
	"} catch { $Error.Clear() } }; "

// endScript handles a stop of the debugger. A script that has done all its work keeps its exit code, on which on_stop relies. Any other
// gets that of a program which Ctrl-Break has ended, 0xC000013A.
const endScript = "if (-not $global:LASTEXITCODE -and $args[1].InvocationInfo.Line -like '*" + endMark + "*') { return }; " +
	"$args[1].ResumeAction = 'Stop'; $host.SetShouldExit(-1073741510); " + awaitPrograms

// awaitPrograms leaves the script's programs their stop_grace. The next statement of a pipeline comes while its program still runs, and
// the end of the script would kill that.
const awaitPrograms = "try { Get-CimInstance Win32_Process -Filter ('ParentProcessId=' + $PID) | " +
	"Where-Object { $_.Name -ne 'conhost.exe' } | " +
	"ForEach-Object { Wait-Process -Id $_.ProcessId -ErrorAction SilentlyContinue } } catch { }"

// endMark is the comment of the line that powerShellEnd adds.
const endMark = "# added by lanjobs"
