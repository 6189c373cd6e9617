package transfer

import (
	"archive/tar"
	"bytes"
	"net/http"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/format/apitype"
)

func archiveOf(text string, names ...string) []byte {
	var data bytes.Buffer
	archive := tar.NewWriter(&data)
	for _, name := range names {
		_ = archive.WriteHeader(&tar.Header{Name: name, Size: int64(len(text))})
		_, _ = archive.Write([]byte(text))
	}
	_ = archive.Close()
	return data.Bytes()
}

func TestFetchedCheckpointReplacesItsFolderWhole(t *testing.T) {
	h := newHome(t)
	const db = "checkpoint/main/0/db"
	var sent []byte
	h.api.HandleRaw(apitype.DownloadCheckpoint.Request, func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(sent) })
	for _, step := range []struct {
		name            string
		job             task.JobID
		archive         []byte
		isEdited, fails bool
		want            string // the database, and then its log
		kept            int
	}{
		{name: "the first", job: "j1", archive: archiveOf("1", "db", "db-wal"), want: "11"},
		{name: "cut off", job: "j1", archive: archiveOf("2", "db", "db-wal")[:1100], fails: true, want: "11"},
		{name: "a name outside", job: "j1", archive: archiveOf("2", "../../0/x"), fails: true, want: "11"},
		{name: "without a log", job: "j1", archive: archiveOf("3", "db"), want: "3", kept: 2},
		{name: "the same again", job: "j1", archive: archiveOf("3", "db"), want: "3", kept: 2},
		{name: "after an edit", job: "j1", archive: archiveOf("4", "db"), isEdited: true, want: "4", kept: 3},
		{name: "another job", job: "j2", archive: archiveOf("5", "db"), want: "5", kept: 4},
	} {
		if step.isEdited {
			h.put(db, "e")
		}
		sent = step.archive
		r := &Results{Call: h.call, Job: step.job, Into: h.into, History: h.history()}
		_, err := r.FetchCheckpoint(t.Context(), "main", 0)
		got, kept := h.read(db)+h.read(db+"-wal"), replaced.Folder{Dir: h.into}.Count().Files
		if (err != nil) != step.fails || got != step.want || kept != step.kept {
			t.Fatalf("%s: the folder has %q, and %d files are kept; error %v", step.name, got, kept, err)
		}
	}
}

func TestFileNamedCheckpointStays(t *testing.T) {
	h := newHome(t)
	h.put(CheckpointDir, "mine")
	_, err := (&Results{Call: h.call, Job: "j1", Into: h.into}).FetchCheckpoint(t.Context(), "main", 0)
	if err == nil || !strings.Contains(task.Explain(err).Hint, "--into") || h.read(CheckpointDir) != "mine" {
		t.Errorf("error %v", err)
	}
}
