package preflight

import (
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// checkingScripts says for each script whether it looks at exit codes. ´ stands for the backtick.
var checkingScripts = map[string]bool{
	"\ufeff# don't\na || b # it's":       true,
	`a || b`:                             true,
	`if (-not $?) { exit 3 }`:            true,
	`if (${?}) { exit 3 }`:               true,
	`$global:LastExitCode`:               true,
	`echo "code $LASTEXITCODE"`:          true,
	`echo "ok: $?"`:                      true,
	`echo "$(a "'" || b)"`:               true,
	"# don't\na || b # it's\n":           true,
	"<# don't #> a || b <# it's #>":      true,
	`curl http://nas/#top || b`:          true,
	`echo "it's" ; a || echo "it's"`:     true,
	`echo 'C:\' ; a || echo 'D:\'`:       true,
	`echo it´'s ; a || echo it´'s`:       true,
	"@'\nit's\n'@\na || echo 'b'":        true,
	"@\"\nsay \" $LASTEXITCODE\n\"@":     true,
	"a --% it's\nb || c\nd --% it's":     true,
	"# one line\ra || b":                 true,
	`sh -c 'a || b; echo $?'`:            false,
	`sh -c "a || b; echo ´$?"`:           false,
	`psql -c "select 'a' || ""b"" || c"`: false,
	`echo "say ´" || b"`:                 false,
	`echo 'it''s || $LASTEXITCODE'`:      false,
	`echo "$(echo (1) ')||') || b"`:      false,
	`echo ‘a || b’ “c || d”`:             false,
	`echo "LASTEXITCODE is not used"`:    false,
	`a # || $? $LASTEXITCODE`:            false,
	`echo "a"# ||`:                       false,
	"<#\n|| $?\n#>\na":                   false,
	"@'\nit's || $?\n '@ ||\n'@":         false,
	"@\"  \r\nsay \" || ´$?\r\n\"@\r\na": false,
	`echo a´|´|b`:                        false,
	`echo ${a||b}`:                       false,
}

func backticks(script string) string { return strings.ReplaceAll(script, "´", "`") }

func TestOnlyCodeChecksExitCodes(t *testing.T) {
	for script, want := range checkingScripts {
		if checksExitCodes(backticks(script)) != want {
			t.Errorf("%q: want %v", script, want)
		}
	}
	for _, script := range []string{`Invoke-Expression 'a || b'`, `& ([ScriptBlock]::Create('a; $?'))`, `Get-Variable 'LASTEXITCODE'`, "$n=3#don't\na || b"} {
		if !checksExitCodes(script) {
			t.Errorf("%q may check exit codes", script)
		}
	}
}

func TestPowerShellsParserAgreesWhichScriptsCheckExitCodes(t *testing.T) {
	tier.Medium(t)
	systemtest.NeedUnixPrograms(t, "pwsh") // on Windows it would not read its input as UTF-8
	scripts := slices.Collect(maps.Keys(checkingScripts))
	input, _ := json.Marshal(scripts) // cannot fail for strings
	cmd := exec.Command("pwsh", "-NoProfile", "-Command", `foreach ($script in [Console]::In.ReadToEnd() | ConvertFrom-Json) {
		$tree = [Management.Automation.Language.Parser]::ParseInput($script.TrimStart([char]0xfeff), [ref]$null, [ref]$null)
		[bool]$tree.Find({ $args[0].Operator -eq 'OrOr' -or $args[0].VariablePath.UserPath -match '^\?$|LASTEXITCODE' }, $true) }`)
	cmd.Stdin = strings.NewReader(backticks(string(input)))
	out, err := cmd.Output()
	answers := strings.Fields(string(out))
	if err != nil || len(answers) != len(scripts) {
		t.Fatalf("%s: %v", out, err)
	}
	for i, script := range scripts {
		if (answers[i] == "True") != checkingScripts[script] {
			t.Errorf("%q: PowerShell says %s", script, answers[i])
		}
	}
}

func FuzzPowerShellCodeKeepsPositions(f *testing.F) {
	for script := range checkingScripts {
		f.Add(backticks(script))
		f.Add(backticks(script[:len(script)/2]))
	}
	f.Fuzz(func(t *testing.T, script string) {
		if code := powerShellCode(script); len(code) != len(script) {
			t.Errorf("%q has become %q", script, code)
		}
	})
}

func TestTextInAPowerShellScriptStaysText(t *testing.T) {
	const text = "echo '$i = lanjobs task next 2> || x'\n"
	if got := withNextItem(text + "while ($i = lanjobs task next) {}"); got != text+"while ($i = lanjobs-next-item) {}" {
		t.Error(got)
	}
	if powerShellLine("a.ps1", text) != powerShellLine("a.ps1", "echo") {
		t.Error("a string has changed how the script is started")
	}
}

// pwsh stands in for version 5.1 here: it has that number, and the preference of 7.4 gets a name that it does not know.
func TestPowerShell5StopsAtAFailedProgram(t *testing.T) {
	tier.Medium(t)
	systemtest.NeedUnixPrograms(t, "pwsh", "sh")
	const fails, never = "sh -c 'exit 12'", "\nNew-Item never"
	for name, c := range map[string]struct {
		before, script, want string
		code                 int
	}{
		"successes":         {script: "sh -c :\nsh -c 'echo a >&2' 2>&1\necho done", want: "done"},
		"a statement":       {script: "echo a\n" + fails + never, want: "script.ps1:2", code: 12},
		"an assignment":     {script: "$a = (" + fails + ")" + never, want: "exit code 12", code: 12},
		"a pipe":            {script: fails + " | sh -c cat" + never, code: 12},
		"a function":        {script: "function f { 1, 2 | ForEach-Object { " + fails + never + " } }\nf", code: 12},
		"a redirection":     {script: fails + " 2>&1" + never, code: 12},
		"a cmdlet after it": {script: "sh -c : 2>&1\nGet-Item /no/such/file" + never, want: "/no/such/file", code: 1},
		"catch":             {script: "try { " + fails + " } catch { echo handled }\necho done", want: "done"},
		"an error after it": {script: "try { " + fails + " } catch { }\nthrow 'own'", want: "own", code: 1},
		"its own check":     {script: fails + "\nif ($LASTEXITCODE -gt 12) { exit 9 }\necho done", want: "done"},
		"the preference":    {script: "& { $PSNativeCommandUseErrorActionPreference = $false; " + fails + " }\necho done", want: "done"},
		"exit":              {script: "[pscustomobject]@{ name = 'row' }\nexit 75" + never, want: "row", code: 75},
		"a batch":           {script: "function lanjobs { sh -c 'exit 1' }\nwhile ($i = lanjobs task next) { }\necho done", want: "done"},
		"no validator":      {before: "Set-Variable LASTEXITCODE 0 -Option Constant\n", script: never, want: "PowerShell 7.4", code: 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			file := filepath.Join(dir, "script.ps1")
			asOld := strings.NewReplacer("PSNativeCommandUseErrorActionPreference", "unknownPreference").Replace
			if err := os.WriteFile(file, []byte(asOld(withNextItem(c.script)+powerShellEnd(c.script))), 0o600); err != nil {
				t.Fatal(err)
			}
			cmd := exec.Command("pwsh", "-NoProfile", "-Command", "$PSVersionTable.PSVersion = [version]'5.1'\n"+c.before+asOld(powerShellLine(file, c.script)))
			cmd.Dir = dir
			out, _ := cmd.CombinedOutput()
			if code := cmd.ProcessState.ExitCode(); code != c.code || !strings.Contains(string(out), c.want) || c.before == "" && strings.Contains(string(out), "valid") {
				t.Errorf("got exit code %d and %q, want %d and %q", code, out, c.code, c.want)
			}
			if _, err := os.Stat(filepath.Join(dir, "never")); err == nil {
				t.Error("the script has gone on")
			}
		})
	}
}
