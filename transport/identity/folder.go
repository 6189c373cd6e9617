package identity

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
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
	if err := MakeFolder(dir); err != nil || len(SharedWith(dir)) == 0 {
		return err
	}
	err := restrictFolder(dir)
	if who := SharedWith(dir); err != nil || len(who) > 0 {
		return task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("folder %s holds this machine's private keys, but is accessible to %s.", dir, strings.Join(who, ", ")),
			fmt.Sprintf(`As an administrator: icacls "%s" /inheritance:r /grant:r "%%USERNAME%%:(OI)(CI)F" "*S-1-5-32-544:(OI)(CI)F" "*S-1-5-18:(OI)(CI)F"`, dir))
	}
	return nil
}

// Account abbreviations and SIDs used in Windows security descriptors.
var (
	// trustedAccounts lists the Windows accounts that may always access a data folder: SYSTEM, Administrators, the first administrator, and
	// whoever owns or made a file.
	trustedAccounts = []string{"SY", "BA", "LA", "OW", "CO", "S-1-5-18", "S-1-5-32-544", "S-1-3-0", "S-1-3-4"}
	accountNames    = map[string]string{"WD": "everybody", "AU": "all users", "BU": "all users", "IU": "all users", "BG": "guests", "AN": "everybody"}
)

// sharedWith parses a folder's Windows security descriptor (SDDL) and returns the accounts with access, except the owner and administrators.
func sharedWith(descriptor, owner string) (who []string) {
	_, list, found := strings.Cut(descriptor, "D:")
	list, _, _ = strings.Cut(list, "S:(") // drop the audit list (SACL)
	if !found || strings.HasPrefix(list, "NO_ACCESS_CONTROL") {
		return []string{"everybody"}
	}
	for entry := range strings.SplitSeq(list, "(") {
		entry, _, _ = strings.Cut(entry, ")")
		fields := strings.Split(entry, ";") // an entry's fields are type, flags, rights, object, inherited object and account
		if len(fields) < 6 || !strings.HasSuffix(fields[0], "A") {
			continue
		}
		account := fields[5]
		if account == owner || slices.Contains(trustedAccounts, account) {
			continue
		}
		account = cmp.Or(accountNames[account], account)
		if !slices.Contains(who, account) {
			who = append(who, account)
		}
	}
	return who
}

// WriteFile atomically replaces a file and makes it readable only by its owner. After a power cut the file has either the old or the new
// content.
func WriteFile(path string, data []byte) error {
	dir := filepath.Dir(path)
	f, err := os.CreateTemp(dir, filepath.Base(path)+".*.tmp") // the file gets mode 0600
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err = cmp.Or(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		_ = os.Remove(f.Name())
		return err
	}
	return SyncDir(dir)
}

// jsonText returns the content of a JSON file for v.
func jsonText(v any) []byte {
	text, _ := json.MarshalIndent(v, "", "  ") // cannot fail for the types of this package
	return append(text, '\n')
}

// SyncDir makes a rename durable. Windows has no such call; NTFS logs renames by itself.
func SyncDir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	return d.Sync()
}
