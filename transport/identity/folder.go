package identity

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"lanjobs/task"
)

// MakeFolder makes a data folder that only its owner may use, unless there is one. Windows ignores file modes, so there it also replaces
// the inherited access list.
func MakeFolder(dir string) error {
	_, before := os.Stat(dir)
	if err := os.MkdirAll(dir, 0o700); err != nil || !errors.Is(before, fs.ErrNotExist) {
		return err
	}
	return restrictFolder(dir)
}

// SecureFolder makes sure that other users cannot access a data folder, even if the folder already existed. A node calls it at startup.
func SecureFolder(dir string) error {
	if err := MakeFolder(dir); err != nil {
		return err
	}
	if a, err := accessTo(dir); err != nil || !a.needsRepair() {
		return nil
	}
	err := restrictFolder(dir)
	if who := SharedWith(dir); len(who) > 0 {
		problem := fmt.Sprintf("folder %s holds this machine's private keys, but is accessible to %s.", dir, strings.Join(who, ", "))
		if err != nil {
			problem += fmt.Sprintf(" lanjobs cannot change that (%v).", err)
		}
		return task.NewProblem(task.ErrNotAllowed, problem,
			"Choose a folder of your own on an NTFS disk with --data-dir, or type the command in a terminal with “Run as administrator”.")
	}
	return nil
}

// SharedWith returns the Windows accounts that can access a folder besides this user, Administrators and SYSTEM. It returns nil if the access
// list is unreadable, and on Unix, where the doctor checks the file modes instead.
func SharedWith(dir string) []string {
	if a, err := accessTo(dir); err == nil {
		return a.strangers()
	}
	return nil
}

// jsonText returns the content of a JSON file for v.
func jsonText(v any) []byte {
	text, _ := json.MarshalIndent(v, "", "  ") // cannot fail for the types of this package
	return append(text, '\n')
}
