package transfer

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// entry is a file of a tar archive.
type entry struct{ name, content string }

func named(content string) entry { return entry{string(filestore.SumOfText(content)), content} }

func archiveOf(t *testing.T, entries ...entry) []byte {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, e := range entries {
		check(t, w.WriteHeader(&tar.Header{Name: e.name, Size: int64(len(e.content))}))
		_, err := io.WriteString(w, e.content)
		check(t, err)
	}
	check(t, w.Close())
	return out.Bytes()
}

func TestManySmallFilesTravelFromAnArchiveToAnAttempt(t *testing.T) {
	tier.Medium(t)
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		var entries []entry
		for i := range filestore.MaxGroup + 40 {
			e := named(fmt.Sprint("text ", i))
			entries = append(entries, e)
			l.inputs.Inputs = append(l.inputs.Inputs, transport.FileInput{Name: fmt.Sprint(i), Size: int64(len(e.content)), Sum: task.Sum(e.name)})
		}
		whole := archiveOf(t, entries...)
		// The first upload breaks within the third file, so the second finds whole files and a part of one.
		if err := l.machines["a"].UploadArchive(t.Context(), bytes.NewReader(whole[:2*1024+512+3])); !errors.Is(err, task.ErrInvalid) {
			t.Errorf("half an archive: %v", err)
		}
		check(t, l.machines["a"].UploadArchive(t.Context(), bytes.NewReader(whole)))
		w := &workspace.Workspace{Dir: t.TempDir()}
		check(t, l.machines["b"].Attempts.Fetch(t.Context(), w))
		for i, e := range entries {
			if got, err := os.ReadFile(filepath.Join(w.Dir, fmt.Sprint(i))); string(got) != e.content {
				t.Fatalf("file %d has %q: %v", i, got, err)
			}
		}
	})
}

func TestArchiveIsRefusedAtItsFirstFault(t *testing.T) {
	for name, c := range map[string]struct {
		body   []byte
		want   error
		stored int
	}{
		"no archive":     {[]byte(strings.Repeat("text", 200)), task.ErrInvalid, 0},
		"wrong name":     {archiveOf(t, named("a"), entry{"../b", "b"}, named("c")), task.ErrInvalid, 1},
		"wrong checksum": {archiveOf(t, named("a"), entry{named("b").name, "x"}, named("c")), filestore.ErrWrongSum, 1},
		"twice":          {archiveOf(t, named("a"), named("a")), task.ErrConflict, 1},
	} {
		onLAN(t, "a", func(t *testing.T, l *lan) {
			m := l.machines["a"]
			err := m.UploadArchive(t.Context(), bytes.NewReader(c.body))
			parts, _ := filepath.Glob(filepath.Join(m.dir, "*.part"))
			if !errors.Is(err, c.want) || len(m.store.List()) != c.stored || len(parts) > 0 {
				t.Errorf("%s: %v, with %d files and the parts %v", name, err, len(m.store.List()), parts)
			}
		})
	}
}

// Two equal names stand for two that differ only in case, on a file system that ignores it.
func TestSmallInputsWithCollidingNamesEndTheAttempt(t *testing.T) {
	onLAN(t, "a", func(t *testing.T, l *lan) {
		l.store("same", "one", "a")
		l.store("same", "two", "a")
		l.ends("a", task.EndNoRoom, 0, "collides")
	})
}
