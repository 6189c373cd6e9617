package guess

import (
	"fmt"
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
	"train.py": "", "report.py": "", "helper.py": "", "all.sh": "", "Makefile": "", "docs/page": "", "build/old": "",
	"a.mp4": "", "a.srt": "", "b.mp4": "", "b.srt": "", "a.ass": "", "s1_1.fq.gz": "", "s2_1.fq.gz": "", "s1.gz": "", "rows.csv": "id\ns1\ns2\n",
	"frames/a/01.png": "", "frames/b/01.png": "", "scans/1.png": "", "out/1.txt": "",
	"venv/bin/python3": "", "venv/bin/black": "", "venv/bin/activate": "", "venv/pyvenv.cfg": "",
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

func loadJob(t *testing.T, dir, text string, env map[string]string) *Job {
	t.Helper()
	loaded, diags := jobfile.LoadJob("job.yaml", []byte("name: j\n"+text), jobfile.Options{Dir: dir, FS: os.DirFS})
	if len(diags) > 0 {
		t.Fatalf("%s:\n%s", text, jobfile.Render("job.yaml", diags))
	}
	loaded.Spec.Dir = dir
	return &Job{Spec: loaded.Spec, FromFile: true, Getenv: func(name string) string { return env[name] },
		Cluster: func() Cluster { return Cluster{Exists: true, Self: "nas", Variables: []string{"MEDIA"}} }}
}

func plainNotes(j *Job, findings []Finding) string {
	return paste.Plain(strings.Join(j.Notes(findings), "\n"))
}

func notesOf(t *testing.T, dir, text string, env map[string]string) string {
	t.Helper()
	j := loadJob(t, dir, text, env)
	return plainNotes(j, j.Findings())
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
	namesStage := regexp.MustCompile(`^stage (\w+):|and in (\w+) to$`)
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
				for name, value := range key {
					old, hadList := part[name].([]any)
					if added, isList := value.([]any); isList && hadList {
						value = append(old, added...)
					}
					part[name] = value
				}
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
)

func TestFollowingANoteEndsIt(t *testing.T) {
	dir := newProject(t)
	env := map[string]string{"VIRTUAL_ENV": filepath.Join(dir, "venv")}
	for _, c := range []struct{ job, advice string }{
		{"run: sort < 'a b.txt' | wc\nshell: sh", `files: ["a b.txt"]`},
		{"run: python3 prepare.py in.txt | wc\nshell: sh\nfiles: [prepare.py]", "files: [in.txt]"},
		{"run: cat frames/* | wc\nshell: sh", `files: ["frames/*/**"]`},
		{"command: [nice, python3, -u, ./prepare.py]\nschedule: {every: 1d}", "files: [prepare.py]"},
		{"run: tar czf out.tgz docs\nschedule: {every: 1d}", "[node=nas]"},

		{twoStages + "- {name: count, run: wc data.csv, files: [.]}", "files: [{from: prepare}]"},
		{twoStages + "- {name: b, run: seq 3 > n, results: [n]}\n- {name: c, run: cat data.csv n | wc, shell: sh, files: [{from: b}]}", "{from: prepare}"},
		{"stages:\n- {name: a, run: seq 3 > n}\n- {name: b, run: cat n | wc, shell: sh}", "in a to  results: [n]"},

		{"run: python3 report.py\nfiles: [report.py]", "setup_files: [requirements.txt]"},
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
		"run: echo '${{ matrix.n }}'":              "does not fill in ${{ matrix.n }}",
		"command: [echo, '${{ matrix.n }}']":       "does not fill in ${{ matrix.n }}",
		"run: a\nenv: {KEY: '${{ secrets.KEY }}'}": "does not fill in ${{ secrets.KEY }}",
		`run: echo "suffix=$suffix"`:               "--set env.suffix",
		"run: a\nsetup: pip install requests":      "begin setup with: python3 -m venv",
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
	} {
		if notes := notesOf(t, dir, job, env); notes != "" {
			t.Errorf("%s\ngets: %s", job, notes)
		}
	}
}

func TestSetupAdviceHasVariablesAndNotTheirValues(t *testing.T) {
	dir := newProject(t)
	for job, want := range map[string]string{
		"run: pip install -i https://me:$KEY@nas a; a":         `-i "https://me:${KEY}@nas" a`,
		`run: sh -c "pip install -i https://me:$KEY@nas a; a"`: `-i "https://me:${KEY}@nas" a`,
		"run: pip install a $(cat in.txt); a\nfiles: [in.txt]": "pip install a PACKAGE",
	} {
		notes := notesOf(t, dir, job+"\nenv: {KEY: private}", nil)
		if !strings.Contains(notes, want) || strings.Contains(notes, "private") {
			t.Errorf("%s\nlacks %s: %s", job, want, notes)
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
	if notes := lacksOf(t, dir, job, ""); !strings.HasSuffix(notes, "files: [.]") {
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
