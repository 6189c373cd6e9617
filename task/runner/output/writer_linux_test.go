package output

import (
	"strings"
	"syscall"
	"testing"

	"lanjobs/task/system/sysclock"
)

// A disk that fills up accepts a part of a record. Later records must follow the last complete one without a gap.
func TestLogIsReadableAfterAPartialWrite(t *testing.T) {
	dir := t.TempDir()
	w := NewWriter(dir, "x1", sysclock.New(), 0)
	kept := strings.Repeat("kept\n", 200_000) // large, so that the file size limit does not affect go test's own files
	w.Append(StreamOut, []byte(kept))
	var usual syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &usual); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: uint64(w.size) + 3, Max: usual.Max}); err != nil {
		t.Fatal(err)
	}
	w.Append(StreamOut, []byte("lost\n"))
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &usual); err != nil {
		t.Fatal(err)
	}
	w.Append(StreamOut, []byte("again\n"))
	w.Close()
	got := strings.TrimPrefix(readAll(t, dir, "x1", streamBoth), kept)
	if !strings.HasPrefix(got, "[lanjobs: 5 bytes") || !strings.HasSuffix(got, "file too large]\nagain\n") {
		t.Errorf("%.300q", got)
	}
}
