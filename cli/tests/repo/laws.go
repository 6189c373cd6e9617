package repo

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// LawsFile lists the laws. Comments cite them by name.
const LawsFile = "docs/internals/laws.md"

// Law is one rule from the tables in LawsFile.
type Law struct {
	Name  string
	Tests []LawTest
}

// LawTest names a test of a law.
type LawTest struct{ Dir, Name string }

// Laws reads the laws and their tests from LawsFile: the last cell of a row is "`folder` TestA, TestB, `folder` TestC".
func Laws(t *testing.T) []Law {
	t.Helper()
	text, err := os.ReadFile(Root + "/" + LawsFile)
	if err != nil {
		t.Fatal(err)
	}
	word := regexp.MustCompile("`[a-z0-9/]+`|Test[A-Za-z0-9]+")
	var all []Law
	for line := range strings.Lines(string(text)) {
		isLaw := strings.HasPrefix(line, "| ") && !strings.HasPrefix(line, "| name |")
		if !isLaw {
			continue
		}
		cells := strings.Split(line, " | ")
		if len(cells) != 4 || !strings.Contains(cells[3], "Test") {
			t.Fatalf("%s: a law needs four cells, and a test in the last one: %s", LawsFile, line)
		}
		l, dir := Law{Name: strings.TrimPrefix(cells[0], "| ")}, ""
		for _, w := range word.FindAllString(cells[3], -1) {
			if strings.HasPrefix(w, "`") {
				dir = Root + "/" + strings.Trim(w, "`")
				continue
			}
			l.Tests = append(l.Tests, LawTest{dir, w})
		}
		all = append(all, l)
	}
	if len(all) < 30 {
		t.Fatalf("%s has only %d laws", LawsFile, len(all))
	}
	return all
}
