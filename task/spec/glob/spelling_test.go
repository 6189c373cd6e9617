package glob

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task"
)

// In these tests, U is ü as a keyboard types it, and V is ü as Finder stores it.
var spell = strings.NewReplacer("U", "\u00fc", "V", "u\u0308").Replace

func folderOf(names string) fstest.MapFS {
	fsys := fstest.MapFS{}
	for name := range strings.FieldsSeq(spell(names)) {
		fsys[name] = &fstest.MapFile{}
	}
	return fsys
}

func TestPatternsMatchBothSpellings(t *testing.T) {
	for _, c := range []struct{ pattern, folder, want string }{
		{"mU*", "mU1 mV2 mu3", "mU1 mV2"},
		{"mV*", "mU1 mV2 mu3", "mU1 mV2"},
		{"m?n", "mUn mVn", "mUn mVn"},
		{"m[U]n", "mUn mVn mun", "mUn mVn"},
		{"[!U]*", "U1 V2 u3", "u3"},
		{"[!V]*", "U1 V2 u3", "u3"},
		{"[a-z]*", "V1 a2", "V1 a2"},
		{"[!a-z]*", "V1 a2 3", "3"},
		{"[!_]?n*", "mVn1 _Vn2", "mVn1"},
		{"[!_]U*", "mV1 mu2", "mV1"},
		{"U.txt", "V.txt u.txt", "V.txt"},
		{"UU/V/*", "UV/U/a", "UV/U/a"},
		{"**/U", "a/U b/V", "a/U b/V"},
		{"U/*.txt", "U/a.wav V/a.txt", "V/a.txt"},
		{"U[19]/*", "V[19]/a", "V[19]/a"},
		{`U\[1]`, "V[1]", "V[1]"},
		// A name without wildcards means one file.
		{"U", "U V", "U"},
		{"V", "U V", "V"},
		{"V/*", "U/a V/b", "V/b"},
		{`V\[1]`, "U[1] V[1]", "V[1]"},
		{"V[19]", "U[19] V[19]", "V[19]"},
	} {
		got, err := Files(folderOf(c.folder), spell(c.pattern), new(0))
		want := strings.Fields(spell(c.want))
		slices.Sort(got)
		slices.Sort(want)
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s in %s finds %+q, want %s; %v", c.pattern, c.folder, got, c.want, err)
		}
	}
}

func TestOtherCaseIsReportedInBothSpellings(t *testing.T) {
	got, err := Find(folderOf("V.TXT"), spell("U*.txt"), new(0))
	if want := []task.Omission{{Name: spell("V.TXT"), Why: task.OmitCase}}; err != nil || !slices.Equal(got.LeftOut, want) {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestOnlyMatchAsSpelledTellsSpellingsApart(t *testing.T) {
	pattern, same, other := spell("**/U/*"), spell("a/U/b"), spell("a/V/b")
	if !Match(pattern, other) || MatchAsSpelled(pattern, other) || !MatchAsSpelled(pattern, same) {
		t.Errorf("%+q matches %+q: %t", pattern, other, Match(pattern, other))
	}
}

func TestSpellingFollowsTheDisk(t *testing.T) {
	fsys := folderOf("V/UV/a aU aV")
	for typed, want := range map[string]string{"U/UU/a": "V/UV/a", "U/newU": "V/newU", "aU": "aU", "aV": "aV"} {
		if got := Spelling(fsys, spell(typed)); got != spell(want) {
			t.Errorf("%s is %+q, want %s", typed, got, want)
		}
	}
}

// macDisk opens a decomposed name under any spelling.
type macDisk struct{ fs.FS }

func (d macDisk) Open(name string) (fs.File, error) {
	return d.FS.Open(strings.ReplaceAll(name, spell("U"), spell("V")))
}

func TestGitMayIgnoreAFileUnderAnotherSpelling(t *testing.T) {
	ask := func(string) ([]string, bool, error) { return []string{spell("U.key")}, true, nil }
	onMac, _, err := Folder(macDisk{os.DirFS(tree(t, spell("V.key"), "a"))}, ".", ask, new(0))
	if err != nil || !slices.Equal(onMac.Files, []string{"a"}) {
		t.Errorf("a Mac sends %+q, %v", onMac.Files, err)
	}
	onLinux, _, err := Folder(folderOf("U.key V.key"), ".", ask, new(0))
	if err != nil || !slices.Equal(onLinux.Files, []string{spell("V.key")}) {
		t.Errorf("Linux sends %+q, %v", onLinux.Files, err)
	}
}
