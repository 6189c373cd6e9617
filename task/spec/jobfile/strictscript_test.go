package jobfile

import (
	"fmt"
	"strings"
	"testing"
)

// refusalOf returns the errors of a job file, each as LINE:COLUMN MESSAGE SUGGESTION.
func refusalOf(text string, o Options) (all string) {
	_, diags := Load("job.yaml", []byte("name: x\n"+text+"\n"), o)
	for _, d := range diags {
		all += fmt.Sprintf("%d:%d %s %s\n", d.Line, d.Column, d.Message, d.Suggestion)
	}
	return all
}

// expectRefusals takes the parts of each job file's error; none if it is accepted. The old defaults must accept all.
func expectRefusals(t *testing.T, cases map[string][]string) {
	t.Helper()
	for text, want := range cases {
		got := refusalOf(text, Options{})
		if strings.Count(got, "\n") != min(len(want), 1) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
		for _, part := range want {
			if !strings.Contains(got, part) {
				t.Errorf("%s: %q lacks %q", text, got, part)
			}
		}
		if got := refusalOf(text, Options{Lenient: true}); got != "" {
			t.Errorf("%s: the old defaults refuse it: %s", text, got)
		}
	}
}

func TestScriptsThatWouldChangeSilentlyAreRefused(t *testing.T) {
	const test = "big | grep -q x && a"
	expectRefusals(t, map[string][]string{
		"run: |\n  a\n\n  " + test:                  {"5:3 ", "pipefail", "{ PROGRAM || true; } | grep", "shell: sh"},
		"run: diff a b | grep x && c":               {"2:6 ", "{ diff … || true; }"},
		`run: echo 'a\tb'`:                          {"printf", "shell: sh"},
		"x-s: &s |\n  " + test + "\nrun: *s":        {"3:3 "},
		"shell: python3\nrun: pass\nsetup: " + test: {"4:8 ", "pipefail"},
		"setup: " + test + "\nstages: [{name: a, run: a}, {name: b, command: [b]}]": {"2:8 "},

		"shell: sh\nsetup: " + test + "\nrun: " + test:             nil,
		"shell: bash\nrun: " + test:                                nil,
		"run: |\n  #!/bin/sh\n  " + test:                           nil,
		"command: [sh, -c, '" + test + "']":                        nil,
		`run: echo "C:\temp $env:TEMP"`:                            nil,
		"placement: {require: [os=windows]}\nrun: echo 'C:\\temp'": nil,
	})
}

func TestRefusalOfATypedSetupHasItsFixInTheMessage(t *testing.T) {
	_, diags := Load("run", []byte(`{"name": "x", "command": ["a"], "setup": "echo 'a\\tb'"}`), Options{FromFlags: true})
	if len(diags) != 1 || !strings.Contains(diags[0].Message, "--setup") || !strings.Contains(diags[0].Message, "printf") {
		t.Errorf("got %+v, want the flag and the fix", diags)
	}
}

func TestPipeUnderAFirstLineForBashMustChoosePipefail(t *testing.T) {
	const bash, pipe = "run: |\n  #!/bin/bash\n  ", "pg_dump db | gzip"
	expectRefusals(t, map[string][]string{
		bash + "a\n  " + pipe:                      {"5:3 ", "set -o pipefail", "set +o pipefail"},
		"run: |\n  #!/usr/bin/env bash\n  " + pipe: {"4:3 "},
		bash + "cat /mnt/nas/db | gzip":            {"4:3 "},

		bash + "set -euo pipefail\n  " + pipe: nil,
		bash + "set +o pipefail\n  " + pipe:   nil,
		bash + "echo a | gzip":                nil,
		bash + "a || b":                       nil,
		"shell: bash\n" + bash + pipe:         nil,
		"shell: sh\n" + bash + pipe:           nil,
		"run: |\n  #!/bin/sh\n  " + pipe:      nil,
	})
	if got := refusalOf(bash+pipe, Options{WasAccepted: true}); got != "" {
		t.Errorf("a job that was accepted before is refused: %s", got)
	}
}

func TestTrapThatSavesNeedsAtStop(t *testing.T) {
	const trap = "trap 'lanjobs task checkpoint; exit 75' TERM"
	expectRefusals(t, map[string][]string{
		"run: |\n  a\n  " + trap:           {"4:3 ", "--at-stop"},
		"shell: sh\nrun: " + trap:          {"--at-stop"},
		"run: |\n  #!/bin/bash\n  " + trap: {"--at-stop"},

		"on_stop: trust\nrun: " + trap:                                nil,
		"run: trap 'lanjobs task checkpoint --at-stop; exit 75' TERM": nil,
	})
}
