package commands

import (
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

func TestBackupSaveFailsWithoutAScheduleFileAndDeletesOnlyWhatItSupersedes(t *testing.T) {
	tier.Slow(t)
	const content = "the program"
	tool := task.File{Name: "tool", Size: int64(len(content)), Sum: filestore.SumOfText(content)}
	b := newFakeMachine(t)
	b.write("passphrase", "four words make one\n")
	b.w.Host.Nodes.CheckBackup = func([]byte) (*transport.RestoreView, error) {
		return &transport.RestoreView{MissingFiles: []transport.MissingFiles{transport.NewMissingFiles("nightly", "", []task.File{tool})}}, nil
	}
	heads := make(chan string, 1)
	b.api.HandleRaw(apitype.GetBackup.Request, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, <-heads+"\nstate")
	})
	sent := make(chan string, 1)
	b.api.HandleRaw(apitype.DownloadFiles.Request, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, <-sent) })
	folder := replaced.Folder{Dir: t.TempDir()}
	save := []string{"backup", "save", "--out", filepath.Join(folder.Dir, "home"), "--passphrase-file", "passphrase", "--yes"}
	for i, c := range []struct {
		generation, index int
		sent              string
		code, kept        int
	}{
		{1, 10, content, exit.Done, 0},
		{1, 11, content, exit.Done, 1},
		{1, 12, "", exit.Bad, 2},
		{1, 13, content, exit.Done, 1},
		{1, 5, content, exit.Done, 2},  // from a machine that lags behind
		{2, 20, content, exit.Done, 3}, // after a restore
	} {
		heads <- fmt.Sprintf(`{"format":1,"cluster_id":"c1","generation":%d,"index":%d}`, c.generation, c.index)
		sent <- c.sent
		b.expect(c.code, save...)
		if c.code == exit.Bad {
			b.wants("stderr", b.err.String(), "nightly: tool")
		}
		if got := folder.Count().Files; got != c.kept {
			t.Errorf("save %d: %d backups are kept, want %d", i, got, c.kept)
		}
	}
	heads <- `{"format":1,"cluster_id":"c1"}`
	b.expect(exit.Done, append(save, "--no-files")...)
}

func TestBackupSaveNamesUnfetchedResults(t *testing.T) {
	tier.Slow(t)
	for _, unfetched := range [][]string{nil, {"train (j2)"}} {
		b := newFakeMachine(t)
		b.write("passphrase", "four words make one\n")
		b.w.Host.Nodes.CheckBackup = func([]byte) (*transport.RestoreView, error) { return &transport.RestoreView{Unfetched: unfetched}, nil }
		b.api.HandleRaw(apitype.GetBackup.Request, func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, `{"format":1,"cluster_id":"c1"}`+"\nstate")
		})
		b.expect(exit.Done, "backup", "save", "--out", "home", "--passphrase-file", "passphrase")
		if got := b.err.String(); strings.Contains(got, "nobody has fetched") != (unfetched != nil) || !strings.Contains(got, strings.Join(unfetched, "")) {
			t.Errorf("got %q, want a note only about %q", got, unfetched)
		}
	}
}
