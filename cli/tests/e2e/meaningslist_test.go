//go:build e2e && linux

package e2e

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
)

const differencesFile = "lines/differences.txt"

// lineDifference says with which releases a line gives another result than today, and what it gives today.
type lineDifference struct {
	releases []string
	today    string
	details  string // for whoever reads a failure
}

// entry returns the difference as it stands in the list.
func (d *lineDifference) entry(line string) string {
	return fmt.Sprintf("$ %s\n  unlike: %s\n  today: %s\n", line, strings.Join(d.releases, " "), d.today)
}

// readDifferences returns the entries of the list by their lines. The head of the file describes its form.
func readDifferences(t *testing.T) map[string]*lineDifference {
	listed := map[string]*lineDifference{}
	var last *lineDifference
	hasReason := false
	for i, text := range strings.Split(repo.ReadText(t, harness.CompatDir, differencesFile), "\n") {
		switch key, rest, _ := strings.Cut(strings.TrimLeft(text, " "), " "); {
		case key == "":
			hasReason, last = false, nil
		case key == "#":
		case key == "why:":
			hasReason = rest != ""
		case key == "$" && hasReason && listed[rest] == nil:
			last = &lineDifference{}
			listed[rest] = last
		case key == "unlike:" && last != nil:
			last.releases = strings.Fields(rest)
		case key == "today:" && last != nil:
			last.today = rest
		default:
			t.Fatalf("%s:%d: this line is repeated, has no reason above it, or has an unknown form: %s", differencesFile, i+1, text)
		}
	}
	return listed
}

// forgetRelease removes what the list says about a release whose lines do not run.
func forgetRelease(listed map[string]*lineDifference, commit string) {
	for line, d := range listed {
		d.releases = slices.DeleteFunc(d.releases, func(c string) bool { return c == commit })
		if len(d.releases) == 0 {
			delete(listed, line)
		}
	}
}

// compareDifferences fails unless the list has exactly the differences that were found. If not all of its lines have run, it may have more.
func compareDifferences(t *testing.T, found, listed map[string]*lineDifference, allRan bool) {
	for _, line := range slices.Sorted(maps.Keys(found)) {
		switch got, want := found[line], listed[line]; {
		case want == nil:
			t.Errorf("a line has changed its meaning. Repair it; if the old result was wrong, add this to %s:\n%s%s", differencesFile, got.entry(line), got.details)
		case got.entry(line) != want.entry(line):
			t.Errorf("a line differs in another way than %s says:\n%slisted:\n%s%s", differencesFile, got.entry(line), want.entry(line), got.details)
		}
	}
	for _, line := range slices.Sorted(maps.Keys(listed)) {
		if allRan && found[line] == nil {
			t.Errorf("this line differs no more. Remove it from %s:\n$ %s", differencesFile, line)
		}
	}
}
