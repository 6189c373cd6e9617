package rules

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lanjobs/task/system/systemtest/tier"
)

// asksByItself matches what prints a question, reads the terminal, or finds out whether there is one.
var asksByItself = regexp.MustCompile(`\b(Screen|s)\.Ask\(|\b(Input|in|input)\.(TTY|Stdin|Line|Secret|HasTyped|ErrTerminal|ErrPipe)\b|` +
	`\bos\.Stdin\b|\bsyscall\.Stdin\b|\bterm\.(ReadPassword|NewTerminal|MakeRaw)\b|\bReadSecret\b|\bfmt\.Scan|/dev/tty|CONIN\$`)

// atTheTerminal lists the files that may do so, with what they may use and why.
var atTheTerminal = map[string]struct{ uses, why string }{
	"cli/command/audience.go":                  {"in.TTY in.ErrTerminal in.ErrPipe Input.TTY", "it decides who can answer"},
	"cli/command/ask.go":                       {"Screen.Ask( Input.Line Input.Secret Input.HasTyped", "it asks"},
	"cli/command/input.go":                     {"in.Stdin os.Stdin term.ReadPassword ReadSecret", "it reads"},
	"cli/command/unread.go":                    {"in.Stdin in.TTY", "it looks into a pipe"},
	"cli/command/slowinput.go":                 {"Input.TTY", "it does not call a person's typing slow"},
	"cli/main.go":                              {"os.Stdin ReadSecret", "it describes the real terminal"},
	"cli/commands/access/code.go":              {"Input.TTY Input.Line", "--token-file - names standard input"},
	"cli/commands/nodeadmin/serviceaccount.go": {"Input.TTY", "a script pipes the password"},
	"cli/commands/nodeadmin/backup.go":         {"Input.Stdin", "the backup file - names standard input"},
	"cli/commands/intask/task.go":              {"Input.TTY", "it refuses to wait for a checkpoint from a terminal"},
	"cli/commands/run/typed/list.go":           {"Input.TTY", "--lines - names standard input"},
	"cli/commands/run/typed/pipe.go":           {"Input.TTY", "--stdin and --pipe name standard input"},
	"cli/commands/nodeadmin/launch.go":         {"os.Stdin", "the parent process closes this pipe"},
	"cli/handover_windows.go":                  {"os.Stdin", "another version of lanjobs takes over"},
	"cli/help.go":                              {"os.Stdin", "lanjobs man starts man"},
	"cli/system/editor.go":                     {"os.Stdin", "its caller asks Call.CanShowProgram"},
}

func TestOneFunctionDecidesWhoCanAnswer(t *testing.T) {
	tier.Medium(t)
	unused := maps.Clone(atTheTerminal)
	for name, text := range sourcesIn(t, "cli") {
		if within(name, "cli/tests") {
			continue
		}
		for _, found := range asksByItself.FindAllString(text, -1) {
			delete(unused, name)
			if !slices.Contains(strings.Fields(atTheTerminal[name].uses), found) {
				t.Errorf("%s uses %s: ask with a method in cli/command/ask.go, so that no script waits", name, found)
			}
		}
	}
	for name, entry := range unused {
		t.Errorf("%s leaves the terminal alone, so remove it from the list (%s)", name, entry.why)
	}
}

var asksWithoutLimit = regexp.MustCompile(`\b(c|call|Call)\.(Confirm|ConfirmIfAsked|Ask|AskSecret)\b`)

// releasedQuestions counts the questions that wait for a person without a limit. Each was a part of its command or flag from the start.
var releasedQuestions = map[string]int{
	"cli/commands/access/approve.go":           1,
	"cli/commands/nodeadmin/recoverdamaged.go": 1,
	"cli/commands/nodeadmin/leave.go":          2,
	"cli/commands/nodeadmin/backup.go":         1,
	"cli/commands/nodeadmin/join.go":           1,
	"cli/commands/nodeadmin/passphrase.go":     1,
	"cli/commands/nodeadmin/recover.go":        1,
	"cli/commands/nodeadmin/serviceaccount.go": 1,
	"cli/command/kind.go":                      1,
	"cli/commands/jobs/cancel.go":              1,
	"cli/commands/jobs/retrypreview.go":        2,
	"cli/commands/jobs/rm.go":                  3,
	"cli/commands/jobs/rmold.go":               2,
	"cli/commands/jobs/scheduledraft.go":       1,
	"cli/commands/machines/node.go":            1,
	"cli/commands/submit/replace.go":           1,
}

func TestANewQuestionWaitsOnlyForAMinute(t *testing.T) {
	for name, text := range sourcesIn(t, "cli") {
		found := len(asksWithoutLimit.FindAllString(text, -1))
		if found != releasedQuestions[name] && name != "cli/command/ask.go" {
			t.Errorf("%s has %d questions without a time limit, but the list has %d. If a release ran the same line without asking, use ConfirmBriefly or AskBriefly",
				name, found, releasedQuestions[name])
		}
	}
}
