package rules

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"lanjobs/cli/tests/repo"
)

// Advice that nobody has followed leads in circles, or names a flag that the command lacks.
func TestEveryKindOfAdviceHasAScene(t *testing.T) {
	var scenes string
	for _, pattern := range []string{"cli/tests/commands/advice*_test.go", "cli/tests/e2e/*_test.go"} {
		files, _ := filepath.Glob(filepath.Join(repo.Root, pattern)) // the pattern is valid
		for _, file := range files {
			scenes += repo.ReadText(t, file)
		}
	}
	kinds := regexp.MustCompile(`(?m)^\t(\w+) +(StepKind )?= "`).FindAllStringSubmatch(repo.ReadText(t, repo.Root, "cli/terminal/report/kinds.go"), -1)
	if len(kinds) == 0 {
		t.Fatal("no kind of advice was found")
	}
	for _, kind := range kinds {
		if !regexp.MustCompile(`report\.` + kind[1] + `\b`).MatchString(scenes) {
			t.Errorf("report.%s has no scene in cli/tests/e2e/advice_test.go. Write one, or delete the advice", kind[1])
		}
	}
}

// advising are the files of run, submit, get and retry, without the ending ".go".
var advising = []string{"cli/jobwork/await/*", "cli/jobwork/follow/*", "cli/commands/jobs/get*", "cli/commands/jobs/retry*", "cli/commands/jobs/update*", "cli/jobwork/loader/*", "cli/commands/run/*", "cli/commands/run/*/*",
	"cli/commands/submit/*", "cli/files/transfer/*", "cli/guess/cmdline/*"}

// Only a report.Step has a kind, and so a scene.
func TestEverySuggestedCommandIsAStep(t *testing.T) {
	suggests := regexp.MustCompile(`paste\.(Command|Words|Line)\(`)
	makesStep := regexp.MustCompile(`report\.(Step\{|Typing\()|step\.Command = `)
	for _, pattern := range advising {
		files, _ := filepath.Glob(filepath.Join(repo.Root, pattern+".go")) // the pattern is valid
		if len(files) == 0 {
			t.Errorf("no file matches %s", pattern)
		}
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			for line := range strings.Lines(repo.ReadText(t, file)) {
				if len(suggests.FindAllString(line, -1)) > len(makesStep.FindAllString(line, -1)) {
					t.Errorf("%s suggests a command without a test. Make it a report.Step with a scene, or leave it out:\n%s", file, line)
				}
			}
		}
	}
}
