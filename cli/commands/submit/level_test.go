package submit

import (
	"strings"
	"testing"

	"lanjobs/task"
)

func TestFolderItemsNeedTheirLevel(t *testing.T) {
	item := task.FolderEntry("p", 0o755)
	item.Size = 1024
	spec := &task.Spec{Stages: []task.StageSpec{{ItemFiles: []task.File{item}}}}
	if err := checkFolderItems(spec, task.OldestLevel, []string{"nas"}); err == nil || !strings.Contains(err.Error(), "upgrade nas") {
		t.Errorf("with an old member: got %v, want a refusal that names it", err)
	}
	if err := checkFolderItems(spec, task.FolderEntries.Level, nil); err != nil {
		t.Errorf("after the upgrade: got %v, want no error", err)
	}
}
