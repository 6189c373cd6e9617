package recipe

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/cli/guess/jobtext"
	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
)

func TestEachRecipeIsAValidJobFileThatExplainsItself(t *testing.T) {
	disk := fstest.MapFS{"file": {Data: []byte("x")}, "folder/file": {}}
	for i, v := range Views() {
		if v.Name != Names()[i] || v.Description == "" || strings.Contains(v.Description, "\n") {
			t.Errorf("%s has the name %q and the description %q", Names()[i], v.Name, v.Description)
		}
		values := map[string]string{}
		for _, p := range v.Params {
			if p.Help == "" {
				t.Errorf("%s: %s has no help", v.Name, p.Name)
			}
			if p.Required && p.Type.Sent() {
				values[p.Name] = string(p.Type)
			} else if p.Required && p.Type != task.ParamText {
				values[p.Name] = "1"
			}
		}
		text, _ := Text(v.Name)
		job, diags := jobfile.LoadJob(v.Name, text, jobfile.Options{Dir: "/", FS: func(string) fs.FS { return disk }, Values: values})
		if job.Spec == nil || len(job.Notes) > 0 {
			t.Fatalf("%s%q", jobfile.Render(v.Name, diags), job.Notes)
		}
		if notes := jobtext.Notes(job.Writing); len(notes) > 0 {
			t.Errorf("%s: %q", v.Name, notes)
		}
	}
}

func TestOnlyRecipesHaveAText(t *testing.T) {
	for _, name := range []string{"", "README", "film.yaml", "../files/film"} {
		if _, found := Text(name); found {
			t.Errorf("%q is a recipe", name)
		}
	}
}
