package transfer

import (
	"strings"
	"testing"

	"lanjobs/task"
)

func TestContentsComeInOrderFromSeveralMachines(t *testing.T) {
	onLAN(t, "abc", func(t *testing.T, l *lan) {
		here, onB, onC := l.store("1", "here ", "a"), l.store("2", "b ", "b"), l.store("3", "c ", "c")
		lost := l.store("4", "lost ")
		var got strings.Builder
		check(t, l.machines["a"].WriteContents(t.Context(), &got, []task.File{onB, here, onC, onB, here, lost, here}))
		if want := "b here c b here "; got.String() != want {
			t.Errorf("got %q, want %q", got.String(), want)
		}
	})
}
