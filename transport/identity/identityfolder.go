package identity

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"lanjobs/task"
)

// Two nodes under one id would both hold the same leases and vote twice; where the cluster is one machine only, each would lead it.
// A copy on another machine has the wrong machine fingerprint. A copy on the same machine names a folder that is still there, while a
// folder that was moved has left its old place.

// InPlace reports whether the identity was last used in this data folder. Save it if not: the folder was moved.
func (i *Identity) InPlace(dataDir string) bool { return i.Folder == wholePath(dataDir) }

// copyOf returns the folder on this machine that dataDir is a copy of, "" if it is the only one.
func (i *Identity) copyOf(dataDir string) string {
	if i.Folder == "" || i.InPlace(dataDir) {
		return ""
	}
	here, err := os.Stat(dataDir)
	there, err2 := os.Stat(i.Folder)
	if err != nil || err2 != nil || os.SameFile(here, there) { // the same folder, through a mount or link
		return ""
	}
	text, err := os.ReadFile(filepath.Join(i.Folder, identityFile))
	var other Identity
	if err != nil || json.Unmarshal(text, &other) != nil || other.NodeID != i.NodeID {
		return ""
	}
	return i.Folder
}

// wholePath is a folder's absolute path without links, as far as that can be told.
func wholePath(dir string) string {
	if abs, err := filepath.Abs(dir); err == nil {
		dir = abs
	}
	if real, err := filepath.EvalSymlinks(dir); err == nil {
		dir = real
	}
	return dir
}

// ConfirmMachine binds the identity in a data folder to this machine. It is for a machine whose system was installed anew: only a person
// knows that the folder is no copy. The next start still asks the other members whether they hear this node elsewhere.
func ConfirmMachine(dataDir string) error {
	i, err := readIdentity(dataDir)
	if err != nil {
		return err
	}
	i.Machine = MachineFingerprint()
	text, err := json.MarshalIndent(i, "", "  ")
	if err != nil {
		return err
	}
	return WriteFile(filepath.Join(dataDir, identityFile), append(text, '\n'))
}

func copied(dataDir string, i *Identity) *task.Problem {
	return task.NewProblem(task.ErrConflict,
		fmt.Sprintf("this data folder was copied from another machine, or the system of this machine was installed anew: %s is node %q (%s), and a node runs on one machine only.", dataDir, i.Name, i.NodeID),
		"If it is the same machine, and no copy of the folder is in use: lanjobs restart --same-machine. To make a new node here: set this folder aside, or use another one with --data-dir, then lanjobs join MACHINE")
}

func copiedHere(dataDir, original string, i *Identity) *task.Problem {
	return task.NewProblem(task.ErrConflict,
		fmt.Sprintf("this data folder is a copy: %s and %s are both node %q (%s), and a node has one folder only.", dataDir, original, i.Name, i.NodeID),
		"If "+original+" is given up, rename or remove it, then try again. As a node of its own: use another folder with --data-dir, then lanjobs join MACHINE")
}
