package receipts

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"lanjobs/task"
)

type fixedClock struct {
	task.Clock
	now time.Time
}

func (c *fixedClock) Wall() time.Time { return c.now }

func TestBookLevelsOffAndKeepsTheLatestReceipts(t *testing.T) {
	dir, results, clock := t.TempDir(), t.TempDir(), &fixedClock{now: time.Unix(1e9, 0)}
	deliver := func(name string, size int64) {
		book := Open(dir, clock)
		book.Add(filepath.Join(results, name), Receipt{Size: size, Sum: task.Sum(fmt.Sprintf("%064d", size))})
		if err := book.Save(); err != nil {
			t.Fatal(err)
		}
	}
	deliver("old", 1)
	clock.now = clock.now.Add(2 * lifetime)
	deliver("once", 2)
	for size := range int64(2000) {
		deliver("often", size)
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*"))
	text, err := os.ReadFile(files[0])
	if err != nil || len(files) != 1 || len(text) > minCompactBytes {
		t.Fatalf("%q have %d bytes: %v", files, len(text), err)
	}
	if err := os.WriteFile(files[0], append(text, `{"path":"cut`...), 0o600); err != nil {
		t.Fatal(err)
	}
	deliver("after a power cut", 3)
	for name, want := range map[string]int64{"old": 0, "once": 2, "often": 1999, "after a power cut": 3} {
		if got, _ := Open(dir, clock).Find(filepath.Join(results, name)); got.Size != want {
			t.Errorf("%s has %+v, want the size %d", name, got, want)
		}
	}
}
