//go:build unix

package storage

import (
	"os"
	"path/filepath"
	"testing"

	"lanjobs/task/runner/files"
)

func TestOutsideFolderIsCountedOnce(t *testing.T) {
	top := t.TempDir()
	meter := Meter{DataDir: filepath.Join(top, "my data")}
	check(t, files.MoveOutside(meter.DataDir+"/runner", top))
	check(t, os.WriteFile(meter.DataDir+"/runner/attempt/x1.checkpoint", make([]byte, 1), 0o600))
	check(t, os.WriteFile(meter.DataDir+"/runner/setup/a", make([]byte, 2), 0o600))
	for _, kind := range meter.measure(nil) {
		if want := map[string]int64{"tasks": 1, "setup": 2}[kind.Kind]; kind.Bytes != want {
			t.Errorf("%+v", kind)
		}
	}
}
