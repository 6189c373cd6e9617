package transfer

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest"
)

func TestStepReplacesTheFilesInAFolderThatItNames(t *testing.T) {
	h := newHome(t)
	err := errors.Join(h.run(job{writes: "1", stepNames: "html", name: "html/index"}), h.run(job{writes: "2", stepNames: "html", name: "html/index"}))
	if got := h.read("html/index"); got != "2" || err != nil {
		t.Errorf("got %q and the error %v, want the second result", got, err)
	}
}

func TestTargetWithTheSameContentGetsItsNewDate(t *testing.T) {
	h := newHome(t)
	first := time.Unix(1_700_000_000, 0)
	want := first.Add(time.Second)
	err := errors.Join(h.run(job{writes: "1", stepNames: "out", date: first}), h.run(job{writes: "1", stepNames: "out", date: want}))
	info, statErr := os.Stat(filepath.Join(h.into, "out"))
	if err := errors.Join(err, statErr); err != nil {
		t.Fatal(err)
	}
	if !info.ModTime().Equal(want) {
		t.Errorf("got the date %v, want %v", info.ModTime(), want)
	}
}

func TestWrongClockOfAWorkerDoesNotDateATarget(t *testing.T) {
	begun := time.Unix(1_700_000_000, 0)
	now, ofInput := begun.Add(10*time.Second), begun.Add(-time.Minute)
	step := NewBuildStep(&task.Spec{Stages: []task.StageSpec{{Files: []task.File{{Name: "in", Modified: task.DateOf(ofInput)}}}}}, t.TempDir(), begun)
	for name, c := range map[string]struct{ left, want time.Time }{
		"right clock": {begun.Add(time.Second), begun.Add(time.Second)},
		"slow clock":  {begun.Add(-5 * time.Minute), begun},
		"fast clock":  {now.Add(5 * time.Minute), now},
		"cp -p":       {ofInput, ofInput},
		"tar x":       {begun.AddDate(-1, 0, 0), begun.AddDate(-1, 0, 0)},
	} {
		got := time.Unix(0, step.targetMtime(task.File{Modified: task.DateOf(c.left)}, now))
		if !got.Equal(c.want) {
			t.Errorf("%s: got the date %v, want %v", name, got, c.want)
		}
	}
}

// A program such as gzip -k, which refuses to overwrite its target, now meets that file as it does without lanjobs.
func TestStepGetsItsExistingTargetsAsWritableInputs(t *testing.T) {
	h := newHome(t)
	for _, dir := range []string{"site/empty", "empty", "all"} {
		h.must(os.MkdirAll(filepath.Join(h.into, dir), 0o777))
	}
	for _, name := range []string{"db", "named", "site/index", "all/a", "b.log"} {
		h.put(name, "text")
	}
	h.must(os.Chmod(filepath.Join(h.into, "db"), 0o444))
	st := task.StageSpec{Name: "main", Shards: 1, Results: []string{"db", "named", "site", "empty", "all/", "*.log", "new"}, Files: []task.File{{Name: "named", Mode: 0o644}}}
	spec := &task.Spec{Dir: t.TempDir(), Stages: []task.StageSpec{st}}
	NewBuildStep(spec, h.into, time.Time{})
	files := spec.AllFiles()
	if got, want := task.Map(files, func(f task.File) string { return f.Name }), []string{"db", "named", "site/index"}; !slices.Equal(got, want) {
		t.Fatalf("the inputs are %q, want %q", got, want)
	}
	if files[0].Mode&0o200 == 0 {
		t.Errorf("db has the mode %o, want a writable one", files[0].Mode)
	}
	if got, want := PathOf(spec, "db"), filepath.Join(h.into, "db"); got != want {
		t.Errorf("db is read from %s, want %s", got, want)
	}
}

func TestUntouchedTargetKeepsItsDate(t *testing.T) {
	h := newHome(t)
	built := time.Unix(1_700_000_000, 0)
	h.must(h.run(job{writes: "1", stepNames: "out", date: built}))
	h.must(h.run(job{writes: "1", stepNames: "out", date: built.Add(time.Minute), isUntouched: true}))
	info, err := os.Stat(filepath.Join(h.into, "out"))
	h.must(err)
	if !info.ModTime().Equal(built) {
		t.Errorf("got the date %v, want %v", info.ModTime(), built)
	}
}

func TestSentTargetWithoutAReceiptIsAnnouncedAsAnOriginal(t *testing.T) {
	h := newHome(t) // it is quiet
	var said strings.Builder
	h.call.Screen.Stderr = &said
	h.put("out", "photo with GPS")
	h.must(h.run(job{writes: "photo", stepNames: "out"}))
	if !strings.Contains(said.String(), "originals") {
		t.Errorf("it says %q, want a note on the original", &said)
	}
}

func TestTargetThatIsALinkIsRefusedUnlessItLeadsToAFolder(t *testing.T) {
	for to, isRefused := range map[string]bool{"file": true, "missing": true, "folder": false} {
		h := newHome(t)
		h.put("file", "mine")
		h.must(os.Mkdir(filepath.Join(h.into, "folder"), 0o777))
		systemtest.Symlink(t, to, filepath.Join(h.into, "out"))
		spec := &task.Spec{Dir: h.into, Stages: []task.StageSpec{{Name: "main", Shards: 1, Results: []string{"out"}}}}
		if err := NewBuildStep(spec, h.into, time.Time{}).CheckTargets(h.into); errors.Is(err, task.ErrInvalid) != isRefused {
			t.Errorf("a link to %s gives the error %v, want one: %t", to, err, isRefused)
		}
	}
}

func TestStepMovesNothingOutOfALinkedFolder(t *testing.T) {
	h := newHome(t)
	h.must(os.Mkdir(filepath.Join(h.into, "v1"), 0o777))
	h.put("v1/notes", "mine")
	systemtest.Symlink(t, "v1", filepath.Join(h.into, "dist"))
	st := task.StageSpec{Shards: 1, Results: []string{"dist"}, Files: []task.File{resultOf("dist/notes", "mine").File}}
	h.must(h.fetch(&Results{Own: true, Step: &BuildStep{spec: &task.Spec{}, targets: st.Results}}, st, madeFiles("dist/index")))
	if !h.has("v1/notes") {
		t.Error("v1/notes is gone")
	}
}

func TestUnreadableTargetIsNotSent(t *testing.T) {
	h := newHome(t)
	path := filepath.Join(h.into, "out")
	h.must(os.WriteFile(path, []byte("old"), 0o200))
	_, err := os.ReadFile(path) // root and Windows can read it
	spec := &task.Spec{Dir: h.into, Stages: []task.StageSpec{{Name: "main", Shards: 1, Results: []string{"out"}}}}
	if isSent := NewBuildStep(spec, h.into, time.Time{}).hasAdded("out"); isSent != (err == nil) {
		t.Errorf("the target is sent: %t; reading it gives the error %v", isSent, err)
	}
	h.must(h.run(job{writes: "new", stepNames: "out"}))
}
