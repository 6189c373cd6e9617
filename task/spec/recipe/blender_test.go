package recipe

import (
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
)

// These tests need no Blender. "make blender" compares the recipe with a direct render.

func loadBlender(t *testing.T) *task.Spec {
	t.Helper()
	text, _ := Text("blender")
	folder := fstest.MapFS{"a.blend": {Data: []byte("scene")}}
	spec, diags := jobfile.Load("blender", text, jobfile.Options{Dir: t.TempDir(), FS: func(string) fs.FS { return folder },
		Values: map[string]string{"file": "a.blend"}})
	if len(diags) > 0 {
		t.Fatal(jobfile.Render("blender", diags))
	}
	return spec
}

func TestBlenderRendersBatchesOneAtATimeOnEachMachine(t *testing.T) {
	spec := loadBlender(t)
	for _, name := range []string{"render", "video-frames"} {
		if st := spec.Stages[spec.Stage(name)]; st.Size < 2 || st.PerMachine != 1 || !slices.Contains(st.Programs, "blender") {
			t.Errorf("%s: size %d, per_machine %d, programs %q", name, st.Size, st.PerMachine, st.Programs)
		}
	}
}

func TestBlenderIsFoundWhereItsInstallersPutIt(t *testing.T) {
	stage := loadBlender(t).Stages[0]
	for _, c := range []struct{ separator, path, programFiles, installed string }{
		{":", "/usr/local/bin:/usr/bin", "", "/Applications/Blender.app/Contents/MacOS"},
		{";", `C:\Windows;D:\Tools`, `C:\Program Files`, `C:\Program Files\Blender Foundation\Blender 4.5`},
	} {
		vars := map[string]string{"PATH": c.path, "ProgramFiles": c.programFiles}
		for _, v := range stage.Env {
			vars[v.Name], _ = task.ExpandVars(v.Value, task.MaxArgument, func(name string) (string, bool) { return vars[name], vars[name] != "" })
		}
		folders := strings.Split(vars["PATH"], c.separator)
		for own := range strings.SplitSeq(c.path, c.separator) {
			if at := slices.Index(folders, own); at < 0 || slices.Index(folders, c.installed) < at {
				t.Errorf("want %s, and later %s: %q", own, c.installed, folders)
			}
		}
		if n := len(vars["SCRIPT"]); n > 32767 {
			t.Errorf("the script has %d characters, which is too many for a variable on Windows", n)
		}
	}
}
