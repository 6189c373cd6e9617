package repo

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// Law is one rule from the table in docs/internals/rules.md.
type Law struct {
	Name  string
	Tests []LawTest
}

// LawTest names a test of a law.
type LawTest struct{ Dir, Name string }

// Laws reads the laws and their tests from docs/internals/rules.md: the last cell of a row is "`folder` TestA, TestB, `folder` TestC".
func Laws(t *testing.T) []Law {
	t.Helper()
	text, err := os.ReadFile(Root + "/docs/internals/rules.md")
	if err != nil {
		t.Fatal(err)
	}
	word := regexp.MustCompile("`[a-z0-9/]+`|Test[A-Za-z0-9]+")
	var all []Law
	for line := range strings.Lines(string(text)) {
		cells := strings.Split(line, " | ")
		if len(cells) != 4 || !strings.Contains(cells[3], "Test") {
			continue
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
		t.Fatalf("docs/internals/rules.md has only %d laws with a test that could be read", len(all))
	}
	return all
}
