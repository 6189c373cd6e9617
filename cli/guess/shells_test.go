package guess

import (
	"strconv"
	"strings"
	"testing"
)

// expectNotes checks the notes of jobs, each given as a script and further keys after a tab. The value is a part of the note, or "" for none.
func expectNotes(t *testing.T, cases map[string]string) {
	t.Helper()
	dir := t.TempDir()
	for job, want := range cases {
		script, keys, _ := strings.Cut(job, "\t")
		got := notesOf(t, dir, "run: "+strconv.Quote(script)+"\n"+keys, nil)
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", job, got, want)
		}
	}
}

func TestWordsOfBashAreNotedOnlyWhereShRunsThem(t *testing.T) {
	expectNotes(t, map[string]string{
		"if [[ -s a ]]; then b; fi\tshell: sh":              "shell: bash",
		"for n in {1..5}; do a; done 2>log\tshell: sh":      "{1..5}",
		"mkdir {a,b}\tshell: sh":                            "{a,b}",
		"a &> log\tshell: sh":                               "&>",
		"set -euo pipefail; source /etc/profile\tshell: sh": "pipefail and source",
		"a\tshell: sh\nsetup: source /etc/profile":          "setup uses source",
		"sh -c '[[ a ]]'":                                   "with bash instead of sh",
		"#!/bin/sh\n[[ a ]]":                                "first line",

		"[[ a ]]\tsetup: source /etc/profile": "",
		"[[ a ]]\tshell: bash":                "",
		"#!/bin/bash\n[[ a ]]":                "",
		"bash -c '[[ a ]]'":                   "",
		"echo '{1..5}' > source; grep '[[:digit:]]' source # [[ ]]\tshell: sh":  "",
		"curl localhost/{a,b}; cat <<E\n[[ {1..5} ]]\nE\tshell: sh":             "",
		"if (set -o pipefail) 2>/dev/null; then set -o pipefail; fi\tshell: sh": "",
		"if [ -n \"$BASH_VERSION\" ]; then shopt -s nullglob; fi\tshell: sh":    "",
		"source() { :; }; source\tshell: sh":                                    "",
		"[[ a ]]\tshell: sh\nimage: alpine":                                     "",
		"[[ a ]]\tshell: sh\nplacement: {require: [os=darwin]}":                 "",
	})
}

func TestHelperThatSwallowsTheListOfALoopIsNoted(t *testing.T) {
	const save, noted = "lanjobs task checkpoint", "</dev/null"
	loop := func(body string) string { return "seq 3 | while IFS= read -r x || [ $x ]; do " + body + "; done" }
	expectNotes(t, map[string]string{
		loop(save): noted,
		loop("if a; then b && " + save + " >log; fi"): noted,
		"f() { " + save + "; f; }; f; " + loop("f"):   noted,

		loop(save + " </dev/null"):                             "",
		loop("echo $x | { " + save + "; }"):                    "",
		loop(save + " --get"):                                  "",
		loop("a") + "; " + save:                                "",
		"while read x <&3; do " + save + "; done 3</etc/hosts": "",
	})
}
