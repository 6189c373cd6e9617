package container

import (
	"os"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

// acrossMounts lets mv copy and remove a file, as it does between a mount and the container. "command mv" renames.
const acrossMounts = `mv() { cp -p "$1" "$2"; rm "$1"; }; `

func TestOverwrittenOriginalsAreNamed(t *testing.T) {
	const loop = `for f in a sub/c; do `
	for _, c := range []struct {
		script, items string
		target, gone  string // "" if nothing is lost
		unnamed       int
		kept          string
	}{
		{script: loop + "mv $f ../done; done", target: "/scans/done", gone: "a", kept: "CC"},
		{script: loop + "mv $f ../done; done", items: "a sub/c", target: "/scans/done", gone: "a", kept: "CC"},
		{script: loop + "mv $f ../.done; done", target: "/scans/.done", gone: "a", kept: "CC"},
		{script: loop + "mv $f ../../done; done", target: "/done", gone: "a", kept: "CC"},
		{script: loop + "mv $f ../../usr/local/done; done", target: "/usr/local/done", gone: "a sub/c"},
		{script: "mkdir ../old; " + loop + "mv $f ../old/done; done", items: "a sub/c", target: "/scans/old/done", gone: "a", kept: "CC"},
		{script: "mv a ../done; mv b ../done", target: "/scans/done", gone: "a b", unnamed: 1, kept: "B"},
		{script: "mv sub/c ../done; mv a ../done", items: "a", target: "/scans/done", gone: "sub/c", kept: "A"},
		{script: loop + "command mv $f ../done; done", target: "/scans/done", gone: "a", kept: "CC"},
		{script: "gzip b; " + loop + "mv $f ../done; done", target: "/scans/done", gone: "a", kept: "CC"},
		{script: loop + "mv $f ../../usr/local/done; done", items: "a sub/c", target: "/usr/local/done", gone: "a sub/c"},
		{script: "cd ../mounted; for f in m n; do mv $f ../done; done", target: "/scans/done", gone: "/scans/mounted/m /scans/mounted/n"},
		{script: "cd ../mounted; for f in m n; do mv $f ../.done; done", target: "/scans/.done", gone: "/scans/mounted/m /scans/mounted/n"},

		{script: "mv a ../done", kept: "A"},
		{script: "mv a ../.done", kept: "A"},
		{script: "cp a ../done && rm a", kept: "A"},
		{script: "mv sub/c ../done; rm b", kept: "CC"}, // as if another task had taken b
		{script: "mv sub/c ../part; command mv ../part ../done; rm b", kept: "CC"},
		{script: "echo scratch >../build; gzip a"},
		{script: "echo scratch >../build; command mv a renamed; mv b sub; cp -p sub/c ../mounted; rm sub/c"},
		{script: "echo scratch >../../usr/local/build; rm a"},
		{script: "rm a"},
		{script: "echo scratch >../build; rm ../mounted/m ../mounted/n"},
		{script: "mkdir ../old; mv a ../old/done; rm b sub/c", items: "a", kept: "A"}, // as if other tasks had taken the rest
		{script: "mkdir ../old; mv sub/c ../old/done; rm b", kept: "CC"},
		{script: "mv a ../../usr/local/work"},
		{script: "mv a ../../usr/local/work; rm b sub/c", items: "a"},
		{script: "cd ../mounted; echo scratch >../build; gzip m; mv n ../new"},
		{script: "cp sub/c ../build; command mv sub/c ../mounted/m"},
	} {
		s, top := surveyOfScans(t, c.items)
		shellIn(t, s.workdir, acrossMounts+c.script)
		left := s.rescue()

		var got Overwritten
		if left.overwritten != nil {
			got = *left.overwritten
		}
		hasTarget := slices.Contains(got.Targets, top+c.target) || c.target == "" && left.overwritten == nil
		kept, _ := os.ReadFile(left.rescued) // empty if nothing was kept
		gone := strings.ReplaceAll(strings.Join(got.Gone, " "), top, "")
		if !hasTarget || gone != c.gone || got.Unnamed != c.unnamed || string(kept) != c.kept {
			t.Errorf("%+v: got %+v, and kept %q", c, got, kept)
		}
	}
}

// A right task may delete an original and write a scratch file, and a wrong one may leave the same traces.
func TestLossInDoubtIsToldButFailsNoTask(t *testing.T) {
	const loop = `for f in a sub/c; do `
	for _, c := range []struct {
		script string
		gone   string // as the note names them
		warns  bool
	}{
		{script: "echo scratch >../build; rm a", gone: "a", warns: true},
		{script: "echo scratch >../build; echo again >../build; rm a b", gone: "a, b", warns: true},
		{script: "echo scratch >../.build; rm a", gone: "a"},
		{script: "cp -p sub/c ../build; cp -p sub/c ../build; rm a", gone: "a", warns: true},
		{script: loop + "cp $f ../done && rm $f; done", gone: "a", warns: true},
		{script: loop + "cp $f ../.done && rm $f; done", gone: "a, sub/c"},
		{script: loop + "cat $f >>../done && rm $f; done", gone: "a, sub/c", warns: true},
		{script: loop + "cp $f ../../usr/local/work; rm $f; done", gone: "a, sub/c"},
		{script: "echo more >>a; mv a ../.done", gone: "a"},
	} {
		s, _ := surveyOfScans(t, "")
		shellIn(t, s.workdir, acrossMounts+c.script)
		left := s.rescue()
		warns := left.unmounted != "" || left.rescued != ""
		namesGone := strings.HasSuffix(left.doubt, "Gone since it began: "+c.gone) && !strings.Contains(left.note(), "Gone since")
		if left.overwritten != nil || warns != c.warns || !namesGone {
			t.Errorf("%s: %+v", c.script, left)
		}
	}
}

func TestSettingsInTheHomeFolderCauseNoNote(t *testing.T) {
	s, top := surveyOfScans(t, "")
	s.home = top + "/scans"
	shellIn(t, s.workdir, "echo ls >../.history; rm a")
	if left := s.rescue(); left.overwritten != nil || left.doubt != "" || left.note() != "" {
		t.Errorf("got %+v, want no loss, doubt or note", left)
	}
}

func TestLossIsFoundWithoutInotify(t *testing.T) {
	for script, isLoss := range map[string]bool{"mv a ../done": false, "mv a ../done; mv b ../done": true} {
		s, _ := surveyOfScans(t, "")
		s.writes.close()
		s.writes = nil
		shellIn(t, s.workdir, script)
		if lost := s.rescue().overwritten; (lost != nil) != isLoss {
			t.Errorf("%s: %+v", script, lost)
		}
	}
}

func TestMessageOfALargeLossKeepsItsAdvice(t *testing.T) {
	lost := Overwritten{Gone: slices.Repeat([]string{"a-long-name.txt"}, 200), Count: 2000}
	got := lost.Message("/srv/a, b", nil)
	if len(got) > task.MaxMessageLength || !strings.Contains(got, `placement.paths: ["/srv/a, b"]`) || !strings.HasSuffix(got, " more") {
		t.Error(got)
	}
}
