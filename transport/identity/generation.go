package identity

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
)

// A cluster has one history of log entries. Recovering a lost majority and restoring a backup begin another one, and entries of the two
// must never mix: equal index and term mean nothing across them. ClusterInfo.Generation names the history. It is 1 in a cluster that was
// never recovered. Later ones have their number in the upper half and random bits in the lower, so that two recoveries that know nothing
// of each other differ as well, and still have an order.
const generationBits = 32

// ErrWrongGeneration means that the cluster was recovered or restored, and one side is from before that.
var ErrWrongGeneration = errors.New("the node is of another generation of the cluster")

// GenerationNumber returns the part of a generation that people see and tokens carry.
func GenerationNumber(generation uint64) uint64 {
	return max(generation>>generationBits, 1)
}

// NextGeneration returns a generation newer than all its arguments, which may be generations or generation numbers.
func NextGeneration(numbers ...uint64) uint64 {
	var highest uint64 = 1
	for _, n := range numbers {
		highest = max(highest, n)
	}
	var low [4]byte
	_, _ = rand.Read(low[:]) // never fails
	return (highest+1)<<generationBits | uint64(binary.BigEndian.Uint32(low[:]))
}

// CheckGeneration returns an ErrWrongGeneration that says which generation is the later one, unless both are the same. A machine that was
// alone has 0, and 1 once it has founded a cluster.
func CheckGeneration(theirs, here uint64) error {
	a, b := GenerationNumber(theirs), GenerationNumber(here)
	switch {
	case max(theirs, 1) == max(here, 1):
		return nil
	case a == b:
		return fmt.Errorf("%w: both are number %d, of two recoveries that know nothing of each other", ErrWrongGeneration, a)
	}
	return fmt.Errorf("%w: %d, here it is %d", ErrWrongGeneration, a, b)
}
