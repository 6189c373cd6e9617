package jobfile

import (
	"fmt"
	"io/fs"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/task/text/plaintext"
)

// savedForms returns a text as different editors and shells save it.
func savedForms(text string) map[string][]byte {
	crlf := strings.ReplaceAll(text, "\n", "\r\n")
	return map[string][]byte{
		"LF": []byte(text), "CRLF": []byte(crlf), "CR": []byte(strings.ReplaceAll(text, "\n", "\r")),
		"byte-order mark": []byte("\uFEFF" + crlf), "UTF-16": plaintext.UTF16(crlf),
	}
}

func TestJobFilesAsPeopleSaveThem(t *testing.T) {
	const text = "# two jobs\n%YAML 1.2\n---\nname: a\nrun: |\n  echo ä\n  echo 1.2\n...\n%YAML 1.2\n---\nname: b\nrun: b\n"
	for form, data := range savedForms(text) {
		jobs, diags := LoadAll("job.yaml", data, Options{})
		if len(jobs) != 2 || jobs[0].Spec.Stages[0].Run != "echo ä\necho 1.2\n" || jobs[1].Spec.Name != "b" {
			t.Fatalf("%s: %d jobs\n%s", form, len(jobs), Render("job.yaml", diags))
		}
		for _, job := range jobs {
			if again, diags := Load("job.yaml", []byte(job.Spec.Source), Options{}); !reflect.DeepEqual(again, job.Spec) {
				t.Errorf("%s: the source %q is another job: %v", form, job.Spec.Source, diags)
			}
		}
	}
}

func withList(data []byte) Options {
	return Options{Dir: "/job", FS: func(string) fs.FS { return fstest.MapFS{"list.txt": {Data: data}} }}
}

const listJob = hello + "shards: {lines: list.txt}\n"

func TestListsAsPeopleSaveThem(t *testing.T) {
	for form, data := range savedForms("Anna\n\nJörg B\n") {
		spec, diags := Load("job.yaml", []byte(listJob), withList(data))
		if spec == nil || !reflect.DeepEqual(spec.Stages[0].Items, []string{"Anna", "Jörg B"}) {
			t.Errorf("%s: %+v %v", form, spec, diags)
		}
	}
}

func TestTooLargeFilesNameTheLimit(t *testing.T) {
	tier.Slow(t)
	for _, size := range []int{task.MaxListBytes + 1, 3 * task.MaxListBytes} {
		_, diags := Load("job.yaml", []byte(listJob), withList([]byte(strings.Repeat("a", size))))
		if len(diags) != 1 || !strings.Contains(diags[0].Message, "more than 32 MiB") || diags[0].Suggestion == "" {
			t.Errorf("a list of %d bytes: %v", size, diags)
		}
	}
	if _, diags := LoadAll("job.yaml", make([]byte, task.MaxJobFileBytes+1), Options{}); len(diags) != 1 || !strings.Contains(diags[0].Message, "more than 256 KiB") {
		t.Errorf("job file: %v", diags)
	}
}

// A job must be explained in the same words whether empty lines or other jobs stand before it.
func TestLaterJobsHaveTheLinesOfTheFile(t *testing.T) {
	for _, second := range []string{
		"name: b\nrun: x\nrum: y", "name: b\nrun: [x\nshell: sh", "name: b\nrun: 'x", "name: b\nrun: \x01", "name: b\nname: c\nrun: x", "name:\u00a0b\nrun: x",
		"name: b\nrun: a | b #1\nenv:\n  C: #fff\nkey_window: 3m",
	} {
		explain := func(first string) string {
			jobs, diags := LoadAll("job.yaml", []byte(first+"---\n"+second+"\n"), Options{})
			if diags != nil {
				return fmt.Sprintf("%+v", diags)
			}
			return fmt.Sprint(allNotes(jobs[len(jobs)-1]))
		}
		if got, want := explain(hello), explain("\n\n"); got != want {
			t.Errorf("%q:\n%s\nwant\n%s", second, got, want)
		}
	}
}

func TestCostGrowsWithTheNumberOfJobs(t *testing.T) {
	tier.Medium(t)
	allocated := func(n int) uint64 {
		var data []byte
		for i := range n {
			data = fmt.Appendf(data, "---\nname: j%d\nrun: x\n", i)
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		jobs, diags := LoadAll("job.yaml", data, Options{})
		runtime.ReadMemStats(&after)
		if len(jobs) != n {
			t.Fatal(Render("job.yaml", diags))
		}
		return after.TotalAlloc - before.TotalAlloc
	}
	allocated(1) // compiles the regular expressions
	if few, many := allocated(200), allocated(2000); many > 12*few {
		t.Errorf("200 jobs allocate %d KiB, 2000 jobs %d KiB", few>>10, many>>10)
	}
}

func TestYAMLDirectiveBelongsToItsDocument(t *testing.T) {
	jobs, diags := LoadAll("job.yaml", []byte("# two jobs\n%YAML 1.1\n---\nname: a\nrun: a\n---\nname: b\nrun: b\n"), Options{})
	if len(jobs) != 2 {
		t.Errorf("%d jobs: %s", len(jobs), Render("job.yaml", diags))
	}
}
