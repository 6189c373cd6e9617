package local

import (
	"errors"
	"testing"
)

func TestFirstOfBootChangesOnlyWithTheMachine(t *testing.T) {
	s, err := Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for i, c := range []struct {
		boot, init string
		want       uint64
	}{{"a", "5", 0}, {"a", "5", 0}, {"b", "5", 3}, {"b", "", 3}, {"b", "5", 3}, {"b", "900", 6}} {
		if err := errors.Join(s.RecordStart(Start{BootID: c.boot}), s.RecordBoot(c.init, uint64(i+1)), s.RecordStop()); err != nil {
			t.Fatal(err)
		}
		if first := s.FirstOfBoot(); first != c.want {
			t.Errorf("start %d: %d, want %d", i+1, first, c.want)
		}
	}
}
