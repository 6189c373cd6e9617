package jobfile

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task"
	"lanjobs/task/folders/folderitem"
)

func loadOverFolders(text string, survey *Survey) (*task.Spec, []task.Diagnostic) {
	fsys := fstest.MapFS{"all/a/.git/HEAD": {}, "all/b": {Mode: fs.ModeDir | 0o755}, "all/.hidden/x": {}, "all/notes.txt": {}}
	return Load("job.yaml", []byte("name: x\nrun: x\n"+text), Options{Dir: "/work", FS: func(string) fs.FS { return fsys }, Survey: survey})
}

func TestFinalSlashTakesFolders(t *testing.T) {
	for text, want := range map[string]string{
		`shards: {files: ["all/*/"]}`:                       "all/a/ all/b/",
		`shards: {files: ["all/.*/"]}`:                      "all/.hidden/",
		`shards: {files: ["all/{b,c}/", "all/*.txt"]}`:      "all/b/ all/notes.txt",
		"results: [all/b/x.tar]\nshards: {files: [all/*/]}": "all/a/",
		`shards: {files: ["all/*"]}`:                        "all/notes.txt",
	} {
		spec, diags := loadOverFolders(text, nil)
		if diags != nil {
			t.Fatalf("%s: %v", text, diags)
		}
		show := func(f task.File) string {
			if folderitem.IsArchive(f) {
				return f.Name + "/"
			}
			return f.Name
		}
		if got := strings.Join(task.Map(spec.Stages[0].ItemFiles, show), " "); got != want {
			t.Errorf("%s: got the items %q, want %q", text, got, want)
		}
	}
}

func TestFolderInWorkdirIsOnlyAName(t *testing.T) {
	spec, diags := loadOverFolders("workdir: /work\nshards: {files: [\"all/*/\"]}", nil)
	if diags != nil {
		t.Fatal(diags)
	}
	if st := spec.Stages[0]; !slices.Equal(st.Items, []string{"all/a", "all/b"}) || st.ItemFiles != nil {
		t.Errorf("got the items %v and the files %v, want all/a and all/b without files", st.Items, st.ItemFiles)
	}
}

func TestSurveyNamesFolders(t *testing.T) {
	var survey Survey
	_, diags := loadOverFolders(`shards: {files: ["all/*/", "all/*.txt"]}`, &survey)
	if diags != nil || len(survey.Files) != 3 || !slices.Equal(survey.Folders, []string{"all/a", "all/b"}) {
		t.Errorf("got %v with the folders %v and the errors %v, want three items with all/a and all/b", survey.Files, survey.Folders, diags)
	}
}

func TestRefusalsOfFoldersNameAWayOut(t *testing.T) {
	for text, want := range map[string]string{
		`shards: {files: [all/a]}`:                                  `write "all/a/"`,
		`shards: {files: ["no/*/"]}`:                                "matches no folder",
		"shards: {files: [all/a/]}\nresults: [\"${LANJOBS_ITEM}\"]": "--here",
	} {
		if _, diags := loadOverFolders(text, nil); !strings.Contains(fmt.Sprint(task.Map(diags, func(d task.Diagnostic) string { return d.Message })), want) {
			t.Errorf("%s: got %v, want an error with %q", text, diags, want)
		}
	}
}
