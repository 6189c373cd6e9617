//go:build unix

package compat

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest/tier"
)

// firstWithKept is the first release with written files, folders as items, receipts of work in place, and large files in backups.
const firstWithKept = "53698dfc"

// largeTable is too large for the ledger, so a backup has it as a file.
var largeTable = strings.Repeat("one row of the table\n", 13_000)

// indexAlbums is a line whose items are folders.
var indexAlbums = []string{"run", "--sync", "--each", "albums/*/", "--results", "{/}.index", "--",
	"sh", "-c", `echo "$1" >> "$HOME/` + ranFile + `"; ls "$1" > "$2"`, "sh", "{}", "{/}.index"}

// stampLetter returns a line that changes a file in place.
func stampLetter(stamp string) []string {
	return []string{"run", "--force", "--each", "letter.txt", "--results", "{}", "--", "sh", "-c", `echo ` + stamp + ` >> "$1"`, "sh", "{}"}
}

// claimKept returns the path of the user's folder. The receipts of delivered files have that path.
func claimKept(t *testing.T, commit string) string { return claimPlace(t, commit+"-kept") }

func TestFilesThatReleasesKeepStayUsable(t *testing.T) {
	harness.EachCommit(t, releasesFrom(t, firstWithKept), func(t *testing.T, commit string) {
		d := harness.NewDesk(t, "lanjobs")
		d.Cwd = claimKept(t, commit)
		unpackWithDatesInto(t, commit, "kept.tar.gz", d.Cwd)
		d.Behind = time.Since(capturedAt(t, commit)) - time.Hour // finished jobs expire
		unpack(d, commit, "kept.zip", "data")
		d.Serve("serve")
		sameAnswersAs(d, filepath.Join(harness.CompatDir, commit, "kept.json"), nil)

		d.Must("get", "train", "--into", "trained")
		if model := repo.ReadText(t, d.Cwd, "trained/written/main/0/model.bin"); model != "weights\n" {
			t.Errorf("the written file has %q, want the weights", model)
		}

		d.Must("node", "label", "mini", "room=cellar")
		d.Must("get", "pack", "--wait", "--into", "packed")
		checkFolder(d, "packed", map[string]string{"listing": "albums/rome\nalbums/rome/a.jpg\nalbums/rome/raw\n"})

		d.Must(indexAlbums...)
		if items := takeRanItems(d); len(items) > 0 {
			t.Errorf("%q have run again", items)
		}

		_, diag, code := d.Try(slices.Insert(stampLetter("second"), 1, "--sync")...) // only the receipt tells of the first change
		letter := repo.ReadText(t, d.Cwd, "letter.txt")
		if code == exit.Done || letter != "a letter\nfirst\n" || !strings.Contains(diag, "--second-pass") {
			t.Errorf("a second change in place exits with %d and leaves %q, want it refused:\n%s", code, letter, diag)
		}
	})
}

func TestBackupsOfReleasesHaveTheFilesOfSchedules(t *testing.T) {
	tier.Medium(t)
	harness.EachCommit(t, releasesFrom(t, firstWithKept), func(t *testing.T, commit string) {
		backup, err := filepath.Abs(filepath.Join(harness.CompatDir, commit, "kept.backup"))
		if err != nil {
			t.Fatal(err)
		}
		d := harness.NewDesk(t, "lanjobs")
		d.Serve("backup", "restore", backup, "--passphrase-file", "passphrase", "--node-name", "mini", "--foreground")
		d.Must("schedule", "trigger", "lookup", "--wait")
		size := strings.TrimSpace(d.Must("logs", "lookup"))
		if size != strconv.Itoa(len(largeTable)) {
			t.Errorf("the run has counted %s bytes, want %d", size, len(largeTable))
		}
	})
}
