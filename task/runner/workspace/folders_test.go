package workspace

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func TestAFolderBringsAllItsFiles(t *testing.T) {
	w := started(t, []string{"site", "logs/**", "*"})
	write(t, w, 2021, "site/index", "site/.nojekyll", "site/.well-known/a/b", "site/.lanjobs-sync", "logs/a", "logs/.hidden", "other/file", "top")
	saved(t, w).check(t, "logs/a site/.nojekyll site/.well-known/a/b site/index top", "")
}

func makeFolders(t *testing.T, w *Workspace, names ...string) {
	t.Helper()
	for _, name := range names {
		if err := os.MkdirAll(filepath.Join(w.Dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAResultFolderKeepsItsEmptyFoldersUnlessItsAttemptIsLenient(t *testing.T) {
	const files = "logs/a repo/HEAD top/a"
	for isStrict, want := range map[bool]string{false: files, true: files + " logs/old repo/.hidden repo/refs/tags"} {
		w := started(t, []string{"repo", "logs/**", "top/*", "optional"})
		w.Optional, w.WholeFolders = []string{"optional"}, isStrict
		write(t, w, 2021, strings.Fields(files)...)
		makeFolders(t, w, "repo/refs/tags", "repo/.hidden", "repo/.lanjobs-sync", "logs/old", "top/sub", "optional/sub", "other")
		saved(t, w).check(t, want, "")
	}
}

func TestTooManyEmptyFoldersFailPermanently(t *testing.T) {
	names := make([]string, task.MaxResults+1)
	for i := range names {
		names[i] = strconv.Itoa(i)
	}
	if _, err := folderEntries(names); !task.IsTooManyFiles(err) {
		t.Errorf("got %v, want the error about too many files", err)
	}
}

func TestAFolderWithoutFilesIsNoResult(t *testing.T) {
	w := started(t, []string{"out"})
	makeFolders(t, w, "out/sub")
	if err := w.SaveAll(t.Context(), &notingCarrier{}); err == nil || !strings.Contains(err.Error(), "--optional-results instead of --results") {
		t.Error(err)
	}
}

func TestOnlyANameMayBeAFolder(t *testing.T) {
	vars := []task.KV{{Name: "EMPTY"}, {Name: "DOT", Value: "."}, {Name: "ODD", Value: "a*"}}
	got := FolderPatterns([]string{"out/", "./b", "out/${EMPTY}", "${DOT}", "out/${ODD}", "out/*"}, vars)
	if want := []string{"out", "b", `out/a\*`}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnOptionalFolderCountsOnceTheTaskHasWrittenInIt(t *testing.T) {
	w := started(t, []string{"log", "core", "site"}, "core/main.c", "site/style")
	w.Optional = []string{"core", "site"}
	write(t, w, 2021, "log", "site/index")
	c := saved(t, w)
	c.check(t, "log site/index", "site/style")
	if !slices.Contains(c.leftOut, task.Omission{Name: "core", Why: task.OmitUntouchedFolder}) {
		t.Errorf("left out: %v", c.leftOut)
	}
}

func TestAnOptionalFolderThatDoesNotFitFailsNoTask(t *testing.T) {
	w := started(t, []string{"out"})
	w.Optional = w.Results
	write(t, w, 2021, "out/a", "out/b")
	found, err := w.findResults("out", 1)
	if err != nil || len(found.Files) > 0 || !slices.Equal(found.LeftOut, []task.Omission{{Name: "out", Why: task.OmitUnfitFolder}}) {
		t.Errorf("%+v, %v", found, err)
	}
}

func TestNoPartOfTooManyResultsIsSaved(t *testing.T) {
	tier.Medium(t)
	w, c := started(t, []string{"out"}), &notingCarrier{}
	for i := range task.MaxResults + 1 {
		write(t, w, 2021, "out/"+strconv.Itoa(i))
	}
	if err := w.SaveAll(t.Context(), c); !w.FailsPermanently(err) || !strings.Contains(err.Error(), "--here") {
		t.Fatalf("got %v, want a permanent error that names --here", err)
	}
	if err := w.SaveFailed(t.Context(), c); err != nil || len(c.results) > 0 {
		t.Errorf("got %d saved files and the error %v, want none", len(c.results), err)
	}
}
