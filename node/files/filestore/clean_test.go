package filestore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// TestCleanUpKeepsWhatIsNeeded checks random operations against a model. The leader may be absent or deposed, and other operations run while
// its response is in transit.
func TestCleanUpKeepsWhatIsNeeded(t *testing.T) {
	tier.Slow(t)
	deleted := 0
	for seed := range uint64(30) {
		random, clock := rand.New(rand.NewPCG(seed, 0)), &handClock{}
		needed, promised, pinned := map[task.Sum]bool{}, map[task.Sum]time.Duration{}, map[task.Sum]func(){}
		var s *Store
		act := func() {
			content := fmt.Sprint(random.IntN(4))
			switch sum := SumOfText(content); random.IntN(6) {
			case 0, 1:
				_ = put(s, content, 1)
				s.Promise(sum)
				promised[sum] = clock.now + PromiseFor
				needed[sum] = needed[sum] || random.IntN(2) == 0
			case 2, 3:
				delete(needed, sum)
			case 4:
				if unpin := pinned[sum]; unpin != nil {
					unpin()
					delete(pinned, sum)
				} else if s.Has(t.Context(), sum) {
					pinned[sum] = s.Pin(sum)
				}
			case 5:
				clock.now += []time.Duration{time.Minute, time.Hour, 2 * cacheFor}[random.IntN(3)]
			}
		}
		s = open(t, Config{Clock: clock, Space: func() (int64, int64, error) { return random.Int64N(10), 100, nil },
			Needed: func(_ context.Context, sums []task.Sum, sure bool) (Uses, error) {
				if random.IntN(8) == 0 {
					return Uses{}, task.ErrNoLeader
				}
				replaced := !sure && random.IntN(2) == 0
				sums = slices.DeleteFunc(sums, func(sum task.Sum) bool { return replaced || !needed[sum] })
				for range random.IntN(6) {
					act()
				}
				return Uses{Needed: sums}, nil
			}})
		for step := range 100 {
			if act(); random.IntN(20) == 0 {
				s = open(t, s.cfg)
				clear(pinned)
			}
			before := len(s.List())
			_ = s.Clean(t.Context())
			deleted += max(before-len(s.List()), 0)
			for sum, until := range promised {
				if _, err := os.Stat(s.path(sum)); err != nil && (needed[sum] || pinned[sum] != nil || clock.now < until) {
					t.Fatalf("seed %d, step %d: a file is gone; needed: %v, pinned: %v", seed, step, needed[sum], pinned[sum] != nil)
				}
			}
		}
	}
	if deleted < 30 {
		t.Errorf("only %d files were deleted", deleted)
	}
}

func TestCacheEvictsOldestFirst(t *testing.T) {
	var s *Store
	clock, commits := &handClock{}, 0
	s = open(t, Config{Clock: clock, Cache: 2, Space: func() (int64, int64, error) { return 20 - task.TotalSize(s.List()), 20, nil },
		Needed: func(_ context.Context, _ []task.Sum, sure bool) (Uses, error) {
			if sure {
				commits++
			}
			return Uses{Needed: []task.Sum{SumOfText("a")}}, nil
		}})
	want := func(contents string) {
		t.Helper()
		have := ""
		for _, c := range "abcd" {
			if s.Has(t.Context(), SumOfText(string(c))) {
				have += string(c)
			}
		}
		if have != contents {
			t.Fatalf("the store has %q, want %q", have, contents)
		}
	}
	for _, c := range "abcd" {
		check(t, put(s, string(c), 1))
		clock.now += time.Hour
	}
	check(t, s.Clean(t.Context()))
	if want("abcd"); commits > 0 {
		t.Error("a clean-up that deletes nothing costs a log entry")
	}
	clock.now += cacheFor
	check(t, s.Clean(t.Context()))
	want("acd")
	check(t, s.MakeRoom(t.Context(), 17)) // one byte of the disk stays free
	want("ad")
	if _, full := errors.AsType[*NoRoomError](s.MakeRoom(t.Context(), 19)); !full {
		t.Error("a file may take the reserve")
	}
	want("a")
}

func TestDeliveredResultGoesOnlyForRoom(t *testing.T) {
	var s *Store
	clock, delivered := &handClock{}, []task.Sum{SumOfText("a")}
	s = open(t, Config{Clock: clock, Space: func() (int64, int64, error) { return 20 - s.Size(), 20, nil },
		Needed: func(context.Context, []task.Sum, bool) (Uses, error) {
			return Uses{Needed: delivered, Spare: delivered}, nil
		}})
	check(t, put(s, "a", 1))
	clock.now += 2 * cacheFor
	if check(t, s.Clean(t.Context())); s.Size() != 1 {
		t.Fatal("it is gone although there is room")
	}
	check(t, put(s, "unrecorded", 10))
	s.Expect(delivered[0], SumOfText("unrecorded"))
	if s.MakeRoom(t.Context(), 19) == nil || s.Size() != 11 {
		t.Fatal("the leader's answer says nothing about a file that is expected since the question")
	}
	clock.now += time.Second
	if s.MakeRoom(t.Context(), 19) == nil || s.Size() != 10 {
		t.Fatalf("want only the unrecorded file, have %v", s.List())
	}
}
