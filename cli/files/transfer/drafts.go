package transfer

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"lanjobs/cli/system"
	"lanjobs/task/system/fileop"
)

// A download is written beside its destination, under a hidden name:
//
//	.lanjobs-OWNER.lock       locked for as long as its owner, a group of downloads, has drafts in this folder
//	.lanjobs-OWNER-KEY.part   a draft. Only its owner touches it, so two commands can fetch the same file at once
//	.lanjobs-KEY.part         the start of a large file. The next download of that file takes it over
//
// KEY stands for the name and the checksum of the result. The system releases the lock of a command that is killed.
const (
	hiddenPrefix = ".lanjobs-"
	partSuffix   = ".part"
	lockSuffix   = ".lock"
)

func lockName(owner string) string       { return hiddenPrefix + owner + lockSuffix }
func draftName(owner, key string) string { return hiddenPrefix + owner + "-" + key + partSuffix }
func resumableName(key string) string    { return hiddenPrefix + key + partSuffix }

// destFolder is a folder in which a group has destinations.
type destFolder struct {
	*os.Root
	device uint64
	owner  string // "" until lock is called
	unlock func() // nil if the folder has no locks
}

// lock makes f the owner of new drafts, unless it is one already. If the file system has no locks, the lock file alone protects them.
func (f *destFolder) lock() {
	for f.owner == "" {
		owner := rand.Text()[:10] // a short name is cheaper to add to a large folder
		unlock, isFree, err := system.LockFile(filepath.Join(f.Name(), lockName(owner)))
		switch {
		case err != nil: // if the folder cannot be written, the draft gets that error
			f.owner = owner
		case !isFree: // a sweep has taken the new file for a leftover
		case isMissing(filepath.Join(f.Name(), lockName(owner))): // likewise, and that sweep has ended
			unlock()
		default:
			f.owner, f.unlock = owner, unlock
		}
	}
}

// close releases the folder. Its drafts must be gone.
func (f *destFolder) close() {
	if f.unlock != nil {
		f.unlock()
	}
	if f.owner != "" {
		_ = fileop.RemoveIn(f.Root, lockName(f.owner)) // the next sweep tries again
	}
	_ = f.Close()
}

// resumeDraft takes over the start of a large file, if an earlier download has left one.
func (f *destFolder) resumeDraft(key string) {
	_ = fileop.RenameIn(f.Root, resumableName(key), draftName(f.owner, key))
}

// dropResumable deletes the start of a large file that has arrived in another way, as through a second command.
func (in *incoming) dropResumable() {
	if in.Size > maxSmallSize {
		removeTemp(in.folder.Root, resumableName(in.key()))
	}
}

// abandonDraft leaves a draft for the next download if that saves time, and deletes it otherwise.
func abandonDraft(root *os.Root, owner, key string) {
	draft := draftName(owner, key)
	info, err := root.Lstat(draft)
	isLarge := err == nil && info.Mode().IsRegular() && info.Size() > maxSmallSize
	if !isLarge || fileop.RenameIn(root, draft, resumableName(key)) != nil {
		removeTemp(root, draft)
	}
}

// sweepDrafts abandons the drafts that killed commands have left in a folder. It ignores errors, because a leftover only takes space.
func sweepDrafts(root *os.Root) {
	dir, err := root.Open(".")
	if err != nil {
		return
	}
	all, _ := dir.Readdirnames(-1)
	_ = dir.Close()
	keys := map[string][]string{} // by owner
	for _, name := range all {
		stem, isHidden := strings.CutPrefix(strings.TrimSuffix(name, path.Ext(name)), hiddenPrefix)
		owner, key, _ := strings.Cut(stem, "-")
		if isHidden && (name == lockName(owner) || name == draftName(owner, key)) {
			keys[owner] = append(keys[owner], key)
		}
	}
	for owner := range keys {
		if !removeStaleLock(root, lockName(owner)) {
			continue
		}
		for _, key := range keys[owner] {
			abandonDraft(root, owner, key)
		}
	}
}

// removeStaleLock deletes a lock file that nobody holds. It reports whether its owner has surely ended.
func removeStaleLock(root *os.Root, name string) bool {
	info, err := root.Lstat(name)
	if err != nil || !info.Mode().IsRegular() {
		return errors.Is(err, fs.ErrNotExist)
	}
	unlock, isFree, _ := system.LockFile(filepath.Join(root.Name(), name))
	if !isFree {
		return false
	}
	err = fileop.TryRemoveIn(root, name) // before the unlock, so that an owner who has only just created the file notices
	unlock()
	if err != nil { // Windows deletes no open file
		_ = fileop.RemoveIn(root, name)
	}
	return true
}

// removeTemp deletes a file or folder that lanjobs has created under a temporary name. It ignores any other name.
func removeTemp(root *os.Root, name string) {
	if isTemp, _ := path.Match(hiddenPrefix+"*"+partSuffix, path.Base(name)); isTemp {
		_ = fileop.RemoveAllIn(root, name) // a leftover only takes space
	}
}
