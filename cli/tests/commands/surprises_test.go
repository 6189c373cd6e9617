package commands

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task/format/apitype"
)

// This file tests the notes about commands that succeed, but may not do what their user expects.

// notesOnlyIf types a line that must succeed, and checks whether its standard error has a text.
func (b *fakeMachine) notesOnlyIf(want bool, line, text string) {
	b.t.Helper()
	if b.types(line) != exit.Done || strings.Contains(b.err.String(), text) != want {
		b.t.Errorf("%s must say %q: %t\n%s", line, text, want, b.transcript())
	}
}

func TestNoteNamesTheRunThatOutlivesItsSchedule(t *testing.T) {
	for _, verb := range []string{"pause", "rm"} {
		b := newFakeMachine(t)
		home(b)
		calendar(b)
		b.notesOnlyIf(true, "lanjobs schedule "+verb+" nightly-backup", "lanjobs cancel j7jw01\n")
		b.notesOnlyIf(false, "lanjobs schedule "+verb+" once", "cancel")
	}
}

func TestNoteSaysThatAWaitingJobRunsLaterEdits(t *testing.T) {
	for line, want := range map[string]bool{
		"--detach -- sh fit.sh":                true,
		"--detach --files fit.sh -- sh fit.sh": false,
		"--detach -- wc fit.sh":                false,
		"--schedule 1h -- sh fit.sh":           false,
	} {
		b := newScheduleMachine(t)
		b.write("fit.sh", "date")
		b.notesOnlyIf(want, "lanjobs run "+line, "later edits")
	}
}

func TestNoteNamesTwoFilesWithOneSchedule(t *testing.T) {
	b := newFakeMachine(t)
	b.write("a.yaml", "{name: n, schedule: {every: 1h}, run: date}")
	b.write("b.yaml", "{name: n, schedule: {every: 2h}, run: date}")
	b.write("once.yaml", "{name: n, run: date}")
	b.notesOnlyIf(false, "lanjobs submit --dry-run once.yaml a.yaml once.yaml", "only the last")
	b.notesOnlyIf(true, "lanjobs submit a.yaml b.yaml", "a.yaml and b.yaml")
}

func TestNoteSaysThatAnAbsentMachineDelaysTheCleanup(t *testing.T) {
	const job = `name: n
schedule: {every: 1h}
stages:
- {name: stop, broadcast: true, run: date}
- {name: start, when: always, undoes: stop, run: date}
`
	for without, want := range map[string]bool{"nothing": true, "schedule: {every: 1h}": false, "broadcast: true,": false, "undoes: stop,": false} {
		b := newFakeMachine(t)
		b.write("job.yaml", strings.Replace(job, without, "", 1))
		b.notesOnlyIf(want, "lanjobs submit job.yaml", "is away")
	}
}

func TestNoteNamesTheScheduleWithAnotherArgument(t *testing.T) {
	for line, want := range map[string]bool{"-- sh tidy.sh 60": true, "--name more -- sh tidy.sh 60": false, "-- sh other.sh 30": false, "-- wc tidy.sh": false} {
		b := newScheduleMachine(t)
		b.api.schedules = []apitype.ScheduleView{{Name: "sh-0123abcd", Machine: "mini-1", Folder: b.w.Input.Dir, Line: "lanjobs run --schedule 1h -- sh tidy.sh 30"}}
		b.notesOnlyIf(want, "lanjobs run --schedule 1h "+line, "lanjobs schedule rm sh-0123abcd")
	}
}

func TestNoteNamesTheJobThatHasTheSkippedResults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.write("job.yaml", "{name: n, shard_key: k, results: [out], run: date > out}")
		b.api.onSubmit = b.api.play(-1)
		b.api.Reply(apitype.FindMissingFiles, func(*http.Request) (none apitype.MissingView) { return none })
		b.api.Reply(apitype.ListResults, func(*http.Request) (none apitype.List[apitype.ResultView]) { return none })
		b.api.Reply(apitype.ListShards, func(*http.Request) apitype.List[apitype.ShardView] {
			return apitype.List[apitype.ShardView]{Items: []apitype.ShardView{{Stage: "main", State: "succeeded", Skipped: "jbob"}}}
		})
		b.notesOnlyIf(true, "lanjobs run job.yaml", "jbob")
	})
}
