package setupcache

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
)

type wallClock struct {
	task.Clock
	now time.Time
}

func (c *wallClock) Wall() time.Time { return c.now }

type shelf struct {
	*Cache
	t     *testing.T
	clock *wallClock
	used  []Key
}

func newShelf(t *testing.T) *shelf {
	s := &shelf{t: t, clock: &wallClock{now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)}}
	s.Cache = &Cache{Root: t.TempDir(), Clock: s.clock, InUse: func(k Key) bool { return slices.Contains(s.used, k) },
		Empty: func(_ context.Context, dir string) error { return files.ClearDir(dir) }}
	return s
}

func (s *shelf) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *shelf) begin(k Key) {
	s.must(s.Begin(s.t.Context(), k, files.Owner{}, func() error { return nil }))
}

// put adds a whole folder without the wait for the disk.
func (s *shelf) put(k Key) {
	s.begin(k)
	s.must(os.WriteFile(s.done(k), nil, 0o600))
	s.clock.now = s.clock.now.Add(time.Second)
	s.Ready(k)
}

// keyOf returns the key that repeats one digit.
func keyOf(digit rune) Key { return Key(strings.Repeat(string(digit), len(Recipe{}.Key()))) }

// after lets time pass and sweeps. It checks which folders are left, by their first digits.
func (s *shelf) after(d time.Duration, want string) {
	s.t.Helper()
	s.clock.now = s.clock.now.Add(d)
	s.must(s.Sweep(s.t.Context()))
	entries, err := os.ReadDir(s.Root)
	s.must(err)
	left := slices.Compact(task.Map(entries, func(e os.DirEntry) string { return e.Name()[:1] }))
	if got := strings.Join(left, ""); got != want {
		s.t.Errorf("left: %q, want %q", got, want)
	}
}

func TestFolderIsReadyOnlyWhileItIsWhole(t *testing.T) {
	s := newShelf(t)
	if s.begin("a"); s.Ready("a") {
		t.Error("ready before the commit")
	}
	if s.must(s.Commit("a")); !s.Ready("a") {
		t.Error("not ready after the commit")
	}
	if s.must(os.Remove(s.Dir("a"))); s.Ready("a") {
		t.Error("ready although a person has deleted it")
	}
	if s.begin("a"); s.Ready("a") {
		t.Error("ready while it is made anew")
	}
}

func TestSweepRemovesOldAndHalfMadeFoldersThatNobodyUses(t *testing.T) {
	s := newShelf(t)
	s.put(keyOf('a'))
	s.put(keyOf('b'))
	s.put(keyOf('c'))
	s.begin(keyOf('d'))
	s.begin(keyOf('e'))
	unlock, err := s.Lock(t.Context(), keyOf('e'))
	s.must(err)
	s.after(keepFor/2, "abce")
	unlock()
	s.Ready(keyOf('b'))
	s.used = []Key{keyOf('c')}
	s.after(keepFor/2+time.Minute, "bc")
	s.used = nil
	s.after(keepFor/2, "c")
	s.after(keepFor/2, "")
}

func TestSweepKeepsTheNewestFolders(t *testing.T) {
	s := newShelf(t)
	for _, k := range "0123456789" {
		s.put(keyOf(k))
	}
	s.after(time.Minute, "0123456789")
	s.Ready(keyOf('0'))
	s.after(keepAtLeast, "03456789")
}
