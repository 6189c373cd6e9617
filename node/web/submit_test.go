package web

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// formOf returns a multipart form with pairs of names and values. "NAME@FILE" is the name of a field with a file.
func formOf(fields ...string) string {
	form := ""
	for i := 0; i < len(fields); i += 2 {
		name := strings.Replace(fields[i], "@", `"; filename="`, 1)
		form += fmt.Sprintf("--cut\r\nContent-Disposition: form-data; name=\"%s\"\r\n\r\n%s\r\n", name, fields[i+1])
	}
	return form + "--cut--\r\n"
}

func jobRequest(path string, form io.Reader) *http.Request {
	r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1:7421"+path, form)
	r.Header.Set("Content-Type", "multipart/form-data; boundary=cut")
	return r
}

func postJob(h http.Handler, path string, form io.Reader) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, jobRequest(path, form))
	return w
}

// siteWith returns a dashboard whose API answers POST /v1/jobs with a handler.
func siteWith(submit http.HandlerFunc) http.Handler {
	return site(&fakeAPI{role: "operator", submit: submit})
}

func refusal(diags ...task.Diagnostic) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		p := task.NewProblem(task.ErrInvalid, "the job has errors", "")
		p.Diagnostics = diags
		transport.WriteProblem(w, r, p)
	}
}

func TestTheFormReachesTheAPI(t *testing.T) {
	form := formOf("request", "r1", "recipe", "film", "param.input@", "", "param.fonts@fonts/a%22.ttf", "A\r\nB", "param.title", "two\r\nlines")
	w := postJob(siteWith(func(w http.ResponseWriter, r *http.Request) {
		if err := r.ParseMultipartForm(1 << 20); err != nil {
			t.Error(err)
			return
		}
		file := r.MultipartForm.File["param.fonts"][0]
		got := fmt.Sprint(r.Header.Get(transport.HeaderRequestID), r.MultipartForm.Value, len(r.MultipartForm.File), file.Header, file.Size)
		if want := "r1map[param.title:[two\nlines] recipe:[film]] 1 map[Content-Disposition:[form-data; filename=\"fonts/a%22.ttf\"; name=param.fonts; optional=1]] 4"; got != want {
			t.Errorf("the API got %s", got)
		}
		_, _ = io.WriteString(w, `{"id":"j1"}`)
	}), "/new", strings.NewReader(form))
	if to := w.Header().Get("Location"); to != "/jobs/j1" {
		t.Errorf("the browser got %d, and goes to %q", w.Code, to)
	}
}

// Without JavaScript the fields come in the order of the page, so values may follow a large file.
func TestARefusedFormKeepsWhatWasTyped(t *testing.T) {
	form := formOf("recipe", "film", "param.input@a.mkv", strings.Repeat("x", 10*uploadBuffer), "param.codec", "libx265", "param.crf", `<b>"high`)
	page := postJob(siteWith(refusal(task.Diagnostic{Path: "param.crf", Message: "<b> is no number"})), "/new", strings.NewReader(form)).Body.String()
	mustContain(t, page, `aria-invalid="true" value="&lt;b&gt;&#34;high"`, `id="error-p-crf">&lt;b&gt; is no number`, `value="libx265" selected`, "Nothing was submitted")
}

func TestEmptyStandInsCauseNoRefusal(t *testing.T) {
	for path, passes := range map[string]bool{"shards.lines": true, "param.input": true, "param.crf": false, "timeout": false} {
		for check, standIns := range map[string]bool{"values": true, "all": false} {
			form := strings.NewReader(formOf("recipe", "film", "param.input@list.txt", ""))
			page := postJob(siteWith(refusal(task.Diagnostic{Path: path, Message: "wrong"})), "/new?check="+check, form).Body.String()
			if strings.Contains(page, "data-passed") != (passes && standIns) {
				t.Errorf("check=%s is wrong about an error at %s", check, path)
			}
		}
	}
}

func TestTheNoteOfASubmitIsShown(t *testing.T) {
	page := postJob(siteWith(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"id":"j1","note":"the job does not use a.txt"}`)
	}), "/new", strings.NewReader(formOf("job", "run: echo"))).Body.String()
	mustContain(t, page, "was submitted", "does not use a.txt", `href="/jobs/j1"`)
}

// However the browser's form ends early, the API must not take what it has got for a whole form.
func TestABrokenUploadBreaksForTheAPI(t *testing.T) {
	tier.Slow(t)
	form := formOf("recipe", "film", "param.input@a.mkv", "film", "param.crf", "30")
	for cut := range len(form) - len("--\r\n") {
		h := siteWith(func(w http.ResponseWriter, r *http.Request) {
			if r.ParseMultipartForm(1<<20) == nil {
				t.Errorf("the API took %q for a form", form[:cut])
			}
			transport.WriteProblem(w, r, task.ErrInvalid)
		})
		w := postJob(h, "/new", io.MultiReader(strings.NewReader(form[:cut]), iotest.ErrReader(io.ErrUnexpectedEOF)))
		mustContain(t, w.Body.String(), "arrived incomplete")
	}
}

// stoppable is a ResponseWriter whose read deadline, if it has passed, ends the body of the request.
type stoppable struct {
	*httptest.ResponseRecorder
	body *io.PipeWriter
}

func (s stoppable) SetReadDeadline(at time.Time) error {
	if !at.IsZero() {
		s.body.CloseWithError(errors.New("timeout"))
	}
	return nil
}

func TestOnlySilenceEndsAnUpload(t *testing.T) {
	for pause, want := range map[time.Duration]int{uploadStall / 2: http.StatusSeeOther, 2 * uploadStall: http.StatusBadRequest} {
		synctest.Test(t, func(t *testing.T) {
			from, to := io.Pipe()
			var sending sync.WaitGroup
			sending.Go(func() {
				for line := range strings.Lines(formOf("recipe", "film", "param.input@a.mkv", strings.Repeat("frame\n", 50))) {
					_, _ = io.WriteString(to, line)
					time.Sleep(pause)
				}
				to.Close()
			})
			w := stoppable{httptest.NewRecorder(), to}
			New(Config{API: &fakeAPI{role: "operator"}, Clock: memnet.NewClock(), Log: slog.New(slog.DiscardHandler)}).ServeHTTP(w, jobRequest("/new", from))
			if from.Close(); w.Code != want {
				t.Errorf("with pauses of %s the status is %d", pause, w.Code)
			}
			sending.Wait()
		})
	}
}
