package chaostest

import (
	"fmt"
	"strings"

	"lanjobs/task"
)

// EarlyTry is a command that was typed while a member was too old for its feature.
type EarlyTry struct {
	Command string
	Feature string // the words that name it in a refusal
	Level   int
	Code    int
	Stderr  string
}

// NewEarlyTry returns the record of a command that needs a feature.
func NewEarlyTry(command string, needs task.Feature, code int, stderr string) EarlyTry {
	return EarlyTry{Command: command, Feature: needs.Key, Level: needs.Level, Code: code, Stderr: stderr}
}

// IsClearlyRefused reports whether the command has failed, and has said which feature needs an upgrade.
func (e EarlyTry) IsClearlyRefused() bool {
	return e.Code != 0 && strings.Contains(e.Stderr, fmt.Sprintf("%s needs a newer lanjobs (level %d)", e.Feature, e.Level))
}

// checkEarlyTries checks that none has succeeded. A fault may cause another error than the refusal. The test then repeats the command, and
// is stuck if the refusal never comes.
func (v *Verdict) checkEarlyTries(tries []EarlyTry) {
	for _, try := range tries {
		if try.Code == 0 {
			v.violate(OldRefuse, "%s succeeds beside a member of the last release, and says: %.500s", try.Command, try.Stderr)
		}
		if try.IsClearlyRefused() {
			v.Counts[Refusals]++
		}
	}
}
