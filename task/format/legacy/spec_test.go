package legacy

import (
	"math/rand/v2"
	"slices"
	"testing"

	"lanjobs/task"
)

// judged is how version 0.0.1 decided about an exit code.
func judged(code int, permanent, elsewhere []int) task.ExitMeaning {
	switch {
	case code == 0:
		return task.ExitOK
	case slices.Contains(permanent, code):
		return task.ExitFail
	case slices.Contains(elsewhere, code):
		return task.ExitElsewhere
	case code == task.TempFail:
		return task.ExitLater
	}
	return task.ExitRetry
}

func TestExitCodesKeepTheirMeaning(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	codes := func() (out []int) {
		for range r.IntN(40) {
			out = append(out, 1+r.IntN(130))
		}
		return out
	}
	for range 500 {
		permanent, elsewhere := codes(), codes()
		rules := ExitCodes(permanent, elsewhere)
		for code := range 140 {
			if got, want := rules.Meaning(code), judged(code, permanent, elsewhere); got != want && code != task.DataError {
				t.Fatalf("with %v and %v, %d means %s instead of %s", permanent, elsewhere, code, got, want)
			}
		}
	}
}
