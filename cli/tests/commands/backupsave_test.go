package commands

import (
	"io"
	"net/http"
	"path/filepath"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

func TestBackupSaveFailsWithoutAScheduleFileAndKeepsOnePredecessor(t *testing.T) {
	tier.Slow(t)
	const content = "the program"
	tool := task.File{Name: "tool", Size: int64(len(content)), Sum: filestore.SumOfText(content)}
	b := newFakeMachine(t)
	b.write("passphrase", "four words make one\n")
	b.w.Host.Nodes.CheckBackup = func([]byte) (*transport.RestoreView, error) {
		return &transport.RestoreView{MissingFiles: []transport.MissingFiles{transport.NewMissingFiles("nightly", "", []task.File{tool})}}, nil
	}
	b.api.HandleRaw(apitype.GetBackup.Request, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"format":1,"cluster":"home","cluster_id":"c1"}`+"\nstate")
	})
	sent := make(chan string, 1)
	b.api.HandleRaw(apitype.DownloadFiles.Request, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, <-sent) })
	folder := replaced.Folder{Dir: t.TempDir()}
	save := []string{"backup", "save", "--out", filepath.Join(folder.Dir, "home"), "--passphrase-file", "passphrase", "--yes"}
	for i, c := range []struct {
		sent       string
		code, kept int
	}{{content, exit.Done, 0}, {content, exit.Done, 1}, {"", exit.Bad, 2}, {content, exit.Done, 1}} {
		sent <- c.sent
		b.expect(c.code, save...)
		if c.code == exit.Bad {
			b.wants("stderr", b.err.String(), "nightly: tool")
		}
		if got := folder.Count().Files; got != c.kept {
			t.Errorf("save %d: %d backups are kept, want %d", i, got, c.kept)
		}
	}
	b.expect(exit.Done, append(save, "--no-files")...)
}
