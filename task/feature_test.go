package task

import "testing"

func TestNamesInOtherScriptsWaitForTheirLevel(t *testing.T) {
	for _, spec := range []Spec{{Name: "备份"}, {Name: "report", Schedule: &Schedule{After: "备份"}}} {
		if got := spec.Newest(); got.Key != NameInAnyScript.Key {
			t.Errorf("%s needs %q", spec.Name, got.Key)
		}
	}
	if plain := (Spec{Name: "backup-", Description: "备份"}); plain.Newest().Level != FirstLevel {
		t.Errorf("a name in ASCII needs %q", plain.Newest().Key)
	}
}
