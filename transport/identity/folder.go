package identity

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"lanjobs/task"
)

// MakeFolder makes a data folder that only its owner may use, unless there is one. Windows ignores file modes, so there it also replaces
// the inherited access list.
func MakeFolder(dir string) error {
	_, err := os.Stat(dir)
	if made := errors.Is(err, fs.ErrNotExist); !made {
		return os.MkdirAll(dir, 0o700)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return closeFolder(dir)
}

// SecureFolder makes sure at a node's start that nobody else may use its data folder, which may have been there before.
func SecureFolder(dir string) error {
	if err := MakeFolder(dir); err != nil || len(SharedWith(dir)) == 0 {
		return err
	}
	err := closeFolder(dir)
	if who := SharedWith(dir); err != nil || len(who) > 0 {
		return task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("%s is open to %s: it holds the keys of this machine.", dir, strings.Join(who, ", ")),
			fmt.Sprintf(`As an administrator: icacls "%s" /inheritance:r /grant:r "%%USERNAME%%:(OI)(CI)F" "*S-1-5-32-544:(OI)(CI)F" "*S-1-5-18:(OI)(CI)F"`, dir))
	}
	return nil
}

// The names that a security descriptor of Windows has for accounts.
var (
	// mayHaveFolder lists the Windows accounts that may always access a data folder: SYSTEM, Administrators, the first administrator, and
	// whoever owns or made a file.
	mayHaveFolder = []string{"SY", "BA", "LA", "OW", "CO", "S-1-5-18", "S-1-5-32-544", "S-1-3-0", "S-1-3-4"}
	accountNames  = map[string]string{"WD": "everybody", "AU": "all users", "BU": "all users", "IU": "all users", "BG": "guests", "AN": "everybody"}
)

// sharedWith returns who else may use a folder, by its security descriptor in Windows' text form. owner is the account of its rightful
// user.
func sharedWith(descriptor, owner string) (who []string) {
	_, list, found := strings.Cut(descriptor, "D:")
	list, _, _ = strings.Cut(list, "S:(") // drop the audit list (SACL)
	if !found || strings.HasPrefix(list, "NO_ACCESS_CONTROL") {
		return []string{"everybody"}
	}
	for entry := range strings.SplitSeq(list, "(") {
		entry, _, _ = strings.Cut(entry, ")")
		fields := strings.Split(entry, ";") // type; flags; rights; object; inherited object; account
		if len(fields) < 6 || !strings.HasSuffix(fields[0], "A") {
			continue
		}
		account := fields[5]
		if account == owner || slices.Contains(mayHaveFolder, account) {
			continue
		}
		if name := accountNames[account]; name != "" {
			account = name
		}
		if !slices.Contains(who, account) {
			who = append(who, account)
		}
	}
	return who
}
