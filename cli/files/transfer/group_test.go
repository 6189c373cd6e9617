package transfer

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/fsync"
	"lanjobs/task/system/fsync/fsynctest"
	"lanjobs/transport/apitest"
)

// smallResults returns results whose content is their name, and lets the node of h send each alone.
func (h *home) smallResults(count int, format string) (list []apitype.ResultView) {
	for i := range count {
		name := fmt.Sprintf(format, i)
		list = append(list, apitype.ResultView{Stage: "main", Name: name, Size: int64(len(name)), Sum: filestore.SumOfText(name)})
	}
	h.api.HandleRaw(apitype.DownloadResult.Request, func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.PathValue("name")) })
	return list
}

// sendTogether lets the node of h send the smallResults in one response. send returns what it sends for each.
func (h *home) sendTogether(list []apitype.ResultView, send func(name string) string) {
	h.api.Reply(apitype.DownloadFiles, func(r *http.Request) (contents apitype.Bytes) {
		for _, f := range apitest.BodyOf(apitype.DownloadFiles, r).Files {
			i := slices.IndexFunc(list, func(v apitype.ResultView) bool { return v.Sum == f.Sum })
			contents = append(contents, send(list[i].Name)...)
		}
		return contents
	})
}

func (h *home) get(list []apitype.ResultView) []error {
	r := &Results{Call: h.call, Job: "j1", Into: h.into}
	return r.deliver(h.t.Context(), h.into, list...)
}

// hidden returns the names of the hidden files in the folder of h.
func (h *home) hidden() []string {
	paths, err := filepath.Glob(filepath.Join(h.into, hiddenPrefix+"*"))
	h.must(err)
	return task.Map(paths, filepath.Base)
}

func (h *home) wantDelivered(list []apitype.ResultView) {
	h.t.Helper()
	for _, v := range list {
		if got := h.read(v.Name); got != v.Name {
			h.t.Errorf("%s has %q, want its name", v.Name, got)
		}
	}
	if left := h.hidden(); len(left) > 0 {
		h.t.Errorf("hidden files are left: %v", left)
	}
}

func TestSmallResultsShareRequestsAndSyncs(t *testing.T) {
	h, mac := newHome(t), fsynctest.Use(t)
	list := h.smallResults(500, "%d.out")
	h.sendTogether(list, func(name string) string {
		if got := len(h.hidden()); got > maxOpen {
			t.Errorf("there are %d hidden files, want at most %d", got, maxOpen)
		}
		return name
	})
	h.must(errors.Join(h.get(list)...))
	h.wantDelivered(list)
	downloads := slices.DeleteFunc(h.api.Requests, func(r apitest.Request) bool { return strings.HasSuffix(r.Path, "/delivered") })
	if requests, barriers := len(downloads), mac.Take(h.into).Barriers; requests > 6 || barriers > 6 {
		t.Errorf("500 files took %d requests and %d syncs, want at most 6 of each", requests, barriers)
	}
}

func TestGroupsAreBounded(t *testing.T) {
	h, r := newHome(t), &Results{}
	resized := func(size int64, from int) []apitype.ResultView {
		list := h.smallResults(200, "%d")
		for i := range list[from:] {
			list[from+i].Size = size
		}
		return list
	}
	for _, c := range []struct {
		limit string
		list  []apitype.ResultView
		want  int
	}{
		{"open files", h.smallResults(200, "%d"), 98},
		{"open folders", h.smallResults(200, "%d/x"), 33},
		{"bytes", resized(maxSmallSize, 0), 16},
		{"a large file", resized(maxSmallSize+1, 0), 1},
		{"a later large file", resized(maxSmallSize+1, 5), 5},
	} {
		if got, _ := r.measureGroup(c.list, maxOpen/2); got != c.want {
			t.Errorf("%s: the group has %d files, want %d", c.limit, got, c.want)
		}
	}
}

func TestFileThatAResponseLacksIsRequestedAlone(t *testing.T) {
	for _, sent := range []string{"", "wrong"} {
		h := newHome(t)
		list := h.smallResults(5, "%d.out")
		h.sendTogether(list, func(name string) string { return strings.Replace(name, "2.out", sent, 1) })
		h.must(errors.Join(h.get(list)...))
		h.wantDelivered(list)
	}
}

func TestFileThatAppearsDuringItsGroupIsKept(t *testing.T) {
	h := newHome(t)
	list := h.smallResults(3, "%d.out")
	h.sendTogether(list, func(name string) string {
		h.put("0.out", "mine")
		h.put("1.out", "1.out") // as a second get does
		return name
	})
	errs := h.get(list)
	if !errors.Is(errs[0], errDiffers) || h.read("0.out") != "mine" {
		t.Errorf("the user's file has %q after the error %v, want it kept", h.read("0.out"), errs[0])
	}
	h.must(errors.Join(errs[1:]...))
	h.wantDelivered(list[1:])
}

// failingDrive cannot write.
type failingDrive struct{ fsync.Calls }

func (failingDrive) Send(*os.File) error { return errors.New("input/output error") }

func TestFailedSyncNamesNoFile(t *testing.T) {
	h := newHome(t)
	t.Cleanup(fsync.Use(failingDrive{fsynctest.Use(t)}))
	errs := h.get(h.smallResults(3, "%d.out"))
	if left, _ := os.ReadDir(h.into); slices.Contains(errs, nil) || len(left) > 0 {
		t.Errorf("got the errors %v and the files %v, want an error for each and no file", errs, left)
	}
}
