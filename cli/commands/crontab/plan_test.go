package crontab

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest"
)

// house is a cluster that only stores schedules.
type house struct {
	target
	schedules []apitype.ScheduleView
	specs     map[string]*task.Spec
}

func newHouse() *house {
	return &house{specs: map[string]*task.Spec{}, path: "/bin", machine: "nas", user: "anna", home: "/home/anna", zone: "Europe/Berlin"}
}

func (h *house) add(crontab string) plan {
	machine := lookup{
		isUser:       func(name string) bool { return name == "root" || name == "git" },
		isExecutable: func(file string) bool { return slices.Contains([]string{"git", "backup", "rsync"}, path.Base(file)) },
	}
	lines := h.parse(crontab)
	machine.refuseUserColumn(&h.target, lines, "/home/anna/crontab")
	p := h.plan(lines, h.schedules, h.specs, machine, time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC))
	for _, it := range p.items {
		if it.Result == created {
			h.specs[it.spec.Name] = it.spec
			h.schedules = append(h.schedules, apitype.ScheduleView{Name: it.spec.Name, State: paused, Labels: it.spec.Labels, Schedule: apitype.ShownSchedule{Schedule: *it.spec.Schedule}})
		}
	}
	return p
}

func (h *house) expect(t *testing.T, crontab, want string) plan {
	t.Helper()
	p := h.add(crontab)
	got := task.Map(p.items, func(it *item) string { return strings.TrimSpace(fmt.Sprint(it.Result, " ", it.Schedule)) })
	if strings.Join(got, ", ") != want {
		t.Errorf("%q: %q, want %s", crontab, got, want)
	}
	return p
}

func (p plan) notes() string {
	return strings.Join(task.Map(p.items, func(it *item) string { return strings.Join(it.Notes, "\n") }), "\n")
}

func TestRepeatedImportFindsItsSchedules(t *testing.T) {
	h := newHouse()
	h.expect(t, "0 3 * * * backup\n0 4 * * * backup\n", "new backup-nas, new backup-2-nas")
	h.schedules[0].Schedule.Cron = "0 9 * * *" // the user edits it
	h.expect(t, "MAILTO=anna\r\n0 5 * * * backup\r\n0  4 * * *\tbackup\r\n0 3 * * * backup", "new backup-3-nas, exists backup-2-nas, exists backup-nas")
	h.machine = "mini"
	h.expect(t, "0 3 * * * backup", "new backup-mini")
	h.user = "bob"
	h.expect(t, "0 3 * * * backup", "new backup-2-mini")
}

func TestEqualLinesGetAScheduleEach(t *testing.T) {
	h := newHouse()
	const twice = "@daily backup\n@daily backup\n"
	if notes := h.expect(t, twice, "new backup-nas, new backup-2-nas").notes(); !strings.Contains(notes, "equals line 1") {
		t.Errorf("notes: %s", notes)
	}
	h.expect(t, twice, "exists backup-nas, exists backup-2-nas")
	h.expect(t, "TO=a\n@daily rsync\nTO=b\n@daily rsync", "new rsync-nas, new rsync-2-nas")
	h.expect(t, "TO=b\n@daily rsync\nTO=a\n@daily rsync", "exists rsync-2-nas, exists rsync-nas")
}

func TestChangedLineGetsNoSecondSchedule(t *testing.T) {
	h := newHouse()
	h.add("0 3 * * * backup")
	p := h.expect(t, "CRON_TZ=UTC\n0 4 * * * backup", "differs backup-nas")
	if !systemtest.Contains(p.notes(), "schedule edit backup-nas --schedule '0 4 * * *' --set schedule.timezone=UTC") || p.exitStatus() == nil {
		t.Errorf("notes: %s", p.notes())
	}
	h.schedules[0].Schedule.Cron, h.schedules[0].Schedule.Timezone = "0 4 * * *", "UTC"
	h.expect(t, "CRON_TZ=UTC\n0 4 * * * backup", "exists backup-nas")
	h.expect(t, "TO=b\n0 3 * * * backup", "differs backup-nas")
	if p := h.expect(t, "0 3 * * * backup -v", "new backup-2-nas"); !slices.Equal(p.earlier, []string{"backup-nas"}) {
		t.Errorf("earlier schedules: %q", p.earlier)
	}
}

func TestSwitchOverIncludesChangedLines(t *testing.T) {
	h := newHouse()
	h.add("0 3 * * * backup\n0 4 * * * git gc\n0 5 * * * rsync\n0 6 * * * echo")
	h.schedules[3].State = "active"
	p := h.expect(t, "0 1 * * * backup\n0 4 * * * git gc\n0 2 * * * echo\nA=b\n0 5 * * * rsync\n@reboot true",
		"differs backup-nas, exists git-gc-nas, differs echo-nas, differs rsync-nas, refused")
	steps := p.switchSteps("crontab -e")
	want := []string{"edit backup-nas --schedule '0 1 * * *'", "rm rsync-nas", "lines 1, 2, 5 of", "resume backup-nas git-gc-nas rsync-nas"}
	if !slices.EqualFunc(steps, want, systemtest.Contains) {
		t.Errorf("steps: %q", steps)
	}
}

func TestLinesThatAreRefused(t *testing.T) {
	for crontab, want := range map[string]string{
		"@reboot backup":                          "at boot",
		"@daily @AppleNotOnBattery backup":        "battery",
		"@sometimes backup":                       "@hourly",
		"0 3 * * *":                               "five time fields",
		"0 3 * * backup now":                      `weekday "backup"`,
		"0 0 3 * * * backup":                      "no seconds",
		"61 3 * * * backup":                       "minute 61",
		"0 0 31 2 * backup":                       "does not fire",
		"0 3 * * * %input":                        "no command",
		"# caf\xe9\n0 3 * * * caf\xe9":            "not UTF-8",
		"A=\"b\" # c\n@daily backup":              "closing quote",
		"DEST=B\xfcro\n@daily backup":             `"DEST" is not UTF-8`,
		"DB_PASSWORD=\xfc\n@daily backup":         `"DB_PASSWORD" is not UTF-8`,
		"B\xdcRO=1\n@daily backup":                "not UTF-8",
		"0 9 * * 1\u20135 backup":                 "en dash",
		"0\u00a09 * * * backup now":               "no-break space",
		"0 9 * * *\u00a0backup":                   "no-break space",
		"@daily\u00a0A=1 backup":                  "no-break space",
		"export A=b\n@daily backup":               "export",
		"SHELL=bash\n@daily backup":               "SHELL",
		"HOME=~/x\n@daily backup":                 "HOME",
		"CRON_TZ=Europe/Pariss\n@daily backup":    "Europe/Paris",
		"@daily git backup\n0 3 * * * root rsync": "--user git",
	} {
		p := newHouse().add(crontab)
		if taken := p.where((*item).hasSchedule); len(taken) > 0 || !strings.Contains(p.notes(), want) {
			t.Errorf("%q: %d lines are taken, and %q is wanted in: %s", crontab, len(taken), want, p.notes())
		}
	}
}

func TestLinesThatGetANote(t *testing.T) {
	for crontab, want := range map[string]string{
		"@daily git pull":                        "",
		"@daily cd /srv && make":                 "",
		"@daily git /usr/bin/backup":             "user column",
		"@daily deploy /usr/bin/backup":          "user column",
		"@daily /bin/screen -dm server":          "",
		`@daily backup $(date +\%F) \\\%`:        "",
		"@daily backup $(date +%F)":              `after "backup $(date +"`,
		`@daily backup \\%`:                      "first %",
		"@daily rsync \u2013a x y":               "en dash",
		"@daily rsync -a\u00a0x y":               "no-break space",
		"@daily backup 'a \u2013 b'":             "",
		"A=\xfc\nA=u\n@daily backup":             "",
		"SHELL=/bin/fish\n@daily test -x a && a": "",
		"CRON_TZ=Asia/Tokyo\n@daily backup":      "ignores CRON_TZ",
	} {
		p := newHouse().add(crontab)
		if notes := p.notes(); p.exitStatus() != nil || !strings.Contains(notes, want) || want == "" && notes != "" {
			t.Errorf("%q: notes %q, want %q", crontab, notes, want)
		}
	}
}

func TestScheduleStartsALineAsOftenAsCron(t *testing.T) {
	h := newHouse()
	h.dialect, h.asksUser = cronie, true
	p := h.expect(t, "@daily backup\nCRON_TZ=Asia/Tokyo\nRANDOM_DELAY=5\nRESTIC_PASSWORD=sesame\n-0 3 * * * -n rsync", "new backup-nas, new rsync-nas")
	want := task.Schedule{Cron: "@daily", Timezone: "Europe/Berlin", Overlap: task.OverlapAllow, Missed: task.MissedSkip, Paused: true}
	if got := *p.items[0].spec.Schedule; got != want {
		t.Errorf("%+v", got)
	}
	spec := p.items[1].spec
	want.Cron, want.Timezone, want.Jitter = "0 3 * * *", "Asia/Tokyo", 5*task.Minute
	if *spec.Schedule != want || spec.StartWithin != task.Minute || strings.Contains(spec.Source, "sesame") {
		t.Errorf("%+v\n%s", spec.Schedule, spec.Source)
	}
	if st := spec.Stages[0]; st.Retry.Attempts != 1 || st.Retry.LeaseLosses != 1 || st.User != "anna" || st.Command[2] != "rsync" {
		t.Errorf("%+v", st)
	}
}
