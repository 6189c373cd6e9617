package preflight

import (
	"encoding/json"
	"maps"
	"os/exec"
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
