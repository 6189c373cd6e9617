package api

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/node/files/transfer"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// field is a field of a form.
type field struct{ name, filename, content string }

func jobField(text string) field { return field{"job", "job.yaml", "name: score\nrun: cat\n" + text} }

const testFormType = typeForm + "; boundary=cut-here"

func formOf(fields ...field) string {
	var body bytes.Buffer
	w := multipart.NewWriter(&body)
	_ = w.SetBoundary("cut-here")
	for _, f := range fields {
		part, _ := w.CreateFormFile(f.name, f.filename)
		_, _ = io.WriteString(part, f.content)
	}
	_ = w.Close()
	return body.String()
}

// tarField packs entries with gzip. The content of a regular file is its name.
func tarField(entries ...tar.Header) field {
	var body bytes.Buffer
	zipped := gzip.NewWriter(&body)
	w := tar.NewWriter(zipped)
	for _, h := range entries {
		if h.Typeflag == 0 {
			h.Size = int64(len(h.Name))
		}
		_ = w.WriteHeader(&h)
		_, _ = io.WriteString(w, h.Name[:h.Size])
	}
	_, _ = w.Close(), zipped.Close()
	return field{"tar", "files.tgz", body.String()}
}

// withStore gives a member a file store on a disk with so many free bytes, and returns a function that lists the store's files.
func (c *cluster) withStore(free int64) (stored func() []string) {
	dir := c.t.TempDir()
	files, err := transfer.Open(transfer.Config{Self: c.api.cfg.Self, Clock: newClock(), Others: func() []task.NodeID { return nil },
		Name:   func(id task.NodeID) string { return string(id) },
		Store:  filestore.Config{Dir: dir, Space: func() (int64, int64, error) { return free, 1 << 30, nil }},
		Leader: func(context.Context, transport.Method, any, any) error { return nil }})
	if err != nil {
		c.t.Fatal(err)
	}
	c.rebuild(func(cfg *Config) { cfg.Files = files })
	return func() (texts []string) {
		names, _ := filepath.Glob(filepath.Join(dir, "*"))
		for _, name := range names {
			if text, err := os.ReadFile(name); err == nil {
				texts = append(texts, string(text))
			}
		}
		return slices.Sorted(slices.Values(texts))
	}
}

func (c *cluster) post(query string, fields ...field) *answer {
	c.t.Helper()
	return c.ask("POST", "/v1/jobs"+query, formOf(fields...), "Content-Type", testFormType, transport.HeaderRequestID, "q1")
}

func TestFormWithSmallFiles(t *testing.T) {
	c := newCluster(t)
	stored := c.withStore(1 << 30)
	var r apitype.SubmitReply
	c.post("", field{"file", "run.sh", "#!/bin/sh\n"}, field{"file", "lib/a %22é%22.py", "a"}, field{"file", "./words", "\ufeffone\r\ntwo\r\n"},
		jobField("files: [run.sh, 'lib/**']\nshards: {lines: words}\n"),
		tarField(tar.Header{Name: "./", Typeflag: tar.TypeDir}, tar.Header{Name: "./lib/b", Mode: 0o4700}, tar.Header{Name: "notes"},
			tar.Header{Name: "lib/c", Mode: 0o600, Typeflag: tar.TypeLink, Linkname: "./lib/b"})).ok(&r)
	spec := c.state.Jobs.Get(r.ID).Spec
	got := task.Map(spec.Files, func(f task.File) string { return fmt.Sprintf("%s %o %s", f.Name, f.Mode, f.Data) })
	if want := []string{`lib/a "é".py 644 a`, "lib/b 700 ./lib/b", "lib/c 600 ./lib/b", "run.sh 755 #!/bin/sh\n"}; !slices.Equal(got, want) {
		t.Errorf("files %q", got)
	}
	if items := spec.Stages[0].Items; !slices.Equal(items, []string{"one", "two"}) || !strings.Contains(r.Note, "does not name them: notes") || len(stored()) > 0 {
		t.Errorf("items %q, note %q, stored %q", items, r.Note, stored())
	}
}

func TestFormLeavesLargeFilesWithTheMemberThatTookThem(t *testing.T) {
	l := newCluster(t)
	f := follower(t, l)
	stored := f.withStore(1 << 30)
	large := strings.Repeat("m", task.MaxFilesBytes+1)
	fields := []field{jobField("files: [model]\nshards: {files: ['in/*']}\n"), {"file", "model", large}, {"file", "in/a", "same"}, {"file", "in/b", "same"}, {"file", "in/empty", ""}}
	if f.post("?dry_run=1", fields...).ok(nil); len(stored()) > 0 || len(l.commands) > 0 {
		t.Errorf("a dry run has stored %d files and %d commands", len(stored()), len(l.commands))
	}
	var first, again apitype.SubmitReply
	f.post("", fields...).ok(&first)
	f.post("", fields...).ok(&again)
	spec := l.state.Jobs.Get(first.ID).Spec
	want := task.Map([]string{large, "same", "same", ""}, filestore.SumOfText)
	if again.ID != first.ID || spec.Home.Node != "n3" || !slices.Equal(task.Sums(spec.AllFiles()), want) || !slices.Equal(stored(), []string{"", large, "same"}) {
		t.Errorf("%s and %s at %v with %v; stored %.20q", first.ID, again.ID, spec.Home, spec.AllFiles(), stored())
	}
}

func TestRefusedFormLeavesNothing(t *testing.T) {
	own := filepath.ToSlash(filepath.Join(t.TempDir(), "own.txt"))
	if err := os.WriteFile(own, []byte("private\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	job, file := jobField("files: [a]\n"), field{"file", "a", strings.Repeat("a", task.MaxFilesBytes+1)}
	whole, archive := formOf(job, file), tarField(tar.Header{Name: "b"})
	for words, body := range map[string]string{
		`no field "job"`:                 formOf(file),
		`"job" twice`:                    formOf(job, file, job),
		`the field "files"`:              formOf(job, file, field{"files", "b", ""}),
		"has no filename":                formOf(job, file, field{"file", "", "b"}),
		"the file a twice":               formOf(job, file, file),
		"both a file and a folder":       formOf(job, file, field{"file", "a/b", ""}),
		`"../b" must be the relative`:    formOf(job, file, field{"file", "../b", ""}),
		`"/b" must be the relative`:      formOf(job, file, tarField(tar.Header{Name: "/b"})),
		"is a link":                      formOf(job, file, tarField(tar.Header{Name: "b", Typeflag: tar.TypeSymlink, Linkname: own})),
		"is not a tar archive":           formOf(job, file, field{"tar", "files.zip", "PK\x03\x04"}),
		"the archive cannot be read":     formOf(job, file, field{"tar", "t", archive.content[:len(archive.content)-4]}),
		"more data after its end":        formOf(job, file, field{"tar", "t", archive.content + archive.content}),
		`add to the job file: files: [`:  formOf(job, file, field{"file", "b", ""}),
		"looked in the posted files":     formOf(jobField("files: [a, submitform.go]\n"), file),
		"shards.lines: ":                 formOf(jobField("files: [a]\nshards: {lines: '"+own+"'}\n"), file),
		"only posted files can be read":  formOf(jobField("files: [a]\nshards: {files: ['"+own+"']}\n"), file),
		"a cannot be read (unexpected E": whole[:len(whole)/2],
		"cannot be read":                 strings.TrimSuffix(whole, "--\r\n"),
	} {
		t.Run(words, func(t *testing.T) {
			c := newCluster(t)
			stored := c.withStore(1 << 30)
			c.ask("POST", "/v1/jobs", body, "Content-Type", testFormType).problem(400, "invalid", words)
			if len(stored()) > 0 || len(c.commands) > 0 {
				t.Errorf("%d files and %d commands are left", len(stored()), len(c.commands))
			}
		})
	}
	c := follower(t, newCluster(t))
	stored := c.withStore(1 << 30)
	if c.post("", jobField("files: [a]\nqueue: other\n"), file).problem(404, "not_found", "other"); len(stored()) > 0 {
		t.Errorf("%d files are left after the leader's refusal", len(stored()))
	}
	stored = c.withStore(1)
	if c.post("", job, file).problem(413, "too_large", "a cannot be stored: no room"); len(stored()) > 0 {
		t.Errorf("%d files are left on a full disk", len(stored()))
	}
}

// stalledClient is a connection that sends nothing more, until its reads are made to fail.
type stalledClient struct {
	http.ResponseWriter
	body *io.PipeReader
}

func (s stalledClient) SetReadDeadline(time.Time) error { return s.body.Close() }

func TestFormThatStallsIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		stored := c.withStore(1 << 30)
		body, sender := io.Pipe()
		go func() {
			for piece := range slices.Chunk([]byte(formOf(jobField(""), field{"file", "a", strings.Repeat("a", 20_000)})[:10_000]), 1000) {
				time.Sleep(bodyWait - time.Second)
				_, _ = sender.Write(piece)
			}
		}()
		r, w, start := httptest.NewRequestWithContext(WithBy(t.Context(), "anna"), "POST", "/v1/jobs", body), httptest.NewRecorder(), time.Now()
		r.Header.Set("Content-Type", testFormType)
		if c.api.ServeHTTP(stalledClient{w, body}, r); w.Code != 408 || time.Since(start) < 10*bodyWait || len(stored()) > 0 {
			t.Errorf("after %s: %d %s; %d files are left", time.Since(start), w.Code, w.Body, len(stored()))
		}
	})
}

func TestFormWithAFolderAndATable(t *testing.T) {
	c := newCluster(t)
	var r apitype.SubmitReply
	a := c.post("?dry_run=1", jobField("files: [lib]\nshards: {csv: p.csv}\n"), field{"file", "p.csv", "lr;name\r\n1;a\r\n2\r\n"}, field{"file", "lib/sub/a", "a"})
	a.problem(400, "invalid", "line 3")
	c.post("", jobField("files: [lib]\n"), field{"file", "lib/sub/a", "a"}, tarField(tar.Header{Name: "lib/.env"})).ok(&r)
	if got := task.Map(c.state.Jobs.Get(r.ID).Spec.Files, func(f task.File) string { return f.Name }); !slices.Equal(got, []string{"lib/.env", "lib/sub/a"}) {
		t.Errorf("the folder has %q", got)
	}
}
