package commands

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/runner/taskclient"
	"lanjobs/task/spec/origin"
)

// taskServer is the node of a launcher whose key-value store is empty. It answers each write with a status.
func taskServer(t *testing.T, writeStatus int) (url string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var reply any
		switch {
		case r.URL.Path == "/v1/task":
			reply = taskclient.TaskInfo{JobID: "j1", JobName: "heads"}
		case r.Method == http.MethodPut:
			w.WriteHeader(writeStatus)
			reply = map[string]int{"version": 1}
		default:
			w.WriteHeader(http.StatusNotFound)
			reply = task.NewProblem(task.ErrNotFound, "no such key", "")
		}
		_ = json.NewEncoder(w).Encode(reply)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// The alert about failed files reads the counts of the latest successful run. A success without counts would end that alert.
func TestScheduledSyncFailsIfItCannotStoreItsCounts(t *testing.T) {
	b := newFakeMachine(t)
	b.env["LANJOBS_NODE_DIR"] = b.w.Machine.DataDir()
	b.env[origin.ArgumentsVar] = origin.EncodeArguments([]string{"--sync", "--each", "*.mov", "--results", "{.}.out", "--", "head"})
	b.env["LANJOBS_URL"] = taskServer(t, http.StatusOK)
	b.expect(exit.Done, task.LauncherCommand[1:]...)

	b.env["LANJOBS_URL"] = taskServer(t, http.StatusInternalServerError)
	if b.run(task.LauncherCommand[1:]...) == exit.Done {
		t.Error("the run has succeeded without its counts")
	}
	b.wants("stderr", b.err.String(), "cannot store how many files have failed")
}

func TestScheduledLineStillReadsAFileWithAFormerKey(t *testing.T) {
	b := newFakeMachine(t)
	file := filepath.Join(t.TempDir(), "nightly.yaml")
	if err := os.WriteFile(file, []byte("name: nightly\nretry: {permanent_on: [3]}\nrun: exit 3\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	b.expect(exit.BadUsage, "run", "--dry-run", file)
	b.wants("stderr", b.err.String(), "exit_codes")

	b.env[origin.ArgumentsVar] = origin.EncodeArguments([]string{file})
	b.expect(exit.Done, "run", "--dry-run", file)
}
