package guess

import (
	"strings"
	"testing"
)

const (
	pythonLacks = "FileNotFoundError: [Errno 2] No such file or directory: "
	unnamed     = "only the files that you send"
)

// lacksOf returns what is said when the first task of a job's last stage has failed with some output.
func lacksOf(t *testing.T, dir, text, output string) string {
	t.Helper()
	j := loadJob(t, dir, text, nil)
	last := j.stage(len(j.Spec.Stages) - 1)
	return plainNotes(j, j.Lacking(Failure{Stage: last.Name, Item: last.firstItem(), InSetup: last.Setup != "", Output: output}))
}

func TestAFailedTaskIsToldWhichFileItLacks(t *testing.T) {
	dir := newProject(t)
	for _, c := range []struct{ job, output, want string }{
		{"run: python3 prepare.py in.txt", "/bin/python3: can't open file '/d/runner/attempt/x1/prepare.py': [Errno 2] No such file or directory", "files: [prepare.py, in.txt]"},
		{"command: [./all.sh]", "could not start: no program /d/runner/attempt/x3/all.sh", "files: [all.sh]"},
		{"run: ./all.sh", "/d/script: 1: ./all.sh: not found", "files: [all.sh]"},
		{"run: sort < 'a b.txt' > out.txt", "sh: 1: cannot open a b.txt: No such file", `files: ["a b.txt"]`},
		{"run: sort in.txt", "sort: Lesen fehlgeschlagen: in.txt: Datei oder Verzeichnis nicht gefunden", "files: [in.txt]"},
		{"run: sort in.txt > sorted.txt\nresults: ['*.txt']", "sort: cannot read: in.txt: No such file or directory", "files: [in.txt]"},
		{"run: test -f in.txt", "", "files: [in.txt]"},
		{"run: test -f $INPUT\nenv: {INPUT: in.txt}", "", "files: [in.txt]"},
		{"run: cd docs && ./build", "sh: 1: cd: can't cd to docs", "files: [docs]"},
		{"run: cat scans/*.png", "cat: 'scans/*.png': No such file or directory", `files: ["scans/*.png"]`},
		{"shell: python3\nrun: open('in.txt')", pythonLacks + "'in.txt'", "files: [in.txt]"},
		{"run: python3 train.py\nfiles: [train.py]", "Traceback:\n" + pythonLacks + "'data.csv'", "files: [data.csv]"},
		{"run: python3 train.py\nfiles: [train.py]", "ModuleNotFoundError: No module named 'helper'", "files: [helper.py]"},
		{"run: make", "make: *** No targets specified and no makefile found.  Stop.", "files: [Makefile]"},
		{"run: . venv/bin/activate; black", "sh: 1: .: cannot open venv/bin/activate: No such file", "setup: python3 -m venv"},
		{"run: cat absent.txt", "cat: absent.txt: No such file or directory", unnamed},
		{"run: cat out.txt\nresults: [out.txt]", "cat: out.txt: No such file or directory", unnamed},

		{"run: a\nsetup: cat requirements.txt", "cat: requirements.txt: No such file or directory", "  files: [requirements.txt]"},
		{"run: a\nsetup: cat in.txt\nfiles: [in.txt]\nsetup_files: [docs]", "cat: in.txt: No such file or directory", "setup_files: [in.txt]"},

		{videos + `run: mux "${LANJOBS_ITEM%.mp4}.srt"`, "a.srt: No such file or directory", `files: ["{.}.srt"]`},
		{videos + "run: mux a.srt", "a.srt: No such file or directory", "files: [a.srt]"},
		{videos + "run: mux ${LANJOBS_ITEM_ROOT}.ass", "a.ass: No such file or directory", "files: [a.ass]"},
		{"shards: {items: [a.mp4, b.mp4]}\nrun: mux $LANJOBS_ITEM $LANJOBS_ITEM_ROOT.srt", "a.mp4: No such file", `files: ["{}", "{.}.srt"]`},
		{"shards: {csv: rows.csv}\nrun: zcat ${LANJOBS_ITEM_ID}_1.fq.gz", "gzip: s1_1.fq.gz: No such file or directory", `files: ["{id}_1.fq.gz"]`},
		{"shards: {items: [frames/a, frames/b]}\nrun: ls $LANJOBS_ITEM", "ls: cannot access 'frames/a': No such file or directory", `files: ["{}"]`},

		{twoStages + "- {name: b, run: wc data.csv}", "wc: data.csv: No such file or directory", "files: [{from: prepare}]"},
		{twoStages + "- {name: b, run: python3 train.py, files: [train.py]}", pythonLacks + "'data.csv'", "lanjobs get j/prepare"},
		{twoStages + "- {name: b, run: seq 3 > n, results: [n]}\n- {name: c, run: cat data.csv n}", "cat: n: No such file", "{from: [prepare, b]}"},
		{"stages:\n- {name: a, run: seq 3 > data.csv}\n- {name: b, run: cat data.csv}", "cat: data.csv: No such file", "in a to  results: [data.csv]"},
	} {
		got := lacksOf(t, dir, c.job, c.output)
		if !strings.Contains(got, c.want) || strings.Contains(got, "\n") {
			t.Errorf("%s\nafter %q: got %q, want one note with %q", c.job, c.output, got, c.want)
			continue
		}
		fixed := following(t, c.job, got)
		namesFile := strings.Contains(got, " here, ") || strings.Contains(got, "the task needs")
		if left := lacksOf(t, dir, fixed, ""); namesFile && left != "" {
			t.Errorf("%s\nfollows %q, but gets %q", fixed, got, left)
		}
	}
}

func TestAMissingFileOfUnknownOriginMayBeFromAnEarlierStage(t *testing.T) {
	dir := newProject(t)
	const hidden = "stages:\n- {name: a, run: ./make}\n"
	for _, c := range []struct{ job, output, want string }{
		{hidden + "- {name: b, run: ./use}", pythonLacks + "'made.csv'", "files: [{from: a}]"},
		{"files: [., venv/pyvenv.cfg]\n" + hidden + "- {name: b, run: ./use}", pythonLacks + "'made.csv'", "files: [{from: a}]"},
		{hidden + "- {name: b, run: ./use, needs: []}", pythonLacks + "'made.csv'", "files: [{from: a}]"},
		{hidden + "- {name: m, run: x, results: [n]}\n- {name: b, run: ./use, files: {from: m}}", pythonLacks + "'made.csv'", "files: [{from: a}]"},
		{"stages:\n- {name: a, run: ./make, results: ['p-*.tsv']}\n- {name: b, run: cat *.tsv}", "cat: '*.tsv': No such file or directory", "files: [{from: a}]"},
		{"stages:\n- {name: a, run: ./make, workdir: /srv}\n- {name: b, run: ./use}", pythonLacks + "'made.csv'", unnamed},
	} {
		if got := lacksOf(t, dir, c.job, c.output); !strings.Contains(got, c.want) {
			t.Errorf("%s\nafter %q: got %q, want a note with %q", c.job, c.output, got, c.want)
		}
	}
}

func TestAFailureWithAnotherCauseGetsNoHint(t *testing.T) {
	dir := newProject(t)
	const fit = "run: python3 train.py out.txt\nfiles: [train.py]"
	for _, c := range []struct{ job, output string }{
		{fit, "writing out.txt\n  File \"/d/attempt/x1/train.py\", line 1\nValueError: bad row"},
		{fit, "ModuleNotFoundError: No module named 'pandas'"},
		{fit, pythonLacks + "'/etc/app/data.csv'"},
		{fit, "/usr/bin/cat: /srv/in.txt: No such file or directory"},
		{fit, "sh: 1: docs: not found"},
		{fit, "/usr/bin/env: 'python': No such file or directory"},
		{fit, "a: error while loading shared libraries: libz.so: cannot open shared object file: No such file or directory"},
		{fit, "rm: cannot remove 'tmp.txt': No such file or directory\nerror: bad row"},
		{fit, "curl: (22) 404 Not Found"},
		{"run: 'echo in.txt; exit 1 # data.csv'", ""},
		{"run: seq 3 > tmp.txt; grep -q 4 tmp.txt", ""},
		{"run: fit model.bin\ncheckpoint_files: [model.bin]", ""},
		{"run: cat absent.txt\nfiles: [., venv/pyvenv.cfg]", "cat: absent.txt: No such file or directory"},
		{"run: cat in.txt\nworkdir: /srv", "cat: in.txt: No such file or directory"},
		{twoStages + "- {name: b, run: grep -q 4 data.csv, files: {from: prepare}}", ""},
	} {
		if got := lacksOf(t, dir, c.job, c.output); got != "" {
			t.Errorf("%s\nafter %q: got %q, want no note", c.job, c.output, got)
		}
	}
}

func TestOnlyALackThatNoFailureWouldShowIsNotedBeforeTheRun(t *testing.T) {
	dir := newProject(t)
	for job, want := range map[string]string{
		"run: sort in.txt | wc -l\nshell: sh":                                          "files: [in.txt]",
		`run: echo "n=$(wc -l < in.txt)"`:                                              "files: [in.txt]",
		"run: for x in $(cat in.txt); do fit $x; done":                                 "files: [in.txt]",
		"run: for f in *_1.fq.gz; do fit $f; done":                                     "*_1.fq.gz",
		"run: n=$(cat in.txt)":                                                         "",
		"run: n=$(sort < in.txt | wc -l)\nshell: sh":                                   "files: [in.txt]",
		"command: [bash, -c, 'python3 prepare.py | tee tmp.txt']":                      "files: [prepare.py]",
		"shards: {items: [s1, s2]}\nrun: zcat ${LANJOBS_ITEM}_1.fq.gz | wc\nshell: sh": `files: ["{}_1.fq.gz"]`,
		twoStages + "- {name: b, run: sort data.csv | wc, shell: sh}":                  "{from: prepare}",
		twoStages + "- {name: b, run: wc data.csv, files: [.]}":                        "old copy",
		"run: python3 prepare.py\nschedule: {every: 1d}":                               "files: [prepare.py]",
		"run: tar czf out.tgz docs\nschedule: {every: 1d}":                             "[node=nas]",
		"run: a\nsetup: cat in.txt\nsetup_files: [docs]\nschedule: {every: 1d}":        "setup_files: [in.txt]",

		"run: python3 prepare.py in.txt":                                         "",
		"run: sort in.txt | wc -l":                                               "",
		"run: sort in.txt | wc -l\nshell: sh\nfiles: [in.txt]":                   "",
		"run: sort in.txt | wc -l\nshell: bash":                                  "",
		"command: [bash, -o, pipefail, -c, 'sort in.txt | wc -l']":               "",
		"run: seq 3 | grep -f in.txt\nshell: sh":                                 "",
		"run: echo in.txt | wc\nshell: sh":                                       "",
		"run: fit tmp.txt; sort tmp.txt | wc\nshell: sh":                         "",
		"run: cd /srv; sort in.txt | wc\nshell: sh":                              "",
		twoStages + "- {name: b, run: wc data.csv}":                              "",
		twoStages + "- {name: b, run: wc data.csv, files: [., {from: prepare}]}": "",
	} {
		got := notesOf(t, dir, job, nil)
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s\ngot %q, want %q", job, got, want)
		}
	}
}
