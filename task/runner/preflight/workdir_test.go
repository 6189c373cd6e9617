package preflight

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"lanjobs/task"
	"lanjobs/task/folders/share"
)

func TestOnlyAProvedMachineUsesItsLocalFolderAsTheCallers(t *testing.T) {
	dir := t.TempDir()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	isOnShare := share.IsNetwork(share.MountOf(dir).System)
	for _, c := range []struct {
		node, workdir string
		isCallers     bool
		givesBack     bool
	}{
		{"mini", dir, true, false},
		{"pc", dir, false, false},
		{"pc", dir, true, !isOnShare},
		{"pc", filepath.Join(dir, "missing"), true, true},
	} {
		stage := task.StageSpec{Workdir: c.workdir, Command: []string{program}, WorkdirIsCallers: c.isCallers, WorkdirMounts: []task.WorkdirMount{{Machine: "mini"}}}
		r := Request{Node: c.node, Dir: t.TempDir(), Stage: stage, Ask: func(_ string, access func() ([]byte, error)) ([]byte, error) { return access() }}
		_, err := r.Run()
		bad, _ := errors.AsType[*StartError](err)
		lacksFolder := bad != nil && bad.Lacks.Kind == task.NeedFolder && bad.Unmet
		if lacksFolder != c.givesBack || !c.givesBack && err != nil {
			t.Errorf("got %v, want %+v", err, c)
		}
	}
}
