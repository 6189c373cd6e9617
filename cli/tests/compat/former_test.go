//go:build unix

package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/format/legacy"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// migratedCopy writes a job file in today's keys, and returns the name of the copy. It is hidden, because one of the jobs sends the others.
func migratedCopy(t *testing.T, dir, file string) string {
	name := "." + file
	if err := os.WriteFile(filepath.Join(dir, name), []byte(jobfile.Migrated(repo.ReadText(t, dir, file))), 0o644); err != nil {
		t.Fatal(err)
	}
	return name
}

// specWithAllFormerKeys returns the JSON that 0.13.0 has printed for the schedule all-eight. It includes the text of the job file.
func specWithAllFormerKeys(t *testing.T) string {
	for line := range strings.Lines(repo.ReadText(t, repo.Root, "task/spec/jobfile/testdata/former/specs.jsonl")) {
		if strings.HasPrefix(line, `{"name":"all-eight"`) {
			return line
		}
	}
	t.Fatal("there is no spec with the name all-eight")
	return ""
}

func TestStoredTextWithFormerKeysStaysUsable(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	d := harness.NewDesk(t, "lanjobs")
	restore(d, legacy.Commit)
	d.Must("api", "jobs", "--type", transport.ContentTypeSpec, "--data", specWithAllFormerKeys(t))
	canBeSubmitted := func(text string) {
		t.Helper()
		if err := os.WriteFile(d.Path("shown.yaml"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		d.Must("submit", "--dry-run", "shown.yaml")
	}

	for _, name := range []string{"nightly", "all-eight"} {
		show := "schedule show " + name + " --file"
		canBeSubmitted(d.Must(strings.Fields(show)...))
		before := decodeJSON(t, answer(d, show))
		d.Must("schedule", "edit", name, "--replace", "--set", "description=edited", "--set", "schedule.cron=0 4 * * *")
		after := answer(d, show)
		if changed := missing(before, decodeJSON(t, after), "", []string{"source", "cron"}); len(changed) > 0 || !strings.Contains(after, "0 4 * * *") {
			t.Errorf("the edit of %s has changed %q, and gives %s", name, changed, after)
		}
		d.Must("schedule", "trigger", name, "--wait")
	}

	for _, name := range []string{"done", "failed", "graph"} {
		canBeSubmitted(d.Must("show", name, "--file"))
	}
	canBeSubmitted(d.Must("api", "jobs/graph/spec"))
	if err := os.Remove(d.Path("shown.yaml")); err != nil { // the next update must use the stored text
		t.Fatal(err)
	}
	d.Must("schedule", "edit", "all-eight", "--set", "stages.b.run=echo corrected")
	d.Must("retry", "all-eight", "--all", "--yes", "--wait", "--update", "--set", "env.A=b")
	d.Await("corrected", "logs", "all-eight/b")

	edited := strings.Replace(d.Must("show", "graph", "--file"), "echo b", "echo changed", 1)
	canBeSubmitted(edited)
	d.Must("retry", idOf(d, "graph"), "--all", "--yes", "--wait", "--update", "shown.yaml", "--set", "stages.b.timeout=2h")
	d.Await("changed", "logs", "graph/b")
}
