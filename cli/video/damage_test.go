package video

import "testing"

func TestHowMuchAWholeVideoMayLack(t *testing.T) {
	for _, c := range []struct {
		holes                 int
		seconds, step, length float64
		dropout, incomplete   bool
	}{
		{1, 0.4, 0.04, 600, false, false},
		{1, 0.6, 0.04, 600, false, true},
		{4, 0.4, 0.04, 600, false, false},
		{6, 0.4, 0.04, 600, false, true},
		{1, 0.2, 0.04, 2, false, true},
		{1, 0.08, 0.04, 1, false, false},
		{5, 1, 1, 20, false, false},
		{20, 0.04, 0.04, 10, false, true},
		{1, 0.9, 0.04, 600, true, false},
		{1, 1.1, 0.04, 600, true, true},
		{50, 0.4, 0.04, 600, true, false},
		{3, 0.4, 0.04, 10, true, true},
	} {
		d := damage{step: c.step, length: c.length}
		for n := range c.holes {
			from := float64(n) * c.length / float64(c.holes)
			d.add(hole{span{from, from + c.seconds}, c.dropout})
		}
		if incomplete := d.missing() != ""; incomplete != c.incomplete {
			t.Errorf("%+v: %s", c, verdict(&d))
		}
	}
}

func TestAHoleWithTwoSignsCountsOnceAndTheWorstIsNamedFirst(t *testing.T) {
	d := &damage{step: 0.04, length: 7200}
	d.add(hole{span: span{3723, 3730}}, hole{span: span{59.96, 60.2}})
	d.add(hole{span: span{3725, 3733}})
	mustSay(t, d, "10.2 seconds are missing, from 1:02:03.0 to 1:02:13.0, from 1:00.0 to 1:00.2")
}

func TestMessagesAfterASeekAreNoGlitches(t *testing.T) {
	for log, want := range map[string]bool{
		"[h264 @ 0x5f] [error] error while decoding MB 3 2, bytestream -5": true,
		"[mpeg2video @ 0x5f] [error] ac-tex damaged at 4 1":                true,
		"[h264 @ 0x5f] [error] mmco: unref short failure":                  false,
		"[h264 @ 0x5f] [error] non-existing PPS 0 referenced":              false,
		"[hevc @ 0x5f] [error] Could not find ref with POC 22":             false,
	} {
		if showsGlitches(log) != want {
			t.Errorf("%s: want %v", log, want)
		}
	}
}
