package web

import (
	"cmp"
	"errors"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/spec/revise"
)

func TestSchedulePageShowsALine(t *testing.T) {
	for role, mayChange := range map[string]bool{"viewer": false, "operator": true} {
		h := site(&fakeAPI{role: role, replace: func(path, reply string) string {
			if path == "/v1/schedules/scans" {
				return `{"name":"scans","state":"active","line":"sort <in","machine":"nas","files":{"done":3,"waiting":2,"failed":1}}`
			}
			return reply
		}})
		_, page := visitPage(t, h, "/schedules/scans")
		mustContain(t, page, "sort &lt;in", "/machines/nas", "3 done, 2 waiting, 1 failed")
		for _, form := range []string{"/schedules/scans/remove", "/schedules/scans/time"} {
			if strings.Contains(page, form) != mayChange {
				t.Errorf("a %s must see the form for %s: %v", role, form, mayChange)
			}
		}
	}
}

func TestPausedScheduleHasNoNextRun(t *testing.T) {
	for state, hasNext := range map[string]bool{"active": true, "paused": false} {
		h := site(&fakeAPI{role: "viewer", replace: func(path, reply string) string {
			if path == "/v1/schedules" {
				return `{"items":[{"name":"scans","state":"` + state + `","next":[{"due":"2099-01-02T03:00:00Z"}]}]}`
			}
			return reply
		}})
		if _, page := visitPage(t, h, "/schedules"); strings.Contains(page, "2099") != hasNext {
			t.Errorf("%s: %s", state, page)
		}
	}
}

func TestFailingScheduleIsNotShownAsActive(t *testing.T) {
	const schedule = `{"name":"scans","state":"active","failing":true,"command":"sort <in","steps":[{"stage":"main","command":"sort <in"}]}`
	h := site(&fakeAPI{role: "operator", replace: func(path, reply string) string {
		return cmp.Or(map[string]string{"/v1/schedules": `{"items":[` + schedule + `]}`, "/v1/schedules/scans": schedule}[path], reply)
	}})
	for _, path := range []string{"/schedules", "/schedules/scans"} {
		_, page := visitPage(t, h, path)
		mustContain(t, page, `class="state failing"`, "sort &lt;in", "/schedules/scans/pause")
	}
}

func TestRefusedTimeSpeaksOfTheForm(t *testing.T) {
	times := &task.Schedule{Cron: "0 4 * * *", Timezone: "UTC", Overlap: task.OverlapSkip, Missed: task.MissedOnce}
	stored := &task.Spec{Name: "night", Schedule: times, Stages: []task.StageSpec{{Name: "main", Command: []string{"true"}}}}
	_, err := revise.Times(stored, "0 0 3 * * ?", "")
	problem, isProblem := errors.AsType[*task.Problem](err)
	if !isProblem {
		t.Fatalf("a Quartz expression gives %v", err)
	}
	text := problem.Detail + problem.Hint
	if !strings.Contains(text, "leave out the seconds") || strings.Contains(text, "job file") || strings.Contains(text, "--set") {
		t.Errorf("the form says: %s", text)
	}
	edited, err := revise.Times(stored, `"0 3 * * *"`, "")
	if err != nil || edited.Schedule.Cron != "0 3 * * *" {
		t.Errorf("the advice, pasted with its quotes, gives %v", err)
	}
}
