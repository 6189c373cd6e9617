package setupcache

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/folders/datadir"
	"lanjobs/task/runner/files"
	"lanjobs/task/system/async"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/fsync"
)

// Key names a folder. It is short, because a #! line in the folder may have to hold its path.
type Key string

// Recipe is all that lanjobs knows to decide what a script makes.
type Recipe struct {
	Script, Shell string
	Owner         files.Owner
	Env           []string
	Files         []task.File
	// Job and Workdir are set if the script runs in a folder whose content lanjobs does not know. Other jobs then do not share the result.
	Job     task.JobID
	Workdir string
	// Image is the id of the image in which the script runs, followed by image_args.
	Image []string `json:",omitempty"`
	// Strict says that the script runs in the strict shell. It must not get a folder in which a failure was ignored.
	Strict bool `json:",omitempty"`
}

// Key returns the name of the folder that the recipe makes. The dates of files do not count, because a checkout changes them.
func (r Recipe) Key() Key {
	r.Files = task.Map(r.Files, func(f task.File) task.File { f.Modified = 0; return f })
	sum := sha256.New()
	_ = json.NewEncoder(sum).Encode(r) // cannot fail: a Recipe has only plain fields
	return Key(hex.EncodeToString(sum.Sum(nil)[:10]))
}

// A folder that no task uses is removed after keepFor, or when there are keepMost newer ones. One that was used within keepAtLeast always
// stays, because its job is probably just between two shards.
const (
	keepFor     = 7 * 24 * time.Hour
	keepMost    = 8
	keepAtLeast = 10 * time.Minute
)

const doneSuffix = ".done"

// Cache is the set of folders. The caller of Ready, Begin and Commit must hold the key's lock.
type Cache struct {
	Root  string
	Clock task.Clock
	// InUse reports whether an attempt needs a folder. It must be true from before the attempt calls Lock until its processes are gone.
	InUse func(Key) bool
	// Empty removes the content of a folder, with the rights of the folder's owner.
	Empty func(ctx context.Context, dir string) error

	mu     sync.Mutex
	locked map[Key]chan struct{} // each channel is closed when its key is unlocked
}

// Dir returns the value of LANJOBS_SETUP_DIR.
func (c *Cache) Dir(k Key) string { return filepath.Join(c.top(k), "dir") }

// FilesDir returns the folder for the job's files.
func (c *Cache) FilesDir(k Key) string { return filepath.Join(c.top(k), "files") }

func (c *Cache) top(k Key) string { return filepath.Join(c.Root, string(k)) }

func (c *Cache) done(k Key) string { return c.top(k) + doneSuffix }

// Lock waits until nobody else makes or removes a folder.
func (c *Cache) Lock(ctx context.Context, k Key) (unlock func(), err error) {
	for {
		unlock, busy := c.tryLock(k)
		if unlock != nil {
			return unlock, nil
		}
		if !async.Wait(ctx, busy) {
			return nil, ctx.Err()
		}
	}
}

func (c *Cache) tryLock(k Key) (unlock func(), busy <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if busy := c.locked[k]; busy != nil {
		return nil, busy
	}
	if c.locked == nil {
		c.locked = map[Key]chan struct{}{}
	}
	free := make(chan struct{})
	c.locked[k] = free
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.locked, k)
		close(free)
	}, nil
}

// Ready reports whether a folder is whole, and notes that it is used.
func (c *Cache) Ready(k Key) bool {
	_, err := os.Lstat(c.Dir(k))
	return err == nil && os.Chtimes(c.done(k), time.Time{}, c.Clock.Wall()) == nil
}

// Begin replaces a folder with an empty one. It calls fill while only the node can enter it, and then gives it to the owner.
func (c *Cache) Begin(ctx context.Context, k Key, o files.Owner, fill func() error) error {
	if err := c.remove(ctx, k); err != nil {
		return err
	}
	dirs := []string{c.top(k), c.Dir(k), c.FilesDir(k)}
	for _, dir := range dirs {
		if err := os.Mkdir(dir, 0o700); err != nil {
			return err
		}
	}
	err := fill()
	for _, dir := range slices.Backward(dirs) { // the top comes last, because the owner can then replace the others with links
		if err == nil {
			err = o.Give(dir)
		}
	}
	return err
}

// Commit marks a folder as whole.
func (c *Cache) Commit(k Key) error {
	if _, err := os.Lstat(c.Dir(k)); err != nil {
		return err
	}
	if err := flush(c.top(k)); err != nil {
		return err
	}
	if err := os.WriteFile(c.done(k), nil, 0o600); err != nil {
		return err
	}
	return os.Chtimes(c.done(k), time.Time{}, c.Clock.Wall())
}

func (c *Cache) remove(ctx context.Context, k Key) error {
	switch err := fileop.Remove(c.done(k)); {
	case err == nil:
		_ = fsync.Dir(c.Root) // some file systems cannot sync a folder
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	if err := fileop.Remove(c.top(k)); err == nil || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := c.Empty(ctx, c.top(k)); err != nil {
		return err
	}
	return fileop.Remove(c.top(k))
}

// Sweep removes the folders that are old or half made, unless they are in use.
func (c *Cache) Sweep(ctx context.Context) error {
	entries, err := os.ReadDir(c.Root)
	used := map[Key]time.Time{}
	var keys []Key
	for _, e := range entries {
		k := Key(strings.TrimSuffix(e.Name(), doneSuffix))
		if _, seen := used[k]; !seen && datadir.Setups.Has(e.Name()) {
			keys, used[k] = append(keys, k), c.lastUse(k)
		}
	}
	slices.SortFunc(keys, func(a, b Key) int { return used[b].Compare(used[a]) })
	errs := []error{err}
	for newer, k := range keys {
		if unlock, _ := c.tryLock(k); unlock != nil {
			errs = append(errs, c.sweepOne(ctx, k, newer))
			unlock()
		}
	}
	return errors.Join(errs...)
}

func (c *Cache) sweepOne(ctx context.Context, k Key, newer int) error {
	idle := c.Clock.Wall().Sub(c.lastUse(k))
	isCrowdedOut := newer >= keepMost && idle >= keepAtLeast
	switch {
	case c.InUse(k):
		c.Ready(k) // a task may run for longer than keepFor
	case ctx.Err() == nil && (idle >= keepFor || isCrowdedOut):
		return c.remove(ctx, k)
	}
	return nil
}

// lastUse returns the zero time for a folder that is half made.
func (c *Cache) lastUse(k Key) time.Time {
	info, err := os.Lstat(c.done(k))
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}
