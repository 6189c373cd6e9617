//go:build unix

package harness

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/repo"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

const (
	CompatDir          = repo.Root + "/testdata/compat"
	capturedMachine    = "frozen" // the machine id in the captured data folders
	CapturedPassphrase = "frozen passphrase"
	CapturedAddress    = "127.0.0.1:17420" // where the captured node listened
)

// Releases returns the commits of all releases, the oldest first.
func Releases(t *testing.T) (commits []string) {
	for line := range strings.Lines(repo.ReadText(t, CompatDir, "releases.txt")) {
		line = strings.TrimSpace(line)
		if line != "" && line[0] != '#' {
			commits = append(commits, line)
		}
	}
	if len(commits) == 0 {
		t.Fatal("releases.txt names no release")
	}
	return commits
}

// Mixing returns the releases that work in one cluster with today's program, the oldest first.
func Mixing(t *testing.T) []string {
	return slices.DeleteFunc(Releases(t), func(commit string) bool { return task.TooOld(LevelOf(t, commit)) })
}

// TooOld returns the other releases, the oldest first.
func TooOld(t *testing.T) []string {
	return slices.DeleteFunc(Releases(t), func(commit string) bool { return !task.TooOld(LevelOf(t, commit)) })
}

// Newest returns the commit of the newest release. Its level may be that of today's program.
func Newest(t *testing.T) string {
	all := Releases(t)
	return all[len(all)-1]
}

// NewestBelow returns the commit of the newest release that has a lower level than the given one.
func NewestBelow(t *testing.T, level int) string {
	for _, commit := range slices.Backward(Releases(t)) {
		if LevelOf(t, commit) < level {
			return commit
		}
	}
	t.Fatalf("no release has a level below %d", level)
	return ""
}

// LevelOf returns the level that the captured cluster of a release has reported.
func LevelOf(t *testing.T, commit string) int {
	var answers struct {
		Status struct{ Level int }
	}
	if err := json.Unmarshal([]byte(repo.ReadText(t, CompatDir, commit, "answers.json")), &answers); err != nil {
		t.Fatal(err)
	}
	return answers.Status.Level
}

// LeftOut reports whether the tier leaves out a release, because each takes time. The tiers below slow keep the newest release, and the
// newest that is too old to mix with today's program.
func LeftOut(t *testing.T, commit string) bool {
	isKept := commit == Newest(t) || commit == NewestBelow(t, task.OldestLevel)
	return !tier.PlaysSlow(t) && !isKept
}

func skipIfLeftOut(t *testing.T, commit string) {
	t.Helper()
	if LeftOut(t, commit) {
		tier.Slow(t)
	}
}

// EachCommit runs a test for each commit that is not left out, side by side. The default tier has only the newest release.
func EachCommit(t *testing.T, commits []string, test func(t *testing.T, commit string)) {
	t.Parallel()
	for _, commit := range commits {
		t.Run(commit, func(t *testing.T) {
			skipIfLeftOut(t, commit)
			if commit != Newest(t) {
				tier.Medium(t)
			}
			t.Parallel()
			test(t, commit)
		})
	}
}
