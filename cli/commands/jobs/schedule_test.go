package jobs

import (
	"strings"
	"testing"

	"lanjobs/task/format/apitype"
)

func TestResumeSaysWhatHoldsAScheduleUp(t *testing.T) {
	s := &apitype.ScheduleView{Name: "backup", State: "active", Next: []apitype.OccurrenceView{{Local: "03:00"}}, Note: "its run j1 is paused"}
	if text := resumedText(s); !strings.Contains(text, "03:00") || !strings.Contains(text, s.Note) {
		t.Error(text)
	}
}
