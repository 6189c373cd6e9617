package jobfile

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
)

func TestErrorAboutTimesNamesWhatWasEntered(t *testing.T) {
	const quartz = "0 0 2 * * ?"
	for _, c := range []struct {
		from               TimesFrom
		key, value, begins string
	}{
		{FromKeys, "schedule.cron", quartz, `--set schedule.cron="0 0 2`},
		{FromScheduleFlag, "schedule.cron", quartz, `--schedule "0 0 2`},
		{FromForm, "schedule.cron", quartz, `"0 0 2`},
		{FromScheduleFlag, "schedule.at", "2030-01-01T99", "--schedule 2030"},
		{FromScheduleFlag, "schedule.timezone", "Mars", "--set schedule.timezone=Mars: "},
		{FromForm, "schedule.timezone", "Mars", "Mars: "},
		{FromForm, "schedule.cron", "--set schedule.cron=x", `"--set schedule.cron=x": `},
	} {
		o := Options{TimesFrom: c.from, Set: map[string]string{c.key: c.value}}
		_, diags := Load("job.yaml", []byte("name: a\nrun: x\nschedule: {cron: '@daily'}"), o)
		if len(diags) != 1 || !strings.HasPrefix(diags[0].Message, c.begins) {
			t.Errorf("%+v: %+v", c, diags)
		}
	}
}

// lockedFiles is a folder whose files can be listed, but not opened.
type lockedFiles struct{ fstest.MapFS }

func (lockedFiles) Open(string) (fs.File, error) { return nil, fs.ErrPermission }

func TestErrorAboutAFileNamesItsFlagOrKey(t *testing.T) {
	folder := lockedFiles{fstest.MapFS{"locked": {Data: []byte("x")}}}
	for _, c := range []struct{ text, key, flag string }{
		{"files: [missing]", "files", "--files"},
		{"files: [/absolute]", "files", "--files"},
		{"files: [locked]", "files", "--files"},
		{"shards: {files: [missing]}", "shards.files", "--each"},
		{"setup: x\nsetup_files: [missing]", "setup_files", "--setup-files"},
		{"setup: x\nsetup_files: [locked]", "setup_files", "--setup-files"},
		{"setup: x\nsetup_files: [locked]\nfiles: []", "setup_files", "--setup-files"},
	} {
		for fromFlags, begins := range map[bool]string{false: c.key + `: "`, true: c.flag + ` "`} {
			o := Options{Dir: "/job", FS: func(string) fs.FS { return folder }, FromFlags: fromFlags}
			_, diags := Load("job.yaml", []byte("name: a\nrun: x\n"+c.text), o)
			if len(diags) != 1 || !strings.HasPrefix(diags[0].Message, begins) {
				t.Errorf("%s: want %s, got %+v", c.text, begins, diags)
			}
		}
	}
}
