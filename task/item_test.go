package task

import (
	"strings"
	"testing"
)

func TestPartsOfAName(t *testing.T) {
	for file, want := range map[string]string{ // name, stem, folder, root
		// As GNU parallel 20221122 has them.
		"a/b/": "||a|a/b/", "a/": "||.|a/", "/": "||/|/", "/a/": "||/|/a/", "a//b": "b|b|a|a//b", "//a": "a|a|/|//a", "": "||.|",
		"a.b/c": "c|c|a.b|a.b/c", "a.tar.gz": "a.tar.gz|a.tar|.|a.tar", "a.": "a.|a|.|a", "../a": "a|a|..|../a", ".a.b": ".a.b|.a|.|.a",
		// parallel leaves nothing of a hidden file's name.
		"a/.b": ".b|.b|a|a/.b",
	} {
		if got := strings.Join(Map(parts, func(p Part) string { return p.of(file, "/") }), "|"); got != want {
			t.Errorf("%q: %s, want %s", file, got, want)
		}
	}
}

func TestAColumnKeepsItsVariableBesideAPart(t *testing.T) {
	st := &StageSpec{Columns: []string{"file", "file_stem"}, NewVars: []string{PartVar("file", PartStem)}}
	value := Lookup(st.ItemVars("in/a.mov,own", "/"))
	part, _ := value(PartVar("file", PartStem))
	cell, _ := value(ColumnVar("file_stem"))
	if _, unnamed := value(PartVar("file", PartDir)); part != "a" || cell != "own" || unnamed {
		t.Errorf("part %q, cell %q, a part that the stage does not name: %v", part, cell, unnamed)
	}
}
