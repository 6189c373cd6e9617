//go:build unix

package compat

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// firstWithReplaced is the first release with .lanjobs-replaced, schedule import and undoes.
const firstWithReplaced = "f6fd07de"

// A source gets another content once more. Its line keeps the earlier result beside those that a release has kept.
func TestReplacedFilesOfReleasesStay(t *testing.T) {
	tier.Medium(t)
	harness.EachCommit(t, releasesFrom(t, firstWithReplaced), func(t *testing.T, commit string) {
		lines := slices.DeleteFunc(capturedSyncLines(t, commit), func(l syncLine) bool { return l.ReusedSource == "" })
		if len(lines) == 0 {
			t.Fatal("no captured line has replaced a file")
		}
		for _, line := range lines {
			t.Run(line.Folder, func(t *testing.T) {
				t.Parallel()
				var items []string
				if line.IsVideo {
					tier.Slow(t)
					systemtest.NeedPrograms(t, "ffmpeg", "ffprobe")
				} else {
					items = append(items, line.ReusedSource)
				}
				d := harness.NewDesk(t, "lanjobs")
				d.Serve("init", "--foreground")
				d.Cwd = filepath.Join(unpackSyncFolders(t, commit), line.Folder)
				before := replacedFiles(t, d.Cwd)
				result := repo.ReadText(t, d.Cwd, line.ReusedResult)
				if err := os.Rename(filepath.Join(d.Cwd, spareSource), filepath.Join(d.Cwd, line.ReusedSource)); err != nil {
					t.Fatal(err)
				}
				runAgain(t, d, line, items...)
				checkKeptOneMore(t, before, replacedFiles(t, d.Cwd), result)
			})
		}
	})
}

// The notes of a release still say which of two lines has kept a file.
func TestReplacedFilesOfReleasesKeepTheirOwners(t *testing.T) {
	harness.EachCommit(t, releasesFrom(t, firstWithRows), func(t *testing.T, commit string) {
		lines := slices.DeleteFunc(capturedSyncLines(t, commit), func(l syncLine) bool { return l.Folder != "replaced-by-two-lines" })
		line, other := lines[0], lines[1]
		d := harness.NewDesk(t, "lanjobs")
		d.Serve("init", "--foreground")
		d.Cwd = filepath.Join(unpackSyncFolders(t, commit), line.Folder)
		line.Args = slices.Insert(line.Args, 1, "--keep-replaced", "0")
		runAgain(t, d, line)
		left := slices.Collect(maps.Keys(replacedFiles(t, d.Cwd)))
		if len(left) != 1 || filepath.Base(left[0]) != filepath.Base(other.ReusedResult) {
			t.Errorf("%q are left, want only the earlier %s", left, other.ReusedResult)
		}
	})
}

// replacedFiles returns the content of the files in each .lanjobs-replaced below a folder.
func replacedFiles(t *testing.T, dir string) map[string]string {
	files := filesIn(t, dir)
	maps.DeleteFunc(files, func(name, _ string) bool { return !strings.Contains(name, ".lanjobs-replaced/") })
	return files
}

// checkKeptOneMore checks that the files which a release has kept have their names and bytes, and that a new one has some content.
func checkKeptOneMore(t *testing.T, before, after map[string]string, content string) {
	t.Helper()
	if len(before) == 0 {
		t.Error("the release has kept no file")
	}
	for name, was := range before {
		if after[name] != was {
			t.Errorf("%s was changed or removed", name)
		}
	}
	for name, is := range after {
		_, existed := before[name]
		if !existed && is == content {
			return
		}
	}
	t.Errorf("the file that was replaced today is not among %q", slices.Sorted(maps.Keys(after)))
}
