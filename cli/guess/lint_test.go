package guess

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/paste"
)

// project is the folder of the job files below. Some of its files are left from an earlier run.
var project = map[string]string{
	"prepare.py": "", "setup.py": "", "requirements.txt": "", "in.txt": "", "a b.txt": "", "tmp.txt": "", "out.txt": "", "data.csv": "", "model.bin": "",
	"train.py":  "import os, helper\nrows = open('data.csv')\nopen('model.bin', 'w')\n",
	"report.py": "import pandas\nload('model.bin'); pandas.read_csv('data.csv')\n",
	"notes.py":  "# rows = open('data.csv')\nif True:\n    #load('model.bin')\n    pass\n",
	"helper.py": "", "all.sh": "#!/bin/sh\npython3 prepare.py\n", "Makefile": "test:\n\tpytest\n", "tests/test_a.py": "", "docs/page": "", "build/old": "",
	"a.mp4": "", "a.srt": "", "b.mp4": "", "b.srt": "", "a.ass": "", "s1_1.fq.gz": "", "s2_1.fq.gz": "", "s1.gz": "", "rows.csv": "id\ns1\ns2\n",
	"frames/a/01.png": "", "frames/b/01.png": "", "scans/1.png": "", "out/1.txt": "",
	"venv/bin/python3": "", "venv/bin/black": "", "venv/bin/activate": "", "venv/pyvenv.cfg": "", "venv/lib/python3.13/site-packages/pandas/__init__.py": "",
}

func newProject(t *testing.T) string {
	dir := t.TempDir()
	for name, text := range project {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func notesOf(t *testing.T, dir, text string, env map[string]string) string {
	t.Helper()
	loaded, diags := jobfile.LoadJob("job.yaml", []byte("name: j\n"+text), jobfile.Options{Dir: dir, FS: os.DirFS})
	if len(diags) > 0 {
		t.Fatalf("%s:\n%s", text, jobfile.Render("job.yaml", diags))
	}
	loaded.Spec.Dir = dir
	j := &Job{Spec: loaded.Spec, Written: loaded.Written, Getenv: func(name string) string { return env[name] },
		Cluster: func() Cluster { return Cluster{Exists: true, Self: "nas", Variables: []string{"MEDIA"}} }}
	return paste.Plain(strings.Join(j.Notes(j.Findings()), "\n"))
}

// following returns a job file with the keys that its notes advise.
func following(t *testing.T, text, notes string) string {
	t.Helper()
	var job map[string]any
	if err := yaml.Unmarshal([]byte(text), &job); err != nil {
		t.Fatal(err)
	}
	partFor := func(stage string) map[string]any {
		stages, _ := job["stages"].([]any)
		for _, s := range stages {
			if s := s.(map[string]any); s["name"] == stage {
				return s
			}
		}
		return job
	}
	namesStage := regexp.MustCompile(`^stage (\w+):|and in (\w+)$`)
	for note := range strings.SplitSeq(notes, "\n") {
		part := job
		for piece := range strings.SplitSeq(note, "  ") {
			if match := namesStage.FindStringSubmatch(piece); match != nil {
				part = partFor(match[1] + match[2])
			} else if regexp.MustCompile(`^\w+: `).MatchString(piece) {
				var key map[string]any
				if err := yaml.Unmarshal([]byte(piece), &key); err != nil {
					t.Fatalf("%s: %v", piece, err)
				}
				maps.Copy(part, key)
			}
		}
	}
	fixed, err := yaml.Marshal(job)
	if err != nil {
		t.Fatal(err)
	}
	return string(fixed)
}

const (
	videos    = "shards: {files: ['*.mp4']}\n"
	twoStages = "stages:\n- {name: prepare, run: seq 3 > data.csv, results: [data.csv]}\n"
	backup    = "workdir: /srv\nstages:\n- {name: stop, run: a}\n- {name: copy, run: b}\n- {name: start, when: always, run: c}\n"
)

func TestFollowingANoteEndsIt(t *testing.T) {
	dir := newProject(t)
	env := map[string]string{"VIRTUAL_ENV": filepath.Join(dir, "venv")}
	for _, c := range []struct{ job, advice string }{
		{"run: python3 prepare.py", "files: [prepare.py]"},
		{"command: [nice, python3, -u, ./prepare.py]", "files: [prepare.py]"},
		{"run: 'echo \"file #1\"; python3 prepare.py'", "files: [prepare.py]"},
		{"run: ./all.sh", "files: [all.sh, prepare.py]"},
		{"run: python3 train.py\nresults: [model.bin]", "files: [train.py, helper.py, data.csv]"},
		{"run: python3 prepare.py in.txt\nfiles: [prepare.py]", "files: [prepare.py, in.txt]"},
		{"run: python3 prepare.py in.txt out.txt", "files: [prepare.py, in.txt]"},
		{"run: sort < 'a b.txt' > out.txt", `files: ["a b.txt"]`},
		{"run: python3 $PROGRAM\nenv: {PROGRAM: prepare.py}", "files: [prepare.py]"},
		{"run: python3 prepare.py\nimage: python:3.13", "files: [prepare.py]"},
		{"run: python3 prepare.py\nresults: ['*']", "files: [prepare.py]"},
		{"run: for f in scans/*.png; do tesseract $f $f; done\nresults: ['out/**']", `files: ["scans/*.png"]`},
		{"run: for d in frames/*/; do ffmpeg -i $d/%02d.png $d.mp4; done", `files: ["frames/*/**"]`},
		{"run: cd docs && ./build", "files: [docs]"},
		{"run: cd docs && sort page > sorted.txt\nresults: ['docs/*.txt']", "files: [docs]"},
		{"run: make test", "files: [.]"},
		{"run: python3 -m pytest --junitxml=out.txt", "files: [.]"},
		{"run: tar czf out.tgz docs\nschedule: {every: 1d}", "[node=nas]"},
		{"run: a\nsetup: cat requirements.txt", "files: [requirements.txt]"},
		{"run: a\nsetup: cat requirements.txt\nfiles: [requirements.txt]\nsetup_files: [docs]", "setup_files: [docs, requirements.txt]"},

		{videos + `run: ffmpeg -i "$LANJOBS_ITEM" -i "${LANJOBS_ITEM%.mp4}.srt" x.mkv`, `files: ["{.}.srt"]`},
		{videos + `command: [mux, "${LANJOBS_ITEM_STEM}.srt"]`, `files: ["{/.}.srt"]`},
		{"shards: {items: [s1, s2]}\nrun: zcat ${LANJOBS_ITEM}_1.fq.gz | gzip > $LANJOBS_ITEM.gz\nresults: ['${LANJOBS_ITEM}.gz']", `files: ["{}_1.fq.gz"]`},
		{"shards: {items: [a.mp4, b.mp4]}\nrun: mux $LANJOBS_ITEM -i $LANJOBS_ITEM_ROOT.srt", `files: ["{}", "{.}.srt"]`},
		{"shards: {csv: rows.csv}\nrun: zcat ${LANJOBS_ITEM_ID}_1.fq.gz", `files: ["{id}_1.fq.gz"]`},
		{"shards: {items: [a, b]}\nrun: ffmpeg -i frames/$LANJOBS_ITEM/%02d.png $LANJOBS_ITEM.mp4\nresults: ['*.mp4']", `files: ["frames/{}/*.png"]`},
		{"shards: {items: [frames/a, frames/b]}\nrun: ffmpeg -i $LANJOBS_ITEM/%02d.png $LANJOBS_ITEM.mp4", `files: ["{}"]`},

		{twoStages + "- {name: count, run: wc data.csv}", "files: {from: prepare}"},
		{twoStages + "- {name: train, run: python3 train.py, results: [model.bin]}", "files: [train.py, helper.py, {from: prepare}]"},
		{twoStages + "- {name: b, run: seq 3 > n, results: [n]}\n- {name: c, run: cat data.csv n}", "{from: [prepare, b]}"},
		{"stages:\n- {name: a, run: seq 3 > n}\n- {name: b, run: cat n}", "in a  results: [n]"},
		{"files: [.]\nstages:\n- {name: a, run: python3 prepare.py x.csv y.csv}\n- {name: b, run: cat x.csv y.csv}", "in a  results: [x.csv, y.csv]"},
		{"shell: python3\nstages:\n- {name: a, run: 'open(\"n\", \"w\")'}\n- {name: b, run: 'open(\"n\")'}", "in a  results: [n]"},
		{backup + "- {name: upload, run: d}", "needs: [copy, start]"},
		{backup + "- {name: tell, when: failure, run: d}\n- {name: upload, run: e}", "needs: [copy, tell]"},

		{"run: python3 report.py\nfiles: [report.py, model.bin, data.csv]", "setup_files: [requirements.txt]"},
		{"run: black --version", "setup: python3 -m venv"},
		{"run: pip install 'requests>=2' && python3 -c 'import requests'", "pip install 'requests>=2'"},
	} {
		notes := notesOf(t, dir, c.job, env)
		if !strings.Contains(notes, c.advice) {
			t.Errorf("%s\nlacks the advice %s: %s", c.job, c.advice, notes)
			continue
		}
		fixed := following(t, c.job, notes)
		if left := notesOf(t, dir, fixed, env); left != "" {
			t.Errorf("%s\nfollows %s\nbut gets %s", fixed, notes, left)
		}
	}
}

func TestNotesNameWhatToWriteInstead(t *testing.T) {
	dir := newProject(t)
	for job, want := range map[string]string{
		"run: echo '${{ matrix.n }}'":                                                 "does not fill in ${{ matrix.n }}",
		"command: [echo, '${{ matrix.n }}']":                                          "does not fill in ${{ matrix.n }}",
		"run: a\nenv: {KEY: '${{ secrets.KEY }}'}":                                    "does not fill in ${{ secrets.KEY }}",
		videos + "run: ffmpeg -i $LANJOBS_ITEM out/$LANJOBS_ITEM\nresults: ['out/*']": "mkdir -p out",
		"run: . venv/bin/activate; black":                                             "setup: python3 -m venv",
		"run: ./absent.sh 1":                                                          "files: [absent.sh]",
		`run: echo "suffix=$suffix"`:                                                  "--set env.suffix",
		"run: a\nsetup: pip install requests":                                         "begin setup with: python3 -m venv",
		twoStages + "- {name: b, run: cat data.csv}":                                  "lanjobs get j/prepare",
	} {
		notes := notesOf(t, dir, job, map[string]string{"suffix": "private"})
		if !strings.Contains(notes, want) || strings.Contains(notes, "private") {
			t.Errorf("%s\nlacks %s: %s", job, want, notes)
		}
	}
}

func TestJobsThatWorkGetNoNote(t *testing.T) {
	dir := newProject(t)
	env := map[string]string{"CONDA_PREFIX": filepath.Join(dir, "venv"), "CONDA_DEFAULT_ENV": "base", "HOME": "/h", "CI": "1", "MEDIA": "/m", "N": "2"}
	for _, job := range []string{
		"run: sort in.txt > tmp.txt; uniq tmp.txt > out.txt\nfiles: [in.txt]\nresults: [out.txt]",
		"run: python3 prepare.py tmp.txt; wc tmp.txt\nfiles: [prepare.py]",
		"run: python3 train.py; wc model.bin\nfiles: [train.py, helper.py, data.csv]",
		"run: python3 prepare.py out\nfiles: [prepare.py]\nresults: ['out/*']",
		"run: python3 report.py\nfiles: [.]",
		"run: python3 notes.py\nfiles: [notes.py]",
		"run: mkdir build; cc -o build/old; build/old",
		"run: git clone URL r && cd r && python3 setup.py test",
		"run: mkdir out; date > out/a\nresults: ['out/*']",
		"run: python3 -m venv venv; venv/bin/black",
		"run: tar xf /srv/a.tar; make test",
		"run: lanjobs get import; wc data.csv",
		"run: if [ -f in.txt ]; then cat in.txt; fi",
		"run: 'echo prepare.py; ssh nas python3 prepare.py # cat in.txt'",
		"run: restic backup /srv --tag docs --exclude 'scans/*'",
		"run: ./service stop; python3 prepare.py\nworkdir: /srv",
		"run: cat in.txt\nimage: debian",
		"run: cat model.bin\ncheckpoint_files: [model.bin]",
		"shell: pwsh\nrun: Get-Content in.txt",
		"shell: python3\nrun: print(f\"${{x}}\", 'in.txt')",
		"run: if then ( python3 prepare.py",
		"run: echo $HOME $CI $MEDIA ${N:-1} '$N'",
		"run: python3 -m venv v; . v/bin/activate; pip install a; a",
		"run: pip install a; a\nimage: python",
		videos + "run: whisper $LANJOBS_ITEM ${LANJOBS_ITEM_ROOT}.srt\nresults: ['*.srt']",
		videos + "run: mux $LANJOBS_ITEM -i ${LANJOBS_ITEM_ROOT}.ass",
		"shards: {items: [docs, build]}\nrun: echo $LANJOBS_ITEM",
		twoStages + "- {name: b, run: wc data.csv, files: {from: prepare}}",
		twoStages + "- {name: b, run: wc $LANJOBS_ITEM data.csv, shards: {from: prepare}}",
		twoStages + "- {name: b, run: seq 4 > data.csv; wc data.csv}",
		backup + "- {name: upload, needs: [start], run: d}",
		backup + "- {name: upload, when: success, run: d}",
		backup + "- {name: tell, when: always, run: d}",
	} {
		if notes := notesOf(t, dir, job, env); notes != "" {
			t.Errorf("%s\ngets: %s", job, notes)
		}
	}
}

func TestSetupAdviceHasVariablesAndNotTheirValues(t *testing.T) {
	dir := newProject(t)
	for job, want := range map[string]string{
		"run: pip install -i https://me:$KEY@nas a; a":           `-i "https://me:${KEY}@nas" a`,
		`run: sh -c "pip install -i https://me:$KEY@nas a; a"`:   `-i "https://me:${KEY}@nas" a`,
		"run: URL=https://me:$KEY@nas; pip install -i $URL a; a": `-i "https://me:${KEY}@nas" a`,
		"run: pip install a $(cat in.txt); a\nfiles: [in.txt]":   "pip install a PACKAGE",
	} {
		notes := notesOf(t, dir, job+"\nenv: {KEY: private}", nil)
		if !strings.Contains(notes, want) || strings.Contains(notes, "private") {
			t.Errorf("%s\nlacks %s: %s", job, want, notes)
		}
	}
}

func TestAnOldCopyOfWhatAStageWritesIsNotSent(t *testing.T) {
	dir := newProject(t)
	for _, writer := range []string{"run: seq 3 > data.csv", "run: convert /srv/a data.csv"} {
		job := "stages:\n- {name: a, " + writer + "}\n- {name: b, run: wc data.csv}"
		notes := notesOf(t, dir, job, nil)
		if !strings.Contains(notes, "files: {from: a}") || strings.Contains(notes, "is here") {
			t.Errorf("%s\ngets: %s", job, notes)
		}
	}
}

func TestAScheduleIsNotAdvisedAWorkdirThatItCannotHave(t *testing.T) {
	dir := newProject(t)
	for _, job := range []string{
		"run: tar czf out.tgz docs\nresults: [out.tgz]",
		"run: wc in.txt > n.txt\nreports: [n.txt]",
		twoStages + "- {name: b, run: cat data.csv in.txt, files: {from: prepare}}",
	} {
		job += "\nschedule: {every: 1d}"
		notes := notesOf(t, dir, job, nil)
		if !strings.Contains(notes, "full path") || !strings.Contains(notes, "[node=nas]") {
			t.Errorf("%s\ngets: %s", job, notes)
		}
		notesOf(t, dir, following(t, job, notes), nil) // it must still load
	}
}

func TestManyUnsentFilesAreSentAsTheFolder(t *testing.T) {
	dir := t.TempDir()
	job := "run: cat"
	for n := range 60 {
		name := fmt.Sprint(n, ".txt")
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o644); err != nil {
			t.Fatal(err)
		}
		job += " " + name
	}
	if notes := notesOf(t, dir, job, nil); !strings.HasSuffix(notes, "files: [.]") {
		t.Error(notes)
	}
}

func TestExpandedPatternNeedsAllItsMatches(t *testing.T) {
	dir := newProject(t)
	for words, want := range map[string]string{
		"wc data.csv rows.csv":           "",
		"wc s1.gz s1_1.fq.gz s2_1.fq.gz": "*.gz",
		"tar c frames/a frames/b x":      "frames/*",
		"cat in.txt out.txt":             "",
		"cat docs/page":                  "",
	} {
		if got := ExpandedPattern(dir, strings.Fields(words)); got != want {
			t.Errorf("%s: %q", words, got)
		}
	}
}
