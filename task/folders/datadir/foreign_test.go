package datadir

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task/system/systemtest"
)

const (
	someSum      = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
	someIdentity = `{"format": 1, "node_id": "de18c039-80b2-4d90-9d4f-fd82cf9eafc2", "name": "pi"}`
	someKey      = "-----BEGIN PRIVATE KEY-----\n"
)

// folderOf returns a folder with files and their texts. A name that ends with a slash is an empty folder.
func folderOf(files map[string]string) fstest.MapFS {
	dir := fstest.MapFS{}
	for name, text := range files {
		if folder, isFolder := strings.CutSuffix(name, "/"); isFolder {
			dir[folder] = &fstest.MapFile{Mode: fs.ModeDir}
		} else {
			dir[name] = &fstest.MapFile{Data: []byte(text)}
		}
	}
	return dir
}

func TestForeignContentUnderOurNamesIsFound(t *testing.T) {
	for name := range strings.FieldsSeq(`runner runner/bin/tool runner/bin/lanjobs runner/setup/notes.txt runner/attempt/xml/a.xml runner/log/x1.0 runner/notes
		runner/s/a runner/guard/a.log runner/copies/a/b runner/deadlines files files/photo.jpg files/offers/a.pdf files.orphans programs/tool programs/record.json
		audit/2025.pdf audit/audit.jsonl audit.generation-1/a raft/plan.pdf raft/raft.db raft/incoming/a raft/snapshots/a.tmp raft.mark raft.next/a raft.lost-1/a
		aside-1/a identity.json node.key node.key.next ca.key node.db node.db/a node.log node.log.1 lanjobs.sock run.lock disk.try ledger.reserve removals
		install.json files/` + someSum) {
		if got := FirstForeign(folderOf(map[string]string{name: "mine\n"})); got != name {
			t.Errorf("%s: found %q", name, got)
		}
	}
	if got := FirstForeign(folderOf(map[string]string{"node.key": someKey})); got != "node.key" {
		t.Errorf("another program's key: found %q", got)
	}
}

func TestOurFilesAndOtherNamesAreNotForeign(t *testing.T) {
	for name, files := range map[string]map[string]string{
		"other names":          {"notes.txt": "mine", "jogger/bin/tool": "mine", "Files/photo.jpg": "mine", "raft.txt": "mine", "lost+found/#12": "?"},
		"empty folders":        {"runner/bin/": "", "runner/attempt/": "", "files/": "", "programs/old/": "", "audit/": ""},
		"litter":               {"files/.DS_Store": "?", "files/lost+found/#12": "?"},
		"a login":              {"logins/home/login.json": "{}", "ui.key": "?"},
		"a log":                {"node.log": "time=2026-01-01T00:00:00Z level=INFO msg=x\n", "node.log.1": `{"time":"2026","level":"INFO"}`},
		"a refused start":      {"node.log": "lanjobs: the port is in use\n"},
		"a power cut":          {"node.db": "\x00\x00\x00", "node.key": someKey, "identity.json.123.tmp": "{", "try-123/": "", "node.log": ""},
		"a deleted aside-1":    {"files/offers/": "", "files/" + someSum: "input", "removals": "1 2 3 4\n", "install.json": "[]", "ledger.reserve": "\xff\xfe\xfd\xfc\x80"},
		"programs and permits": {"programs/record.json": "{}\n", "programs/0123456789abcdef/lanjobs": "?", "launcher-" + someSum: someSum},
	} {
		if got := FirstForeign(folderOf(files)); got != "" {
			t.Errorf("%s: %s counts as foreign", name, got)
		}
	}
}

// ignoringCase is a file system like those of macOS and Windows.
type ignoringCase struct{ stored fstest.MapFS }

func (i ignoringCase) Open(name string) (fs.File, error) {
	spelled := name
	_ = fs.WalkDir(i.stored, ".", func(path string, _ fs.DirEntry, _ error) error {
		if strings.EqualFold(path, name) {
			spelled = path
		}
		return nil
	})
	return i.stored.Open(spelled)
}

func TestCaseCountsAsTheFileSystemDoes(t *testing.T) {
	for _, name := range []string{"Runner/Bin/tool", "FILES/photo.jpg", "Node.Log"} {
		dir := folderOf(map[string]string{name: "mine\n"})
		if exact, folded := FirstForeign(dir), FirstForeign(ignoringCase{dir}); exact != "" || folded != name {
			t.Errorf("%s: found %q where case counts, and %q where it does not", name, exact, folded)
		}
	}
}

func writeFiles(t *testing.T, names ...string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	files := map[string]string{}
	for _, name := range names {
		files[name] = "mine\n"
	}
	if err := os.CopyFS(dir, folderOf(files)); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestLinksAreJudgedByTheirTargets(t *testing.T) {
	elsewhere := writeFiles(t, "full/bin/tool", "empty/", "notes")
	for _, c := range []struct{ link, target, want string }{
		{"runner", "full", "runner/bin/tool"},
		{"node.log", "notes", "node.log"},
		{"files", "empty", ""},
		{"node.log", "missing", ""},
		{"other", "full", ""},
	} {
		dir := t.TempDir()
		systemtest.Symlink(t, filepath.Join(elsewhere, c.target), filepath.Join(dir, c.link))
		if got := FirstForeign(os.DirFS(dir)); got != c.want {
			t.Errorf("%s -> %s: found %q, want %q", c.link, c.target, got, c.want)
		}
	}
}

func TestWasUsedNeedsAnIdentityOfOurs(t *testing.T) {
	for name, want := range map[string]bool{"identity.json": true, "aside-2/identity.json": true, "backup/identity.json": false} {
		if WasUsed(folderOf(map[string]string{name: someIdentity})) != want || WasUsed(folderOf(map[string]string{name: `{"name": "me"}`})) {
			t.Errorf("%s is judged wrongly", name)
		}
	}
}

func TestRemoveLeavesForeignFiles(t *testing.T) {
	dir := writeFiles(t, "files/"+someSum, "files/offers/"+someSum, "files/photo.jpg", "raft.next/ready", "raft.next/raft/raft.db")
	if err := Files.Remove(filepath.Join(dir, "files")); err != nil {
		t.Fatal(err)
	}
	if err := NextRaft.Remove(filepath.Join(dir, "raft.next")); err != nil {
		t.Fatal(err)
	}
	tops, _ := fs.Glob(os.DirFS(dir), "*")
	inside, _ := fs.Glob(os.DirFS(dir), "*/*")
	if left := append(tops, inside...); !slices.Equal(left, []string{"files", "files/photo.jpg"}) {
		t.Errorf("left: %v", left)
	}
}
