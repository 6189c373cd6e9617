package rules

import (
	"regexp"
	"strings"
	"testing"

	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest/tier"
)

func TestEveryLawNamesTestsThatExist(t *testing.T) {
	tier.Medium(t)
	for _, l := range repo.Laws(t) {
		for _, test := range l.Tests {
			if _, _, found := repo.Function(t, test.Dir, test.Name); !found {
				t.Errorf("%s, %q: %s has no %s", repo.LawsFile, l.Name, strings.TrimPrefix(test.Dir, repo.Root+"/"), test.Name)
			}
		}
	}
}

var (
	commentBreak = regexp.MustCompile(`\n\s*//\s*`)
	quotedName   = regexp.MustCompile(`"([^"]+)"`)
	// citation matches one or more names in quotes, followed by the page on which they are said to stand.
	citation = regexp.MustCompile(`((?:"[^"\n]+"(?:, | and )?)+)(?: in | \(|, )([\w/]*(?:laws|rules)\.md)`)
)

func TestEveryCitedLawExists(t *testing.T) {
	tier.Medium(t)
	isLaw := map[string]bool{}
	for _, l := range repo.Laws(t) {
		isLaw[l.Name] = true
	}
	cited := 0
	for _, file := range filesEnding(t, ".go") {
		source := repo.ReadText(t, repo.Root, file)
		if !strings.Contains(source, "laws.md") && !strings.Contains(source, "rules.md") {
			continue
		}
		for _, match := range citation.FindAllStringSubmatch(commentBreak.ReplaceAllString(source, " "), -1) {
			names, page := match[1], match[2]
			if page != repo.LawsFile {
				t.Errorf("%s cites %s in %s, but the laws are in %s", file, names, page, repo.LawsFile)
			}
			for _, name := range quotedName.FindAllStringSubmatch(names, -1) {
				cited++
				if !isLaw[name[1]] {
					t.Errorf("%s cites %s, but %s has no law of that name", file, name[0], repo.LawsFile)
				}
			}
		}
	}
	if cited < 30 {
		t.Errorf("found only %d citations of laws: has their form changed?", cited)
	}
}
