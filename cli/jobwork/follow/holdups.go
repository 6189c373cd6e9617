package follow

import (
	"fmt"
	"time"

	"lanjobs/cli/terminal/report"
	"lanjobs/task/format/apitype"
)

// longTrouble is how long the cluster may be out of reach before that is worth a warning. An election or a restart takes less.
const longTrouble = 30 * time.Second

// WithHoldUps returns a display that also warns, once each, of what can hold up a quiet command for hours: a frozen task, and a cluster
// that does not answer.
func WithHoldUps(d Display, r *report.Reporter) Display { return &holdUps{Display: d, report: r} }

type holdUps struct {
	Display
	report *report.Reporter

	inTrouble bool
	since     time.Duration
	hasWarned bool // of trouble
}

func (h *holdUps) update(jobs []apitype.JobView) {
	h.inTrouble = false
	for i := range jobs {
		if j := &jobs[i]; j.Frozen > 0 {
			h.report.WarnOnce(fmt.Sprintf("lanjobs: %s %s is frozen, and goes on later.", j.Name, j.ID))
		}
	}
	h.Display.update(jobs)
}

func (h *holdUps) trouble(text string) {
	now := h.report.Screen.Clock.Awake()
	if !h.inTrouble {
		h.inTrouble, h.since = true, now
	}
	if now-h.since >= longTrouble && !h.hasWarned {
		h.hasWarned = true
		h.report.Warn("%s Waiting.", text)
	}
	h.Display.trouble(text)
}
