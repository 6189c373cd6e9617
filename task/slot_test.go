package task

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"lanjobs/task/system/systemtest/property"
)

func TestSlotQueueStartsAttemptsInOrder(t *testing.T) {
	var l SlotQueue
	for i, step := range []struct{ got, want []Fence }{
		{l.Join(2, Turn{Width: 1}), []Fence{2}},
		{l.Join(5, Turn{Width: 1, Until: 10}), nil},
		{l.Join(3, Turn{Width: 2, Until: 20}), nil}, // it was slow to arrive, so its width is outdated
		{l.Ended(1), nil},
		{l.Overdue(10), []Fence{5}},
		{l.Ended(2), []Fence{3}},
		{l.Join(6, Turn{Width: 3}), []Fence{5, 6}},
		{l.Overdue(99), nil},
	} {
		if !slices.Equal(step.got, step.want) {
			t.Errorf("step %d: %v, want %v", i, step.got, step.want)
		}
	}
}

func TestSlotQueueUsesItsWidthAndNoMore(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		var l SlotQueue
		width := rapid.IntRange(1, 3).Draw(t, "width")
		running, waiting := map[Fence]bool{}, map[Fence]bool{}
		for range 60 {
			var start []Fence
			switch f := Fence(rapid.IntRange(1, 12).Draw(t, "fence")); {
			case running[f]:
				delete(running, f)
				start = l.Ended(f)
			case l.Withdraw(f) != waiting[f]:
				t.Fatalf("Withdraw is wrong about %d", f)
			case waiting[f]:
				delete(waiting, f)
				start = l.Ended(f)
			default:
				waiting[f] = true
				start = l.Join(f, Turn{Width: width})
			}
			for _, f := range start {
				if !waiting[f] {
					t.Fatalf("%d starts, but has not waited", f)
				}
				delete(waiting, f)
				running[f] = true
			}
			if len(running) != min(width, len(running)+len(waiting)) || l.Waiting() != len(waiting) {
				t.Fatalf("%v run and %v wait, with width %d", running, waiting, width)
			}
		}
	})
}
