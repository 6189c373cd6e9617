package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
)

const (
	slowSeconds = 10
	slowestKept = 20
)

// printSlowest names the tests and subtests to look at first when a step takes too long.
func printSlowest(results []result, out io.Writer) {
	slow := slices.DeleteFunc(slices.Clone(results), func(r result) bool { return r.test == "" || r.seconds < slowSeconds })
	slices.SortStableFunc(slow, func(a, b result) int { return cmp.Compare(b.seconds, a.seconds) })
	for _, r := range slow[:min(len(slow), slowestKept)] {
		fmt.Fprintf(out, "slow: %4.0f s  %s\n", r.seconds, r.id)
	}
}
