package jobtext

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"lanjobs/task/spec/jobfile"
)

func TestNotesWarnAboutLikelyMistakes(t *testing.T) {
	zone, err := time.LoadLocation("America/New_York")
	if err != nil {
		t.Fatal(err)
	}
	o := beside
	o.Zone = zone
	for text, want := range map[string][]string{
		"run: echo hi": nil,
		"shell: sh\nrun: (echo half; exit 3) | gzip":                         {"(line 3)"},
		"shell: sh\nrun: a; { b; c; } | gzip":                                {"(line 3)"},
		"shell: sh\nrun: (a) || echo $(b) ${c} | wc":                         nil,
		"run: a\nenv: {PGPASSWORD: 'a${USER}'}":                              {"$${", "PGPASSWORD"},
		`command: [a, "C:\temp"]`:                                            {"single quotes"},
		"run: a\nenv: {TO: \"D:\\backup\"}":                                  {"TO looks like"},
		"run: a\nshards: {items: [a\u00a0b]}":                                {"no-break space"},
		"command: [docker, run, a]":                                          {"Containers"},
		"shell: sh\nrun: echo \"file #1\"; pg_dump ${db} | gzip":             {"(line 3)"},
		"shell: sh\nrun: |\n  cat <<E\n  a | b\n  E":                         nil,
		"shell: sh\nrun: ls | wc -l":                                         nil,
		"shell: sh\nrun: a=1; pg_dump x | gzip":                              {"(line 3)"},
		"shell: sh\nrun: if true; then echo 5 | lanjobs task checkpoint; fi": nil,
		"shell: sh\nrun: restic ls | head -3 || true":                        {"(line 3)"},
		"shell: sh\nrun: |\n  cd /tmp\n  pg_dump x | gzip":                   {"(line 5)"},
		"run: pg_dump x | gzip":                                              nil,
		"shell: bash\nrun: pg_dump x | gzip":                                 nil,
		`run: tar czf $(date +\%F).tgz x`:                                    {`\%`},
		"shell: sh\nrun: echo 'a|b' || echo c":                               nil,
		"shell: sh\nrun: |\n  case $x in\n  a|b) ls;;\n  esac":               nil,
		"shell: sh\nrun: \"grep 'a|b' x\"":                                   nil,
		"run: 'cd /tmp\n  ls -l'":                                            {`"cd /tmp ls -l"`},
		"run: |\n  #!/bin/sh\n  pg_dump x | gzip":                            {"(line 4)"},
		"run: |\n  #!/usr/bin/env python3\n  a | b":                          nil,
		"shell: sh\nrun: |\n  #!/bin/bash\n  a":                              {"shell: auto"},
		"shell: bash\nrun: |\n  #!/bin/sh\n  a":                              nil,
		"command: [cp, a, '~']":                                              {"${HOME}"},
		"command: [a, --to=~/b]":                                             {"${HOME}"},
		"command: [a, ~/b]":                                                  nil,
		"command: [sh, -c, 'a ${LANJOBS_ITEM}']\nshards: {items: [b c]}":     {`"b c"`},
		"command: [sh, -c, '${LANJOBS_ITEM}']\nshards: {items: [b c]}":       nil,
		"run: echo hi # ok":                                                  nil,
		"run: a\nenv: {API_TOKEN: x, TOKENS: y}":                             {"API_TOKEN"},
		"run: a\nenv:\n  COLOR: #ff0000":                                     {`COLOR: "#ff0000"`},
		"run: a\nenv:\n  N: 1 # one":                                         nil,
		"run: a\nschedule: {cron: 0 3 * * *}":                                {"timezone: America/New_York"},
		"run: a\nschedule: {cron: 0 3 * * *, timezone: UTC}":                 nil,
	} {
		jobs, diags := jobfile.LoadAll("job.yaml", []byte("name: x\n"+text+"\n"), o)
		if len(diags) > 0 {
			t.Errorf("%s", jobfile.Render("job.yaml", diags))
			continue
		}
		got := allNotes(jobs[0])
		if len(got) != len(want) {
			t.Errorf("%q: %q", text, got)
			continue
		}
		for i := range want {
			if !strings.Contains(got[i], want[i]) {
				t.Errorf("%q: %q does not say %s", text, got[i], want[i])
			}
		}
	}
}

// A list of items often has a heading, comments or invisible characters. Each would become a shard that fails for no visible
// reason.
func TestNotesWarnAboutSuspiciousItemLines(t *testing.T) {
	for list, want := range map[string][]string{
		"anna\nben\n":                  nil,
		"name the file\nb c\n":         nil,
		"customer\nanna\nben\n":        {`"customer"`},
		"Name;Mail\nanna;a@b\n":        {`"Name;Mail"`},
		"name\n":                       nil,
		"anna\n# old\n#older\nben\n":   {`"# old"`},
		"anna \nben\t\nc\n":            {`"anna "`},
		"anna\tx\nben\u00a0b\nc\n":     {"U+00A0 (no-break space)"},
		"id\n#1\n 2\n3\u200b\n\u3000x": {`"id"`, `"#1"`, `" 2"`, "U+200B"},
	} {
		o := beside
		o.FS = func(string) fs.FS { return fstest.MapFS{"list": &fstest.MapFile{Data: []byte(list), Mode: 0o644}} }
		jobs, diags := jobfile.LoadAll("job.yaml", []byte("name: x\nshards: {lines: list}\nrun: echo\n"), o)
		if len(diags) > 0 {
			t.Fatalf("%q: %s", list, jobfile.Render("job.yaml", diags))
		}
		got := allNotes(jobs[0])
		if len(got) != len(want) {
			t.Errorf("%q: %q", list, got)
			continue
		}
		for i := range want {
			if !strings.Contains(got[i], want[i]) {
				t.Errorf("%q: %q does not say %s", list, got[i], want[i])
			}
		}
	}
}

func TestNotesAboutSetup(t *testing.T) {
	for text, want := range map[string]string{
		"run: x\nsetup:\n  'make\n  make install'": "YAML joins the lines of setup",
		"run: $LANJOBS_SETUP_DIR/bin/x":            "has no setup",
		"run: $LANJOBS_SETUP_DIR/bin/x\nsetup: a":  "",
	} {
		job, diags := jobfile.LoadJob("x", []byte("name: x\n"+text), jobfile.Options{})
		if len(diags) > 0 {
			t.Fatal(diags)
		}
		if got := strings.Join(allNotes(job), "\n"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q", text, got)
		}
	}
}
