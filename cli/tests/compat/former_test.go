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

// migrateJobFiles replaces the keys of version 0.0.1 in the job files of a folder.
func migrateJobFiles(t *testing.T, dir string) {
	for name, text := range filesIn(t, dir) {
		if filepath.Ext(name) != ".yaml" {
			continue
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(jobfile.Migrated(text)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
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
		d.Must("schedule", "edit", name, "--set", "description=edited", "--set", "schedule.cron=0 4 * * *")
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
	d.Must("retry", "graph", "--all", "--yes", "--set", "stages.b.run=echo changed")
	d.Await("changed", "logs", "graph/b")
}
