package transfer

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"lanjobs/task"
)

func TestStepReplacesTheFilesInAFolderThatItNames(t *testing.T) {
	h := newHome(t)
	err := errors.Join(h.run(job{writes: "1", stepNames: "html", name: "html/index"}), h.run(job{writes: "2", stepNames: "html", name: "html/index"}))
	if got := h.read("html/index"); got != "2" || err != nil {
		t.Errorf("got %q and the error %v, want the second result", got, err)
	}
}

func TestStepAppendsOnlyIfItDoesNotClearTheFileFirst(t *testing.T) {
	for script, want := range map[string]bool{
		"date >> log":                    true,
		`cat catalog >>"./log"`:          true,
		"echo start > log; date >> log":  false,
		"rm -f log && date >> log":       false,
		"cc -o log main.c 2>> log.error": false,
	} {
		step := NewStep(&task.Spec{Stages: []task.StageSpec{{Command: []string{"sh", "-c", script}}}}, time.Time{})
		if got := step.appendsTo("log"); got != want {
			t.Errorf("%s: got %t, want %t", script, got, want)
		}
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
	step := NewStep(&task.Spec{Stages: []task.StageSpec{{Files: []task.File{{Name: "in", Modified: task.DateOf(ofInput)}}}}}, begun)
	for name, c := range map[string]struct{ left, want time.Time }{
		"right clock": {begun.Add(time.Second), begun.Add(time.Second)},
		"slow clock":  {begun.Add(-5 * time.Minute), begun},
		"fast clock":  {now.Add(5 * time.Minute), now},
		"cp -p":       {ofInput, ofInput},
		"tar x":       {begun.AddDate(-1, 0, 0), begun.AddDate(-1, 0, 0)},
	} {
		got := time.Unix(0, step.dateOf(task.File{Modified: task.DateOf(c.left)}, now))
		if !got.Equal(c.want) {
			t.Errorf("%s: got the date %v, want %v", name, got, c.want)
		}
	}
}
