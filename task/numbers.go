package task

import (
	"fmt"
	"strconv"
	"strings"
)

// maxRanges limits how many ranges Numbers stores, so that its size is bounded even for a million shards.
const maxRanges = 20

// Numbers is a set of shard numbers that were added in ascending order.
type Numbers struct {
	Len    int
	ranges []Range
	cut    bool
}

// Add adds a number that is higher than all before it.
func (n *Numbers) Add(k int) {
	n.Len++
	last := len(n.ranges) - 1
	switch {
	case last >= 0 && n.ranges[last].Last == k-1 && !n.cut:
		n.ranges[last].Last = k
	case len(n.ranges) == maxRanges:
		n.cut = true
	default:
		n.ranges = append(n.ranges, Range{First: k, Last: k})
	}
}

// Ranges returns the numbers that the set holds.
func (n *Numbers) Ranges() []Range { return n.ranges }

// Complete reports whether the set holds all added numbers. It drops numbers once it has maxRanges ranges.
func (n *Numbers) Complete() bool { return !n.cut }

// String writes the numbers as ranges: 0-3,7.
func (n *Numbers) String() string {
	var parts []string
	for _, r := range n.ranges {
		text := strconv.Itoa(r.First)
		if r.Last > r.First {
			text += "-" + strconv.Itoa(r.Last)
		}
		parts = append(parts, text)
	}
	if n.cut {
		parts = append(parts, fmt.Sprintf("… (%d in all)", n.Len))
	}
	return strings.Join(parts, ",")
}
