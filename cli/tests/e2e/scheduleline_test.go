//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// scheduleLab is one machine with one slot. Its schedules run only when they are triggered.
type scheduleLab struct {
	*harness.Lab
	n *harness.Member
}

func newScheduleLab(t *testing.T, flags ...string) scheduleLab {
	t.Parallel()
	l := harness.NewLab(t)
	if err := os.Chmod(l.Dir, 0o711); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(l.Dir, "in"), 0o700); err != nil {
		t.Fatal(err)
	}
	n := l.Add("nas", fmt.Sprintf("127.0.0.1:%d", l.Port))
	n.Spawn(append([]string{"serve", "--slots", "1"}, flags...)...)
	l.WaitFor(time.Minute, "it is ready", func() bool { return l.Ready(l.Status(n)) == 1 })
	return scheduleLab{l, n}
}

func (l scheduleLab) schedule(words ...string) string {
	l.T.Helper()
	return strings.TrimSpace(l.Must(l.n, append([]string{"run", "--schedule", "24h"}, words...)...))
}

func (l scheduleLab) trigger(name string, want task.JobState) string {
	l.T.Helper()
	id := strings.TrimSpace(l.Must(l.n, "schedule", "trigger", name))
	l.Becomes(l.n, id, want)
	return id
}

func (l scheduleLab) view(name string) (s apitype.ScheduleView) {
	l.Ask(l.n, &s, "schedule", "show", name)
	return s
}

// put writes a file that is too old to count as still being written.
func (l scheduleLab) put(name, text string) {
	path, old := filepath.Join(l.Dir, name), time.Now().Add(-time.Hour)
	if os.WriteFile(path, []byte(text), 0o644) != nil || os.Chtimes(path, old, old) != nil {
		l.T.Fatal("cannot write", path)
	}
}

func (l scheduleLab) text(name string) string {
	data, _ := os.ReadFile(filepath.Join(l.Dir, name))
	return strings.TrimSpace(string(data))
}

func (l scheduleLab) wantText(name, want string) {
	l.T.Helper()
	if got := l.text(name); got != want {
		l.T.Errorf("%s has %q, want %q", name, got, want)
	}
}

func TestProcScheduledCommandNeedsNoSlot(t *testing.T) {
	l := newScheduleLab(t)
	l.Becomes(l.n, l.Submit(l.n, "name: long\nrun: sleep 3600\n"), task.JobRunning)
	one, two := l.schedule("--", "sh", "-c", "echo 1 >one"), l.schedule("--", "sh", "-c", "echo 2 >two")
	if again := l.schedule("-q", "--", "sh", "-c", "echo 1 >one"); one == two || again != one {
		t.Errorf("the names are %s, %s and %s", one, two, again)
	}
	l.trigger(one, task.JobSucceeded)
	l.wantText("one", "1")
	if s := l.view(one); s.Line != "lanjobs run --schedule 24h -- sh -c 'echo 1 >one'" || s.Machine == "" {
		t.Errorf("%+v", s)
	}
	for line, why := range map[string]string{
		"5m --lines - -- echo":               "standard input",
		"5m --local -- echo":                 "--local",
		"5m --set schedule.every=1h -- echo": "both say when",
		"5m --each gone/*.png -- echo":       "gone",
		"nightly -- echo":                    "neither",
	} {
		l.Want(l.n, 2, why, strings.Fields("run --schedule "+line)...)
	}
	l.Want(l.n, 0, "--schedule WHEN", "run", "--detach", "--anywhere", "--set", "schedule.every=24h", "--", "true")
}

func TestProcScheduledListIsReadAnew(t *testing.T) {
	l := newScheduleLab(t)
	name := l.schedule("--set", "env.WORD=se'cret", "--each", "in/*", "--results", "{/}.out", "--", "sh", "-c", `echo "${WORD} ${LANJOBS_SHARDS}" >{/}.out`)
	l.trigger(name, task.JobSucceeded)
	if s := l.view(name); !s.Runs[0].Idle || strings.Contains(s.Line, "cret") {
		t.Errorf("%+v", s)
	}
	l.put("in/a", "1")
	l.put("in/b", "2")
	l.trigger(name, task.JobSucceeded)
	l.wantText("b.out", "se'cret 2")
}

func TestProcScheduledListSurvivesAPowerCut(t *testing.T) {
	l := newScheduleLab(t)
	l.put("list", "a\nb\n")
	l.put("a.go", "")
	run := l.trigger(l.schedule("--lines", "list", "--", "sh", "-c", "echo x >>{}.ran; until [ -e {}.go ]; do sleep 0.1; done"), task.JobRunning)
	l.WaitFor(time.Minute, "b runs", func() bool { return l.text("b.ran") != "" })
	l.n.Poweroff()
	l.put("b.go", "")
	l.n.Restart()
	l.WaitFor(time.Minute, "it is ready", func() bool { return l.Ready(l.Status(l.n)) == 1 })
	l.Ends(l.n, run, task.JobSucceeded, 2*time.Minute)
	l.wantText("a.ran", "x")
}

func TestProcScheduledListWithRunAs(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	l := newScheduleLab(t, "--run-as", "nobody")
	l.put("in/a", "1")
	name := l.schedule("--each", "in/*", "--results", "{/}.out", "--", "sh", "-c", "id -un >{/}.out")
	l.trigger(name, task.JobSucceeded)
	l.wantText("a.out", "nobody")
	l.Want(l.n, 2, "cannot use the folder", "run", "--schedule", "1h", "--workdir", "in", "--", "true")
	l.Must(l.n, "schedule", "edit", name, "--set", "timeout=1h")
	l.trigger(name, task.JobSucceeded) // the owner's edit keeps the permit

	file := l.JobFile("copy", l.Must(l.n, "schedule", "show", name, "--file"))
	l.Must(l.n, "submit", file, "--set", "env.OTHER=1")
	l.trigger(name, task.JobFailed) // a changed launcher runs as nobody
}

func TestProcScheduledSyncReportsAFailedFileOnce(t *testing.T) {
	l := newScheduleLab(t)
	l.put("in/good", "yes")
	l.put("in/bad", "no")
	l.put("job.yaml", "name: pick\nshards: {files: [in/*]}\nresults: ['in/*.out']\nretry: {attempts: 1}\nrun: grep yes $LANJOBS_ITEM >$LANJOBS_ITEM.out\n")
	l.Must(l.n, "run", "--schedule", "1s", "--name", "pick", "--sync", "--into", "out", "job.yaml")
	l.WaitFor(time.Minute, "an idle run follows", func() bool {
		s := l.view("pick")
		return s.Files != nil && *s.Files == task.FileCounts{Done: 1, Failed: 1} && (s.Runs[0].Idle || len(s.Runs) > 2 && s.Runs[1].Idle)
	})
	l.wantText("out/in/good.out", "yes")
	l.Must(l.n, "schedule", "pause", "pick")
	l.WaitFor(time.Minute, "the last run ends", func() bool { return l.view("pick").Runs[0].State.Final() })
	if text := l.Must(l.n, "ls", "--name", "pick", "--state", "failed", "-o", "name"); len(strings.Fields(text)) != 1 {
		t.Errorf("the failed runs are %q", text)
	}
	l.trigger("pick", task.JobFailed)
}

func TestProcWatchedFileThatStaysOpenAlerts(t *testing.T) {
	l := newScheduleLab(t)
	l.put("in/home.db", "rows")
	database, err := os.OpenFile(filepath.Join(l.Dir, "in", "home.db"), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer database.Close()
	l.Must(l.n, "alerts", "rule", task.RuleFilesWaiting, "--after", "1s")
	l.Must(l.n, "run", "--schedule", "1s", "--name", "dump", "--sync", "--each", "in/*.db", "--results", "{/.}.sql", "--", "cp", "{}", "{/.}.sql")
	l.WaitFor(time.Minute, "an alert names the file", func() bool { return strings.Contains(l.Must(l.n, "alerts", "ls", "-o", "json"), "in/home.db") })
}
