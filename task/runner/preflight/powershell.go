package preflight

import (
	"slices"
	"strings"

	"lanjobs/task/text/lazy"
)

// By itself PowerShell ends a script with exit code 0 even if a command has failed. So lanjobs starts the script from a line that stops at
// the first error and passes the exit code on. The script's own text gets nothing before it: `param` and `using` must stay first, and
// errors name the right lines.

// powerShellUTF8 makes PowerShell print UTF-8 and exchange it with programs. On Windows it would use the console's old code page, and Windows
// PowerShell would pipe "?" for each letter that is not ASCII. Without a console, only the first setting is possible.
const powerShellUTF8 = "$OutputEncoding = New-Object Text.UTF8Encoding; " +
	"try { [Console]::OutputEncoding = $OutputEncoding; [Console]::InputEncoding = $OutputEncoding } catch { $Error.Clear() }; "

// stopAtFailedProgram does before version 7.4 what $PSNativeCommandUseErrorActionPreference does since. PowerShell assigns $LASTEXITCODE
// when a program ends, and makes an error of the program's statement if that fails. So the variable gets a validator that takes only 0.
// The validator is hidden from the debugger, which would take it for a further statement of a stopped script.
const stopAtFailedProgram = "if ($PSVersionTable.PSVersion -lt [version]'7.4') { try { " +
	"[ValidateScript({ [Diagnostics.DebuggerHidden()]param() $global:lanjobsExitCode = $_; -not ($_ -and $PSNativeCommandUseErrorActionPreference) })]" +
	"$global:LASTEXITCODE = 0; $global:LASTEXITCODE = 1 } catch { }; " +
	"if ($lanjobsExitCode -ne 1 -or $LASTEXITCODE) { throw 'This PowerShell cannot stop a script at a failed program. Install PowerShell 7.4 or later.' }; " +
	"$Error.Clear() }; "

// allowRedirectedErrors is for a script that redirects standard error. Before version 7.2, each such line of a program counts as an error,
// and would stop the script. So only cmdlets are told to stop.
const allowRedirectedErrors = "if ($PSVersionTable.PSVersion -lt [version]'7.2') { " +
	"$ErrorActionPreference = 'Continue'; $PSDefaultParameterValues['*:ErrorAction'] = 'Stop' }; "

// reportError prints the error that has ended a script, and chooses the exit code. The validator's own error only says that a value is
// not valid, and the keyword exit causes it too.
const reportError = "$ok = $false; $code = 1; $text = ($_ | Out-String).TrimEnd(); $kind = $_.Exception.GetType().Name; " +
	"if ($kind -eq 'NativeCommandExitException') { $code = $_.Exception.ExitCode } " +
	"elseif ($kind -eq 'CommandNotFoundException') { $code = 127 } " +
	"elseif ($lanjobsExitCode -and $_.Exception.GetBaseException().Message -clike '*LASTEXITCODE*') { " +
	"$code = $lanjobsExitCode; $text = ''; if ($kind -eq 'ApplicationFailedException') { " +
	"$text = 'A program has ended with exit code ' + $code + '. ' + $_.InvocationInfo.PositionMessage } }; " +
	"if ($text) { [Console]::Error.WriteLine($text) }"

// powerShellLine returns the command that runs a script file. It has no double quotes, which Windows would have to escape.
func powerShellLine(file, script string) string {
	line := powerShellUTF8 + powerShellStop + "$ErrorActionPreference = 'Stop'; "
	if !checksExitCodes(script) {
		line += "$PSNativeCommandUseErrorActionPreference = $true; " + stopAtFailedProgram
	}
	if code := runnableCode(script); strings.Contains(code, "2>") || strings.Contains(code, "*>") {
		line += allowRedirectedErrors
	}
	if withNextItem(script) != script {
		line += nextItemFunction
	}
	return line + "try { & '" + doubleQuotes.Replace(file) + "'; $ok = $?; $code = $LASTEXITCODE } catch { " + reportError + " }; " +
		// PowerShell holds a table back for 300 ms to size its columns. The keyword exit would discard it, and all that was printed after it.
		"if ($ok) { $code = 0 } elseif (-not $code) { $code = 1 }; $host.SetShouldExit([int]$code)"
}

// nextItemFunction is lanjobs task next without its exit code 1 at the end of a batch, which would fail the script.
const nextItemFunction = "function lanjobs-next-item { $PSNativeCommandUseErrorActionPreference = $false; " +
	"lanjobs task next; if ($LASTEXITCODE -gt 1) { exit $LASTEXITCODE }; $global:LASTEXITCODE = 0 }; "

var assignsNext = lazy.Regexp(`\$\w+\s*=[\s$(&]*(lanjobs(?:\.exe)? +task +next)\b`)

// withNextItem lets a script call nextItemFunction wherever it assigns the answer of lanjobs task next, as in while ($item = lanjobs task next).
// A script that checks exit codes itself stays as it is.
func withNextItem(script string) string {
	if checksExitCodes(script) {
		return script
	}
	for _, at := range slices.Backward(assignsNext().FindAllStringSubmatchIndex(powerShellCode(script), -1)) {
		script = script[:at[2]] + "lanjobs-next-item" + script[at[3]:]
	}
	return script
}

// doubleQuotes escapes the characters that end a string in single quotes.
var doubleQuotes = strings.NewReplacer("'", "''", "‘", "‘‘", "’", "’’", "‚", "‚‚", "‛", "‛‛")

// checksExitCodes reports whether a script looks at the exit codes of its programs. It must then get the chance: robocopy, for one, ends
// with 1 after a success.
func checksExitCodes(script string) bool {
	code := runnableCode(script)
	return strings.Contains(strings.ToUpper(code), "LASTEXITCODE") || strings.Contains(code, "$?") || strings.Contains(code, "||")
}

// evaluates matches the commands that take a string for code, or for the name of a variable.
var evaluates = lazy.Regexp(`(?i)\b(Invoke-Expression|iex|Get-Variable|gv)\b|ScriptBlock\]::Create`)

// runnableCode returns the parts of a script that PowerShell may run. These include its strings if it evaluates any.
func runnableCode(script string) string {
	if code := powerShellCode(script); !evaluates().MatchString(code) {
		return code
	}
	return script
}

// powerShellEnd returns the line to put after a script. It fails the script if its last command was a program that has failed. A script
// that ends with a block gets no such line: $? is still false after "if ($LASTEXITCODE -ge 8) {…}", and nothing may follow "end {…}". Nor
// may anything follow a signature.
func powerShellEnd(script string) string {
	last := strings.TrimRight(powerShellCode(script), "; \t\r\n")
	if strings.HasSuffix(last, "}") || strings.Contains(script, "# SIG # Begin signature block") {
		return ""
	}
	return "\n\nif (-not $? -and $LASTEXITCODE) { exit $LASTEXITCODE } " + endMark + "\n"
}
