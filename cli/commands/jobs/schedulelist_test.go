package jobs

import (
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/origin"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/paste"
)

func TestScheduleIsOneLineOfANarrowTerminal(t *testing.T) {
	c, out := testCall()
	c.Screen.Size = func() (int, int) { return 80, 24 }
	c.Screen.OutTTY, c.Screen.Color = true, "never"
	backup := apitype.ScheduleView{Name: "backup-to-the-nas", State: "active", Failing: true, Machine: "mac-mini", When: "every day at 03:00 Europe/Berlin",
		Command: "restic backup\t" + strings.Repeat("/home/anna ", 20), Note: "the next run starts when j1 has ended",
		Next: []apitype.OccurrenceView{{Due: c.Clock.Wall().Add(time.Hour)}},
		Runs: []apitype.RunView{{State: task.JobRunning}, {State: task.JobFailed}, {State: task.JobSucceeded}, {State: task.JobSucceeded}}}
	if err := c.Screen.Show(schedules.Answer(c, 1, []apitype.ScheduleView{backup})); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	if len(lines) != 3 || utf8.RuneCountInString(lines[1]) >= 80 || !strings.Contains(lines[2], backup.Note) {
		t.Fatalf("want a heading, a row and a note:\n%s", out)
	}
	for _, want := range []string{backup.Name, "failing", "mac-mini", "→ ✕ ✓ ", "restic backup /home"} {
		if !strings.Contains(lines[1], want) {
			t.Errorf("%q lacks %q", lines[1], want)
		}
	}
}

func TestShownCommandIsSafeToPaste(t *testing.T) {
	placeholder := "{}"
	if paste.Here() == paste.PowerShell {
		placeholder = `"{}"`
	}
	if got := commandText("sh -c 'cd old\nrm *' {}", ""); got != paste.Line("sh -c "+paste.Quote("cd old\nrm *")+" "+placeholder) {
		t.Errorf("a script with two lines is %q", got)
	}
	showAll := paste.Command("lanjobs show j1 --file")
	for _, piece := range paste.Split(commandText(clip.End("rm "+strings.Repeat("a/b ", 500), origin.MaxShown), showAll)) {
		if piece.IsCommand && piece.String() != showAll {
			t.Errorf("half a command is offered: %q", piece.Text)
		}
	}
}

func TestNextRunStaysBesideAWideName(t *testing.T) {
	for _, name := range []string{"每天凌晨同步华东地区所有门店的订单数据", strings.Repeat("a", task.MaxNameLength)} {
		c, out := testCall()
		c.Screen.Size = func() (int, int) { return 80, 24 }
		c.Screen.OutTTY, c.Screen.Color = true, "never"
		wide := apitype.ScheduleView{Name: name, State: "active", Machine: "mac-mini", When: "every day at 09:00 UTC", Command: "./sync.sh --all orders",
			Next: []apitype.OccurrenceView{{Due: c.Clock.Wall().Add(13*time.Hour + time.Second)}}}
		if err := c.Screen.Show(schedules.Answer(c, 1, []apitype.ScheduleView{wide})); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(out.String(), " 13h") {
			t.Errorf("the next run is missing:\n%s", out)
		}
	}
}
