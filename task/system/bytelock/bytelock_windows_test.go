package bytelock

import (
	"errors"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"testing/iotest"

	"golang.org/x/sys/windows"
)

// lockedFile returns a file that a writer has locked far beyond its end, as GROMACS does, and its content.
func lockedFile(t *testing.T, size int) (reader, writer *os.File, content []byte) {
	content = make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	writer, err := os.Create(filepath.Join(t.TempDir(), "md.log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = writer.Close() })
	_, writeErr := writer.Write(content)
	lockErr := windows.LockFileEx(windows.Handle(writer.Fd()), windows.LOCKFILE_EXCLUSIVE_LOCK, 0, math.MaxInt32, 0, &windows.Overlapped{})
	reader, err = os.Open(writer.Name())
	if err := errors.Join(writeErr, lockErr, err); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = reader.Close() })
	return reader, writer, content
}

// Wine lets everyone read locked bytes, so this test can fail only on Windows.
func TestLockedFileIsRead(t *testing.T) {
	file, _, content := lockedFile(t, 1000)
	_, err := file.ReadAt(make([]byte, 1), 0)
	t.Logf("the error of a plain read: %v", err)
	withoutSeek := struct{ Reader }{Ignore(file)}
	if err := iotest.TestReader(withoutSeek, content); err != nil {
		t.Error(err)
	}
}

// failingReader fails with its error.
type failingReader windows.Errno

func (r failingReader) ReadAt([]byte, int64) (int, error) {
	return 0, &os.PathError{Op: "read", Err: windows.Errno(r)}
}

func TestRefusedReadGoesThroughAView(t *testing.T) {
	for _, size := range []int{0, 100, viewStep, 3*viewStep + 7} {
		file, writer, content := lockedFile(t, size)
		reader := fallback{first: failingReader(windows.ERROR_LOCK_VIOLATION), second: mapped{file}}
		got, err := io.ReadAll(io.NewSectionReader(reader, 0, math.MaxInt64))
		if err != nil || string(got) != string(content) {
			t.Errorf("read %d of %d bytes, or wrong ones; error %v", len(got), size, err)
		}
		if err := writer.Truncate(0); err != nil {
			t.Errorf("a view is left: %v", err)
		}
	}
}

func TestOtherErrorsGetNoView(t *testing.T) {
	file, _, _ := lockedFile(t, 100)
	reader := fallback{first: failingReader(windows.ERROR_CRC), second: mapped{file}}
	if _, err := reader.ReadAt(make([]byte, 1), 0); !errors.Is(err, windows.ERROR_CRC) {
		t.Errorf("the error is %v", err)
	}
}
