package filestore

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// handClock moves only when a test says so.
type handClock struct {
	task.Clock
	now time.Duration
}

func (c *handClock) Awake() time.Duration { return c.now }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, cfg Config) *Store {
	t.Helper()
	if cfg.Dir == "" {
		cfg.Dir = t.TempDir()
	}
	if cfg.Clock == nil {
		cfg.Clock = &handClock{}
	}
	s, err := Open(cfg)
	check(t, err)
	return s
}

// put writes the missing bytes of a file up to a given length, and commits the file if it is then complete.
func put(s *Store, content string, upTo int) error {
	in, err := s.Begin(SumOfText(content))
	if err != nil {
		return err
	}
	defer in.Close()
	if err := in.Append(context.Background(), strings.NewReader(content[in.Size():]), int64(upTo)-in.Size()); err != nil || upTo < len(content) {
		return err
	}
	return in.Commit(context.Background(), SumOfText(content))
}

func TestFileIsStoredOnlyWithTheRightChecksum(t *testing.T) {
	tier.Slow(t)
	content := "begin" + string(zeros[:]) + string(zeros[5:]) + "middle" + string(zeros[6:]) + string(zeros[:])
	sum := SumOfText(content)
	for _, cut := range []int{3, 2 * blockSize, len(content) - 1} {
		for _, damaged := range []bool{false, true} {
			s := open(t, Config{})
			check(t, put(s, content, cut))
			if damaged {
				check(t, os.WriteFile(s.path(sum)+partSuffix, bytes.Repeat([]byte("x"), cut), 0o600))
			}
			s = open(t, s.cfg)
			if n, whole := s.Arrived(sum); n != int64(cut) || whole {
				t.Fatalf("after a restart the store has %d of %d bytes, whole: %v", n, cut, whole)
			}
			if damaged {
				err := put(s, content, len(content))
				if left, _ := os.ReadDir(s.cfg.Dir); !errors.Is(err, ErrWrongSum) || len(left) > 0 {
					t.Fatalf("a damaged part ends with %v and leaves %v", err, left)
				}
			}
			check(t, put(s, content, len(content)))
			if got, _ := os.ReadFile(s.path(sum)); string(got) != content {
				t.Errorf("cut at %d: the file differs", cut)
			}
		}
	}
}

func TestChangeThroughALinkIsNoticed(t *testing.T) {
	s, sum, link := open(t, Config{}), SumOfText("film"), filepath.Join(t.TempDir(), "input")
	check(t, errors.Join(put(s, "film", 4), s.Link(sum, link), os.Chtimes(link, time.Now(), time.Now())))
	if !s.Has(t.Context(), sum) {
		t.Fatal("a file that was only touched is gone")
	}
	check(t, errors.Join(os.Chmod(link, 0o600), os.WriteFile(link, []byte("FILM"), 0)))
	if s.Has(t.Context(), sum) {
		t.Fatal("a changed file counts as stored")
	}
	check(t, put(s, "film", 4))
}

func TestAddDoesNotModifyLinkedFiles(t *testing.T) {
	s, original, result := open(t, Config{}), filepath.Join(t.TempDir(), "original"), filepath.Join(t.TempDir(), "result")
	check(t, errors.Join(os.WriteFile(original, []byte("film"), 0o600), os.Link(original, result)))
	file, err := os.Open(result)
	check(t, err)
	defer file.Close()
	check(t, s.Add(t.Context(), task.File{Size: 4, Sum: SumOfText("film")}, file, result))
	check(t, os.WriteFile(original, []byte("edit"), 0))
	if !s.Has(t.Context(), SumOfText("film")) {
		t.Error("editing the original has changed the result")
	}
}

func TestSumsCannotNameOtherFiles(t *testing.T) {
	s := open(t, Config{})
	check(t, os.WriteFile(filepath.Join(s.cfg.Dir, "..", "key"), nil, 0o600))
	_, read := s.Open("../key")
	if _, written := s.Begin("../key"); read == nil || written == nil {
		t.Errorf("reading: %v, writing: %v", read, written)
	}
}
