package jobfile

import (
	"testing"

	"lanjobs/task"
	"lanjobs/task/spec/adopt/adopttest"
)

func TestOnStopFailChangesTheDefaultsOfAttemptsAndSleep(t *testing.T) {
	for text, want := range map[string]struct {
		attempts int
		onSleep  task.OnSleep
		level    int
	}{
		"on_stop: trust":                      {3, "", 10},
		"on_stop: fail":                       {1, task.OnSleepKeep, 13},
		"on_stop: fail\nretry: {attempts: 3}": {3, task.OnSleepKeep, 13},
		"on_stop: fail\non_sleep: release":    {1, "", 13},
	} {
		job, diags := LoadJob("f", []byte("name: j\nrun: x\n"+text), Options{})
		if len(diags) > 0 {
			t.Fatalf("%q: %v", text, diags)
		}
		stage := &job.Spec.Stages[0]
		level := adopttest.Old(job.Spec).Newest().Level
		if stage.Retry.Attempts != want.attempts || stage.OnSleep != want.onSleep || level != want.level {
			t.Errorf("%q: %d attempts, on_sleep %q, level %d; want %+v", text, stage.Retry.Attempts, stage.OnSleep, level, want)
		}
	}
}
