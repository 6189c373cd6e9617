package memnet

import (
	"hash/crc32"
	"math/rand/v2"
	"sync"

	"lanjobs/task"
)

// Seed gives the machine random numbers that depend only on a seed and its id, and returns c. All clocks without a seed give the same
// numbers, so their machines would act at the same moments.
func (c *Clock) Seed(seed int64, id task.NodeID) *Clock {
	c.source.mu.Lock()
	defer c.source.mu.Unlock()
	c.source.numbers.Seed(uint64(seed), uint64(crc32.ChecksumIEEE([]byte(id))))
	return c
}

// Dice returns the machine's random numbers, for async.Dice.
func (c *Clock) Dice() *rand.Rand { return rand.New(&c.source) }

// lockedSource is a rand.Source that the goroutines of one machine share.
type lockedSource struct {
	mu      sync.Mutex
	numbers rand.PCG
}

func (s *lockedSource) Uint64() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.numbers.Uint64()
}
