//go:build unix

package rules

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/task/text/paste"
)

// awkwardOnWindows adds the words that PowerShell reads or passes on in its own way. Windows has no words that are not Unicode.
var awkwardOnWindows = append(slices.DeleteFunc(slices.Clone(awkwardValues), func(value string) bool { return !utf8.ValidString(value) }),
	`.\My Videos\`, `\\nas\R&D 100%\\`, `C:\`, `(1)\`, `a\"b`, `say "hi" \`, `{"a":1}`, "{}", "a,b", "@list", "$env:PATH", "it’s", "„so“",
	"-c:v", "-F:", "-Dx=a.b", "-Da::b", "--a=b.c", "1kb", "0x10", "1.10", "007", "tab\tand\\", `title="My Film"`)

// typeIntoPowerShell runs each line by itself, after a prelude. It returns what each has printed, or "error" for one that has failed.
func typeIntoPowerShell(t *testing.T, folder, prelude string, lines []string) []string {
	t.Helper()
	systemtest.NeedPrograms(t, "pwsh")
	encoded, err := json.Marshal(lines)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("pwsh", "-NoProfile", "-Command", prelude+`
		foreach ($line in [Console]::In.ReadToEnd() | ConvertFrom-Json) {
			try { & ([scriptblock]::Create($line)) } catch { [Console]::Write('error') }
			[Console]::Write([char]2)
		}`)
	cmd.Dir = folder
	cmd.Stdin = strings.NewReader(string(encoded))
	out, err := cmd.Output()
	answers := strings.Split(string(out), "\x02")
	if len(answers) <= len(lines) {
		t.Fatalf("PowerShell has ended after %d of %d lines: %v", len(answers)-1, len(lines), err)
	}
	return answers[:len(lines)]
}

// printWords begins a line whose further words a real program prints, each with a zero byte behind it.
const printWords = `printf '%s\000' `

func TestPowerShellPassesOnEveryWord(t *testing.T) {
	tier.Medium(t)
	var lines []string
	for _, value := range awkwardOnWindows {
		lines = append(lines, printWords+paste.PowerShell.Join([]string{value, "--", value, "next word"}))
	}
	for i, answer := range typeIntoPowerShell(t, t.TempDir(), "", lines) {
		if want := awkwardOnWindows[i] + "\x00--\x00" + awkwardOnWindows[i] + "\x00next word\x00"; answer != want {
			t.Errorf("%s prints %q, want %q", lines[i], answer, want)
		}
	}
}

// No PowerShell for Linux passes words on as 5.1 does, not even with the value Legacy (issue 26432 of github.com/PowerShell/PowerShell).
// So the real one only reads the words here, and a model passes them on.
func TestPowerShell5PassesOnEachWordOrStops(t *testing.T) {
	tier.Medium(t)
	const prelude = `$PSNativeCommandArgumentPassing = 'Legacy'; function show { [Console]::Write($args[0]) }`
	var values, lines []string
	for _, value := range awkwardOnWindows {
		if quoted := paste.PowerShell.Quote(value); quoted != value {
			values = append(values, value)
			lines = append(lines, "show "+quoted)
		}
	}
	for i, read := range typeIntoPowerShell(t, t.TempDir(), prelude, lines) {
		want := []string{values[i], "next word"}
		wouldArrive := slices.Equal(argumentsOnWindows(commandLineOfPowerShell5(values[i], "next word")), want)
		if !wouldArrive {
			want[0] = "error"
		}
		line := commandLineOfPowerShell5(read, "next word")
		if got := argumentsOnWindows(line); !slices.Equal(got, want) {
			t.Errorf("%s makes the command line %s, which has the words %q", lines[i], line, got)
		}
	}
}

// commandLineOfPowerShell5 follows NativeCommandParameterBinder.cs without its later fixes for backslashes.
func commandLineOfPowerShell5(words ...string) string {
	for i, word := range words {
		inQuotes := false
		for _, r := range word {
			inQuotes = inQuotes != (r == '"')
			if unicode.IsSpace(r) && !inQuotes {
				words[i] = `"` + word + `"`
			}
		}
	}
	return strings.Join(words, " ")
}

// argumentsOnWindows splits a command line by the rules of Microsoft's "Parsing C command-line arguments".
func argumentsOnWindows(line string) (words []string) {
	var word string
	inWord, inQuotes, backslashes := false, false, 0
	for _, r := range line + " " {
		if r == '\\' {
			inWord = true
			backslashes++
			continue
		}
		isEscaped := backslashes%2 == 1
		if r == '"' {
			backslashes /= 2
		}
		word += strings.Repeat(`\`, backslashes)
		backslashes = 0
		endsWord := (r == ' ' || r == '\t') && !inQuotes
		switch {
		case endsWord && inWord:
			words = append(words, word)
			word = ""
		case endsWord:
		case r == '"' && !isEscaped:
			inQuotes = !inQuotes
		default:
			word += string(r)
		}
		inWord = !endsWord
	}
	return words
}

func TestPowerShellLoopsOverEveryFile(t *testing.T) {
	tier.Medium(t)
	files := []string{"a.mov", "My Film [2024].mov", "Anna’s $5, 100%.mov", `.\in\b.mov`}
	loop := paste.Plain(paste.PowerShell.ForEach(files, printWords+`input="$f"`))
	want := "input=" + strings.Join(files, "\x00input=") + "\x00"
	if got := typeIntoPowerShell(t, t.TempDir(), "", []string{loop})[0]; got != want {
		t.Errorf("%s prints %q, want %q", loop, got, want)
	}
}

func TestPowerShellChangesFolderAndVariable(t *testing.T) {
	tier.Medium(t)
	top := t.TempDir()
	const folder = "Anna’s [2024] $videos"
	if err := os.MkdirAll(filepath.Join(top, folder, "inside"), 0o700); err != nil {
		t.Fatal(err)
	}
	lines := []string{
		paste.Plain(paste.PowerShell.InFolder("missing", "ls")),
		paste.Plain(paste.PowerShell.InFolder(folder, "ls")),
		paste.Plain(paste.PowerShell.SetVariable("NAME", folder)) + "; printenv NAME",
		paste.Plain(paste.PowerShell.Words("/usr/bin/[", "a", "]")) + "; [Console]::Write($LASTEXITCODE)",
	}
	want := []string{"error", "inside\n", folder + "\n", "0"}
	if got := typeIntoPowerShell(t, top, "", lines); !slices.Equal(got, want) {
		t.Errorf("%q print %q, want %q", lines, got, want)
	}
}
