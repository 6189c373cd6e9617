package transfer

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/task/format/apitype"
)

func TestEmptyFoldersArriveWithTheFilesOfTheirTask(t *testing.T) {
	h := newHome(t)
	h.content = "new"
	h.put("refused", "the user's")
	copied, refused := resultOf("a/HEAD", "new"), resultOf("refused", "new")
	copied.EmptyFolders = []string{"a/refs/tags"}
	refused.EmptyFolders, refused.Shard = []string{"b/refs"}, copied.Shard+1
	r := &Results{Call: h.call, Job: "j1", Into: h.into, History: h.history()}
	if err := r.copyAll(t.Context(), []apitype.ResultView{copied, refused}, map[string]bool{}); err == nil {
		t.Fatal("the user's file was replaced")
	}
	for name, want := range map[string]bool{"a/refs/tags": true, "b": false} {
		info, err := os.Stat(filepath.Join(h.into, name))
		if got := err == nil && info.IsDir(); got != want {
			t.Errorf("%s is a folder: %t, want %t", name, got, want)
		}
	}
	for _, name := range []string{"refused", "../outside"} {
		copied.EmptyFolders = []string{name}
		if err := r.makeEmptyFolders([]apitype.ResultView{copied}); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("got %v, want an error that names %s", err, name)
		}
	}
}
