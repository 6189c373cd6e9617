package submit

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// TestLargeSubmitsAreSplitIntoBatches: no request is larger than allowed, and each job is in exactly one.
func TestLargeSubmitsAreSplitIntoBatches(t *testing.T) {
	tier.Slow(t)
	var specs []*task.Spec
	for range 2500 {
		specs = append(specs, &task.Spec{Name: "x"})
	}
	for i := range 9 {
		specs = append(specs, &task.Spec{Name: "large", Description: strings.Repeat("x", 3<<20+i)})
	}
	var sizes []int
	for n := 0; n < len(specs); {
		body, lines, err := encodeGroup(specs[n:])
		if err != nil || lines == 0 || strings.Count(string(body), "\n") != lines || len(body) > 16<<20 {
			t.Fatalf("%d lines of %d bytes: %v", lines, len(body), err)
		}
		sizes = append(sizes, lines)
		n += lines
	}
	if !slices.Equal(sizes, []int{1000, 1000, 505, 4}) {
		t.Errorf("cut into %v", sizes)
	}
}
