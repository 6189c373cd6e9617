package files

import (
	"os"
	"path/filepath"
	"testing"

	"lanjobs/task"
)

func TestACheckpointIsSavedWhileTheTaskHasItsFileOpen(t *testing.T) {
	dir := t.TempDir()
	p := Paths{Checkpoint: filepath.Join(dir, "checkpoint"), Seq: filepath.Join(dir, "seq")}
	if err := SaveCheckpoint(p, Owner{}, &task.Checkpoint{Seq: 1, Data: []byte("the first")}); err != nil {
		t.Fatal(err)
	}
	open, err := os.Open(p.Checkpoint)
	if err != nil {
		t.Fatal(err)
	}
	defer open.Close()
	err = SaveCheckpoint(p, Owner{}, &task.Checkpoint{Seq: 2, Data: []byte("second")})
	if cp := LoadCheckpoint(p); err != nil || cp == nil || cp.Seq != 2 || string(cp.Data) != "second" {
		t.Errorf("%+v, %v", cp, err)
	}
}
