package others

import (
	"testing"
	"time"
)

// A container that begins and ends between two looks leaves its time with the runtime.
func TestEndedContainerIsNoLoad(t *testing.T) {
	var m Meter
	own := Own{Marked: func(int) bool { return false }}
	m.compare([]proc{{pid: 7}}, own, 0, 1, true)
	own.Ended = 4 * time.Second
	if s := m.compare([]proc{{pid: 7, used: 5 * time.Second}}, own, 5*time.Second, 1, true); s.Load != 20 {
		t.Errorf("load %v", s.Load)
	}
}
