package ready

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestShardsAreGrantedHeaviestFirst(t *testing.T) {
	s := NewSet(3, ByWeight([]int{1, 9, 5}))
	s.Fill(3)
	s.Grow(70)
	s.Add(69)
	s.Remove(2)
	var got []int
	for k, next := s.From(0); k >= 0; k, next = s.From(next) {
		got = append(got, k)
	}
	if !slices.Equal(got, []int{1, 0, 69}) || s.Len() != 3 || s.Next(1) != 1 || s.Next(2) != 69 || s.Has(2) {
		t.Fatal(got, s)
	}
}

func TestJobsOfAllQueuesComeByPriorityThenAge(t *testing.T) {
	a, b := &Jobs{}, &Jobs{}
	for _, seq := range []int{1, 4, 6} {
		a.Set(50, seq, true)
	}
	b.Set(50, 2, true)
	b.Set(50, 3, true)
	b.Set(90, 5, true)
	a.Set(50, 4, false)
	for last, want := range map[int]string{6: "[5 1 2 3 6]", 1: "[5 1]"} {
		var got []int
		Each([]*Jobs{a, b}, func(seq int) bool {
			got = append(got, seq)
			return seq != last
		})
		if fmt.Sprint(got) != want {
			t.Errorf("up to %d: %v, want %s", last, got, want)
		}
	}
	if first := a.Row(50, 2).First(); first != 6 || b.Top(100) != 90 || b.Top(89) != 50 || b.Top(49) != -1 {
		t.Errorf("the row from 2 begins with %d, and the top priorities are %d, %d and %d", first, b.Top(100), b.Top(89), b.Top(49))
	}
}

func TestTimersDropObsoleteEntries(t *testing.T) {
	var a Timers
	for i := range 3000 {
		a.Add(Entry{At: int64(3000 - i), Place: i})
	}
	holds := func(e Entry) bool { return e.Place%100 == 0 }
	a.Clean(holds)
	if at, ok := a.Next(); a.Len() != 30 || !ok || at != 100 {
		t.Fatal(a.Len(), at, ok)
	}
	if due := a.Due(200, holds); len(due) != 2 || due[0].At != 100 {
		t.Fatal(due)
	}
	if e, ok := a.Take(99); ok {
		t.Fatal("taken before its time", e)
	}
	if e, ok := a.Take(100); !ok || e.Place != 2900 {
		t.Fatal(e, ok)
	}
}

func TestHeapPopsInOrder(t *testing.T) {
	for n := range 40 {
		var pushed, built Heap[Entry]
		for _, at := range rand.New(rand.NewPCG(uint64(n), 0)).Perm(n) {
			pushed.Push(Entry{At: int64(at)})
			built = append(built, Entry{At: int64(at)})
		}
		built.Init()
		for want := range int64(n) {
			if a, b := pushed.Pop().At, built[0].At; a != want || b != want {
				t.Fatalf("%d elements: got %d and %d, want %d", n, a, b, want)
			}
			built[0].At += int64(n)
			built.FixFirst()
		}
	}
}

func TestNextGoesByNumberInEveryOrder(t *testing.T) {
	r, has := rand.New(rand.NewPCG(1, 0)), make([]bool, 200)
	s := NewSet(100, ByWeight(r.Perm(100)))
	s.Grow(len(has))
	for i := range 2000 {
		k, from := r.IntN(len(has)), r.IntN(len(has))
		has[k] = r.IntN(8) == 0
		if has[k] {
			s.Add(k)
		} else {
			s.Remove(k)
		}
		if i%500 == 499 {
			s = s.InOrder(ByWeight(r.Perm(100)))
		}
		want := slices.Index(has[from:], true)
		if want >= 0 {
			want += from
		}
		if got := s.Next(from); got != want {
			t.Fatalf("step %d: Next(%d) = %d, want %d", i, from, got, want)
		}
	}
}

func BenchmarkNextInAnOrderedSet(b *testing.B) {
	const n = 20_000
	s := NewSet(n, ByWeight(rand.New(rand.NewPCG(1, 0)).Perm(n)))
	s.Fill(n)
	for k := range n - 1 {
		s.Remove(k)
	}
	for b.Loop() {
		s.Next(0)
	}
}
