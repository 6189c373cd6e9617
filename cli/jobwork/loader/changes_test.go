package loader

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
)

func TestChangedKeys(t *testing.T) {
	const file = "name: n\nenv: {A: x}\nschedule: {every: 1h}\nrun: one\n"
	load := func(text string) *task.Spec {
		t.Helper()
		spec, diags := jobfile.Load("f", []byte(text), jobfile.Options{})
		if len(diags) > 0 {
			t.Fatal(diags)
		}
		return spec
	}
	for _, c := range []struct{ from, to, want string }{
		{"run: one", "run: two", "run"},
		{"{A: x}", "{A: y, B: z}", "env.A env.B"},
		{"{every: 1h}", "{every: 2h}", "schedule.every"},
		{"run: one", "run: one\nplacement: {require: [node=nas]}\nstop_grace: 7s\nretry: {attempts: 9}", "placement.require retry.attempts stop_grace"},
		{"run: one", "run: one\nshards: {items: [a, b]}", "lease shards"},
		{"run: one", "stages: [{name: first, run: one}, {name: next, run: two}]", "first.env.A"},
		{"run: one", "run: one # more", ""},
	} {
		got := ChangedKeys(load(file), load(strings.Replace(file, c.from, c.to, 1)))
		for key := range strings.FieldsSeq(c.want) {
			if !slices.Contains(got, key) {
				t.Errorf("%s: %q lacks %s", c.to, got, key)
			}
		}
		if !strings.Contains(c.to, "stages") && len(got) != len(strings.Fields(c.want)) {
			t.Errorf("%s: %q, want %q", c.to, got, c.want)
		}
	}
}
