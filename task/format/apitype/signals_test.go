package apitype

import "testing"

func TestOnlySignalsThatAreEqualEverywhereAreNamed(t *testing.T) {
	for reason, want := range map[string]string{
		"killed by signal 11":                      "killed by signal 11 (segmentation fault)",
		"killed by signal 6 on nas":                "killed by signal 6 (aborted) on nas",
		"killed by signal 7":                       "killed by signal 7",
		"killed by signal 110":                     "killed by signal 110",
		"killed by signal 9 (out of memory)":       "killed by signal 9 (out of memory)",
		"exit 1: the tool was killed by signal 11": "exit 1: the tool was killed by signal 11",
	} {
		if got := NameSignal(reason); got != want {
			t.Errorf("%q becomes %q", reason, got)
		}
	}
}
