package output

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestAReaderKeepsTheFileThatIsReplaced(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "x1.1")
	if err := os.WriteFile(path, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	reader, err := openToRead(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(removeForReuse(path), os.WriteFile(path, []byte("new"), 0o600)); err != nil {
		t.Error(err)
	}
	text, err := io.ReadAll(reader)
	if err := errors.Join(err, reader.Close()); string(text) != "old" || err != nil {
		t.Errorf("the reader has %q, %v", text, err)
	}
	if left, err := os.ReadDir(dir); len(left) != 1 || err != nil {
		t.Errorf("the folder has %v, %v", left, err)
	}
}
