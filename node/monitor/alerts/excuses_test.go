package alerts

import (
	"testing"
	"time"

	"lanjobs/task"
)

func TestShutdownOfAMachineThatIsAlwaysOnFailsItsLine(t *testing.T) {
	h := newHome(t, 10*time.Minute)
	h.schedule("backup", "nas", time.Hour, "", imported)
	h.runs("backup", program{takes: time.Hour})
	h.live(90 * time.Minute)
	h.shutDown("nas")
	h.boot("nas")
	h.live(2 * h.tick)
	h.expect("job_failed job=backup", "opened job_failed")
}

func TestLineThatEachEveningCutsIsToldAfterAWeek(t *testing.T) {
	h := newHome(t, time.Hour)
	h.schedule("backup", "laptop", oneDay, "", imported)
	h.runs("backup", program{takes: 5 * time.Hour})
	for len(h.s.Leases.Of("laptop")) == 0 {
		h.live(h.tick)
	}
	for day := range 9 {
		if day == 6 {
			h.expect("", "")
		}
		h.shutDown("laptop")
		h.live(12 * time.Hour)
		h.boot("laptop")
		h.live(12 * time.Hour)
	}
	if al := h.alertsOf("backup"); len(al) != 1 || al[0].Severity != task.SeverityHigh {
		t.Errorf("open: %q", h.open())
	}
}
