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

// expectRefusals takes the parts of each job file's error; none if it is accepted.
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
		if got := refusalOf(text, Options{IsStored: true}); got != "" {
			t.Errorf("%s: it is refused as a stored text: %s", text, got)
		}
	}
}

func TestEchoThatWouldChangeSilentlyIsRefused(t *testing.T) {
	const echo = `echo 'a\tb'`
	expectRefusals(t, map[string][]string{
		"run: |\n  a\n\n  " + echo:                                                  {"5:3 ", "echo -e", "echo -E", "printf"},
		"x-s: &s |\n  " + echo + "\nrun: *s":                                        {"3:3 "},
		"shell: python3\nrun: pass\nsetup: " + echo:                                 {"4:8 ", "printf"},
		"setup: " + echo + "\nstages: [{name: a, run: a}, {name: b, command: [b]}]": {"2:8 "},

		"shell: sh\nsetup: " + echo + "\nrun: " + echo:             nil,
		"shell: bash\nrun: " + echo:                                nil,
		"run: |\n  #!/bin/sh\n  " + echo:                           nil,
		`command: [sh, -c, 'echo "a\tb"']`:                         nil,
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

func TestNoScriptIsRefusedForAPipe(t *testing.T) {
	expectRefusals(t, map[string][]string{
		"run: big | grep -q x && a":                  nil,
		"run: diff a b | grep x && c":                nil,
		"run: |\n  #!/bin/bash\n  pg_dump db | gzip": nil,
	})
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
