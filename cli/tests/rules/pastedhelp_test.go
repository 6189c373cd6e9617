//go:build unix

package rules

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/task/text/paste"
)

// unixExamples has the starts of the examples that the help itself does not offer to a Windows PC.
var unixExamples = []string{
	"crontab -l | ",
	"echo 'anna ALL=", // a rule for sudo
	"make dist",
	"make -s -j20", // its Makefiles are written for sh

	// Their sentences name bash and zsh.
	"ssh nas ",
	"printf ",

	// These are lines of scripts in job files.
	`lanjobs get "$LANJOBS_AFTER_JOB_ID"`,
	"lanjobs task output customer ",
	`echo "`,
	"echo updated | ",
}

// helpExample is an example of the help, as each system shows it.
type helpExample struct{ page, onUnix, onWindows string }

// helpExamples returns the indented examples of the help, and the commands in its sentences.
func helpExamples(t *testing.T) (all []helpExample) {
	quoted := regexp.MustCompile(`"((?:sudo )?lanjobs [^"\n]*)"`)
	choices := regexp.MustCompile(`\w\|\w`) // as in: lanjobs completion bash|zsh
	for _, page := range append(helpTopics(t), "docs/reference/commands.md") {
		text := repo.ReadText(t, repo.Root, page)
		textOnWindows := paste.PowerShell.Help(text)
		var matches [][]string
		for _, form := range []*regexp.Regexp{commandLine, afterColon, quoted} {
			matches = append(matches, form.FindAllStringSubmatch(text, -1)...)
		}
		for _, match := range matches {
			e := helpExample{page: page, onUnix: match[1]}
			isForUnix := slices.ContainsFunc(unixExamples, func(start string) bool { return strings.HasPrefix(e.onUnix, start) })
			isForm := notLiteral.MatchString(e.onUnix) || choices.MatchString(e.onUnix)
			if isForUnix || isForm {
				continue
			}
			e.onWindows = strings.TrimSpace(paste.PowerShell.Help("  " + e.onUnix))
			if !strings.Contains(textOnWindows, e.onWindows) {
				t.Errorf("%s: Windows does not show this as %s. Give it a line of its own, indented by two spaces", page, e.onWindows)
			}
			all = append(all, e)
		}
	}
	if len(all) < 100 {
		t.Fatalf("only %d examples were found", len(all))
	}
	return all
}

func TestHelpForWindowsNeedsNeitherUnixNorPowerShell7(t *testing.T) {
	for _, e := range helpExamples(t) {
		for fault, pattern := range faultsOnWindows {
			if pattern.MatchString(e.onWindows) {
				t.Errorf("%s: %s: %s", e.page, fault, e.onWindows)
			}
		}
	}
}

// withRecorders returns a folder whose programs only add their arguments to the file calls, and print a word.
func withRecorders(t *testing.T) (folder string) {
	const recorder = `#!/bin/sh
call=${0##*/}
for word; do call="$call <$word>"; done
printf '%s\n' "$call" >> calls
echo j7k3q9
`
	folder = t.TempDir()
	for name, script := range map[string]string{"lanjobs": recorder, "go": recorder, "sudo": "#!/bin/sh\nexec \"$@\"\n"} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

// sortedCalls returns the lines of the file calls in an order that does not depend on which program of a pipe was faster.
func sortedCalls(calls string) []string {
	return slices.Sorted(strings.Lines(calls))
}

// Each example runs whole in both shells, with recorders in the place of its programs.
func TestPowerShellRunsTheHelpAsBashDoes(t *testing.T) {
	tier.Medium(t)
	systemtest.NeedPrograms(t, "bash")
	examples, folder := helpExamples(t), withRecorders(t)
	var forBash strings.Builder
	var forPowerShell []string
	for _, e := range examples {
		forBash.WriteString(": > calls; {\n" + e.onUnix + "\n} > /dev/null; printf '%s\\n\\002' \"$(< calls)\"\n")
		forPowerShell = append(forPowerShell, "Clear-Content calls; $null = & {\n"+e.onWindows+"\n}; [Console]::Write((Get-Content -Raw calls))")
	}
	inBash, err := typeInto(bash, folder, forBash.String())
	if len(inBash) < len(examples) {
		t.Fatalf("bash has ended after %d of %d examples: %v", len(inBash), len(examples), err)
	}
	inPowerShell := typeIntoPowerShell(t, folder, "$env:PATH = $PWD.Path", forPowerShell)
	for i, e := range examples {
		want, got := sortedCalls(inBash[i]), sortedCalls(inPowerShell[i])
		if !strings.Contains(inBash[i], "lanjobs") || !slices.Equal(got, want) {
			t.Errorf("%s: %s\nbash calls       %q\nPowerShell calls %q", e.page, e.onWindows, want, got)
		}
	}
}
