package cow

import "testing"

func TestASmallArrayTakesASmallPage(t *testing.T) {
	for n, want := range map[int][]int{1: {1}, PageSize + 3: {PageSize, 3}} {
		a := New[int](n)
		for i := range n {
			*a.Write(i) = i
		}
		for k, p := range a.pages {
			if len(p.recs) != want[k] {
				t.Errorf("page %d of an array of %d has %d records", k, n, len(p.recs))
			}
		}
	}
}

func TestAForkLeavesTheOriginalAlone(t *testing.T) {
	a := New[int](3)
	*a.Write(0), *a.Write(1) = 1, 2
	f := a.Fork()
	f.Push(0)
	*f.Write(0), *f.Write(3) = 7, 8
	if *a.At(0) != 1 || a.Len() != 3 || *f.At(0) != 7 || *f.At(1) != 2 || *f.At(3) != 8 {
		t.Fatal(a, f)
	}
}

func TestAnArrayThatEmptiesFromTheFrontStaysShort(t *testing.T) {
	a := New[int](0)
	for i := range 100 * PageSize {
		a.Push(i + 1)
		if i >= 10 {
			a.Delete(i - 10)
		}
	}
	n := 0
	a.Each(func(i, v int) bool {
		n++
		return v == i+1
	})
	if a.Len() != 100*PageSize || a.Span() > 2*PageSize || n != 10 || *a.At(5) != 0 {
		t.Fatal(a.Len(), a.Span(), n)
	}
}
