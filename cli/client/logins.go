package client

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path"
	"path/filepath"
	"strconv"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/system/fileop"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
	"lanjobs/transport/identity"
)

// LoginsOf returns the logins of another user, which are stored in that user's home folder.
func LoginsOf(u *user.User, goos string) (*Logins, error) {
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
			Hint: paste.Command("sudo lanjobs login localhost --grant %s", u.Username), Cause: err}
	}
	return &Logins{base: u.HomeDir, dir: path.Join(ConfigDirInHome(goos), loginsDir), uid: uid, gid: gid}, root.Close()
}

// ConfigDirInHome returns the usual configuration folder of a Unix user, relative to the home folder.
func ConfigDirInHome(goos string) string {
	if goos == "darwin" {
		return "Library/Application Support"
	}
	return ".config"
}

// Logins stores one user's credentials: a folder for each cluster, with a key that only this user can read. Root may write them with
// `lanjobs login --grant`, so new files are given to the user, and writes never follow a symbolic link out of the base folder.
type Logins struct {
	base     string // the user's home or configuration folder; empty if the user has none
	dir      string // the folder of the logins, relative to base
	uid, gid int    // the owner of new files; -1 means the calling user
}

// Logins returns the store of the calling user's cluster credentials, which `lanjobs login` saves.
func (r *Reach) Logins() *Logins {
	base, _ := r.Machine.ConfigDir() // a user without a home folder has no logins
	return &Logins{base: base, dir: loginsDir, uid: -1, gid: -1}
}

// loginsDir is the folder of the logins, relative to a user's configuration folder.
const loginsDir = "lanjobs/logins"

// Names returns the sorted names of the logins, which are the values for --cluster.
func (b *Logins) Names() []string {
	files, _ := fs.Glob(os.DirFS(b.base), path.Join(b.dir, "*", identity.AccessFile))
	return task.Map(files, func(file string) string { return path.Base(path.Dir(file)) })
}

// Folder returns the folder that holds the credentials of the named login.
func (b *Logins) Folder(name string) string { return filepath.Join(b.base, b.dir, name) }

// clusterOf returns the id of the cluster that a login is for, "" if there is no such login.
func (b *Logins) clusterOf(root *os.Root, name string) string {
	text, err := root.ReadFile(path.Join(b.dir, name, identity.AccessFile))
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
func (b *Logins) Keep(a *identity.Access, name string) (string, error) {
	if name == "" || name != names.Clean(name) { // the name comes from the cluster and becomes part of a path
		return name, fmt.Errorf("%q is not a valid cluster name", name)
	}
	if b.base == "" {
		return name, errors.New("this user has no configuration folder")
	}
	if err := os.MkdirAll(b.base, 0o700); err != nil {
		return name, err
	}
	root, err := os.OpenRoot(b.base)
	if err != nil {
		return name, err
	}
	defer root.Close()
	for n, base := 2, name; cmp.Or(b.clusterOf(root, name), a.ClusterID) != a.ClusterID; n++ {
		name = fmt.Sprintf("%s-%d", base, n)
	}
	names, texts := a.Text()
	dir := path.Join(b.dir, name)
	err = b.mkdir(root, dir)
	for i := 0; i < len(names) && err == nil; i++ {
		err = b.write(root, path.Join(dir, names[i]), texts[i])
	}
	return name, err
}

func (b *Logins) mkdir(root *os.Root, dir string) error {
	if dir == "." {
		return nil
	}
	if err := b.mkdir(root, path.Dir(dir)); err != nil {
		return err
	}
	err := root.Mkdir(dir, 0o700)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err == nil && b.uid >= 0 {
		err = root.Lchown(dir, b.uid, b.gid)
	}
	return err
}

// write replaces a file atomically. Only its owner may read the new file.
func (b *Logins) write(root *os.Root, name string, text []byte) error {
	next := name + ".new"
	if err := fileop.RemoveIn(root, next); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f, err := root.OpenFile(next, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if b.uid >= 0 {
		err = f.Chown(b.uid, b.gid)
	}
	if err == nil {
		_, err = f.Write(text)
	}
	if err := cmp.Or(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return fileop.RenameIn(root, next, name)
}

// Forget deletes a saved login. It deletes the private key first.
func (b *Logins) Forget(name string) error {
	root, err := os.OpenRoot(b.base)
	if err != nil {
		return err
	}
	defer root.Close()
	dir := path.Join(b.dir, name)
	return errors.Join(fileop.RemoveIn(root, path.Join(dir, identity.AccessFile)), fileop.RemoveAllIn(root, dir))
}
