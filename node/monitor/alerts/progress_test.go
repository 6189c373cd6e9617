package alerts

import (
	"fmt"
	"testing"
	"time"

	"lanjobs/task"
)

func TestOneAttemptMayReportTheSameValuesAgain(t *testing.T) {
	h := newHome(t, 5*time.Minute)
	h.schedule("copy", "nas", 5*time.Minute, task.OverlapSkip)
	h.runs("copy", program{takes: forever})
	h.facts.Progress = func(task.Fence) string { return fmt.Sprint(h.wall.Minute()%15, " of this file") }
	h.live(3 * time.Hour)
	h.expect("", "")
}

func TestRunThatStartsAgainAfterAShutdownMakesProgress(t *testing.T) {
	h := newHome(t, 5*time.Minute)
	h.schedule("copy", "laptop", 5*time.Minute, task.OverlapSkip, withRetries)
	h.runs("copy", program{takes: forever, reports: forever})
	h.live(2 * time.Hour)
	h.shutDown("laptop")
	h.boot("laptop")
	h.live(2 * time.Hour)
	h.expect("", "")
}
