package typed

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/folders/listed"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/sysclock"
)

// equalCopies is a cluster in which each machine has the files of this one.
type equalCopies struct{}

func (equalCopies) RoundTrip(r *http.Request) (*http.Response, error) {
	var asked apitype.PathBody
	if err := json.NewDecoder(r.Body).Decode(&asked); err != nil {
		return nil, err
	}
	views := task.Map(asked.Nodes, func(id task.NodeID) apitype.PathView {
		return apitype.PathView{Node: id, Exists: true, Survey: listed.Survey(asked.Path, asked.Survey)}
	})
	w := httptest.NewRecorder()
	err := json.NewEncoder(w).Encode(apitype.List[apitype.PathView]{Items: views})
	return w.Result(), err
}

// A task that writes to a required file would leave no machine for the next task. But a file that nobody has compared may differ.
func TestSyncRequiresOnlyTheFilesThatItHasNotCompared(t *testing.T) {
	folder := t.TempDir()
	for _, name := range []string{"work.py", "a.txt"} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(name), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c := &command.Call{API: &client.Client{Conn: equalCopies{}, Clock: sysclock.New()}}
	env := &environment{machines: []machine{{id: "n1", name: "nas", folder: separateFolder}}}
	for rows, want := range map[int][]string{maxSurveyedRows: nil, maxSurveyedRows + 1: {itemVar}} {
		l := &list{}
		l.Items = slices.Repeat([]string{"a.txt"}, rows)
		f := &jobFile{}
		f.Placement.SameFiles = []string{"work.py", itemVar}
		other := f.compareCopies(t.Context(), c, folder, l, env)
		if other != nil || !slices.Equal(f.Placement.SameFiles, want) {
			t.Errorf("%d rows: the job requires %q, want %q; other copy: %v", rows, f.Placement.SameFiles, want, other)
		}
	}
}
