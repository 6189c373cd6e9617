package manual

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/cli/guess"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/jobfile"
)

// A reader who copies a job file must not be warned about it, also with conda's base environment active and old results beside it.
func TestJobFilesOfTheManualHaveNoFinding(t *testing.T) {
	home := t.TempDir()
	files := ReaderFiles()
	pages, err := Pages(os.DirFS(repo.Root))
	if err != nil {
		t.Fatal(err)
	}
	var examples []Example
	for _, page := range pages {
		examples = append(examples, page.Examples()...)
	}
	for _, e := range examples {
		if e.File != "" {
			files[e.File] = &fstest.MapFile{Data: []byte(e.Text), Mode: 0o755}
		}
	}
	files["venv/bin/python3"] = &fstest.MapFile{}
	if err := os.CopyFS(home, files); err != nil {
		t.Fatal(err)
	}
	env := map[string]string{"CONDA_PREFIX": filepath.Join(home, "venv"), "CONDA_DEFAULT_ENV": "base", "HOME": home, "USER": "anna", "CI": "true"}
	checked := 0
	check := func(place, dir, text string) {
		jobs, _ := jobfile.LoadAll(place, []byte(text), jobfile.Options{Dir: dir, FS: os.DirFS}) // other tests see to it that they are valid
		for _, job := range jobs {
			job.Spec.Dir = dir
			if dir == home {
				leaveResults(t, job)
			}
			j := &guess.Job{Spec: job.Spec, FromFile: true, Getenv: func(name string) string { return env[name] },
				Cluster: func() guess.Cluster { return guess.Cluster{Exists: true} }}
			for _, note := range j.Notes(j.Findings()) {
				t.Errorf("%s: %s", place, note)
			}
			checked++
		}
	}
	for _, e := range examples {
		if e.IsJob {
			check(e.Place, home, e.WholeJob())
		}
	}
	folder := filepath.Join(repo.Root, "testdata", "jobs")
	names, _ := filepath.Glob(filepath.Join(folder, "*.yaml")) // the pattern is valid
	for _, name := range names {
		check(name, folder, repo.ReadText(t, name))
	}
	if checked < 45 {
		t.Errorf("only %d jobs could be loaded", checked)
	}
}

// leaveResults writes those results of a job into its folder whose names are fixed.
func leaveResults(t *testing.T, job jobfile.Job) {
	for _, st := range job.Spec.Stages {
		for _, name := range st.Results {
			if glob.HasWildcard(name) || strings.ContainsAny(name, "$/") {
				continue
			}
			if err := os.WriteFile(filepath.Join(job.Spec.Dir, name), nil, 0o644); err != nil {
				t.Log(err) // a folder has that name
			}
		}
	}
}
