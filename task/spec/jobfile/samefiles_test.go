package jobfile

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/folders/listed"
	"lanjobs/task/spec/adopt/adopttest"
	"lanjobs/task/spec/itemlist"
)

// loadComparing loads a job with these items, whose workdir has the files a and w.py.
func loadComparing(t *testing.T, o Options, placement string, items ...string) (Job, []task.Diagnostic) {
	o.Dir, o.FS, o.List = t.TempDir(), os.DirFS, &itemlist.List{Items: items}
	for _, name := range []string{"a", "w.py"} {
		if err := os.WriteFile(filepath.Join(o.Dir, name), []byte(name), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return LoadJob("job.yaml", fmt.Appendf(nil, "name: a\nrun: x\nworkdir: %q\nshards: {lines: list}\nplacement: {%s}", o.Dir, placement), o)
}

const itemAndScript = `same_files: ["${LANJOBS_ITEM}", w.py]`

func TestSameFilesAreComparedOnOtherMachines(t *testing.T) {
	job, diags := loadComparing(t, Options{Home: "mini"}, itemAndScript, "word", "a")
	if diags != nil || len(job.LeftOut) > 0 || adopttest.Old(job.Spec).Newest().Key != task.Comparing.Key {
		t.Fatal(diags, job)
	}
	if wanted := listed.Wanted(&job.Spec.Stages[0], "nas", 1, []string{"a"}); len(wanted) != 2 {
		t.Errorf("another machine compares %v, want the item and w.py", wanted)
	}
}

func TestSameFilesThatNameNothingNeedNoLevel(t *testing.T) {
	job, diags := loadComparing(t, Options{Home: "mini"}, `same_files: ["${LANJOBS_ITEM}", out.txt]`, "word")
	if diags != nil || adopttest.Old(job.Spec).Newest().Level != task.FirstLevel || listed.Compares(&job.Spec.Stages[0]) {
		t.Error(diags, job)
	}
}

func TestTooManySameFilesStayWhereTheyAre(t *testing.T) {
	items := slices.Repeat([]string{"a"}, listed.MaxPrints+1)
	for placement, want := range map[string]string{itemAndScript: "mini,twin", itemAndScript + ", require: [node=nas]": "nas"} {
		job, diags := loadComparing(t, Options{Home: "mini", Sharing: []string{"twin"}}, placement, items...)
		if diags != nil {
			t.Fatal(diags)
		}
		if require := job.Spec.Stages[0].Require; len(require) != 1 || strings.Join(require[0].Values, ",") != want || len(job.LeftOut) != 1 {
			t.Errorf("%s: %v, %q", placement, require, job.LeftOut)
		}
	}
}

func TestSameFilesTakeOnlyVariablesOfTheItem(t *testing.T) {
	if _, diags := loadComparing(t, Options{}, `same_files: ["${HOME}/a"]`, "a"); len(diags) != 1 || diags[0].Line != 5 {
		t.Error(diags)
	}
}

func TestSameFilesOfAPostedJobAreNotReadOnTheServer(t *testing.T) {
	if _, diags := loadComparing(t, Options{Posted: true}, "same_files: [w.py]", "a"); len(diags) != 1 {
		t.Error(diags)
	}
}
