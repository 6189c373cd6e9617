package jobfile

import (
	"testing"
)

func TestStrictDefaults(t *testing.T) {
	type defaults struct {
		attempts     int
		autoLease    bool
		keepsWritten bool
	}
	for keys, want := range map[string]defaults{
		"":                                    {3, false, true},
		"results: []":                         {3, false, false},
		"optional_results: [a]":               {3, false, false},
		"leave_running: true":                 {3, false, false},
		"workdir: /w":                         {1, false, false},
		"workdir: /w\nretry: {attempts: 5}":   {5, false, false},
		"workdir: /w\nretry: {initial: 1s}":   {3, false, false},
		"workdir: /w\nexit_codes: {3: retry}": {3, false, false},
		"workdir: /w\nexit_codes: {3: ok}":    {1, false, false},
		"shards: 2":                           {3, true, true},
		"shards: {items: [a]}":                {3, false, true},
		"broadcast: true":                     {3, false, true},
		"shards: 2\nworkdir: /w":              {1, false, false},
		"shards: 2\non_stop: fail":            {1, false, true},
		"shards: 2\non_sleep: keep":           {3, false, true},
		"shards: 2\nstop_grace: 30s":          {3, false, true},
		"shards: 2\nlease: {ttl: 5m}":         {3, false, true},
		"shards: 2\nlease: {heartbeat: 5s}":   {3, false, true},
	} {
		text := []byte("name: j\nrun: x\n" + keys)
		strict, diags := Load("f", text, Options{})
		if len(diags) > 0 {
			t.Fatalf("%q: %v", keys, diags)
		}
		st := &strict.Stages[0]
		if got := (defaults{st.Retry.Attempts, st.Lease.Auto, st.KeepsWritten}); got != want || !st.Strict {
			t.Errorf("%q: got %+v and strict %t, want %+v and true", keys, got, st.Strict, want)
		}
	}
}

func TestCleanupInAWorkdirKeepsItsAttempts(t *testing.T) {
	spec, _ := mustLoad(t, "name: j\nworkdir: /w\nstages: [{name: copy, run: x}, {name: start, when: always, run: y}]")
	if work, cleanup := spec.Stages[0].Retry.Attempts, spec.Stages[1].Retry.Attempts; work != 1 || cleanup != 3 {
		t.Errorf("got %d attempts for the work and %d for the cleanup, want 1 and 3", work, cleanup)
	}
}
