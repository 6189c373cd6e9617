package jobfile

import (
	"bytes"
	"encoding/json"
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"lanjobs/task"
	"lanjobs/task/spec/validate"
	"lanjobs/task/text/paste"
)

var update = flag.Bool("update", false, "write what comes out into the files of testdata")

// disk returns an in-memory file system with the files that the tests' job files refer to.
func disk(dir string) fs.FS {
	text := func(s string) *fstest.MapFile { return &fstest.MapFile{Data: []byte(s), Mode: 0o644} }
	program := func(s string) *fstest.MapFile { return &fstest.MapFile{Data: []byte(s), Mode: 0o755} }
	all := fstest.MapFS{
		"job/b.sh": program("echo b\n"), "job/a.sh": program("echo a\n"), "job/.hidden.sh": text("x"),
		"job/sub/c.sh": text("echo c\n"), "job/sub/deep/er/d.sh": text("echo d\n"), "job/sub/.git/e.sh": text("x"),
		"job/score.py": text("print(1)\n"), "job/train.py": text("print(2)\n"), "job/invoice.py": text("print(3)\n"),
		"job/fetch.sh":      program("f\n"),
		"job/customers.txt": text("\uFEFFanna\r\n\r\nben  b\n   \ncarl"), "job/latin1.txt": text("ok\ncaf\xe9\n"), "job/blank.txt": text("\n \n"),
		"job/big/1": text(strings.Repeat("1", 200<<10)), "job/big/2": text(strings.Repeat("2", 100<<10)),
		"mnt/photos/in/a.jpg": text(""), "mnt/photos/in/b.JPG": text(""), "mnt/photos/in/c.png": text(""),
		"mnt/photos/in/2024/d.jpg": text(""), "mnt/photos/in/2024/._d.jpg": text(""), "mnt/photos/in/.h.png": text(""),
		"mnt/photos/in/2024/x.jpg/inside.jpg": text(""),
		"mnt/nas/photos/in/a.jpg":             text(""), "mnt/nas/photos/in/sub/b.png": text(""),
	}
	dir = strings.Trim(dir, "/")
	if dir == "" {
		return all
	}
	sub, err := fs.Sub(all, dir)
	if err != nil {
		panic(err)
	}
	return sub
}

var beside = Options{Dir: "/job", FS: disk, Now: time.Date(2026, 11, 29, 19, 0, 0, 0, time.UTC)}

// golden tests a function with each file of a folder. A file has the input, a line "-- want --", and the expected output.
func golden(t *testing.T, folder string, got func(t *testing.T, input string) string) {
	const mark = "-- want --\n"
	files, err := filepath.Glob(filepath.Join("testdata", folder, "*.txt"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no cases in %s: %v", folder, err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			data, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			input, want, ok := strings.Cut(string(data), mark)
			if !ok {
				t.Fatalf("%s has no line %q", file, mark)
			}
			out := got(t, input)
			if *update {
				if err := os.WriteFile(file, []byte(input+mark+out), 0o644); err != nil {
					t.Fatal(err)
				}
				return
			}
			if out != want {
				t.Errorf("input:\n%s\ngot:\n%s\nwant:\n%s", input, out, want)
			}
		})
	}
}

func TestRefusedFilesAreExplained(t *testing.T) {
	golden(t, "refused", func(t *testing.T, input string) string {
		spec, diags := Load("job.yaml", []byte(input), beside)
		if spec != nil || len(diags) == 0 {
			t.Errorf("accepted")
		}
		shown := paste.Plain(Render("job.yaml", diags))
		if runtime.GOOS == "windows" { // it gets no advice to make a link
			return strings.Replace(shown, "Copy the files there", "Make a link there: ln -s ../x", 1)
		}
		return shown
	})
}

func TestAcceptedFilesBecomeSpecs(t *testing.T) {
	golden(t, "accepted", func(t *testing.T, input string) string {
		spec, diags := Load("job.yaml", []byte(input), beside)
		if spec == nil {
			t.Fatal(Render("job.yaml", diags))
		}
		return show(t, spec)
	})
}

func TestExamplesOfTheManual(t *testing.T) {
	golden(t, "examples", func(t *testing.T, input string) string {
		spec, diags := Load("job.yaml", []byte(input), beside)
		if spec == nil {
			for _, d := range diags {
				if !strings.HasSuffix(d.Message, " is not built yet") {
					t.Errorf("refused for another reason: %s", d.Message)
				}
			}
			return paste.Plain(Render("job.yaml", diags))
		}
		return show(t, spec)
	})
}

func TestSchemaHelpText(t *testing.T) {
	golden(t, "help", func(*testing.T, string) string { return SchemaHelp() })
}

// usual is a stage with all default values.
var usual = task.StageSpec{
	When: task.WhenSuccess, Shell: "auto", Shards: 1,
	Lease: task.LeaseTerms{TTL: 5 * task.Minute, Heartbeat: 30 * task.Second, StopGrace: 30 * task.Second},
	Retry: task.RetryPolicy{Attempts: 3, Initial: 10 * task.Second, Factor: 2, Max: 10 * task.Minute, JitterPct: 20,
		LeaseLosses: 10},
	Success:   task.Success{Percent: 100},
	Resources: task.Resources{MilliCPU: 1000},
}

// show returns a job spec as JSON, without the fields that have default values.
func show(t *testing.T, spec *task.Spec) string {
	t.Helper()
	accepted(t, spec)
	out := differ(t, spec, task.Spec{Queue: "default", Priority: 50, KeyWindow: 7 * task.Day, Retain: 30 * task.Day, Source: spec.Source})
	stages := []map[string]any{}
	for _, s := range spec.Stages {
		stages = append(stages, differ(t, s, usual))
	}
	out["stages"] = stages
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", " ")
	if err := e.Encode(out); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// differ returns the JSON fields of v that are missing or different in from.
func differ(t *testing.T, v, from any) map[string]any {
	t.Helper()
	a, b := map[string]any{}, map[string]any{}
	for _, p := range []struct {
		v any
		m *map[string]any
	}{{v, &a}, {from, &b}} {
		data, err := json.Marshal(p.v)
		if err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(data, p.m); err != nil {
			t.Fatal(err)
		}
	}
	for k, w := range b {
		if reflect.DeepEqual(a[k], w) {
			delete(a, k)
		}
	}
	return a
}

// accepted checks the invariants of every job spec that Load returns.
func accepted(t *testing.T, spec *task.Spec) {
	t.Helper()
	if diags := validate.Spec(spec, time.Time{}); len(diags) > 0 {
		t.Errorf("loaded, but Check refuses it: %v", diags)
	}
	data, err := json.Marshal(spec)
	if err != nil {
		t.Fatal(err)
	}
	var back task.Spec
	if err := json.Unmarshal(data, &back); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(&back, spec) {
		t.Errorf("changed by a trip through JSON:\n%+v\n%+v", &back, spec)
	}
}
