package preflight

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"
)

func TestStampsSeeAChangeThatKeepsTheSize(t *testing.T) {
	old, later := time.Unix(1e9, 0), time.Unix(2e9, 0)
	for name, c := range map[string]struct {
		limit int64
		text  string
		date  time.Time
		want  bool
	}{
		"the date is set back":    {100, "320", old, true},
		"only the date is new":    {100, "640", later, false},
		"too large to be read":    {1, "320", later, true},
		"too large and untouched": {1, "", old, false},
	} {
		dir := t.TempDir()
		write := func(text string, date time.Time) {
			path := filepath.Join(dir, "a.png")
			if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
			if err := os.Chtimes(path, date, date); err != nil {
				t.Fatal(err)
			}
		}
		write("640", old)
		before := stampOf(dir, "a.png", c.limit)
		if c.text != "" {
			write(c.text, c.date)
		}
		if got := before.IsChangedIn(stampOf(dir, "a.png", c.limit)); got != c.want {
			t.Errorf("%s: changed is %t", name, got)
		}
	}
}

func TestItemsThatAreNoFilesShareAQuestion(t *testing.T) {
	const items = 10 * stampsAtOnce
	isFile := map[int]bool{0: true, 1: true, stampsAtOnce + 2: true, items - 1: true}
	batch := &ItemFiles{Dir: t.TempDir(), Names: make([]string, items)}
	for i := range items {
		if i != 5 { // stands for an item that is none of the user's
			batch.Names[i] = strconv.Itoa(i)
		}
		if !isFile[i] {
			continue
		}
		if err := os.WriteFile(filepath.Join(batch.Dir, batch.Names[i]), make([]byte, i), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	questions := 0
	request := &Request{Stamp: batch, Ask: func(_ string, access func() ([]byte, error)) ([]byte, error) {
		questions++
		return access()
	}}
	found, err := request.stampItems()
	if err != nil {
		t.Fatal(err)
	}
	for i, stamp := range found.Stamps {
		if stamp.IsFile != isFile[i] || isFile[i] && (stamp.File.Size != int64(i) || stamp.Sum == nil) {
			t.Errorf("item %d has the stamp %+v; it is a file: %t", i, stamp, isFile[i])
		}
	}
	if most := items/stampsAtOnce + len(isFile); questions > most {
		t.Errorf("got %d questions, want at most %d", questions, most)
	}
}
