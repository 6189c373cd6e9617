package jobfile

import (
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task"
	"lanjobs/task/spec/adopt/adopttest"
)

// withFiles returns options for a folder in which each file holds a table.
func withFiles(names ...string) Options {
	disk := fstest.MapFS{}
	for _, name := range names {
		disk[name] = &fstest.MapFile{Data: []byte("file,n\na/clip.mov,1\nb/clip.mov,1\n")}
	}
	return Options{Dir: "/job", FS: func(string) fs.FS { return disk }}
}

// said loads a job file, and returns its errors and notes as one text.
func said(text string, o Options) (*task.Spec, string) {
	job, diags := LoadJob("job.yaml", []byte("name: j\n"+text), o)
	if len(diags) > 0 {
		return nil, Render("job.yaml", diags)
	}
	return job.Spec, strings.Join(allNotes(job), "\n")
}

func fileNames(files []task.File) string {
	return strings.Join(task.Map(files, func(f task.File) string { return f.Name }), " ")
}

func TestPatternsWithListsAndOtherSpellings(t *testing.T) {
	o := withFiles("a.png", "b.jpg", "c.MOV", "x{1,2}", "x1", "in/d.png")
	for _, c := range []struct{ patterns, items, says string }{
		{`'*.{png,jpg,gif}'`, "a.png b.jpg", ""},
		{`'{in/,}*.png'`, "a.png in/d.png", ""},
		{`'x{1,2}'`, "x{1,2}", "left out: x1"},
		{`'*.{mov,MOV}'`, "c.MOV", ""},
		{`'*.mov', '*.MOV'`, "c.MOV", ""},
		{`'*.png', '*.PNG'`, "a.png", ""},
		{`'*.png', '*.mov'`, "", "add a pattern with that spelling"},
		{`'*.{gif,tif}'`, "", `"*.{gif,tif}" matches no file`},
	} {
		spec, text := said("run: x\nshards: {files: ["+c.patterns+"]}", o)
		if spec != nil && strings.Join(spec.Stages[0].Items, " ") != c.items || (spec == nil) != (c.items == "") || !strings.Contains(text, c.says) || c.says == "" && text != "" {
			t.Errorf("%s: %+v, %s", c.patterns, spec, text)
		}
	}
	if spec, text := said("run: x\nfiles: ['{in,a.png,none}']", o); spec == nil || fileNames(spec.Files) != "a.png in/d.png" {
		t.Errorf("files: %+v, %s", spec, text)
	}
	spec, _ := said("run: x\nworkdir: /nas\nschedule: {every: 1h}\nshards: {files: ['*.{png,jpg}']}", o)
	if list := spec.Stages[0].Command; !slices.Contains(list, "*.jpg") {
		t.Errorf("a machine of an earlier version cannot list with %q", list)
	}
}

func TestResultsWithAListNeedNoNewMachine(t *testing.T) {
	spec, text := said("run: x\nshards: {items: [a, b]}\nresults: ['${LANJOBS_ITEM}.{png,jpg}', '*.txt']\noptional_results: ['*.{txt,log}']", Options{})
	if spec == nil {
		t.Fatal(text)
	}
	st := &spec.Stages[0]
	optional := "*.{txt,log} ${LANJOBS_ITEM}.{png,jpg} ${LANJOBS_ITEM}.png ${LANJOBS_ITEM}.jpg *.log"
	if strings.Join(st.RequiredResults(), " ") != "${LANJOBS_ITEM}.{png,jpg} *.txt" || strings.Join(st.OptionalResults, " ") != optional || adopttest.Old(spec).Newest().Level != 4 {
		t.Errorf("results %q, optional %q", st.Results, st.OptionalResults)
	}
	for _, pattern := range []string{"/{a,b}", "{a,../b}"} {
		if _, text := said("run: x\nresults: ['"+pattern+"']", Options{}); !strings.Contains(text, "job.yaml:3:11: results: ") || !strings.Contains(text, "1 problem") {
			t.Errorf("%s: %s", pattern, text)
		}
	}
}

func TestFilesBesideResultsOfAStageAndAWorkdirAtHome(t *testing.T) {
	const first = "stages:\n- {name: encode, run: x, results: [r]}\n- name: b\n  run: y\n  "
	spec, text := said(first+"files: [film.mkv, {from: encode}]", withFiles("film.mkv"))
	if spec == nil || spec.Stages[1].FilesFrom != "encode" || fileNames(spec.Stages[1].Files) != "film.mkv" {
		t.Errorf("%+v, %s", spec, text)
	}
	if _, text := said(first+"files: [{from: encode}, {from: encode}]", Options{}); !strings.Contains(text, `names "encode" twice`) {
		t.Error(text)
	}
	if spec, text := said("run: x\nworkdir: ~/app", Options{}); spec == nil || spec.Stages[0].Workdir != "${HOME}/app" || len(spec.Stages[0].Require) > 0 {
		t.Errorf("%+v, %s", spec, text)
	}
}

func TestFilesFromTakesOneStageOrSeveral(t *testing.T) {
	const first = "stages:\n- {name: data, run: x, results: [d]}\n- {name: model, run: x, results: [m]}\n- name: report\n  run: y\n  "
	for files, want := range map[string]string{
		"files: {from: data}":                  "data []",
		"files: {from: [data]}":                "data []",
		"files: {from: [data, model]}":         "data [model]",
		"files: [{from: model}, {from: data}]": "model [data]",
	} {
		spec, text := said(first+files, Options{})
		if spec == nil {
			t.Fatalf("%s: %s", files, text)
		}
		if st := spec.Stages[2]; st.FilesFrom+" ["+strings.Join(st.MoreFilesFrom, " ")+"]" != want {
			t.Errorf("%s: got %q and %q", files, st.FilesFrom, st.MoreFilesFrom)
		}
	}
	parallel := strings.Replace(first, "name: model,", "name: model, needs: [],", 1)
	if _, text := said(parallel+"files: {from: [data, model]}", Options{}); !strings.Contains(text, "needs: [model, data]") {
		t.Errorf("the advice must keep the stage that it needs already: %s", text)
	}
}

func TestShardsMayShareAFolderButNoFile(t *testing.T) {
	for job, wantsError := range map[string]string{
		"run: x\nresults: [out/]":                     "",
		"run: x > out/$LANJOBS_SHARD\nresults: [out]": "",
		"run: x\nresults: [out]":                      "or out/ if it is a folder",
		"run: x\nresults: ['out-*/']":                 "out-*/**",
	} {
		spec, text := said("shards: 3\n"+job, Options{})
		if (spec == nil) != (wantsError != "") || !strings.Contains(text, wantsError) {
			t.Errorf("%q: %s", job, text)
		}
	}
}

// GuessNotes is jobtext.Notes. That package imports this one, so guesses_test.go must hand it in.
var GuessNotes func(Writing) []string

// allNotes returns the notes that a user gets, also the guesses.
func allNotes(job Job) []string {
	if job.Spec == nil {
		return nil
	}
	return append(job.Notes, GuessNotes(job.Writing)...)
}
