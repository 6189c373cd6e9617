package exit

import (
	"errors"
	"fmt"
	"testing"

	"lanjobs/task"
	"lanjobs/transport"
)

func TestExitCodes(t *testing.T) {
	for err, want := range map[error]int{
		task.ErrNotFound: 5, task.ErrConflict: 7, task.ErrStaleFence: 7, task.ErrInvalid: 2, task.ErrTooLarge: 2, task.ErrNotAllowed: 4,
		task.ErrNoLeader: 6, transport.ErrNoNode: 3, ErrInterrupted: 130, ErrTimedOut: 8, errors.New("other"): 1, Silently(42): 42,
	} {
		if got := Code(fmt.Errorf("wrapped: %w", err)); got != want {
			t.Errorf("%v: exit %d, want %d", err, got, want)
		}
	}
}
