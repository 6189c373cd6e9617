//go:build unix

package compat

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/folders/datadir"
	"lanjobs/task/system/systemtest/tier"
)

func putMine(d *harness.Desk, folder string, names ...string) {
	d.T.Helper()
	for _, name := range names {
		path := filepath.Join(d.Path(folder), name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte("mine\n"), 0o600)); err != nil {
			d.T.Fatal(err)
		}
	}
}

// checkAllListed fails if a folder that only lanjobs has written has a name or a content that package datadir does not know.
func checkAllListed(t *testing.T, dir string) {
	t.Helper()
	files := os.DirFS(dir)
	if unknown := append(datadir.Unlisted(files), datadir.InTheWay(files)...); len(unknown) > 0 || datadir.FirstForeign(files) != "" {
		t.Errorf("task/folders/datadir/names.go does not know %v, or the content of %q", unknown, datadir.FirstForeign(files))
	}
}

func TestNamesInDataFoldersOfReleasesAreListed(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	archives, _ := fs.Glob(os.DirFS(harness.CompatDir), "*/*.zip")
	d := harness.NewDesk(t, "lanjobs")
	for _, archive := range archives {
		commit, name := filepath.Split(archive)
		if slices.Contains([]string{"log.zip", "snapshot.zip", "run.zip"}, name) {
			unpack(d, commit, name, archive)
			checkAllListed(t, d.Path(archive))
		}
	}
}

func TestNamesThatANodeWritesAreListed(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	d := harness.NewDesk(t, "lanjobs")
	d.Serve("init", "--foreground")
	job := "name: all\nfiles: [passphrase]\nsetup: 'true'\nresults: [out]\nrun: seq 5000; date > out\n"
	if err := os.WriteFile(d.Path("job.yaml"), []byte(job), 0o600); err != nil {
		t.Fatal(err)
	}
	d.Must("submit", "job.yaml", "--wait")
	d.Must("run", "--local", "--", "echo", "hello")
	checkAllListed(t, d.Path("data"))
	checkAllListed(t, d.Path("data-run"))
	d.Must("leave", "--yes", "--force") // nobody has fetched the result
	checkAllListed(t, d.Path("data"))
}

func TestNewFolderWithForeignFilesIsRefused(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	backup, _ := filepath.Abs(filepath.Join(harness.CompatDir, harness.Releases(t)[0], "home.backup"))
	for _, foreign := range []string{"runner/bin/tool", "identity.json"} {
		d := harness.NewDesk(t, "lanjobs")
		putMine(d, "data", foreign)
		putMine(d, ".", "data-run/"+foreign)
		if err := os.WriteFile(d.Path("job.yaml"), []byte("name: one\nrun: 'true'\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		commands := [][]string{{"init", "--listen", d.Listen}, {"join", d.Listen}, {"join", d.Listen, "--replace"}, {"serve"}, {"submit", "job.yaml"},
			{"backup", "restore", backup, "--passphrase-file", "passphrase", "--replace", "--listen", d.Listen}}
		if foreign == "identity.json" { // these commands take the file for a stopped node
			commands = append(commands, []string{"restart", "--same-machine"}, []string{"leave", "--force", "--yes"})
		}
		for _, command := range commands {
			if _, diag, code := d.Try(command...); code != 7 || !strings.Contains(diag, foreign) || !strings.Contains(diag, "--data-dir "+d.Path("data/lanjobs")) {
				t.Errorf("%s: exit %d: %s", command, code, diag)
			}
		}
		d.Must("run", "--", "true")
		for _, folder := range []string{"data", "data-run"} {
			if left := filesIn(t, d.Path(folder)); !maps.Equal(left, map[string]string{foreign: "mine\n"}) {
				t.Errorf("%s has %v", folder, slices.Collect(maps.Keys(left)))
			}
		}
	}
}

func TestUsedFolderLosesNoForeignFile(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	d := harness.NewDesk(t, "lanjobs")
	releases := harness.Releases(t)
	unpack(d, releases[len(releases)-1], "log.zip", "data")
	unpack(d, releases[len(releases)-1], "run.zip", "data-run")
	kept := strings.Fields(`runner/bin/tool runner/setup/notes.txt runner/setup/old/a runner/attempt/draft.new runner/attempt/first/a runner/s/a runner/guard/a.journal
		runner/log/xmas.txt files/photo.jpg files/offers/a.pdf audit/2025.pdf raft/incoming/a raft/snapshots/a.tmp raft.next/a`)
	renamed := []string{"removals", "install.json", "node.log.1", "disk.try", "lanjobs.sock"}
	for _, folder := range []string{"data", "data-run"} {
		putMine(d, folder, slices.Concat(kept, renamed)...)
	}
	d.Serve("serve")
	d.Await("removals.saved-1", "status")
	d.Must("run", "--set", "setup=true", "--", "true")
	d.Must("run", "--local", "--set", "setup=true", "--", "true")
	d.Must("leave", "--yes", "--force")
	d.Serve("serve")
	for _, name := range renamed {
		kept = append(kept, name+".saved-1")
	}
	for _, folder := range []string{"data", "data-run"} {
		for _, name := range kept {
			if repo.ReadText(t, d.Path(folder), name) != "mine\n" {
				t.Errorf("%s/%s has changed", folder, name)
			}
		}
	}
}
