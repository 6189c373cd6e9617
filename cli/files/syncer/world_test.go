package syncer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
)

// world is a real folder with a made-up cluster and clock. Its command writes WORK(CONTENT) to each result, and fails for "bad" content.
type world struct {
	ownFolder string // Result.Folder

	task.Clock
	t       *testing.T
	cfg     Config
	in      string // the folder of the sources; at first that of the results
	work    string
	results []string // with % for the stem of a source
	jobs    map[task.JobID]*fakeJob
	started int   // items
	writes  int64 // each write gets another date
	said    strings.Builder
	warned  strings.Builder // the part of that which --quiet shows, in the latest run
	now     time.Time
	// seesWriters turns on the search for open files, which is slow.
	seesWriters bool
	// between is called between any two steps of a job. An error ends the run.
	between func() error
	asleep  func()
	placed  func(name, text string)
	// earlyLook, if set, is the context of a call of Expect while the job still runs.
	earlyLook context.Context
	// refuses returns why a result cannot be written, or nil.
	refuses     func(name string) error
	maxBytes    int64
	afterChange func() // of a file
	// large makes all files count as too large to be read only for their checksums.
	large   bool
	unnamed string
	// unpredictable means that the invocation does not tell the names of results, as with a wildcard.
	unpredictable bool
	// resultsInDir puts results into cfg.Dir also if their names are those of sources.
	resultsInDir bool
	// hasAbsoluteItems names the items by their paths. Only a task that fails can handle those.
	hasAbsoluteItems bool
	checker          Checker
	// leavesEmpty, if set, reports whether the command makes a result empty.
	leavesEmpty func(name string) bool
	redirected  []string        // as in Invocation
	stop        task.StopReason // why the tasks were told to stop
	madeOutside func(ctx context.Context, item Item, path string, except task.Sum) *ExternalResult
	extra       Item  // has the ExtraDigest and the MatchesLegacyExtra of all items
	plan        *Plan // of the latest run
	ledger      *fakeLedger
	accept      []string // the names for Invocation.Accept
}

type fakeJob struct {
	work  string
	items []string
	read  map[string]string // a source is read when its task starts
}

func newWorld(t *testing.T, results ...string) *world {
	w := &world{t: t, work: "w", results: results, jobs: map[task.JobID]*fakeJob{},
		between: func() error { return nil }, asleep: func() {}, placed: func(_, _ string) {},
		refuses: func(string) error { return nil }, afterChange: func() {}, maxBytes: math.MaxInt64, in: t.TempDir(), now: time.Now()}
	w.ledger = &fakeLedger{world: w, jobs: map[task.JobID]*ledgerJob{}, receipts: map[string]Receipt{}}
	w.cfg = Config{Dir: w.in, MountsDir: t.TempDir(), Clock: w, Say: func(format string, args ...any) { fmt.Fprintf(&w.said, format+"\n", args...) }}
	w.cfg.Warn = func(format string, args ...any) {
		w.cfg.Say(format, args...)
		fmt.Fprintf(&w.warned, format+"\n", args...)
	}
	return w
}

// wantWarning checks that the latest run has given one warning with some texts. Without any, it must have given none.
func (w *world) wantWarning(texts ...string) {
	w.t.Helper()
	got := w.warned.String()
	isMissing := func(text string) bool { return !strings.Contains(got, text) }
	if strings.Count(got, "\n") != min(len(texts), 1) || slices.ContainsFunc(texts, isMissing) {
		w.t.Fatalf("the warnings are %q, want %q", got, texts)
	}
}

func (w *world) After(time.Duration) <-chan time.Time {
	w.asleep()
	return time.After(0)
}

func (w *world) Wall() time.Time { return w.now }

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// path returns where a source is, or any other file of the results.
func (w *world) path(name string) string {
	if strings.HasSuffix(name, ".src") && !strings.HasPrefix(name, replaced.DirName) {
		return filepath.Join(w.in, name)
	}
	return filepath.Join(w.cfg.Dir, name)
}

func (w *world) resultPath(name string) string {
	if w.resultsInDir {
		return filepath.Join(w.cfg.Dir, name)
	}
	return w.path(name)
}

// apart gives the sources and the results a folder each, and returns the one that has both.
func (w *world) apart() string {
	top := w.in
	w.in, w.cfg.Dir = filepath.Join(top, "in"), filepath.Join(top, "out")
	w.must(errors.Join(os.Mkdir(w.in, 0o777), os.Mkdir(w.cfg.Dir, 0o777)))
	return top
}

// contentsIn returns the text of each file in and below a folder, by its path there. It leaves out the manifests.
func contentsIn(dir string) map[string]string {
	all := map[string]string{}
	_ = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && e.Name() == ManifestDir {
			return fs.SkipDir
		}
		if err == nil && e.Type().IsRegular() {
			text, _ := os.ReadFile(filepath.Join(dir, name))
			all[name] = string(text)
		}
		return nil
	})
	return all
}

// wantKept checks the texts of all files in .lanjobs-replaced.
func (w *world) wantKept(want ...string) {
	w.t.Helper()
	got := slices.Sorted(maps.Values(contentsIn(w.path(replaced.DirName))))
	if !slices.Equal(got, want) {
		w.t.Fatalf("%q are kept, want %q\n%s", got, want, &w.said)
	}
}

func (w *world) recordName() string {
	return ManifestDir + "/" + Digest(w.cfg.ManifestKey) + manifestSuffix
}

func (w *world) read(name string) string {
	text, _ := os.ReadFile(w.path(name))
	return string(text)
}

func (w *world) write(name, text string) {
	w.writes++
	w.writeAt(name, text, time.Unix(1e9+2*w.writes, 0))
}

func (w *world) writeAt(name, text string, date time.Time) {
	next := w.path(name) + ".saving" // as editors and downloads do, so that hard links keep their content
	w.must(errors.Join(os.WriteFile(next, []byte(text), 0o666), os.Chtimes(next, date, date), os.Rename(next, w.path(name))))
	w.afterChange()
}

// remove deletes a file, if there is one.
func (w *world) remove(name string) {
	w.must(os.RemoveAll(w.path(name)))
	w.afterChange()
}

func (w *world) resultsOf(item string) []string {
	stem, _, _ := strings.Cut(item, ".")
	return task.Map(w.results, func(r string) string { return strings.ReplaceAll(r, "%", stem) })
}

// sync is one run over the files *.src.
func (w *world) sync() (Summary, error) {
	w.warned.Reset()
	w.cfg.Sources = []Pattern{{w.in, "*.src"}}
	f, err := Open(w.t.Context(), w.cfg)
	if err != nil {
		return Summary{}, err
	}
	defer f.Close()
	if err := f.CheckMounted(w.in); err != nil {
		return Summary{}, err
	}
	if w.large {
		f.hashBudget = 0
	}
	if !w.seesWriters {
		f.writing = func() map[string]bool { return nil }
	}
	inv := Invocation{CacheKey: w.work, KeyWithoutDirs: w.unnamed, Dirs: []string{w.in}, Checker: w.checker, KindOf: filepath.Ext, Results: func(item string) ([]string, bool) {
		if w.unpredictable {
			return nil, false
		}
		complete := true
		for _, name := range w.resultsOf(item) {
			complete = complete && exists(w.path(name))
		}
		return task.Map(w.resultsOf(item), w.resultPath), complete
	}}
	inv.Redirected, inv.FindExternal = w.redirected, w.madeOutside
	w.ledger.serve(&inv)
	paths, _ := filepath.Glob(w.path("*.src"))
	inv.Items = task.Map(paths, func(path string) Item {
		item := Item{Name: filepath.Base(path), Path: path, ExtraDigest: w.extra.ExtraDigest, MatchesLegacyExtra: w.extra.MatchesLegacyExtra}
		if w.hasAbsoluteItems {
			item.Name = path
		}
		return item
	})
	inv.Accept = task.Map(w.accept, func(name string) File { return File{name, w.path(name)} })
	inv.NewSources = func() []Item { return w.arrivalsSince(paths) }
	plan, err := f.Plan(w.t.Context(), inv)
	if err != nil {
		return Summary{}, err
	}
	w.plan = plan
	f.Expire()
	return f.Run(w.t.Context(), plan, w, 2)
}

func (w *world) wantRun(want Summary) {
	w.t.Helper()
	got, err := w.sync()
	got.SourceBytes, got.ResultBytes, got.Replaced = 0, 0, replaced.Amount{}
	if got != want || err != nil {
		w.t.Fatalf("got %+v, want %+v: %v\n%s%s", got, want, err, &w.said, w.read(w.recordName()))
	}
}

func (w *world) wantFile(name, want string) {
	w.t.Helper()
	if got := w.read(name); got != want {
		w.t.Fatalf("%s has %q, want %q\n%s%s", name, got, want, &w.said, w.read(w.recordName()))
	}
}

func (w *world) MaxBytes(context.Context, []string) int64 { return w.maxBytes }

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
			step(func() { j.read[item] = w.read(filepath.Base(item)) })
		}
		if j.read[item] == "" || strings.Contains(j.read[item], "bad") {
			step(func() { d.NoteFailure(ctx, item, "exit 1") })
			continue
		}
		made := j.work + "(" + j.read[item] + ")"
		d.NoteFence(item, w.ledger.succeed(id, Success{Path: w.path(item)}))
		text := func(name string) string {
			if w.leavesEmpty != nil && w.leavesEmpty(name) {
				return ""
			}
			return made
		}
		result := func(name string) Result {
			return Result{Path: w.resultPath(name), Folder: w.ownFolder, Size: int64(len(text(name))), Sum: filestore.SumOfText(text(name))}
		}
		d.NoteStopped(item, w.stop)
		coming := map[string][]Result{item: task.Map(w.resultsOf(item), result)}
		if w.earlyLook != nil {
			w.must(d.Expect(w.earlyLook, coming))
		}
		step(func() { w.must(d.Expect(ctx, coming)) })
		complete := true
		for _, name := range w.resultsOf(item) {
			step(func() { complete = w.deliver(ctx, d, item, result(name), text(name)) && complete })
		}
		if complete {
			step(func() { w.must(d.Commit([]string{item})) })
		}
	}
	return err
}

// deliver does what package transfer does with a result, and reports whether it is in the folder now.
func (w *world) deliver(ctx context.Context, d *Delivery, item string, result Result, text string) bool {
	name := filepath.Base(result.Path)
	if below, err := filepath.Rel(w.cfg.Dir, result.Path); err == nil && filepath.Ext(name) != ".src" {
		name = filepath.ToSlash(below)
	}
	if w.read(name) == text && exists(w.path(name)) {
		return d.Awaits(item)
	}
	admitted, err := false, w.refuses(name)
	if err == nil {
		admitted = d.Admit(ctx, item, result)
		if admitted {
			err = freeName(result.Path, d.Replace)
		}
		admitted = admitted && err == nil
		w.afterChange()
	}
	if err != nil {
		d.Postpone(item, err)
	}
	if admitted {
		w.placed(name, text)
		w.write(name, text)
	}
	return admitted
}

// freeName removes the file at a path with a function such as replaced.Replace.
func freeName(path string, replace func(replaced.Replacement) (replaced.Kept, error)) error {
	root, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer root.Close()
	_, err = replace(replaced.Replacement{Root: root, Name: filepath.Base(path)})
	return err
}
