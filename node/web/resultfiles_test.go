package web

import (
	"archive/zip"
	"fmt"
	"image/jpeg"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
)

func fetch(api *fakeAPI, link string, header ...string) *httptest.ResponseRecorder {
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, link, nil)
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	site(api).ServeHTTP(w, r)
	return w
}

func fileLink(what, name string) string {
	return "/jobs/jfilm/main/0/file/" + what + "?name=" + url.QueryEscape(name)
}

const script = "<html><script>alert(1)</script>"

func TestAResultCanNeverRunAsAPage(t *testing.T) {
	for _, name := range []string{"index.html", "out/a.svg", "a.png", `say "hi"; x=.html`, "a?b#c%2F&d+e.html", "two\r\nSet-Cookie: a=b", "größe 日本.xhtml"} {
		api := &fakeAPI{role: "viewer", results: map[string]string{name: script}}
		w := fetch(api, fileLink("download", name))
		h := w.Result().Header
		kind, params, err := mime.ParseMediaType(h.Get("Content-Disposition"))
		if w.Body.String() != script || err != nil || kind != "attachment" || params["filename"] != path.Base(name) || h.Get("Content-Type") != "application/octet-stream" ||
			h.Get("X-Content-Type-Options") != "nosniff" || !strings.Contains(h.Get("Content-Security-Policy"), "sandbox") {
			t.Errorf("%q: %d %v %q", name, w.Code, h, w.Body)
		}
		if w := fetch(api, fileLink("picture", name)); !strings.HasPrefix(w.Header().Get("Location"), "/static/nopicture") || strings.Contains(w.Body.String(), "script") {
			t.Errorf("the picture of %q: %d %q", name, w.Code, w.Body)
		}
	}
}

func TestANameLeadsOnlyToAResult(t *testing.T) {
	for _, name := range []string{"", "../../../spec", "a//b", "/a"} {
		if w := fetch(&fakeAPI{role: "admin", results: map[string]string{name: "the answer of another route"}}, fileLink("download", name)); w.Code != http.StatusNotFound {
			t.Errorf("%q: %d", name, w.Code)
		}
	}
}

func TestResultsNeedTheRightToFetchThem(t *testing.T) {
	for _, what := range []string{"download", "picture"} {
		if w := fetch(&fakeAPI{}, fileLink(what, "out/frame1.png")); w.Code != http.StatusForbidden {
			t.Errorf("%s: %d", what, w.Code)
		}
	}
}

func TestADownloadContinuesOnlyTheSameFile(t *testing.T) {
	for had, want := range map[string]string{"a film": "film", "an earlier film": "a film"} {
		w := fetch(&fakeAPI{role: "viewer"}, fileLink("download", "out/film.mkv"), "Range", "bytes=2-", "If-Range", `"`+string(sumOf(had))+`"`)
		if w.Body.String() != want || (w.Code == http.StatusPartialContent) != (want == "film") {
			t.Errorf("after a part of %q: %d %q", had, w.Code, w.Body)
		}
	}
}

func TestBrowsersKeepAPictureOnlyUnderItsSum(t *testing.T) {
	api := &fakeAPI{role: "viewer"}
	for version, kept := range map[task.Sum]bool{sumOf(api.filmResults()["out/frame1.png"])[:12]: true, "0123456789ab": false, "": false} {
		w := fetch(api, fileLink("picture", "out/frame1.png")+"&v="+string(version))
		if c, err := jpeg.DecodeConfig(w.Body); err != nil || c.Width != smallPicture || strings.Contains(w.Header().Get("Cache-Control"), "private, max-age") != kept {
			t.Errorf("version %q: %v, %d pixels wide, %v", version, err, c.Width, w.Header())
		}
	}
}

// fetchZip returns the files of the archive of jfilm by name.
func fetchZip(t *testing.T, api *fakeAPI) map[string]string {
	t.Helper()
	w := fetch(api, "/jobs/jfilm/results/download")
	archive, err := zip.NewReader(strings.NewReader(w.Body.String()), int64(w.Body.Len()))
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, f := range archive.File {
		r, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		content, _ := io.ReadAll(r)
		got[f.Name] = string(content)
	}
	return got
}

func TestAnArchiveRequestsSmallFilesTogether(t *testing.T) {
	results := map[string]string{"empty": "", "large": strings.Repeat("x", smallFile+1)}
	for k := range 2 * zipGroup {
		results[fmt.Sprint("small", k)] = fmt.Sprintf("<%d>", k)
	}
	want := map[string]string{}
	for name, content := range results {
		want["film-jfilm/"+name] = content
	}
	for _, c := range []struct {
		name, role string
		damage     *strings.Replacer
		alone      int // how many files need a request of their own
	}{
		{"an operator", "operator", strings.NewReplacer(), 2},
		{"a viewer", "viewer", strings.NewReplacer(), len(results)},
		{"a damaged file", "operator", strings.NewReplacer("<254>", "<xxx>"), 4},
		{"a response that ends early", "operator", strings.NewReplacer("<255>", "<2"), 3},
	} {
		api := &fakeAPI{role: c.role, results: results, replace: func(_, reply string) string { return c.damage.Replace(reply) }}
		if !maps.Equal(fetchZip(t, api), want) {
			t.Errorf("%s: the archive differs from the results", c.name)
		}
		alone := 0
		for _, r := range api.Requests {
			if strings.Contains(r.Path, "/results/main/") {
				alone++
			}
		}
		if alone != c.alone {
			t.Errorf("%s: %d requests for single files, want %d", c.name, alone, c.alone)
		}
	}
}

func TestAllResultsInOneArchive(t *testing.T) {
	api := &fakeAPI{role: "viewer", results: map[string]string{"out/größe.txt": "1", `..\up`: "2", ".._up": "3", "empty": "", "HEAD": "beside an empty folder"}}
	got := fetchZip(t, api)
	if want := map[string]string{"film-jfilm/out/größe.txt": "1", "film-jfilm/.._up": "2", "film-jfilm/main-0/.._up": "3", "film-jfilm/empty": "",
		"film-jfilm/HEAD": "beside an empty folder", "film-jfilm/refs/tags/": ""}; !maps.Equal(got, want) {
		t.Errorf("the archive has %q", got)
	}
	api.results["asleep.mkv"] = "unreachable"
	if w := fetch(api, "/jobs/jfilm/results/download"); w.Code != http.StatusNotFound || !strings.Contains(w.Body.String(), "asleep.mkv") {
		t.Errorf("with a file that no machine has: %d", w.Code)
	}
}

// Otherwise the browser would save an archive that seems complete.
func TestAnArchiveBreaksOffIfAFileIsShort(t *testing.T) {
	defer func() {
		if p := recover(); p != http.ErrAbortHandler {
			t.Errorf("the download ended with %v", p)
		}
	}()
	fetch(&fakeAPI{role: "viewer", replace: func(_, reply string) string { return strings.Replace(reply, `"size": 6,`, `"size": 7,`, 1) }}, "/jobs/jfilm/results/download")
}

// hurried is a response of a server that limits the time for writing.
type hurried struct {
	*httptest.ResponseRecorder
	limited bool
}

func (h *hurried) SetWriteDeadline(t time.Time) error {
	h.limited = !t.IsZero()
	return nil
}

func TestDownloadsHaveNoDeadline(t *testing.T) {
	for _, link := range []string{fileLink("download", "out/film.mkv"), "/jobs/jfilm/results/download", "/events/download", "/jobs/j1/main/0/download?attempt=1"} {
		w, r := &hurried{httptest.NewRecorder(), true}, httptest.NewRequest(http.MethodGet, link, nil)
		if site(&fakeAPI{role: "viewer"}).ServeHTTP(w, r); w.limited || !IsTransfer(r) {
			t.Errorf("%s has a deadline", link)
		}
	}
}
