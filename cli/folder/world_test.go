package folder

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lanjobs/node/filestore"
	"lanjobs/task"
)

// world is a real folder with a made-up cluster and clock. Its command writes WORK(CONTENT) to each result, and fails for "bad" content.
type world struct {
	task.Clock
	t       *testing.T
	cfg     Config
	work    string
	results []string // with % for the stem of a source
	jobs    map[task.JobID]*fakeJob
	started int   // items
	writes  int64 // each write gets another date
	said    strings.Builder
	// seesWriters turns on the search for open files, which is slow.
	seesWriters bool
	// between is called between any two steps of a job. An error ends the run.
	between func() error
	asleep  func()
	placed  func(name, text string)
}

type fakeJob struct {
	work  string
	items []string
	read  map[string]string // a source is read when its task starts
}

func newWorld(t *testing.T, results ...string) *world {
	w := &world{t: t, work: "w", results: results, jobs: map[task.JobID]*fakeJob{},
		between: func() error { return nil }, asleep: func() {}, placed: func(_, _ string) {}}
	w.cfg = Config{Dir: t.TempDir(), Clock: w, Say: func(format string, args ...any) { fmt.Fprintf(&w.said, format+"\n", args...) }}
	return w
}

func (w *world) After(time.Duration) <-chan time.Time {
	w.asleep()
	return time.After(0)
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) path(name string) string { return filepath.Join(w.cfg.Dir, name) }

func (w *world) recordName() string { return RecordDir + "/" + Digest(w.cfg.Key) + recordSuffix }

func (w *world) read(name string) string {
	text, _ := os.ReadFile(w.path(name))
	return string(text)
}

func (w *world) write(name, text string) {
	w.writes++
	w.writeAt(name, text, time.Unix(1e9+2*w.writes, 0))
}

func (w *world) writeAt(name, text string, date time.Time) {
	w.must(errors.Join(os.WriteFile(w.path(name), []byte(text), 0o666), os.Chtimes(w.path(name), date, date)))
}

func (w *world) resultsOf(item string) []string {
	stem, _, _ := strings.Cut(item, ".")
	return task.Map(w.results, func(r string) string { return strings.ReplaceAll(r, "%", stem) })
}

// sync is one run over the files *.src.
func (w *world) sync() (Summary, error) {
	f, err := Open(w.t.Context(), w.cfg)
	w.must(err)
	defer f.Close()
	if !w.seesWriters {
		f.writing = func() map[string]bool { return nil }
	}
	line := Line{Work: w.work, Results: func(item string) ([]string, bool) {
		complete := true
		for _, name := range w.resultsOf(item) {
			complete = complete && w.read(name) != ""
		}
		return task.Map(w.resultsOf(item), w.path), complete
	}}
	paths, _ := filepath.Glob(w.path("*.src"))
	line.Items = task.Map(paths, func(path string) Item { return Item{filepath.Base(path), path} })
	plan, err := f.Plan(w.t.Context(), line)
	w.must(err)
	return f.Run(w.t.Context(), plan, w, 2)
}

func (w *world) wantRun(want Summary) {
	w.t.Helper()
	got, err := w.sync()
	got.SourceBytes, got.ResultBytes = 0, 0
	if got != want || err != nil {
		w.t.Fatalf("got %+v, want %+v: %v\n%s", got, want, err, &w.said)
	}
}

func (w *world) wantFile(name, want string) {
	w.t.Helper()
	if got := w.read(name); got != want {
		w.t.Fatalf("%s has %q, want %q\n%s%s", name, got, want, &w.said, w.read(w.recordName()))
	}
}

func (w *world) Submit(_ context.Context, items []string) (task.JobID, string, error) {
	w.started += len(items)
	id := task.JobID(fmt.Sprint("j", w.started))
	w.jobs[id] = &fakeJob{w.work, items, map[string]string{}}
	return id, w.work, w.between()
}

func (w *world) Cancel(_ context.Context, id task.JobID) { delete(w.jobs, id) }

func (w *world) Collect(ctx context.Context, id task.JobID, d *Delivery) (err error) {
	j := w.jobs[id]
	if j == nil {
		return nil
	}
	step := func(do func()) {
		if err == nil {
			do()
			err = w.between()
		}
	}
	for _, item := range j.items {
		if _, ran := j.read[item]; !ran {
			step(func() { j.read[item] = w.read(item) })
		}
		if j.read[item] == "" || strings.Contains(j.read[item], "bad") {
			step(func() { d.Failed(ctx, item, "exit 1") })
			continue
		}
		text := j.work + "(" + j.read[item] + ")"
		result := func(name string) Result { return Result{w.path(name), int64(len(text)), filestore.SumOfText(text)} }
		step(func() { w.must(d.Expect(ctx, map[string][]Result{item: task.Map(w.resultsOf(item), result)})) })
		for _, name := range w.resultsOf(item) {
			step(func() {
				if w.read(name) != text && d.Admit(ctx, item, result(name)) {
					w.placed(name, text)
					w.write(name, text)
				}
			})
		}
		step(func() { w.must(d.Arrived([]string{item})) })
	}
	return err
}
