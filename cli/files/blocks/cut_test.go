package blocks

import (
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"lanjobs/task"
)

func newSpool(t *testing.T, parent string) *Spool {
	t.Helper()
	s, err := Open(filepath.Join(parent, "absent"), parent)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Remove)
	s.capacity = 1 << 20
	return s
}

func TestBlocksAreFullOfWholeLinesAndAddUpToTheInput(t *testing.T) {
	for seed := range uint64(100) {
		r, s := rand.New(rand.NewPCG(seed, 0)), newSpool(t, t.TempDir())
		rest, size := string(task.Map(make([]byte, seed), func(byte) byte { return "ab\x00\xff\r\n"[r.IntN(6)] })), 1+r.IntN(30)
		var input io.Reader = strings.NewReader(rest)
		if seed%2 == 1 {
			input = iotest.OneByteReader(input)
		}
		files, err := s.Cut(input, int64(size))
		for i, f := range files {
			want := rest
			if end := strings.IndexByte(rest, '\n'); len(rest) >= size && end >= 0 {
				want = rest[:max(strings.LastIndexByte(rest[:size], '\n'), end)+1]
			}
			if got, _ := os.ReadFile(s.Path(f)); string(got) != want || int(f.Size) != len(want) || want == "" && i > 0 {
				t.Fatalf("seed %d: %+v has %q, want %q", seed, f, got, want)
			}
			rest = rest[len(want):]
		}
		if err != nil || rest != "" || len(files) == 0 {
			t.Fatalf("seed %d: %d blocks leave %q: %v", seed, len(files), rest, err)
		}
	}
}

func TestEndlessOrBrokenInputIsRefused(t *testing.T) {
	s := newSpool(t, t.TempDir())
	if _, err := s.Cut(iotest.ErrReader(os.ErrClosed), 9); !errors.Is(err, os.ErrClosed) {
		t.Error(err)
	}
	if _, err := s.Cut(rand.NewChaCha8([32]byte{}), 1<<30); err == nil || !strings.Contains(err.Error(), "free in") {
		t.Error(err)
	}
	c := &cutter{spool: s, done: make([]task.File, task.MaxFiles)}
	if err := errors.Join(c.createBlock(), c.write([]byte("a\n"), 1)); !errors.Is(err, ErrTooMany) {
		t.Error(err)
	}
}

func TestOnlyAbandonedSpoolsAreRemoved(t *testing.T) {
	parent := t.TempDir()
	live, killed := newSpool(t, parent), &Spool{dir: filepath.Join(parent, dirPrefix+"1")}
	first := blockFile(0, 0)
	if err := errors.Join(os.Mkdir(killed.dir, 0o700), os.WriteFile(killed.Path(first), nil, 0o600), os.WriteFile(live.Path(first), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	newSpool(t, parent).Remove()
	if left, _ := os.ReadDir(parent); len(left) != 1 || left[0].Name() != filepath.Base(live.dir) {
		t.Errorf("left %v", left)
	}
}
