package transfer

import (
	"archive/tar"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"sync"
	"testing"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/sysclock"
)

// receiver is a node that takes uploads.
type receiver struct {
	refusesArchives bool

	mu      sync.Mutex
	has     map[task.Sum]bool
	singles int
}

func (n *receiver) RoundTrip(r *http.Request) (*http.Response, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	w := httptest.NewRecorder()
	store := func(name string, from io.Reader) {
		content, _ := io.ReadAll(from)
		n.has[task.Sum(name)] = filestore.SumOfText(string(content)) == task.Sum(name)
	}
	switch {
	case r.URL.Path == "/v1/files/missing":
		var asked apitype.FilesBody
		_ = json.NewDecoder(r.Body).Decode(&asked)
		missing := apitype.MissingView{Arrived: map[task.Sum]int64{}}
		for _, f := range asked.Files {
			if !n.has[f.Sum] {
				missing.Arrived[f.Sum] = 0
			}
		}
		_ = json.NewEncoder(w).Encode(missing)
	case r.URL.Path != "/v1/files":
		n.singles++
		store(path.Base(r.URL.Path), r.Body)
	case n.refusesArchives:
		w.WriteHeader(http.StatusNotFound)
	default:
		archive := tar.NewReader(r.Body)
		for head, err := archive.Next(); err == nil; head, err = archive.Next() {
			store(head.Name, archive)
		}
	}
	return w.Result(), nil
}

func TestSmallFilesGoOneByOneIfTheirArchiveIsRefused(t *testing.T) {
	const small = filestore.MaxGroup + 10
	spec := &task.Spec{Dir: t.TempDir()}
	for i := range small + 1 {
		content := fmt.Appendf(nil, "text %d", i)
		if i == small {
			content = make([]byte, smallFileBytes+1)
		}
		if err := os.WriteFile(filepath.Join(spec.Dir, fmt.Sprint(i)), content, 0o600); err != nil {
			t.Fatal(err)
		}
		spec.Files = append(spec.Files, task.File{Name: fmt.Sprint(i), Size: int64(len(content)), Sum: filestore.SumOfText(string(content))})
	}
	for refuses, singles := range map[bool]int{false: 1, true: small + 1} {
		node := &receiver{refusesArchives: refuses, has: map[task.Sum]bool{}}
		_, err := upload(t.Context(), &command.Call{API: &client.Client{Conn: node, Clock: sysclock.New()}}, spec)
		if err != nil || len(node.has) != small+1 || node.singles != singles {
			t.Errorf("archives refused %v: %d files, %d of them alone: %v", refuses, len(node.has), node.singles, err)
		}
	}
}
