package host

import "testing"

// If this test fails, the scores of different versions can no longer be compared. New work needs a new field of task.Probe.
func TestWorkloadsNeverChange(t *testing.T) {
	old, w := &chain{seed: 1}, newMix()
	old.slice()
	w.blend()
	got := [...]uint32{old.seed, w.window, w.span, w.at.odds, uint32(w.at.coded[0]), uint32(w.energy)}
	if want := [...]uint32{2757141377, 400787648, 31275806, 956, 134, 205587}; got != want {
		t.Errorf("got %d, want %d", got, want)
	}
}
