package reach

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path"
	"path/filepath"
	"slices"
	"strconv"

	"lanjobs/cli/exit"
	"lanjobs/task/names"
	"lanjobs/transport/identity"
)

// LoginsOf opens the logins of another user, below that user's home folder.
func LoginsOf(u *user.User, goos string) (*loginBook, error) {
	uid, err1 := strconv.Atoi(u.Uid)
	gid, err2 := strconv.Atoi(u.Gid)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	if uid == os.Getuid() {
		uid, gid = -1, -1
	}
	root, err := os.OpenRoot(u.HomeDir)
	if err != nil {
		return nil, &exit.Error{Code: exit.NotAllowed, Detail: fmt.Sprintf("the home folder of %s cannot be opened (%v).", u.Username, err),
			Hint: fmt.Sprintf("sudo lanjobs login localhost --grant %s", u.Username), Cause: err}
	}
	settings := ".config"
	if goos == "darwin" {
		settings = "Library/Application Support"
	}
	dir := path.Join(settings, loginsIn)
	return &loginBook{root: root, dir: dir, at: filepath.Join(u.HomeDir, filepath.FromSlash(dir)), uid: uid, gid: gid}, nil
}

// loginBook holds the logins of one person on this machine: a folder for each cluster, with a key that only that person can read. With
// login --grant that is another person than the caller, and the caller is root. So new files belong to that person, and no link leads out
// of that person's home folder.
type loginBook struct {
	root     *os.Root
	dir      string // the folder of the logins within root, with slashes
	at       string // dir as an absolute path
	uid, gid int    // the owner of new files; -1 = the caller
}

// loginsIn is the folder of the logins in a person's folder of settings.
const loginsIn = "lanjobs/logins"

// openLogins opens the logins in a folder of settings. It returns nil if there is no such folder, unless create is set.
func openLogins(configDir string, create bool) (*loginBook, error) {
	if create {
		if err := os.MkdirAll(configDir, 0o700); err != nil {
			return nil, err
		}
	}
	root, err := os.OpenRoot(configDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return &loginBook{root: root, dir: loginsIn, at: filepath.Join(configDir, filepath.FromSlash(loginsIn)), uid: -1, gid: -1}, nil
}

func (b *loginBook) Close() { _ = b.root.Close() }

// Names returns the names of the logins, as --cluster takes them.
func (b *loginBook) Names() []string {
	f, err := b.root.Open(b.dir)
	if err != nil {
		return nil
	}
	defer f.Close()
	entries, err := f.ReadDir(-1)
	if err != nil {
		return nil
	}
	var out []string
	for _, e := range entries {
		if _, err := b.root.Stat(path.Join(b.dir, e.Name(), identity.AccessFile)); err == nil {
			out = append(out, e.Name())
		}
	}
	slices.Sort(out)
	return out
}

// Folder returns the path of a login.
func (b *loginBook) Folder(name string) string { return filepath.Join(b.at, name) }

// ClusterOf returns the id of the cluster that a login is for, "" if there is no such login.
func (b *loginBook) ClusterOf(name string) string {
	text, err := b.root.ReadFile(path.Join(b.dir, name, identity.AccessFile))
	if err != nil {
		return ""
	}
	var a identity.Access
	if json.Unmarshal(text, &a) != nil {
		return "damaged"
	}
	return a.ClusterID
}

// Keep saves a login under a name, and returns the name. If another cluster has that name already, a number is added to it.
func (b *loginBook) Keep(a *identity.Access, name string) (string, error) {
	if name == "" || name != names.Clean(name) { // it comes from the cluster and becomes a path
		return name, fmt.Errorf("keep the login: %q is no name of a cluster", name)
	}
	for n, base := 2, name; ; n++ {
		if have := b.ClusterOf(name); have == "" || have == a.ClusterID {
			break
		}
		name = fmt.Sprintf("%s-%d", base, n)
	}
	names, texts, err := a.Text()
	if err != nil {
		return name, err
	}
	dir := path.Join(b.dir, name)
	if err := b.mkdir(dir); err != nil {
		return name, fmt.Errorf("keep the login: %w", err)
	}
	for i := range names {
		if err := b.write(path.Join(dir, names[i]), texts[i]); err != nil {
			return name, fmt.Errorf("keep the login: %w", err)
		}
	}
	return name, nil
}

func (b *loginBook) mkdir(dir string) error {
	if dir == "." {
		return nil
	}
	if err := b.mkdir(path.Dir(dir)); err != nil {
		return err
	}
	err := b.root.Mkdir(dir, 0o700)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err == nil && b.uid >= 0 {
		err = b.root.Lchown(dir, b.uid, b.gid)
	}
	return err
}

// write replaces a file in one step. Only its owner may read it.
func (b *loginBook) write(name string, text []byte) error {
	next := name + ".new"
	if err := b.root.Remove(next); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f, err := b.root.OpenFile(next, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if b.uid >= 0 {
		err = f.Chown(b.uid, b.gid)
	}
	if err == nil {
		_, err = f.Write(text)
	}
	if err == nil {
		err = f.Sync()
	}
	if closed := f.Close(); err == nil {
		err = closed
	}
	if err == nil {
		err = b.root.Rename(next, name)
	}
	return err
}

// Forget deletes a login, its key first.
func (b *loginBook) Forget(name string) error {
	dir := path.Join(b.dir, name)
	return errors.Join(b.root.Remove(path.Join(dir, identity.AccessFile)), b.root.RemoveAll(dir))
}
