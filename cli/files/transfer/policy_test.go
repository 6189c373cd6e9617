package transfer

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/files/receipts"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/sysclock"
	"lanjobs/transport"
	"lanjobs/transport/apitest"
)

// home is a folder to which a made-up cluster delivers files.
type home struct {
	t         *testing.T
	into, own string
	api       *apitest.Fake
	call      *command.Call
	content   string    // of the next download
	submitted time.Time // of the job, if an earlier command has submitted it
}

func newHome(t *testing.T) *home {
	h := &home{t: t, into: t.TempDir(), own: t.TempDir(), api: &apitest.Fake{}}
	h.api.HandleRaw(apitype.DownloadResult.Request, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, h.content) })
	h.api.Reply(apitype.MarkDelivered, func(*http.Request) apitype.JobView { return apitype.JobView{} })
	clock := sysclock.New()
	h.call = &command.Call{Clock: clock, Machine: &client.Machine{GOOS: runtime.GOOS}, Screen: &screen.Screen{Clock: sysclock.New(), Stderr: io.Discard, Quiet: true, Getenv: os.Getenv},
		API: &client.Client{Conn: transport.HandlerConn{Handler: h.api}, Clock: clock}}
	h.call.Report = report.New(h.call.Screen)
	h.call.Input = &command.Input{Dir: h.into}
	return h
}

func (h *home) history() *History {
	return &History{book: receipts.Open(h.own, h.call.Clock)}
}

func (h *home) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *home) put(name, text string) {
	if err := os.WriteFile(filepath.Join(h.into, name), []byte(text), 0o644); err != nil {
		h.t.Fatal(err)
	}
}

func (h *home) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(h.into, name))
	return string(text)
}

func (h *home) kept() (texts []string) {
	_ = fs.WalkDir(os.DirFS(h.into), replaced.DirName, func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			texts = append(texts, h.read(name))
		}
		return nil
	})
	slices.Sort(texts)
	return texts
}

func resultOf(name, text string) apitype.ResultView {
	return apitype.ResultView{Stage: "main", Name: name, Size: int64(len(text)), Sum: filestore.SumOfText(text)}
}

// job is one command whose task writes the file out.
type job struct {
	writes          string
	isReport, force bool
	isOwn           bool
	keepFor         *time.Duration
	source          string // its job file
	item, sent      string // the names of its inputs, or ""
	namesSent       bool   // it names that input without a wildcard
	mode            uint32
	date            time.Time
	stepNames       string // if set, the job is a build step with this pattern as its result
	isUntouched     bool   // the task has not written the file
	name            string // of the file, if it is not out
	meanwhile       func()
}

func (h *home) run(j job) error {
	st := task.StageSpec{Name: "main", Shards: 1, Results: []string{cmp.Or(j.stepNames, "out")}}
	if j.item != "" {
		st.Items, st.ItemFiles = []string{j.item}, []task.File{{Name: j.item, Size: int64(len(h.read(j.item)))}}
	}
	if j.sent != "" {
		st.Files = []task.File{resultOf(j.sent, h.read(j.sent)).File}
	}
	if j.namesSent {
		st.NamedFiles = []string{j.sent}
	}
	r := &Results{Call: h.call, Job: "j1", Into: h.into, Own: j.isOwn, Force: j.force, History: h.history()}
	spec := &task.Spec{Dir: h.into, Source: j.source, Stages: []task.StageSpec{st}}
	if j.stepNames != "" {
		r.Step = NewBuildStep(spec, h.into, h.call.Clock.Wall())
	}
	r.Sources = WatchSources(h.call, spec, h.into)
	for i, f := range spec.Stages[0].Files { // as Send does
		spec.Stages[0].Files[i].Sum = filestore.SumOfText(h.read(f.Name))
	}
	r.Expiry = NewExpiry(h.call, spec, j.keepFor)
	r.Expire()
	if j.meanwhile != nil {
		j.meanwhile()
	}
	v := resultOf(cmp.Or(j.name, "out"), j.writes)
	v.Untouched = j.isUntouched
	v.Modified = task.DateOf(j.date)
	v.Report, v.Mode, h.content = j.isReport, j.mode, j.writes
	return r.copyAll(h.t.Context(), []apitype.ResultView{v}, map[string]bool{})
}

func TestOnlyOurOwnUnchangedFileIsReplacedWithoutACopy(t *testing.T) {
	reports := func(text string) job { return job{writes: text, isReport: true} }
	forced := func(text string) job { return job{writes: text, force: true, item: "in"} }
	for name, c := range map[string]struct {
		play    func(h *home) error
		want    string
		kept    []string
		refused bool
	}{
		"reports of three runs": {want: "3", play: func(h *home) error {
			return errors.Join(h.run(reports("1")), h.run(job{writes: "2", isReport: true, sent: "out"}), h.run(reports("3")))
		}},
		"report over the user's file": {want: "2", kept: []string{"mine"}, play: func(h *home) error {
			h.put("out", "mine")
			return errors.Join(h.run(reports("1")), h.run(reports("2")))
		}},
		"report over another command's result": {want: "2", kept: []string{"model"}, play: func(h *home) error {
			return errors.Join(h.run(job{writes: "model"}), h.run(reports("1")), h.run(reports("2")))
		}},
		"report over an edited one": {want: "2", kept: []string{"x"}, play: func(h *home) error {
			err := h.run(reports("1"))
			h.put("out", "x")
			return errors.Join(err, h.run(reports("2")))
		}},
		"sent file is saved again, and edited meanwhile": {want: "edit", play: func(h *home) error {
			h.put("out", "lock")
			return h.run(job{writes: "lock", isReport: true, sent: "out", meanwhile: func() { h.put("out", "edit") }})
		}},
		"sent file is saved again, and later changed by a task": {want: "new", kept: []string{"lock"}, play: func(h *home) error {
			h.put("out", "lock")
			return errors.Join(h.run(job{writes: "lock", isReport: true, sent: "out"}), h.run(job{writes: "new", isReport: true, sent: "out"}))
		}},
		"result without force": {want: "1", refused: true, play: func(h *home) error {
			return errors.Join(h.run(job{writes: "1"}), h.run(job{writes: "2"}))
		}},
		"result of the same source": {want: "2", kept: []string{"1"}, play: func(h *home) error {
			return errors.Join(h.run(forced("1")), h.run(forced("2")))
		}},
		"result of a name that is used again": {want: "2", kept: []string{"1"}, play: func(h *home) error {
			err := h.run(forced("1"))
			h.put("in", "b")
			return errors.Join(err, h.run(forced("2")))
		}},
		"result over the user's file": {want: "1", kept: []string{"mine"}, play: func(h *home) error {
			h.put("out", "mine")
			return h.run(forced("1"))
		}},
		"result over a file that was sent along": {want: "1", kept: []string{"mine"}, play: func(h *home) error {
			h.put("out", "mine")
			return h.run(job{writes: "1", force: true, sent: "out"})
		}},
		"target of three builds with changed sources": {want: "3", play: func(h *home) error {
			first := h.run(job{writes: "1", stepNames: "out", sent: "in"})
			h.put("in", "b")
			return errors.Join(first, h.run(job{writes: "2", stepNames: "./out", sent: "in"}), h.run(job{writes: "3", stepNames: "out", sent: "in"}))
		}},
		"target in a folder that was not sent": {want: "", kept: []string{"1"}, play: func(h *home) error {
			return errors.Join(h.run(job{writes: "1", stepNames: "all/", name: "all/a"}), h.run(job{writes: "2", stepNames: "all/", name: "all/a"}))
		}},
		"target that another step has delivered meanwhile": {want: "2", kept: []string{"1"}, play: func(h *home) error {
			return h.run(job{writes: "2", stepNames: "out", meanwhile: func() { h.must(h.run(job{writes: "1", stepNames: "out"})) }})
		}},
		"sent target that has changed meanwhile": {want: "other row", refused: true, play: func(h *home) error {
			h.put("out", "mine")
			return h.run(job{writes: "2", stepNames: "out", meanwhile: func() { h.put("out", "other row") }})
		}},
		"target that was edited": {want: "2", kept: []string{"x"}, play: func(h *home) error {
			err := h.run(job{writes: "1", stepNames: "out"})
			h.put("out", "x")
			return errors.Join(err, h.run(job{writes: "2", stepNames: "out"}))
		}},
		"target over the user's file": {want: "1", kept: []string{"mine"}, play: func(h *home) error {
			h.put("out", "mine")
			return h.run(job{writes: "1", stepNames: "out"})
		}},
		"target that a step names with a wildcard": {want: "1", refused: true, play: func(h *home) error {
			return errors.Join(h.run(job{writes: "1", stepNames: "o*"}), h.run(job{writes: "2", stepNames: "o*"}))
		}},
		"target that is the step's source": {want: "mine", refused: true, play: func(h *home) error {
			h.put("out", "mine")
			return h.run(job{writes: "1", stepNames: "out", sent: "out", namesSent: true})
		}},
		"keep-replaced 0": {want: "1", play: func(h *home) error {
			h.put("out", "mine")
			return h.run(job{writes: "1", force: true, keepFor: new(time.Duration(0))})
		}},
		"work in place": {want: "1", kept: []string{"mine"}, play: func(h *home) error {
			h.put("out", "mine")
			return h.run(job{writes: "1", force: true, item: "out"})
		}},
		"work in place with keep-replaced 0": {want: "1", play: func(h *home) error {
			h.put("out", "mine")
			return h.run(job{writes: "1", force: true, item: "out", keepFor: new(time.Duration(0))})
		}},
		"work in place that leaves nothing": {want: "", kept: []string{"mine"}, play: func(h *home) error {
			h.put("out", "mine")
			return h.run(job{force: true, item: "out"})
		}},
		"work in place on an edited file": {want: "longer", refused: true, play: func(h *home) error {
			h.put("out", "mine")
			return h.run(job{writes: "1", force: true, item: "out", meanwhile: func() { h.put("out", "longer") }})
		}},
	} {
		h := newHome(t)
		h.put("in", "a")
		err := c.play(h)
		if h.read("out") != c.want || !slices.Equal(h.kept(), c.kept) || (err != nil) != c.refused {
			t.Errorf("%s: the file has %q, and %q are kept: %v", name, h.read("out"), h.kept(), err)
		}
	}
}

func TestResultInPlaceKeepsTheModeUnlessItsTaskHasChangedIt(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("files have no modes")
	}
	for left, want := range map[uint32]fs.FileMode{0o662: 0o662, 0o600: 0o600} {
		h := newHome(t)
		h.put("out", "old")
		path := filepath.Join(h.into, "out")
		err := errors.Join(os.Chmod(path, 0o662), h.run(job{writes: "new", force: true, item: "out", mode: left}))
		info, statErr := os.Stat(path)
		if err != nil || statErr != nil || info.Mode().Perm() != want {
			t.Errorf("the task has left mode %o: %v, %v", left, info, errors.Join(err, statErr))
		}
	}
}
