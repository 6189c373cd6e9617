package jobfile

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task"
	"lanjobs/task/format/legacy"
	"lanjobs/task/spec/adopt/adopttest"
)

func readFormer(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("testdata/former", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// comparableJSON returns the JSON of a spec without its text, and without the checksums that the caller of Load adds.
func comparableJSON(spec *task.Spec) string {
	spec.Source = ""
	text, _ := json.Marshal(spec)
	return regexp.MustCompile(`,"sha256":"\w+"`).ReplaceAllString(string(text), "")
}

// specs.jsonl has the items that 0.13.0 has printed for: lanjobs submit --dry-run -o json jobs.yaml
func TestMigratedTextMeansWhatItDidInTheLastReleaseThatAcceptedIt(t *testing.T) {
	folder := fstest.MapFS{}
	for _, name := range []string{"a.txt", "b.txt", "requirements.txt"} {
		folder[name] = &fstest.MapFile{Data: []byte(name[:1] + "\n"), Mode: 0o644}
	}
	o := Options{Dir: "/job", FS: func(string) fs.FS { return folder }, IsStored: true}
	files := documents(readFormer(t, "jobs.yaml"))
	specs := slices.Collect(strings.Lines(readFormer(t, "specs.jsonl")))
	if len(files) != len(specs) {
		t.Fatalf("got %d job files for %d specs", len(files), len(specs))
	}
	for i, file := range files {
		var printed legacy.Spec
		if err := json.Unmarshal([]byte(specs[i]), &printed); err != nil {
			t.Fatal(err)
		}
		t.Run(printed.Name, func(t *testing.T) {
			if _, diags := Load("job.yaml", []byte(file.text), o); len(diags) == 0 {
				t.Error("the former keys are accepted without the migration")
			}
			text := Migrated(strings.TrimPrefix(file.text, "---\n"))
			t.Log(text)
			spec, diags := Load("job.yaml", []byte(text), o)
			if len(diags) > 0 {
				t.Fatal(Render("job.yaml", diags))
			}
			want, note := printed.Today()
			if got, want := comparableJSON(adopttest.Old(spec)), comparableJSON(want); got != want || note != "" {
				t.Errorf("got  %s\nwant %s\n%s", got, want, note)
			}
			if again := Migrated(text); again != text {
				t.Errorf("a second migration gives\n%s", again)
			}
		})
	}
}

func TestMigrationChangesOnlyFormerKeys(t *testing.T) {
	const today = "name: a # jobs: none\nx-a: &a {wake: up}\nenv:   {jobs: 4, <<: *a}\nrun: 'echo misfire: 1'\n"
	for stored, want := range map[string]string{
		today:      today,
		"jobs: [":  "jobs: [",
		"jobs: no": "jobs: no",
		"# top\nname:   a\n\n# why\nidempotency_window: 2d # days\nrun: a\n": "# top\nname:   a\n\n# why\nkey_window: 2d # days\nrun: a\n",
	} {
		if got := Migrated(stored); got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	}
}

// A program may store any text beside its spec.
func FuzzMigrated(f *testing.F) {
	for _, text := range []string{"jobs: {a: , b: [c]}", "jobs: {}", "schedule: {wake: {a: b}}\nstages: [a, {name: b}]\nenv: {a: b}", "retry: {permanent_on: 3}", "schedule: [misfire: a]"} {
		f.Add(text)
	}
	f.Fuzz(func(_ *testing.T, text string) { Migrated(text) })
}

func TestFormerKeysAreRefusedWithTodaysKey(t *testing.T) {
	for text, want := range map[string]string{
		"idempotency_window: 1d":                   `"key_window"`,
		"jobs: {a: {run: a}}":                      "needs: []",
		"schedule: {every: 1d, misfire: skip}":     `"missed"`,
		"schedule: {every: 1d, misfire_grace: 1h}": `"missed_within"`,
		"schedule: {every: 1d, run_all_max: 5}":    `"missed_max"`,
		"schedule: {every: 1d, wake: [nas]}":       "lanjobs, node, wake",
		"retry: {permanent_on: [3]}":               "exit_codes: {CODE: fail}",
		"retry: {elsewhere_on: [4]}":               "exit_codes: {CODE: elsewhere}",
	} {
		if spec, got := said("run: a\n"+text, Options{}); spec != nil || !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want an error with %s", text, got, want)
		}
	}
}

func TestReadersOfStoredTextMigrateIt(t *testing.T) {
	stored := &task.Spec{Source: "name: a\njobs: {b: {run: b, results: []}}\n", Stages: []task.StageSpec{{Name: "b"}}}
	if !WantsNoResults(stored, 0) {
		t.Error("results: [] of a stage in jobs is not seen")
	}
	spec, diags := WithLimits(stored, map[string]string{"stages.b.timeout": "2h"})
	if len(diags) > 0 || !strings.Contains(spec.Source, "timeout: 2h}") {
		t.Errorf("got %+v, %v, want a timeout in the stage", spec, diags)
	}
}

func TestEditOfAStoredScheduleLeavesItsWakeAlone(t *testing.T) {
	stored := Migrated("name: a\nschedule: {every: 1d, wake: [nas]}\nrun: echo old\n")
	before, diags := Load("job.yaml", []byte(stored), Options{})
	if len(diags) > 0 {
		t.Fatal(diags)
	}
	after, diags := Load("job.yaml", []byte(stored), Options{Set: map[string]string{"placement.require": "[node=nas]", "run": "echo new", "shards": "3"}})
	if len(diags) > 0 {
		t.Fatal(diags)
	}
	if !reflect.DeepEqual(after.Stages[0], before.Stages[0]) {
		t.Errorf("the stage that wakes has become %+v, want %+v", after.Stages[0], before.Stages[0])
	}
	if work := after.Stages[1]; work.Run != "echo new" || work.Shards != 3 || len(work.Require) != 1 {
		t.Errorf("the work lacks the settings: %+v", work)
	}
}
