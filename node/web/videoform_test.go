package web

import (
	"strings"
	"testing"

	"lanjobs/task/spec/recipe"
)

func TestEachFieldOfVideoHasEverydayWords(t *testing.T) {
	text, _ := recipe.Text(recipe.VideoName)
	f := new(jobForm)
	for _, def := range recipe.Describe(text).Params {
		f.Fields = append(f.Fields, &formField{ParamDef: def})
	}
	f.useVideoWords()
	for _, p := range f.Fields {
		if p.Label == "" || p.OrFolder != (p.Name == recipe.Input) || p.Required && p.Folded {
			t.Errorf("%+v", p)
		}
	}
}

func TestSaveAsIsCheckedForOneVideo(t *testing.T) {
	for _, c := range []struct {
		input, output string
		passes        bool
	}{{"a.avi", "small", false}, {"a.avi", "small.avi", false}, {"a.avi", "small.MP4", true}, {"a.avi", "", true}, {"Trip/a.avi", "Small", true}} {
		form := formOf("recipe", "film", "param.output", c.output, "param.input@"+c.input, "")
		page := postJob(site(&fakeAPI{role: "operator"}), "/new?check=values", strings.NewReader(form)).Body.String()
		if got := strings.Contains(page, "data-passed"); got != c.passes {
			t.Errorf("%s as %q: passes is %t, want %t", c.input, c.output, got, c.passes)
		}
	}
}
