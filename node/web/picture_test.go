//go:build e2e

package web

import (
	"encoding/json"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"lanjobs/task"
	"lanjobs/task/apitype"
)

// This test renders docs/timeline.png, in which pc-win freezes and nas resumes its shard from a checkpoint. Set LANJOBS_SCREENSHOTS to save
// the picture.
func TestPictureOfATimeline(t *testing.T) {
	const second = task.Instant(1000)
	bar := func(attempt int, node task.NodeID, from, to task.Instant, state string, checkpoints ...task.Instant) apitype.TimelineAttempt {
		for i := range checkpoints {
			checkpoints[i] *= second
		}
		return apitype.TimelineAttempt{Attempt: attempt, Node: node, From: from * second, To: to * second, State: state, Checkpoints: checkpoints}
	}
	frozen := bar(1, "pc", 8, 68, string(task.EndLeaseExpired), 16, 27)
	frozen.Heard, frozen.Refused = 34*second, []task.Instant{112 * second}
	line := apitype.Timeline{To: 130 * second,
		Machines: []apitype.TimelineMachine{{ID: "mini", Name: "mini-1"}, {ID: "nas", Name: "nas"}, {ID: "pc", Name: "pc-win", Away: []apitype.TimelineAway{{From: 34 * second, To: 111 * second, Why: "silent"}}}},
		Rows: []apitype.TimelineRow{
			{Stage: "segments", Shard: 0, Item: "beach.mov", Attempts: []apitype.TimelineAttempt{bar(1, "mini", 8, 61, "succeeded", 20, 33, 47)}},
			{Stage: "segments", Shard: 1, Item: "city.mov", Attempts: []apitype.TimelineAttempt{frozen, bar(2, "nas", 71, 104, "succeeded", 83, 95)}},
			{Stage: "segments", Shard: 2, Item: "forest.mov", Attempts: []apitype.TimelineAttempt{bar(1, "nas", 8, 39, "failed", 22), bar(2, "mini", 62, 96, "succeeded", 74, 86)}},
			{Stage: "segments", Shard: 3, Item: "harbour.mov", Attempts: []apitype.TimelineAttempt{bar(1, "nas", 40, 70, "succeeded", 51, 62)}},
			{Stage: "merge", Shard: 0, Attempts: []apitype.TimelineAttempt{bar(1, "mini", 105, 0, "running")}},
		}}
	line.Rows[1].Attempts[1].ResumedAt, line.Rows[2].Attempts[1].ResumedAt, line.Rows[2].Attempts[0].Reason = 2, 1, "exit 1"
	reply, err := json.Marshal(line)
	if err != nil {
		t.Fatal(err)
	}
	ctx := startBrowser(t)
	server := httptest.NewServer(site(&fakeAPI{role: "viewer", replace: func(path, text string) string {
		if strings.HasSuffix(path, "/timeline") {
			return string(reply)
		}
		return text
	}}))
	t.Cleanup(server.Close)
	if err := chromedp.Do(ctx, chromedp.EmulateViewport(1060, 900, chromedp.EmulateScale(1.5)), chromedp.Navigate(server.URL+"/jobs/j7k3q9")); err != nil {
		t.Fatal(err)
	}
	picture, err := chromedp.Run(ctx, chromedp.Screenshot("#timeline article"))
	if err != nil {
		t.Fatal(err)
	}
	if dir := os.Getenv("LANJOBS_SCREENSHOTS"); dir != "" {
		if err := os.WriteFile(filepath.Join(dir, "timeline.png"), picture, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
