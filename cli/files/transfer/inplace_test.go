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
	"lanjobs/task/format/apitype"
)

// waiting is a command that waits for the job j1, whose only item is the file "photo".
type waiting struct {
	*home
	*Results
	said strings.Builder
}

// newWaiting returns a command whose job has the photo uploaded, or reads it when its task starts.
func newWaiting(t *testing.T, isUploaded bool) *waiting {
	w := &waiting{home: newHome(t)}
	w.call.Screen.Stderr = &w.said
	w.put("photo", "raw")
	item := resultOf("photo", "raw").File
	if !isUploaded {
		item.Sum = ""
	}
	spec := &task.Spec{Dir: w.into, Stages: []task.StageSpec{{Name: "main", Results: []string{"*"}, Items: []string{"photo"}, ItemFiles: []task.File{item}}}}
	w.Results = &Results{Call: w.call, Job: "j1", Into: w.into, Force: true, History: w.history(), Sources: WatchSources(w.call, spec, w.into)}
	return w
}

func (w *waiting) receive(name, content string) error {
	w.content = content
	return w.copyAll(w.t.Context(), []apitype.ResultView{resultOf(name, content)}, map[string]bool{})
}

func TestARerunInPlaceKeepsTheEarlierResult(t *testing.T) {
	for _, isUploaded := range []bool{false, true} {
		w := newWaiting(t, isUploaded)
		w.must(w.receive("photo", "marked"))
		if err := w.receive("photo", "marked anew"); (err == nil) != isUploaded {
			t.Errorf("uploaded %t: got the error %v, want one only if the task has read its own result", isUploaded, err)
		}
		w.SecondPass = true
		w.must(w.receive("photo", "marked anew"))
		if got, kept := w.read("photo"), w.home.kept(); got != "marked anew" || !slices.Equal(kept, []string{"marked", "raw"}) {
			t.Errorf("uploaded %t: the photo is %q, and %q are kept; want the new result, and both earlier files kept", isUploaded, got, kept)
		}
	}
}

func TestARerunInPlaceReplacesNoEdit(t *testing.T) {
	w := newWaiting(t, false)
	if err := w.receive("photo", "marked"); err != nil {
		t.Fatal(err)
	}
	w.put("photo", "edited")
	if err := w.receive("photo", "marked anew"); err == nil || w.read("photo") != "edited" {
		t.Errorf("the photo is %q, and the error is %v; want the edit and an error", w.read("photo"), err)
	}
}

func TestOnlyAnUnchangedResultOfTheSameJobCountsAsOlder(t *testing.T) {
	for _, c := range []struct {
		job  task.JobID
		edit string
		want bool
	}{{job: "j1", want: true}, {job: "j2"}, {job: "j1", edit: "mine"}} {
		w := newWaiting(t, false)
		if err := w.receive("text", "first"); err != nil {
			t.Fatal(err)
		}
		if c.edit != "" {
			w.put("text", c.edit)
		}
		w.Results = &Results{Call: w.call, Job: c.job, Into: w.into, History: w.history(), Sources: w.Sources}
		err := w.receive("text", "second")
		if got := w.HasLeftOlderResult(); err == nil || got != c.want {
			t.Errorf("%+v: HasLeftOlderResult is %t after the error %v", c, got, err)
		}
	}
}

func TestIsCopyOfGoesByTheDateOrTheContent(t *testing.T) {
	date := time.Date(2026, 1, 2, 3, 4, 6, 0, time.UTC)
	result := resultOf("photo", "marked").File
	result.Modified = task.DateOf(date)
	for _, c := range []struct {
		content string
		date    time.Time
		want    bool
	}{{"marked", date, true}, {"marked", date.Add(time.Hour), true}, {"edited", date.Add(time.Hour), false}, {"raw", date, false}} {
		path := filepath.Join(t.TempDir(), "photo")
		if err := errors.Join(os.WriteFile(path, []byte(c.content), 0o644), os.Chtimes(path, c.date, c.date)); err != nil {
			t.Fatal(err)
		}
		if got := IsCopyOf(t.Context(), path, result); got != c.want {
			t.Errorf("%q of %v: got %t, want %t", c.content, c.date, got, c.want)
		}
	}
}

// A repeated --sync has done the photo in the job j2. Then the user retries the cancelled job j1, or starts a new one.
func TestResultOfALaterJobWithTheSameWorkGetsASecondPass(t *testing.T) {
	for _, c := range []struct {
		name         string
		submitted    time.Time
		command      string
		isSecondPass bool
	}{
		{"a retry of an earlier job", time.Now().Add(-time.Hour), "mark", true},
		{"a retry of other work", time.Now().Add(-time.Hour), "resize", false},
		{"a job from after the delivery", time.Now().Add(time.Hour), "mark", false},
	} {
		w := newWaiting(t, false)
		spec := *w.Sources.spec
		w.Job = "j2"
		w.Sources.spec.Stages[0].Run = "mark"
		if err := w.receive("photo", "marked"); err != nil {
			t.Fatal(err)
		}
		spec.Stages = slices.Clone(spec.Stages)
		spec.Stages[0].Run = c.command
		w.Results = &Results{Call: w.call, Job: "j1", Into: w.into, Force: true, History: w.History, Sources: WatchSources(w.call, &spec, w.into)}
		w.Sources.submitted = c.submitted
		if err := w.receive("photo", "marked twice"); (err != nil) != c.isSecondPass {
			t.Errorf("%s: got the error %v, want one: %t", c.name, err, c.isSecondPass)
		}
		w.SecondPass = true
		w.must(w.receive("photo", "marked twice"))
		if kept := w.home.kept(); !slices.Equal(kept, []string{"marked", "raw"}) {
			t.Errorf("%s: %q are kept, want both earlier files", c.name, kept)
		}
	}
}
