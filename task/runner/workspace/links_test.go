package workspace

import (
	"strings"
	"testing"

	"lanjobs/task"
)

// No file system takes this text, as some take no link at all.
func TestLinkThatCannotBeMadeNeedsItsCopy(t *testing.T) {
	link := task.CheckpointLink{Name: "latest", Text: "model\x00", Base: task.LinkFromDir}
	withCopy := &task.CheckpointFiles{Folders: []string{"latest"}, Links: []task.CheckpointLink{link}}
	if err := (&Workspace{Dir: t.TempDir()}).Restored(withCopy); err != nil {
		t.Errorf("with a copy: %v", err)
	}
	err := (&Workspace{Dir: t.TempDir()}).Restored(&task.CheckpointFiles{Links: withCopy.Links})
	if err == nil || !strings.Contains(err.Error(), "latest") {
		t.Errorf("without a copy: %v", err)
	}
}
