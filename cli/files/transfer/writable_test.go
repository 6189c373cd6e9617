package transfer

import (
	"os"
	"path/filepath"
	"testing"

	"lanjobs/task"
)

func TestUnwritableFolderIsNoticedBeforeTheWork(t *testing.T) {
	into := t.TempDir()
	if err := os.WriteFile(filepath.Join(into, "file"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for pattern, works := range map[string]bool{"*.txt": true, "new/deep/*": true, "file$LANJOBS_SHARD/a": true, "file/*.srt": true, "file/*": false, "file/$LANJOBS_ITEM": false} {
		spec := &task.Spec{Stages: []task.StageSpec{{Name: "main", Results: []string{pattern}, OptionalResults: []string{"file/*.srt"}}}}
		if err := CheckWritable(spec, into); (err == nil) != works {
			t.Errorf("%s: %v", pattern, err)
		}
	}
	if left, _ := os.ReadDir(into); len(left) != 1 {
		t.Errorf("the check has left %v", left)
	}
}
