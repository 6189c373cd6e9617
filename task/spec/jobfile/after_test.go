package jobfile

import (
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/spec/adopt/adopttest"
	"lanjobs/task/spec/validate"
)

func TestAfter(t *testing.T) {
	load := func(schedule string) (*task.Spec, []task.Diagnostic) {
		return Load("job.yaml", []byte("name: report\nrun: a\nschedule: {"+schedule+"}\n"), noon)
	}
	for text, want := range map[string]task.Overlap{"after: import": task.OverlapAllow, "after: import, overlap: skip, paused: true": task.OverlapSkip} {
		spec, diags := load(text)
		if spec == nil || spec.Follows() != "import" || spec.Schedule.Overlap != want || spec.Schedule.Paused != (want == task.OverlapSkip) || adopttest.Old(spec).Newest().Level != 5 {
			t.Fatalf("%s: %+v %v", text, spec, diags)
		}
		if spec.Schedule.Jitter = task.Minute; len(validate.Spec(spec, noon.Now)) != 1 { // as if it came through the API
			t.Errorf("%s: jitter is accepted in a spec", text)
		}
	}
	for text, want := range map[string]string{
		"after: report":  "circle",
		"after: ''":      "has no value",
		"after: Im port": "name of one job",
		"after: [a, b]":  "follows one job",
		"needs: a":       `calls it "after"`,
		"after: a, cron: '@daily', timezone: UTC": "after and cron",
		"after: a, timezone: UTC":                 "remove timezone",
		"after: a, missed: once":                  "remove missed",
		"after: a, missed_within: 1h":             "remove missed_within",
		"after: a, missed_max: 100":               "remove missed_max",
		"after: a, jitter: 5m":                    "remove jitter",
	} {
		if _, diags := load(text); len(diags) != 1 || diags[0].Line != 3 || !strings.Contains(diags[0].Message+diags[0].Suggestion, want) {
			t.Errorf("%s: %+v", text, diags)
		}
	}
}
