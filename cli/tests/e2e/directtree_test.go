//go:build e2e && linux

package e2e

import (
	"crypto/sha256"
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// awkwardNames are names of files and items that something on the way could split, expand, fold or cut.
var awkwardNames = []string{"a", "A", "b1", "7up", "two words", " edges ", "tab\there", "line\nbreak", "it's", `say "hi"`, "A$AP", "$HOME", "${HOME}",
	"$(echo x)", "`echo y`", "semi;colon", "this&that", "a|b", "<in>", "#1", "~", "100%", "%41", "a+b", "k=v", "a,b", "a:b", "-rf", "--help", "-",
	"*", "?", "[1]", "]", "!", "{}", "{x,y}", `back\slash`, `end\`, "caf\u00e9", "cafe\u0301", "日本語", "🎬", "\x1b[31m", "dots..tar.gz", "end.", ".hidden",
	strings.Repeat("long", 60)}

// notUTF8 is a name in Windows-1252, as old archives leave them.
const notUTF8 = "gr\xfc\xdfe"

// awkwardSizes lie on both sides of the sizes at which lanjobs changes its way: a line at a terminal, the fingerprint of a listed file,
// files inside the job, and the longest line that is kept together.
var awkwardSizes = []int{64 << 10, 128 << 10, task.MaxFilesBytes / 2, task.MaxFilesBytes, 1 << 20}

// treeEntry is a file, folder, link or pipe of a fileTree.
type treeEntry struct {
	name   string
	mode   fs.FileMode
	target string // of a link
	size   int
	date   time.Time
}

// fileTree describes a folder, so that it can be written more than once.
type fileTree struct {
	inputs  string // the folder with the entries
	entries []treeEntry
}

// randomTree returns a few entries, each with another name.
func randomTree(r *rand.Rand) *fileTree {
	tree := &fileTree{inputs: harness.AnyOf(r, ".", "in", "in", "in put")}
	folders := []string{tree.inputs, tree.inputs}
	var files []string
	for n, i := range r.Perm(len(awkwardNames))[:3+r.IntN(6)] {
		word := awkwardNames[i]
		if r.IntN(150) == 0 {
			word = notUTF8 + strconv.Itoa(n)
		}
		folder := harness.AnyOf(r, folders...)
		e := treeEntry{name: path.Join(folder, word+harness.AnyOf(r, ".dat", ".dat", ".dat", ".dat", ".DAT", ""))}
		switch kind := r.IntN(20); {
		case kind < 3:
			e.name, e.mode = path.Join(folder, word), fs.ModeDir
			folders = append(folders, e.name)
		case kind < 5 && len(files) > 0:
			e.mode = fs.ModeSymlink
			e.target, _ = filepath.Rel(folder, harness.AnyOf(r, harness.AnyOf(r, files...), harness.AnyOf(r, files...), "nowhere"))
		case kind == 5:
			e.mode = fs.ModeNamedPipe
		default:
			e.mode = harness.AnyOf[fs.FileMode](r, 0o644, 0o644, 0o600, 0o755, 0o700, 0o444, 0o640)
			e.size = harness.AnyOf(r, 0, 1, r.IntN(100), r.IntN(5000), r.IntN(5000), harness.AnyOf(r, awkwardSizes...)+r.IntN(3)-1)
			e.date = time.Date(harness.AnyOf(r, 1985, 2000, 2019, 2045), 1, 1, 0, 0, r.IntN(2)*r.IntN(1e7), 0, time.UTC)
			files = append(files, e.name)
		}
		tree.entries = append(tree.entries, e)
	}
	return tree
}

// write creates the tree in dir. With other, each file has other content, and the same size unless it was empty.
func (tree *fileTree) write(t *testing.T, dir string, other bool) {
	t.Helper()
	err := errors.Join(os.MkdirAll(filepath.Join(dir, tree.inputs), 0o755), os.Mkdir(filepath.Join(dir, "out"), 0o755))
	for _, e := range tree.entries {
		switch name := filepath.Join(dir, e.name); e.mode.Type() {
		case fs.ModeDir:
			err = errors.Join(err, os.Mkdir(name, 0o755))
		case fs.ModeSymlink:
			err = errors.Join(err, os.Symlink(e.target, name))
		case fs.ModeNamedPipe:
			err = errors.Join(err, syscall.Mkfifo(name, 0o644))
		default:
			content := make([]byte, e.size)
			_, _ = rand.NewChaCha8(sha256.Sum256([]byte(e.name))).Read(content) // it never fails
			if other && e.size == 0 {
				content = []byte("not empty")
			} else if other {
				content = task.Map(content, func(b byte) byte { return ^b })
			}
			err = errors.Join(err, os.WriteFile(name, content, 0o600), os.Chmod(name, e.mode), os.Chtimes(name, e.date, e.date))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
}

// fileFacts is what lanjobs promises to carry of a file (docs/reference/files.md).
type fileFacts struct {
	Size                int
	Sum                 [4]byte
	Executable, Private bool
	Date                int64 // 0 if the file was written just now
}

// factsOfFiles returns the files below dir, including the links to files.
func factsOfFiles(t *testing.T, dir string) map[string]fileFacts {
	t.Helper()
	found := map[string]fileFacts{}
	err := filepath.WalkDir(dir, func(name string, _ fs.DirEntry, err error) error {
		info, broken := os.Stat(name)
		if err != nil || broken != nil || !info.Mode().IsRegular() {
			return err
		}
		content, err := os.ReadFile(name)
		sum := sha256.Sum256(content)
		facts := fileFacts{Size: len(content), Sum: [4]byte(sum[:]), Executable: info.Mode()&0o100 != 0, Private: info.Mode()&0o004 == 0}
		if time.Since(info.ModTime()).Abs() > 24*time.Hour {
			facts.Date = info.ModTime().Unix()
		}
		found[strings.TrimPrefix(name, dir+"/")] = facts
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}
