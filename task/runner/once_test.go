package runner

import (
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/guard"
)

func TestOnlyAKnownExitProvesNoStart(t *testing.T) {
	for name, c := range map[string]struct {
		exit guard.Exit
		want bool
	}{
		"stopped while it fetches":  {guard.Exit{Reason: task.StopDrain}, true},
		"no such program":           {guard.Exit{Code: 127, StartError: "not found"}, true},
		"a very short run":          {guard.Exit{Began: true}, false},
		"the guard has died":        {guard.Exit{GuardDied: true}, false},
		"killed past a stuck guard": {guard.Exit{Signal: 9, Reason: task.StopLeaseLost}, false},
	} {
		if got := provesNoStart(&c.exit); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
