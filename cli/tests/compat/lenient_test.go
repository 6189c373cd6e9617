//go:build e2e

package compat

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// lenientWork succeeds only with the defaults of 0.13.0. The strict ones would refuse it at submit, and fail it in three ways.
const lenientWork = `run: |
  if seq 3 | grep -q 2; then echo "found$UNSET"; fi
  false | cat
  tail -f /dev/null &
`

func TestStoredJobsKeepTheirDefaults(t *testing.T) {
	old := harness.NewDesk(t, harness.Release(t, harness.NewestBelow(t, task.StrictDefaults.Level)).Exe)
	write := func(name, text string) {
		if err := os.WriteFile(old.Path(name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("night.yaml", "name: night\nschedule: {every: 1d}\nshards: 2\n"+lenientWork)
	write("once.yaml", "name: once\nworkdir: "+old.Home+"\n"+lenientWork)
	write("typed.yaml", "name: typed\n"+lenientWork)
	write("rows.csv", "x\n1\n")
	stop := old.Serve("init", "--node-name", "mini", "--foreground")
	old.Must("submit", "night.yaml")
	old.Must("submit", "--wait", "once.yaml")
	old.Must("run", "--schedule", "1d", "--name", "refused", "typed.yaml")
	old.Must("run", "--schedule", "1d", "--name", "table", "--csv", "rows.csv", "--", "echo", "{}")
	old.Must("run", "--schedule", "1d", "--name", "forced", "--force", "--results", "report", "--", "sh", "-c", "echo $$ > report")
	stop()

	now := harness.NewDesk(t, "lanjobs")
	now.Home = old.Home
	stop = now.Serve("serve")
	now.Must("schedule", "trigger", "night", "--wait")
	now.Must("schedule", "edit", "night", "--schedule", "2d")
	now.Must("schedule", "trigger", "night", "--wait")
	now.Must("retry", "once", "--all", "--yes", "--wait")
	now.Must("retry", "once", "--all", "--yes", "--wait", "--update", "--set", "timeout=1h")
	var updated task.Spec
	if err := json.Unmarshal([]byte(answer(now, "show once --file")), &updated); err != nil || updated.IsStrict() || updated.Stages[0].Retry.Attempts != 3 {
		t.Errorf("got the updated spec %+v and the error %v, want it lenient and with 3 attempts", updated, err)
	}
	now.Must("schedule", "edit", "table", "--schedule", "2d")
	now.Must("schedule", "trigger", "table", "--wait")
	now.Must("schedule", "edit", "forced", "--schedule", "2d")
	now.Must("schedule", "trigger", "forced", "--wait")

	findings, _, code := now.Try("doctor")
	if code != exit.Bad || !strings.Contains(findings, "schedule refused fails") || strings.Contains(findings, "schedule table") {
		t.Errorf("doctor exits with %d, want 1 and a finding only for the schedule refused:\n%s", code, findings)
	}
	if !strings.Contains(findings, "schedule forced has --force") {
		t.Errorf("doctor does not name the schedule that keeps all replaced files:\n%s", findings)
	}
	now.Must("run", "--schedule", "1d", "--name", "forced", "--yes", "--force", "--keep-replaced", "30d", "--results", "report", "--", "sh", "-c", "echo $$ > report")
	write("typed.yaml", "name: typed\nshell: sh\nrun: if seq 3 | grep -q 2; then echo found; fi\n")
	if findings, _, _ := now.Try("doctor"); strings.Contains(findings, "dry run") || strings.Contains(findings, "schedule forced") {
		t.Errorf("after the upgrade step, doctor still says:\n%s", findings)
	}

	now.Must("backup", "save", "--out", "home.backup", "--passphrase-file", "passphrase")
	write("night.yaml", "name: night\nschedule: {every: 1d}\nretry: {attempts: 1}\nrun: false | cat\n")
	now.Must("submit", "--yes", "night.yaml")
	if _, said, code := now.Try("schedule", "trigger", "night", "--wait"); code != exit.Bad {
		t.Errorf("the schedule that was submitted again exits with %d, want 1: %s", code, said)
	}

	stop()
	restored := harness.NewDesk(t, "lanjobs")
	restored.Serve("backup", "restore", now.Path("home.backup"), "--passphrase-file", "passphrase", "--node-name", "new", "--foreground")
	restored.Must("schedule", "trigger", "night", "--wait")
}

func TestSyncScheduleWithHereReplacesTheStoredOne(t *testing.T) {
	old := harness.NewDesk(t, harness.Release(t, harness.NewestBelow(t, task.StrictDefaults.Level)).Exe)
	if err := os.WriteFile(old.Path("rows"), []byte("1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	sweep := []string{"--schedule", "1d", "--sync", "--lines", "rows", "--", "echo"}
	stop := old.Serve("init", "--node-name", "mini", "--foreground")
	old.Must(append([]string{"run"}, sweep...)...)
	stop()

	now := harness.NewDesk(t, "lanjobs")
	now.Home = old.Home
	defer now.Serve("serve")()
	for range 2 {
		now.Must(append([]string{"run", "--yes", "--here"}, sweep...)...)
	}
	if listed, _, _ := now.Try("schedule", "ls"); strings.Count(listed, "echo-") != 1 {
		t.Errorf("got these schedules, want the first one replaced:\n%s", listed)
	}
}
