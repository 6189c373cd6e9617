package fsync

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func mustHold(t *testing.T, path, want string) {
	t.Helper()
	if text, err := os.ReadFile(path); err != nil || string(text) != want {
		t.Errorf("%s has %q, want %q: %v", path, text, want, err)
	}
}

func TestWriteFileIsAtomicAndPrivate(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.WriteFile("f", []byte("old"), 0o644), WriteFile("f", []byte("new")), os.MkdirAll("folder/x", 0o700)); err != nil {
		t.Fatal(err)
	}
	mustHold(t, "f", "new")
	if info, err := os.Stat("f"); err != nil || runtime.GOOS != "windows" && info.Mode() != 0o600 {
		t.Errorf("%v: %v", info, err)
	}
	if err := WriteFile("folder", []byte("new")); err == nil {
		t.Error("a folder was replaced")
	}
	if files, _ := os.ReadDir("."); len(files) != 2 {
		t.Errorf("left behind: %v", files)
	}
}

func TestReplaceRenamesOnlyAWholeDraft(t *testing.T) {
	t.Chdir(t.TempDir())
	drives := &recorder{}
	defer Use(drives)()
	replace := func(draftName string, fillErr error) error {
		draft, err := os.Create(draftName)
		if err != nil {
			t.Fatal(err)
		}
		return Replace("f", draft, func() error {
			_, err := draft.WriteString(draftName)
			return errors.Join(err, fillErr)
		})
	}
	if err := replace("a", nil); err != nil || !slices.Equal(drives.log, []string{"send a", "barrier a"}) {
		t.Errorf("%v: %v", drives.log, err)
	}
	if err := replace("b", syscall.ENOSPC); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("a full disk: %v", err)
	}
	if err := replace("x", nil); !errors.Is(err, syscall.EIO) {
		t.Errorf("a broken drive: %v", err)
	}
	mustHold(t, "f", "a")
	if files, _ := os.ReadDir("."); len(files) != 1 {
		t.Errorf("left behind: %v", files)
	}
}

// Only Windows can fail this test.
func TestWriteFileReplacesAFileThatIsBeingRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "record")
		reader, err := os.OpenFile(path, os.O_RDONLY|os.O_CREATE, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		defer reader.Close()
		defer time.AfterFunc(100*time.Millisecond, func() { _ = reader.Close() }).Stop()
		err = WriteFile(path, []byte("new"))
		if text, _ := os.ReadFile(path); err != nil || string(text) != "new" {
			t.Errorf("the file has %q: %v", text, err)
		}
	})
}
