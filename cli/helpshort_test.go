package cli

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"lanjobs/cli/terminal/exit"
)

// helpShown returns what a line prints at a terminal, or into a pipe.
func (b *fakeMachine) helpShown(atTerminal bool, line string) string {
	b.t.Helper()
	b.w.Screen.OutTTY = atTerminal
	b.expect(exit.Done, strings.Fields(line)...)
	return b.out.String()
}

func mustFitLines(t *testing.T, line, shown string, most int) {
	t.Helper()
	rows := strings.Split(strings.TrimSuffix(shown, "\n"), "\n")
	if len(rows) > most {
		t.Errorf("lanjobs %s has %d lines, and %d fit. Mark more flags as Rare:\n%s", line, len(rows), most, shown)
	}
	for _, row := range rows {
		if utf8.RuneCountInString(row) > helpWidth {
			t.Errorf("lanjobs %s is too wide: %s", line, row)
		}
	}
}

func TestMainHelpFitsOneScreen(t *testing.T) {
	b := newFakeMachine(t)
	whole := b.helpShown(false, "help")
	for _, line := range []string{"", "help", "--help"} {
		shown := b.helpShown(true, line)
		mustFitLines(t, line, shown, 23) // the prompt takes the last line
		b.wants(line, shown, "lanjobs help all")
	}
	for _, line := range []string{"help all", "help --verbose", "--help -v", "-v"} {
		if b.helpShown(true, line) != whole {
			t.Errorf("lanjobs %s is not the whole help:\n%s", line, b.out)
		}
	}
}

func TestShortHelpOfACommandLeadsToAllOfIt(t *testing.T) {
	b := newFakeMachine(t)
	for path := range leaves(tree(), "") {
		whole := b.helpShown(false, path+" --help")
		shown := b.helpShown(true, path+" --help")
		mustFitLines(t, path+" --help", shown, maxHelpLines)
		if shown == whole {
			continue
		}
		verbose := "help " + path + " --verbose"
		b.wants(path, shown, "lanjobs "+verbose)
		for line, want := range map[string]string{"help " + path: shown, verbose: whole, path + " --help --verbose": whole} {
			if b.helpShown(true, line) != want {
				t.Errorf("lanjobs %s prints:\n%s", line, b.out)
			}
		}
	}
}

func TestGoldenShortHelp(t *testing.T) {
	b := newFakeMachine(t)
	var all strings.Builder
	for _, line := range []string{"help", "run --help", "join --help", "help slurm"} {
		all.WriteString("$ lanjobs " + line + "\n" + b.helpShown(true, line) + "\n")
	}
	golden(t, "help-terminal.txt", all.String())
}

func TestHelpOnJobFilesBeginsWithTheJobOfTheReadme(t *testing.T) {
	readme, err := os.ReadFile("../README.md")
	if err != nil {
		t.Fatal(err)
	}
	job := regexp.MustCompile("```yaml file job.yaml\r?\n([^`]*)").FindStringSubmatch(string(readme))[1]
	paragraphs := strings.Split(newFakeMachine(t).helpShown(true, "help job.yaml"), "\n\n")
	if strings.Join(strings.Fields(paragraphs[1]), " ") != strings.Join(strings.Fields(job), " ") {
		t.Errorf("the help has:\n%s\nThe README has:\n%s", paragraphs[1], job)
	}
}
