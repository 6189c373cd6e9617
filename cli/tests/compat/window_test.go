//go:build unix

package compat

import (
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task"
)

func TestVersionMixesWithTheReleaseBeforeIt(t *testing.T) {
	oldest := harness.Newest(t)
	if level := harness.LevelOf(t, oldest); task.OldestLevel != level {
		t.Errorf("task.OldestLevel is %d, but releases.txt makes it %d. See Release in docs/internals/development.md", task.OldestLevel, level)
	}
	_, row, _ := strings.Cut(repo.ReadText(t, repo.Root, "docs/reference/releases.md"), "\n| "+task.OldestRelease+" | ")
	row, _, _ = strings.Cut(row, "\n")
	if !strings.Contains(row, oldest) {
		t.Errorf("task.OldestRelease is %s, but the table of versions does not give it the commit %s", task.OldestRelease, oldest)
	}
}
