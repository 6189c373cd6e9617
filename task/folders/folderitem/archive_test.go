package folderitem

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

// project returns a folder p with all that a filter might leave out.
func project() fstest.MapFS {
	date := time.Unix(1_700_000_000, 123_456_700)
	return fstest.MapFS{
		"p/.git/HEAD":                  {Data: []byte("ref"), Mode: 0o644, ModTime: date},
		"p/.git/refs/tags":             {Mode: fs.ModeDir | 0o755},
		"p/.gitignore":                 {Data: []byte(".env"), Mode: 0o644, ModTime: date},
		"p/.env":                       {Data: []byte("key"), Mode: 0o600, ModTime: date},
		"p/venv/pyvenv.cfg":            {Mode: 0o644, ModTime: date},
		"p/" + strings.Repeat("ü", 80): {Data: bytes.Repeat([]byte("x"), 513), Mode: 0o755, ModTime: date.Add(-time.Hour)},
		"p/venv/.lanjobs-replaced/old": {Data: []byte("old"), Mode: 0o644},
		"p/socket":                     {Mode: fs.ModeSocket},
	}
}

func read(t *testing.T, fsys fs.FS, results ...string) *Tree {
	t.Helper()
	tree, err := Read(fsys, "p", results)
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

func unpackInto(t *testing.T, dir string, archive io.Reader) error {
	t.Helper()
	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	return Unpack(t.Context(), archive, Destination{Root: root, Skips: func(string) bool { return false }, Placed: func(string) error { return nil }})
}

func TestFolderArrivesWhole(t *testing.T) {
	fsys := project()
	hasLinks := runtime.GOOS != "windows"
	if hasLinks {
		fsys["p/up"] = &fstest.MapFile{Mode: fs.ModeSymlink, Data: []byte("..")}
		fsys["p/broken"] = &fstest.MapFile{Mode: fs.ModeSymlink, Data: []byte("/no/where")}
	}
	tree := read(t, fsys)
	var archive bytes.Buffer
	if _, err := tree.Pack(t.Context(), &archive); err != nil || int64(archive.Len()) != tree.ArchiveSize() {
		t.Fatalf("Pack wrote %d bytes with the error %v, want %d", archive.Len(), err, tree.ArchiveSize())
	}
	dir := t.TempDir()
	if err := unpackInto(t, dir, &archive); err != nil {
		t.Fatal(err)
	}
	arrived, err := ReadPath(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	want := 9
	if hasLinks {
		want += 2
	}
	if arrived.Len() != want+1 || !slices.Equal(tree.Special, []string{"socket"}) {
		t.Fatalf("got the entries %v and the special files %v, want %d below the top, and socket", arrived.entries, tree.Special, want)
	}
	for i, got := range arrived.entries {
		sent := tree.entries[i]
		if sent.mode.IsDir() || !hasLinks {
			got.mode, sent.mode = got.mode.Type(), sent.mode.Type()
		}
		if got != sent {
			t.Errorf("got %+v, want %+v", got, sent)
		}
	}
}

var edits = map[string]func(fstest.MapFS){
	"deletion":     func(m fstest.MapFS) { delete(m, "p/.git/HEAD") },
	"empty folder": func(m fstest.MapFS) { m["p/new"] = &fstest.MapFile{Mode: fs.ModeDir} },
	"mode":         func(m fstest.MapFS) { m["p/.env"].Mode = 0o644 },
	"shorter file": func(m fstest.MapFS) { m["p/.env"].Data = nil },
	"same size": func(m fstest.MapFS) {
		m["p/.env"] = &fstest.MapFile{Data: []byte("KEY"), Mode: 0o600, ModTime: time.Unix(5, 0)}
	},
	"new name": func(m fstest.MapFS) {
		m["p/.enw"] = m["p/.env"]
		delete(m, "p/.env")
	},
}

func TestEachEditIsNoticed(t *testing.T) {
	for name, edit := range edits {
		fsys := project()
		before := read(t, fsys)
		oldSum, _ := before.ContentSum(t.Context())
		edit(fsys)
		if _, err := before.Pack(t.Context(), io.Discard); !errors.Is(err, ErrChanged) {
			t.Errorf("%s: Pack returned %v, want ErrChanged", name, err)
		}
		after := read(t, fsys)
		newSum, _ := after.ContentSum(t.Context())
		if fmt.Sprint(after.Stamp()) == fmt.Sprint(before.Stamp()) || newSum == oldSum {
			t.Errorf("%s: got the same stamp or checksum, want both to differ", name)
		}
	}
}

func TestResultsAndOwnFilesAreNoChange(t *testing.T) {
	fsys := project()
	before := read(t, fsys, "out/a.zip")
	fsys["p/out/a.zip"] = &fstest.MapFile{Data: []byte("zip"), ModTime: time.Unix(1_800_000_000, 0)}
	fsys["p/.lanjobs-1.part"] = &fstest.MapFile{Data: []byte("z")}
	after := read(t, fsys, "out/a.zip")
	if !slices.Equal(after.entries, before.entries) || !slices.Equal(after.OldResults, []string{"out/a.zip"}) {
		t.Errorf("got %v with the old results %v, want %v and out/a.zip", after.entries, after.OldResults, before.entries)
	}
}

func TestImpossibleNameIsRefused(t *testing.T) {
	fsys := project()
	fsys["p/"+strings.Repeat("a", 2000)] = &fstest.MapFile{}
	if _, err := Read(fsys, "p", nil); err == nil || !strings.Contains(err.Error(), "Rename it") {
		t.Errorf("got %v, want the advice to rename the file", err)
	}
}

func TestWalkStopsAtTheLimit(t *testing.T) {
	tree := &Tree{fsys: project(), dir: "p", entries: make([]entry, MaxEntries-1)}
	if err := tree.addFolder(".", 0o755); !errors.Is(err, ErrTooLarge) || tree.Len() != MaxEntries+1 {
		t.Errorf("got %v after %d entries, want ErrTooLarge after %d", err, tree.Len(), MaxEntries+1)
	}
}

func TestNothingIsWrittenThroughALink(t *testing.T) {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	err := errors.Join(
		w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: "real"}),
		w.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: "link", Linkname: "real"}),
		w.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: "link/file"}),
		w.Close())
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	err = unpackInto(t, dir, &archive)
	_, isNamed := errors.AsType[*EntryError](err)
	if _, missing := os.Stat(filepath.Join(dir, "real", "file")); !isNamed || missing == nil {
		t.Errorf("got the error %v and %v for the file, want an EntryError and no file", err, missing)
	}
}
