//go:build e2e && linux

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// from runs a command at a machine, in a new folder and with a script as the editor. It returns the output and the exit code.
func (l scheduleLab) from(n *harness.Member, editor string, args ...string) (string, int) {
	cmd := exec.Command(l.Exe, args...)
	cmd.Dir = l.T.TempDir()
	cmd.Env = append(os.Environ(), "LANJOBS_DATA_DIR="+n.Dir, "VISUAL="+editor, "TMPDIR="+cmd.Dir, "TOKEN=of this shell", "TZ=Asia/Tokyo")
	out, _ := cmd.CombinedOutput() // the exit code tells
	return string(out), cmd.ProcessState.ExitCode()
}

func (l scheduleLab) editFrom(n *harness.Member, editor string, args ...string) {
	l.T.Helper()
	if out, code := l.from(n, editor, append([]string{"schedule", "edit"}, args...)...); code != 0 {
		l.T.Fatalf("schedule edit %q: exit %d\n%s", args, code, out)
	}
}

func TestProcScheduleIsEditedFromAnotherMachine(t *testing.T) {
	t.Parallel()
	lab := harness.NewLab(t)
	lab.Found("a", "b")
	l, b := scheduleLab{lab, lab.Node("a")}, lab.Node("b")
	if err := os.Mkdir(filepath.Join(l.Dir, "in"), 0o700); err != nil {
		t.Fatal(err)
	}

	l.Must(l.n, "run", "--schedule", "0 3 29 2 *", "--name", "one", "--set", "env.TOKEN=secret", "--workdir", "in", "--", "sh", "-c", "echo $TOKEN $WORD >../one")
	zone := l.view("one").Schedule.Timezone
	l.editFrom(b, "", "one", "--schedule", "0 4 29 2 *", "--set", "env.WORD=two")
	l.editFrom(b, "sed -i 's/echo/echo edited/'", "one")
	l.trigger("one", task.JobSucceeded)
	l.wantText("one", "edited secret two")
	if s := l.view("one"); s.Machine != "a" || s.Schedule.Cron != "0 4 29 2 *" || s.Schedule.Timezone != zone || strings.Contains(s.Line, "secret") {
		t.Errorf("%+v", s)
	}
	if out, _ := l.from(b, "", "run", "-q", "--schedule", "1h", "--name", "one", "--", "true"); !strings.Contains(out, "moves one from a") {
		t.Errorf("a retyped line moves the schedule in silence: %s", out)
	}
	l.Want(l.n, 0, "one already has this command", "run", "--schedule", "2h", "--", "true")

	l.put("in/x", "1")
	name := l.schedule("--sync", "--each", "in/*", "--results", "{/}.out", "--set", "env.TOKEN=secret", "--", "sh", "-c", "echo $TOKEN $LANJOBS_JOB_ID >{/}.out")
	l.trigger(name, task.JobSucceeded)
	first := l.text("x.out")
	l.editFrom(b, "", name, "--schedule", "48h", "--on", "b", "--set", "timeout=1h")
	l.put("in/y", "2")
	l.trigger(name, task.JobSucceeded)
	l.wantText("x.out", first)
	if s := l.view(name); s.Machine != "a" || len(s.Runs) != 2 || !strings.HasPrefix(l.text("y.out"), "secret ") {
		t.Errorf("%q, %+v", l.text("y.out"), s)
	}
	l.Want(b, 2, "timeout", "schedule", "edit", name, "--set", "timeout=soon")

	l.schedule("--name", "twin", "--sync", "--each", "in/*", "--results", "{/}.out", "--", "true")
	l.Want(b, 0, "lanjobs schedule rm "+name, "schedule", "edit", "twin", "--set", "env.LEVEL=9")
}

func TestProcScheduleEditLosesNoText(t *testing.T) {
	l := newScheduleLab(t)
	l.Must(l.n, "submit", l.JobFile("night", "name: night\nschedule: {every: 24h}\nrun: echo old\n"))
	keptBy := func(editor string, want int) string {
		t.Helper()
		out, code := l.from(l.n, editor, "schedule", "edit", "night")
		draft := regexp.MustCompile(`--file (\S+)`).FindStringSubmatch(out)
		if code != want || draft == nil {
			t.Fatalf("exit %d, want %d and a file\n%s", code, want, out)
		}
		return draft[1]
	}
	if text, _ := os.ReadFile(keptBy("sed -i s/run:/rnu:/", 2)); !strings.Contains(string(text), "rnu:") {
		t.Errorf("the kept file has %q", text)
	}
	draft := keptBy(l.Exe+" schedule edit night --schedule 48h; sed -i s/old/new/", 7)
	l.Want(l.n, 0, "echo old", "schedule", "show", "night", "--file")
	l.Want(l.n, 0, "is changed", "schedule", "edit", "night", "--file", draft)
	l.Want(l.n, 0, "echo new", "schedule", "show", "night", "--file")
}

func TestProcBrowserChangesTheTimeOfASchedule(t *testing.T) {
	l := newScheduleLab(t)
	b := openTab(l.Lab)
	l.schedule("--name", "backup", "--", "true")
	l.Must(l.n, "submit", l.JobFile("report", "name: monthly-report\nschedule: {cron: 0 6 1 * *, timezone: Europe/Berlin, paused: true}\nrun: echo\n"))
	l.trigger("backup", task.JobSucceeded)
	l.trigger(l.schedule("--", "false"), task.JobFailed)
	b.startUI(l.n)
	b.open("/schedules")
	b.picture("schedules")
	b.click(`#backup a[href$="#time"]`)
	save := func(when, answer string) {
		t.Helper()
		b.until("document.querySelector('#when')")
		b.do(chromedp.SetValue("#when", when), chromedp.Click("#when"), chromedp.Click("form.job-form button"))
		b.shows(answer)
	}
	save("0 25 * * *", "25")
	b.until("document.querySelector('[role=alert]') && document.querySelector('#when').value === '0 25 * * *'")
	b.picture("schedule")
	l.Must(l.n, "schedule", "edit", "backup", "--schedule", "12h")
	save("30 4 * * *", "meanwhile")
	save("30 4 * * *", "You changed the schedule")
	if s := l.view("backup"); s.Schedule.Cron != "30 4 * * *" || !strings.Contains(s.Line, "'30 4 * * *'") || s.Folder != l.Dir {
		t.Errorf("%+v", s)
	}
}
