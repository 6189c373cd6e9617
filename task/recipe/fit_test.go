package recipe

import (
	"io/fs"
	"testing"
	"testing/fstest"

	"lanjobs/task"
	"lanjobs/task/jobfile"
)

func TestFitRemovesOnlyTheHintsOfRecipes(t *testing.T) {
	disk := func(string) fs.FS { return fstest.MapFS{"file": {Data: []byte("x")}} }
	for _, v := range Views() {
		load := func(text []byte, set map[string]string) *task.Spec {
			spec, faults := jobfile.Load(v.Name, text, jobfile.Options{Dir: "/", FS: disk, Values: map[string]string{v.Params[0].Name: "file"}, Set: set})
			if spec == nil {
				t.Fatal(faults)
			}
			return spec
		}
		text, _ := Text(v.Name)
		for _, c := range []struct {
			builtIn     bool
			set         map[string]string
			level, want int
		}{
			{true, nil, 7, 7}, {true, nil, 6, 6}, {false, nil, 6, 7},
			{true, map[string]string{"timeout": "1h"}, 6, 6},
			{true, map[string]string{"on_slow": "keep"}, 6, 6},
			{true, map[string]string{"on_slow": "move"}, 6, 7},
		} {
			spec := load(text, c.set)
			spec.BuiltIn = c.builtIn
			Fit(spec, c.level)
			if job, file := spec.Newest().Level, load([]byte(spec.Source), nil).Newest().Level; job != c.want || file != c.want {
				t.Errorf("%s, %+v: the job needs level %d, and its file %d", v.Name, c, job, file)
			}
		}
	}
}
