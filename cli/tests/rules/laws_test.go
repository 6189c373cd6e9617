package rules

import (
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
