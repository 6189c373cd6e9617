// Package permit records which launchers (task/launcher.go) the owner of a node has typed.
//
// A launcher submits jobs through the node's socket, which the user of --run-as must never open. So it runs as the owner who typed it.
// The proof is a file in the data folder, because nothing that comes from the cluster may raise the rights of a task. Without that file,
// or after any change of the job, the task runs as every other task does.
package permit

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"lanjobs/task"
	"lanjobs/task/system/fileop"
)

func pathOf(dataDir, name string) string {
	return filepath.Join(dataDir, fmt.Sprintf("launcher-%x", sha256.Sum256([]byte(name))))
}

// sumOf covers all that decides what a task does.
func sumOf(spec *task.Spec) string {
	what := task.Spec{Name: spec.Name, Files: spec.Files, Params: spec.Params, Stages: spec.Stages}
	return fmt.Sprintf("%x\n", what.Sum())
}

// Grant permits a launcher, in place of an earlier one of that name.
func Grant(dataDir string, spec *task.Spec) error {
	f, err := os.OpenFile(pathOf(dataDir, spec.Name), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(sumOf(spec))
	return errors.Join(err, f.Sync(), f.Close())
}

// Revoke removes the permit of a name, if there is one.
func Revoke(dataDir, name string) error {
	if err := fileop.Remove(pathOf(dataDir, name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Has reports whether a job is a launcher that the owner has permitted.
func Has(dataDir string, spec *task.Spec) bool {
	if dataDir == "" || !spec.IsLauncher() {
		return false
	}
	sum, err := os.ReadFile(pathOf(dataDir, spec.Name))
	return err == nil && (string(sum) == sumOf(spec) || string(sum) == sumOf(beforeAdoption(spec)))
}

// beforeAdoption returns a launcher as 0.13.0 and earlier releases have stored and permitted it.
func beforeAdoption(launcher *task.Spec) *task.Spec {
	old, st := *launcher, launcher.Stages[0]
	st.Strict = false
	st.GuardsFiles = false
	old.Stages = []task.StageSpec{st}
	return &old
}
