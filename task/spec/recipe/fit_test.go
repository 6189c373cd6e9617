package recipe

import (
	"io/fs"
	"reflect"
	"testing"
	"testing/fstest"

	"lanjobs/task"
	"lanjobs/task/spec/adopt/adopttest"
	"lanjobs/task/spec/jobfile"
)

func TestFitRemovesOnlyTheHintsOfRecipes(t *testing.T) {
	disk := func(string) fs.FS { return fstest.MapFS{"file": {Data: []byte("x")}} }
	old, recent := &task.Spec{}, &task.Spec{Stages: []task.StageSpec{{OnSlow: task.OnSlowMove}}}
	for _, v := range Views() {
		if v.Name == "video" { // it has always had these keys
			continue
		}
		load := func(text []byte, set map[string]string) *task.Spec {
			spec, diags := jobfile.Load(v.Name, text, jobfile.Options{Dir: "/", FS: disk, Values: map[string]string{v.Params[0].Name: "file"}, Set: set})
			if spec == nil {
				t.Fatal(diags)
			}
			return spec
		}
		text, _ := Text(v.Name)
		for _, c := range []struct {
			builtIn bool
			set     map[string]string
			stored  *task.Spec
			want    int
		}{
			{true, nil, recent, 7}, {true, nil, old, 6}, {false, nil, old, 7},
			{true, map[string]string{"timeout": "1h"}, old, 6},
			{true, map[string]string{"on_slow": "keep"}, old, 6},
			{true, map[string]string{"on_slow": "move"}, old, 7},
		} {
			spec := load(text, c.set)
			spec.BuiltIn = c.builtIn
			FitForUpdate(spec, c.stored)
			if job, file := adopttest.Old(spec).Newest().Level, adopttest.Old(load([]byte(spec.Source), nil)).Newest().Level; job != c.want || file != c.want {
				t.Errorf("%s, %+v: the job needs level %d, and its file %d", v.Name, c, job, file)
			}
		}
	}
}

func TestFilmHasTheParametersThatItWasReleasedWith(t *testing.T) {
	withoutHelp := func(p task.ParamDef) task.ParamDef { // it may be reworded
		p.Help = ""
		return p
	}
	versions := AllVersions("film")
	today, released := Describe(versions[0]).Params, Describe(versions[1]).Params
	if !reflect.DeepEqual(task.Map(today, withoutHelp), task.Map(released, withoutHelp)) {
		t.Errorf("%+v\nwant\n%+v", today, released)
	}
}
