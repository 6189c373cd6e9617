package follow

import (
	"bytes"
	"os"
	"testing"
)

// The spool returns what it was given, and its files do not outlast their use.
func TestSpool(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	t.Setenv("TMP", dir)
	var s spool
	var short, long spooled
	big := bytes.Repeat([]byte("x"), spoolFileBytes)
	for _, x := range []struct {
		to   *spooled
		data []byte
	}{{&short, []byte("a")}, {&long, big}, {&short, []byte("b")}, {&short, []byte("c")}} {
		if err := s.add(x.to, x.data); err != nil {
			t.Fatal(err)
		}
	}
	s.free(long)
	var out bytes.Buffer
	if err := short.copyTo(&out, make([]byte, 1)); err != nil || out.String() != "abc" || len(short) != 2 {
		t.Errorf("%q in %d extents, %v", &out, len(short), err)
	}
	if s.free(short); len(s.files) != 1 || s.newest.size != 0 {
		t.Errorf("%d files are left, the newest with %d bytes", len(s.files), s.newest.size)
	}
	s.close()
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
}
