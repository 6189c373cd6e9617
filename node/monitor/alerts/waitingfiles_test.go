package alerts

import (
	"strings"
	"testing"
	"time"

	"lanjobs/task"
)

var openDatabase = fileThat(func() task.WaitingFile { return task.WaitingFile{Name: "home.db"} })

func TestWaitingFileIsAnAlertUntilItWaitsNoMore(t *testing.T) {
	h := newHome(t, 5*time.Minute)
	h.schedule("dump", "nas", 15*time.Minute, task.OverlapSkip, watched)
	h.runs("dump", openDatabase)
	h.live(time.Hour)
	h.expect("", "")
	h.live(time.Hour)
	h.w = &Watch{}
	h.live(30 * time.Minute)
	h.expect("files_waiting job=dump", "opened files_waiting")
	if al := h.alertsOf("dump")[0]; !strings.Contains(al.Text, "home.db") {
		t.Error(al.Text)
	}
	h.runs("dump", fileThat(func() task.WaitingFile { return task.WaitingFile{Name: "new.ts", Size: h.wall.Unix()} }))
	h.live(30 * time.Minute)
	h.expect("", "closed files_waiting")
}

func TestFileThatWaitsInOneNightlyRunIsNoAlert(t *testing.T) {
	h := newHome(t, 30*time.Minute)
	h.schedule("dump", "nas", oneDay, task.OverlapSkip, watched)
	h.runs("dump", openDatabase)
	h.live(oneDay)
	h.runs("dump", program{})
	h.live(2 * oneDay)
	h.expect("", "")
}
