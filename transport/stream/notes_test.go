package stream

import (
	"testing"

	"lanjobs/task"
)

func TestFindGap(t *testing.T) {
	const note = "[lanjobs: 500 bytes of output not kept]\n" // as released nodes write it
	for name, c := range map[string]struct {
		piece   string
		span    int64
		data    string
		dropped int64
	}{
		"no gap":                   {"ab", 2, "ab", 0},
		"within a line":            {"a" + note + "b", 502, "ab", 500},
		"two gaps":                 {note + "a" + task.DroppedNote(7), 508, "a", 507},
		"as long as its gap":       {"a" + task.DroppedNote(39), 40, "a", 39},
		"printed by the task":      {note, int64(len(note)), note, 0},
		"with times":               {"2026-01-02T03:04:05.678+01:00 " + note + "2026-01-02T03:04:05.678Z b\n", 502, "2026-01-02T03:04:05.678Z b\n", 500},
		"with times, without gaps": {"2026-01-02T03:04:05.678Z b\n", 2, "2026-01-02T03:04:05.678Z b\n", 0},
	} {
		p := Piece{Data: []byte(c.piece), Next: c.span}
		if p.FindGap(0); string(p.Data) != c.data || p.Dropped != c.dropped {
			t.Errorf("%s: %q and %d dropped, want %q and %d", name, p.Data, p.Dropped, c.data, c.dropped)
		}
	}
}
