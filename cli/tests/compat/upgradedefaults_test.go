//go:build e2e

package compat

import (
	"os"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task"
)

// hiddenFailure succeeds only with the defaults of 0.13.0.
const hiddenFailure = "run: false | cat\n"

func TestStoredJobsGetTodaysDefaults(t *testing.T) {
	old := harness.NewDesk(t, harness.Release(t, harness.NewestBelow(t, task.StrictDefaults.Level)).Exe)
	write := func(name, text string) {
		if err := os.WriteFile(old.Path(name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("night.yaml", "name: night\nschedule: {every: 1d}\nworkdir: "+old.Home+"\n"+hiddenFailure)
	write("tab.yaml", "name: tab\nschedule: {every: 1d}\nfiles: [rows.csv]\nrun: |\n  echo \"a\\tb\"\n  cat rows.csv\n")
	write("once.yaml", "name: once\nidempotency_key: first\nworkdir: "+old.Home+"\n"+hiddenFailure)
	write("typed.yaml", "name: typed\nrun: echo 'a\\tb'\n")
	write("page.yaml", "name: page\nworkdir: "+old.Home+"\nrun: echo \"sent\\t$OPTIONAL\" > paged\n")
	write("leak.yaml", "name: leak\nretry: {attempts: 1}\nenv: {PASSWORD: hunter2}\nrun: echo login $PASSWORD >&2; false\n")
	write("rows.csv", "x\n1\n")
	stop := old.Serve("init", "--node-name", "mini", "--foreground")
	old.Must("submit", "night.yaml", "tab.yaml")
	old.Must("schedule", "trigger", "night", "--wait")
	old.Must("schedule", "trigger", "tab", "--wait")
	printed := old.Must("logs", "tab")
	old.Must("submit", "--wait", "once.yaml")
	old.Try("submit", "--wait", "leak.yaml") // its last lines are stored without a mask
	once := idOf(old, "once")
	old.Must("alerts", "channel", "add", "page", "job:page.yaml")
	old.Must("run", "--schedule", "1d", "--name", "refused", "typed.yaml")
	old.Must("run", "--schedule", "1d", "--name", "table", "--csv", "rows.csv", "--", "echo", "{}")
	old.Must("run", "--schedule", "1d", "--name", "forced", "--force", "--results", "report", "--", "sh", "-c", "echo $$ > report")
	old.Must("backup", "save", "--out", "home.backup", "--passphrase-file", "passphrase")
	before := decodeJSON(t, answer(old, "schedule show night"))
	stop()

	mustFail := func(d *harness.Desk, args ...string) {
		t.Helper()
		if _, said, code := d.Try(args...); code != exit.Bad {
			t.Errorf("lanjobs %s exits with %d, want 1: %s", args, code, said)
		}
	}
	now := harness.NewDesk(t, "lanjobs")
	now.Home = old.Home
	stop = now.Serve("serve")
	awaitAdoption(now)
	for _, difference := range missing(before, decodeJSON(t, answer(now, "schedule show night")), "", changing) {
		t.Errorf("the schedule night: %s", difference)
	}
	if events := now.Must("events", "--kind", "defaults"); !strings.Contains(events, "night") || !strings.Contains(events, "${NAME:-}") {
		t.Errorf("the events do not name the schedule night with its step:\n%s", events)
	}
	mustFail(now, "schedule", "trigger", "night", "--wait")
	now.Must("schedule", "edit", "tab", "--schedule", "2d")
	if now.Must("schedule", "trigger", "tab", "--wait"); now.Must("logs", "tab") != printed {
		t.Errorf("the schedule tab prints %q, want %q", now.Must("logs", "tab"), printed)
	}
	if id := now.Must("submit", "once.yaml"); strings.TrimSpace(id) != once {
		t.Errorf("the idempotency key has given the new job %s", id)
	}
	mustFail(now, "retry", "once", "--all", "--yes", "--wait")
	mustFail(now, "retry", "once", "--yes", "--wait", "--update", "--set", "timeout=1h")
	viewer := harness.NewDesk(t, "lanjobs")
	viewer.ByLogin = true
	viewer.Must("login", now.Listen, "--token", strings.TrimSpace(now.Must("token", "create", "--role", "viewer", "-q")))
	mustFail(now, "retry", "leak", "--yes", "--wait", "--update", "--set", "timeout=1h")
	for d, want := range map[*harness.Desk]bool{now: true, viewer: false} {
		if shown := answer(d, "show leak --attempts"); strings.Contains(shown, "login hunter2") != want {
			t.Errorf("got %s, want the old secret only for the operator", shown)
		}
	}
	if err := os.RemoveAll(old.Path("paged")); err != nil {
		t.Fatal(err)
	}
	now.Must("alerts", "channel", "test", "page")
	if now.Must("wait", "page"); !strings.HasPrefix(repo.ReadText(t, old.Home, "paged"), "sent") {
		t.Error("the job of the channel has not delivered its message")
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
	write("typed.yaml", "name: typed\nrun: printf 'a\\tb'\n")
	if findings, _, _ := now.Try("doctor"); strings.Contains(findings, "dry run") || strings.Contains(findings, "schedule forced") {
		t.Errorf("after the upgrade step, doctor still says:\n%s", findings)
	}
	stop()

	restored := harness.NewDesk(t, "lanjobs")
	restored.Serve("backup", "restore", now.Path("home.backup"), "--passphrase-file", "passphrase", "--node-name", "new", "--foreground")
	if said := repo.ReadText(t, restored.Home, "log"); !strings.Contains(said, "  night\n") || strings.Contains(said, "  table\n") {
		t.Errorf("the restore must name night, but not the command line table:\n%s", said)
	}
	mustFail(restored, "schedule", "trigger", "night", "--wait")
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
