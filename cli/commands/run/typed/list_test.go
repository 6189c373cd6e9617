package typed

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"lanjobs/cli/command"
	"lanjobs/task/spec/itemlist"
)

func TestListLeavesOutKeptFiles(t *testing.T) {
	const kept, text = "./.lanjobs-replaced/2026-03-04/a.jpg", "ls ./.lanjobs-replaced/2026-03-04"
	in := &command.Input{Dir: t.TempDir()}
	if err := errors.Join(os.MkdirAll(filepath.Dir(in.Path(kept)), 0o777), os.WriteFile(in.Path(kept), nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	l := &itemlist.List{Items: []string{"./a.jpg", kept, text}}
	err := leaveOutKeptFiles(in, l)
	if want := []string{"./a.jpg", text}; err != nil || !slices.Equal(l.Items, want) || len(l.Notes) != 1 {
		t.Errorf("got the items %q and the notes %q (%v), want %q and one note", l.Items, l.Notes, err, want)
	}
	if leaveOutKeptFiles(in, &itemlist.List{Items: []string{kept}}) == nil {
		t.Error("a list of only kept files is accepted")
	}
}
