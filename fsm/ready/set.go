package ready

import (
	"cmp"
	"math/bits"
	"slices"
)

// Set is a bitmap of the shards of a stage that are ready to run, in the order in which they are assigned to nodes.
type Set struct {
	words []uint64 // one bit per shard, in the order in which shards are granted
	n     int
	low   int // all bitmap words below this index are zero
	order *Order
	// byNumber has the same shards without the order, for Next. It is nil if there is no order.
	byNumber *Set
}

// NewSet returns an empty set for n shards. With a nil order, shards are ordered by number.
func NewSet(n int, order *Order) *Set {
	s := &Set{words: make([]uint64, (n+63)/64), order: order}
	if order != nil {
		s.byNumber = NewSet(n, nil)
		s.Grow(len(order.rank)) // a damaged snapshot may have fewer shards than its order
	}
	return s
}

// InOrder returns a copy of the set that uses another order.
func (s *Set) InOrder(order *Order) *Set {
	out := NewSet(len(s.words)*64, order)
	for k := s.Next(0); k >= 0; k = s.Next(k + 1) {
		out.Add(k)
	}
	return out
}

// Fill puts shards 0 … n-1 into an empty set.
func (s *Set) Fill(n int) {
	for i := range s.words {
		s.words[i] = ^uint64(0)
	}
	if r := n % 64; r != 0 {
		s.words[len(s.words)-1] = 1<<r - 1
	}
	s.n, s.low = n, 0
	if s.byNumber != nil {
		s.byNumber.Fill(n)
	}
}

// Grow makes room for n shards.
func (s *Set) Grow(n int) {
	for len(s.words) < (n+63)/64 {
		s.words = append(s.words, 0)
	}
	if s.byNumber != nil {
		s.byNumber.Grow(n)
	}
}

// Len returns the number of shards in the set.
func (s *Set) Len() int { return s.n }

// Has reports whether a shard is in the set.
func (s *Set) Has(shard int) bool {
	i := s.order.rankOf(shard)
	return s.words[i/64]&(1<<(i%64)) != 0
}

// Add puts a shard into the set.
func (s *Set) Add(shard int) {
	if s.byNumber != nil {
		s.byNumber.Add(shard)
	}
	if !s.Has(shard) {
		i := s.order.rankOf(shard)
		s.words[i/64] |= 1 << (i % 64)
		s.n++
		s.low = min(s.low, i/64)
	}
}

// Remove takes a shard out of the set.
func (s *Set) Remove(shard int) {
	if s.byNumber != nil {
		s.byNumber.Remove(shard)
	}
	if s.Has(shard) {
		i := s.order.rankOf(shard)
		s.words[i/64] &^= 1 << (i % 64)
		s.n--
	}
	if s.n == 0 {
		s.low = len(s.words)
		return
	}
	for s.words[s.low] == 0 {
		s.low++
	}
}

// From iterates over the set in scheduling order. It returns the first shard at or after position, or -1, and the position for
// the next call.
func (s *Set) From(position int) (shard, next int) {
	if i := s.nextSetBit(position); i >= 0 {
		return s.order.shardAt(i), i + 1
	}
	return -1, position
}

// Next returns the lowest shard number in the set that is at least from, or -1.
func (s *Set) Next(from int) int { return cmp.Or(s.byNumber, s).nextSetBit(from) }

// nextSetBit returns the position of the first set bit at or after from, or -1.
func (s *Set) nextSetBit(from int) int {
	if s.n == 0 {
		return -1
	}
	from = max(from, s.low*64)
	for w := from / 64; w < len(s.words); w++ {
		word := s.words[w]
		if w == from/64 {
			word &= ^uint64(0) << (from % 64)
		}
		if word != 0 {
			return w*64 + bits.TrailingZeros64(word)
		}
	}
	return -1
}

// Order is a custom order in which a stage's shards are assigned to nodes. Shards that are added later, by splitting a shard,
// come last.
type Order struct {
	rank  []int32 // maps a shard number to its position in the order
	shard []int32 // maps a position in the order to its shard number
}

// ByWeight orders shards by descending weight, and then by number.
func ByWeight[T int | int64](weights []T) *Order {
	o := &Order{make([]int32, len(weights)), make([]int32, len(weights))}
	for k := range o.shard {
		o.shard[k] = int32(k)
	}
	slices.SortStableFunc(o.shard, func(a, b int32) int { return cmp.Compare(weights[b], weights[a]) })
	for rank, shard := range o.shard {
		o.rank[shard] = int32(rank)
	}
	return o
}

// rankOf returns the position of a shard in the order. A nil Order orders shards by number.
func (o *Order) rankOf(shard int) int {
	if o == nil || shard >= len(o.rank) {
		return shard
	}
	return int(o.rank[shard])
}

// shardAt is the inverse of rankOf: it returns the shard at a position in the order.
func (o *Order) shardAt(rank int) int {
	if o == nil || rank >= len(o.shard) {
		return rank
	}
	return int(o.shard[rank])
}
