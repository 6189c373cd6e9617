//go:build unix

package compat

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/format/legacy"
	"lanjobs/task/spec/adopt"
	"lanjobs/task/spec/validate"
)

func specOf(t *testing.T, printed any) *task.Spec {
	t.Helper()
	text, _ := json.Marshal(printed)
	var sent legacy.Spec
	if err := json.Unmarshal(text, &sent); err != nil {
		t.Fatal(err)
	}
	spec, _ := sent.Today()
	return spec
}

// setAdoptedAttempts gives the JSON of a spec that an earlier release has printed the attempts that it has today.
func setAdoptedAttempts(t *testing.T, printed any) {
	stages := printed.(map[string]any)["stages"].([]any)
	for i, st := range adopt.Spec(specOf(t, printed)).Stages[:len(stages)] {
		if st.Workdir != "" {
			stages[i].(map[string]any)["retry"].(map[string]any)["attempts"] = float64(st.Retry.Attempts)
		}
	}
}

// defaultsOf returns what a spec has of the defaults that package adopt derives from its job file.
func defaultsOf(spec *task.Spec) (values []any) {
	for _, st := range spec.Stages {
		values = append(values, st.Name, st.Strict, st.GuardsFiles, st.KeepsWritten, st.LiteralFiles, st.Retry.Attempts)
	}
	return append(values, spec.KeepsResults)
}

func TestSpecsOfReleasesGetTheDefaultsOfTheirJobFiles(t *testing.T) {
	harness.EachCommit(t, harness.Releases(t), func(t *testing.T, commit string) {
		d := harness.NewDesk(t, "lanjobs")
		d.Cwd = capturedJobs(t, commit)
		specs := capturedSpecs(t, commit)
		for _, file := range slices.Sorted(maps.Keys(specs)) {
			old := specOf(t, specs[file])
			adopted := adopt.Spec(old)
			today := specOf(t, decodeJSON(t, d.Must("submit", "--dry-run", "-o", "json", file)))
			if got, want := defaultsOf(adopted), defaultsOf(today); !reflect.DeepEqual(got, want) {
				t.Errorf("%s: got the defaults %v, want %v", file, got, want)
			}
			if diags := validate.Spec(adopted, time.Time{}); len(diags) > 0 {
				t.Errorf("%s: the adopted spec is refused: %v", file, diags)
			}
			if hadThem := task.StrictDefaults.Used(old); (adopted == old) != hadThem || adopt.Spec(adopted) != adopted {
				t.Errorf("%s: had today's defaults: %t, is unchanged: %t; or it changes a second time", file, hadThem, adopted == old)
			}
		}
	})
}

// awaitAdoption waits until the node has given today's defaults to all its jobs and schedules.
func awaitAdoption(d *harness.Desk) {
	d.T.Helper()
	var jobs apitype.List[apitype.JobView]
	if err := json.Unmarshal([]byte(answer(d, "ls")), &jobs); err != nil || len(jobs.Items) == 0 {
		d.T.Fatalf("got %d jobs: %v", len(jobs.Items), err)
	}
	const strict = `"guards_files": true`
	for _, j := range jobs.Items {
		d.Await(strict, "show", string(j.ID), "--file", "-o", "json")
	}
	for name := range strings.FieldsSeq(d.Must("schedule", "ls", "-o", "name")) {
		d.Await(strict, "schedule", "show", name, "--file", "-o", "json")
	}
}
