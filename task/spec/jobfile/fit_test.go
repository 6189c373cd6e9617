package jobfile

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/system/systemtest/tier"
)

func TestHiddenFoldersOfNodeModulesGiveWayWhenTheJobIsTooLarge(t *testing.T) {
	tier.Medium(t)
	const all, withoutCache = ".bin .cache .pnpm .vite", ".bin .pnpm .vite"
	for _, c := range []struct {
		name, keys, large string
		files, size       int
		want              string
	}{
		{"room for all", "files: [.]", ".cache/", 10, 1, all},
		{"too many files", "files: [.]", ".cache/", task.MaxFiles, 0, withoutCache},
		{"too many for a row", "files: ['{}']\nshards: {items: [app]}", ".cache/", task.MaxFiles, 0, withoutCache},
		{"too many for a setup", "setup: x\nsetup_files: [app]", ".cache/", task.MaxFiles, 0, withoutCache},
		{"names and checksums", "files: [.]", ".cache/" + strings.Repeat("n", 900), 4250, 100, withoutCache},
		{"workdir", "files: [.]\nworkdir: /mnt/a", ".cache/", 1, task.MaxFilesBytes, withoutCache},
		{"another cache", "files: [.]", ".vite/", task.MaxFiles, 0, ".bin .pnpm"},
		{"the packages", "files: [.]", ".pnpm/", task.MaxFiles, 0, ".bin"},
	} {
		disk := fstest.MapFS{}
		for _, name := range []string{".bin/a", ".cache/x", ".pnpm/a/cli", ".vite/x"} {
			disk["app/node_modules/"+name] = &fstest.MapFile{Data: []byte("x")}
		}
		for i := range c.files {
			disk[fmt.Sprint("app/node_modules/", c.large, i)] = &fstest.MapFile{Data: make([]byte, c.size)}
		}
		spec, diags := said("run: x\n"+c.keys, Options{Dir: "/project", FS: func(string) fs.FS { return disk }})
		if spec == nil {
			t.Errorf("%s: %s", c.name, diags)
			continue
		}
		sent := map[string]bool{}
		for _, f := range spec.AllFiles() {
			sent[path.Base(glob.HiddenInPackages(f.Name))] = true
		}
		if got := strings.Join(slices.Sorted(maps.Keys(sent)), " "); got != c.want {
			t.Errorf("%s: %s are sent, want %s", c.name, got, c.want)
		}
		if strings.Contains(diags, "no room") != (c.want != all) {
			t.Errorf("%s: the notes are %q", c.name, diags)
		}
	}
}
