package jobfile

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
)

func TestOnlyAStageThatNeedsThemListsItsLiteralFiles(t *testing.T) {
	const named = `results: ["out/${LANJOBS_ITEM_STEM}"]`
	for keys, want := range map[string]string{
		`files: [., "./x[1].fq"], ` + named:                        `. x\[1].fq`,
		`files: ["{.}.srt"], ` + named:                             "${LANJOBS_ITEM_ROOT}.srt",
		`files: [.], results: ["${LANJOBS_SHARD}.png"]`:            ".",
		`files: [.], results: ["${LANJOBS_ITEM}"]`:                 "",
		`files: [.], results: ["out/*"]`:                           "",
		`files: [.], optional_results: ["${LANJOBS_ITEM_STEM}.x"]`: "",
		named: "",
	} {
		spec, notes := said("run: x\nshards: {files: [a.fq]}\n"+strings.NewReplacer(", results", "\nresults", ", optional", "\noptional").Replace(keys), withFiles("a.fq", "a.srt", "x[1].fq"))
		if spec == nil {
			t.Fatalf("%s: %s", keys, notes)
		}
		got := strings.Join(spec.Stages[0].LiteralFiles, " ")
		if got != want {
			t.Errorf("%s: got the literal files %q, want %q", keys, got, want)
		}
	}
}

func TestAWholeFolderIsSentWithItsEmptySubfolders(t *testing.T) {
	folder := &fstest.MapFile{Mode: fs.ModeDir | 0o755}
	disk := fstest.MapFS{"tool/run": {}, "tool/cache": folder, "tool/.hidden": folder, "in/a/1": {}, "in/a/tmp": folder, "glob/1": {}, "glob/sub": folder}
	const job = "run: x\nshards: {items: [a]}\nfiles: [tool, \"in/{}\", \"glob/*\"]"
	spec, notes := said(job, Options{Dir: "/job", FS: func(string) fs.FS { return disk }})
	if spec == nil {
		t.Fatal(notes)
	}
	if got, want := filesByPosition(spec), "in/a/1 in/a/tmp | glob/1 tool/cache tool/run"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
