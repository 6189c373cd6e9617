package ready

// Heap is a binary min-heap, with its smallest element at index 0. Unlike container/heap, it does not allocate for each element.
type Heap[T interface{ Before(T) bool }] []T

// Init puts arbitrary elements into heap order.
func (h Heap[T]) Init() {
	for i := len(h)/2 - 1; i >= 0; i-- {
		h.down(i)
	}
}

// Push adds an element.
func (h *Heap[T]) Push(x T) {
	*h = append(*h, x)
	for s, i := *h, len(*h)-1; i > 0 && s[i].Before(s[(i-1)/2]); i = (i - 1) / 2 {
		s[i], s[(i-1)/2] = s[(i-1)/2], s[i]
	}
}

// Pop removes and returns the smallest element.
func (h *Heap[T]) Pop() T {
	s := *h
	first := s[0]
	s[0], *h = s[len(s)-1], s[:len(s)-1]
	h.down(0)
	return first
}

// FixFirst restores the heap order after the element at index 0 has changed.
func (h Heap[T]) FixFirst() { h.down(0) }

// down sifts the element at index i down until the heap order holds.
func (h Heap[T]) down(i int) {
	for child := 2*i + 1; child < len(h); i, child = child, 2*child+1 {
		if child+1 < len(h) && h[child+1].Before(h[child]) {
			child++
		}
		if !h[child].Before(h[i]) {
			return
		}
		h[i], h[child] = h[child], h[i]
	}
}
