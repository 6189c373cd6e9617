//go:build e2e && linux

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest"
)

// privateCron runs Debian's cron on a fast clock that begins at $2, with $1 as its only crontab. It must run in a mount namespace.
const privateCron = `set -e
for folder in /var/spool/cron /etc/cron.d /run /dev/shm; do mount -t tmpfs cron "$folder"; done
mount --bind /dev/null /etc/crontab
mkdir /var/spool/cron/crontabs
printf '%s\n' 'MAILTO=""' '1-59 0 * * * kill $(cat /run/crond.pid)' "$1" | crontab -
env -i PATH=/usr/sbin:/usr/bin faketime -f "@$2 x60" cron -f | cat`

// runCron lets cron start the lines that are due at the first minute of a day, and waits for them.
func runCron(t *testing.T, crontab string, day time.Time) {
	ctx, cancel := context.WithTimeout(t.Context(), harness.Patience)
	defer cancel()
	start := day.AddDate(0, 0, -1).Format(time.DateOnly) + " 23:57:00"
	cmd := exec.CommandContext(ctx, "unshare", "--mount", "--net", "--pid", "--kill-child", "sh", "-c", privateCron, "sh", crontab, start)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("cron: %v\n%s", err, out)
	}
}

func newCronLab(t *testing.T) scheduleLab {
	systemtest.NeedPrograms(t, "cron", "faketime", "unshare")
	if os.Getuid() != 0 {
		t.Skip("only root can run cron")
	}
	return newScheduleLab(t, "--node-name", "nas")
}

type importedLine struct {
	Line             int
	Result, Schedule string
}

func (l scheduleLab) importCrontab(want int, crontab string, flags ...string) (lines []importedLine, diag string) {
	l.T.Helper()
	out, diag, code := l.CLI(l.n, crontab, append([]string{"schedule", "import", "-", "-o", "json"}, flags...)...)
	var list apitype.List[importedLine]
	if err := json.Unmarshal([]byte(out), &list); err != nil || code != want {
		l.T.Fatalf("exit code %d, want %d: %v\n%s%s", code, want, err, out, diag)
	}
	return list.Items, diag
}

const testedCrontab = `MAILTO=""
0 0 * * * (pwd; env) > OUT/default-env
A = b c  
QUOTED="  x  "
TWICE="'x'"
COMMENT=a # b
EMPTY=""
TILDE=~/x
TEXT=$HOME/${HOME}/$${HOME}/{}
DB_PASSWORD=p${A}'"
LOGNAME=nobody
PATH=/bin:$PATH
HOME=OUT
@daily (pwd; env) > own-env
0 0 * * * false; printf '\%s\n' '${A}' "${A}" $A {} '{.}' ~ '~/x' '$${A}' 'a\\b \x \\\%' > words
0 0 * * * cat > input%it's ${A}\%b\\%c\x%%~/d\
0 0 * * * cat > no-input
0 0 * * * cat > empty-line%%
0 0 * * * ~/../$(basename "$PWD")/nothing 2> /dev/null || echo "$?" > tilde
0 0 * * * sh -c 'sleep 0.3; echo late > background' &> /dev/null
0 0 * * * echo once >> failed; exit 75
SHELL=/bin/bash
0 0 * * * echo {a,b} "$0" > bash # a comment
`

// TestImportedLinesDoWhatCronDoes compares the files that the lines write under Debian's cron and as schedules.
func TestImportedLinesDoWhatCronDoes(t *testing.T) {
	l := newCronLab(t)
	out := filepath.Join(l.Dir, "in")
	crontab := strings.ReplaceAll(testedCrontab, "OUT", out)
	runCron(t, crontab, time.Now())
	want := takeCronFiles(t, out)

	lines, _ := l.importCrontab(exit.Done, crontab)
	for _, line := range lines {
		state := task.JobSucceeded
		if strings.Contains(strings.Split(crontab, "\n")[line.Line-1], "exit 75") {
			state = task.JobFailed
		}
		l.trigger(line.Schedule, state)
	}
	got := takeCronFiles(t, out)
	if len(want) != len(lines) {
		t.Errorf("cron wrote %d files for %d lines", len(want), len(lines))
	}
	for name := range want {
		if got[name] != want[name] {
			t.Errorf("%s is\n%s\nbut under cron\n%s", name, got[name], want[name])
		}
	}
}

// takeCronFiles reads and removes the files of a folder. From an environment, it leaves out what the reference lists as added by lanjobs.
func takeCronFiles(t *testing.T, folder string) map[string]string {
	isAdded := regexp.MustCompile(`^(LANJOBS\w*=|PYTHONUNBUFFERED=|TMPDIR=|TZ=|CUDA_|\w+_VISIBLE_DEVICES=|USER=$|LANG=C$)`).MatchString
	ownFolder := regexp.MustCompile(`(?m)^PATH=[^:]*lanjobs[^:]*:`)
	files := map[string]string{}
	paths, _ := filepath.Glob(filepath.Join(folder, "*"))
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil || os.Remove(path) != nil {
			t.Fatal("cannot take", path)
		}
		text := string(data)
		if strings.HasSuffix(path, "-env") {
			lines := strings.Split(ownFolder.ReplaceAllString(text, "PATH="), "\n")
			text = strings.Join(slices.Sorted(slices.Values(slices.DeleteFunc(lines, isAdded))), "\n")
		}
		files[filepath.Base(path)] = text
	}
	return files
}

func TestImportedLinesRunOnTheDaysOfCron(t *testing.T) {
	l := newCronLab(t)
	times := []string{"@daily", "@weekly", "@monthly", "0 0 * * Mon-fri", "0 0 * jan-jun 7", "0 0 1-15 * tue,SAT", "0 0 */2 * *", "0 0 */2 * mon,wed",
		"0 0 1-31/2 * mon,wed", "0 0 1-10,20-25 * */2", "0 0 1-31 * mon", "0 0 13 * 1-7", "0 0 * * */7", "*/60 */24 */100,5-25 * 1-3", "000 00 * * 5-7"}
	crontabOf := func(day string) (text string) {
		for i, when := range times {
			text += fmt.Sprintf("%s touch %s/in/%d-%s\n", when, l.Dir, i, day)
		}
		return text
	}
	var days []string
	var crons sync.WaitGroup
	for n := range 14 {
		day := time.Now().AddDate(0, 0, 2+n)
		days = append(days, day.Format(time.DateOnly))
		crons.Go(func() { runCron(t, crontabOf(day.Format(time.DateOnly)), day) })
	}
	crons.Wait()
	started := takeCronFiles(t, filepath.Join(l.Dir, "in"))

	lines, _ := l.importCrontab(exit.Done, crontabOf(""))
	for i, line := range lines {
		l.compareDays(line.Schedule, days, func(day string) bool {
			_, isStarted := started[fmt.Sprintf("%d-%s", i, day)]
			return isStarted
		})
	}
}

// compareDays checks on which of the coming days a schedule runs at midnight.
func (l scheduleLab) compareDays(name string, days []string, cronRuns func(day string) bool) {
	var s apitype.ScheduleView
	l.Ask(l.n, &s, "schedule", "show", name, "--next", "40")
	for _, day := range days {
		isPlanned := slices.ContainsFunc(s.Next, func(o apitype.OccurrenceView) bool { return strings.HasPrefix(o.Name, day+"T00:00") })
		if isPlanned != cronRuns(day) {
			l.T.Errorf("%s on %s: cron runs it: %v; the schedule %q: %v", name, day, cronRuns(day), s.Schedule.Cron, isPlanned)
		}
	}
}

func TestSwitchFromCron(t *testing.T) {
	l := newScheduleLab(t, "--node-name", "nas")
	const crontab = "MAILTO=anna@example.org\n@reboot true\n0 3 29 2 * echo leap\n"
	l.importCrontab(exit.Bad, crontab, "--dry-run")
	if names := l.Must(l.n, "schedule", "ls", "-o", "name"); names != "" {
		t.Fatalf("a dry run has made %s", names)
	}
	_, diag := l.importCrontab(exit.Bad, crontab)
	wanted := regexp.MustCompile(`(?s)line 2: .*@reboot.*ignores exit codes.*MAILTO.*to=anna@example.org.*line 3 of.*crontab -e.*lanjobs schedule resume echo-leap-nas\b`)
	if s := l.view("echo-leap-nas"); !wanted.MatchString(diag) || s.State != "paused" {
		t.Fatalf("the schedule is %s:\n%s", s.State, diag)
	}
	l.Must(l.n, "schedule", "resume", "echo-leap-nas")
	lines, diag := l.importCrontab(exit.Done, "@daily echo new\n0 3 29 2 * echo leap")
	want := []importedLine{{1, "new", "echo-new-nas"}, {2, "exists", "echo-leap-nas"}}
	if s := l.view("echo-leap-nas"); !slices.Equal(lines, want) || s.State != "active" || !strings.Contains(diag, "runs twice") {
		t.Errorf("%v, and the schedule is %s:\n%s", lines, s.State, diag)
	}
}
