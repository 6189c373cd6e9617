package syncer

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/folders/share"
	"lanjobs/task/runner/files"
	"lanjobs/task/system/fileop"
)

// A disk that is not mounted leaves an empty folder, or none. This file keeps a run from taking that for a library without sources, or for
// one whose results must all be made again.

// mounts remembers the mount point of each folder, in files on this machine. The manifest cannot do that, because it goes away with the disk.
type mounts struct {
	dir     string // has one file for each folder
	mountOf func(dir string) share.Mount
}

// mountPrefix begins the names of the files in mounts.dir.
const mountPrefix = "mount-"

// mountNote is the content of one file in mounts.dir: a folder and its mount point.
type mountNote struct{ folder, point string }

// readMountNote reads a file of mounts.dir. found is false if the file is missing or malformed.
func readMountNote(file string) (m mountNote, found bool) {
	text, _ := os.ReadFile(file) // without the file, nothing is remembered
	m.folder, m.point, found = strings.Cut(string(text), "\x00")
	return m, found
}

// fileOf returns the path of the file that stores a folder's mountNote.
func (m mounts) fileOf(folder string) string { return filepath.Join(m.dir, mountPrefix+Digest(folder)) }

// isMountPoint reports whether a file system is mounted at dir now.
func (m mounts) isMountPoint(dir string) bool { return m.mountOf(dir).Point == WithoutLinks(dir) }

// missingMount returns the remembered mount point of a folder if nothing is mounted there now and the folder is empty or gone. Otherwise it returns
// "".
func (m mounts) missingMount(folder string) string {
	was, found := readMountNote(m.fileOf(folder))
	if !found || !isEmpty(folder) {
		return ""
	}
	below, err := filepath.Rel(was.point, WithoutLinks(folder))
	stillLeadsThere := err == nil && filepath.IsLocal(below)
	if !stillLeadsThere || m.isMountPoint(was.point) {
		return ""
	}
	return was.point
}

// remember stores the mount point of a folder, or deletes the note if the folder is on the root file system. When it writes a note, it also prunes
// the notes of folders that were deleted from the same disk.
func (m mounts) remember(folder string) error {
	now := mountNote{folder, m.mountOf(folder).Point}
	if now.point == "" { // the system does not tell, so an earlier note stays
		return nil
	}
	was, known := readMountNote(m.fileOf(folder))
	cannotGoAway := now.point == "/"
	if was == now || !known && cannotGoAway {
		return nil
	}
	if cannotGoAway {
		return fileop.Remove(m.fileOf(folder))
	}
	if err := os.MkdirAll(m.dir, 0o700); err != nil {
		return err
	}
	m.forgetDeleted(now.point)
	return files.WriteWhole(m.fileOf(folder), []byte(now.folder+"\x00"+now.point), 0o600)
}

// forgetDeleted deletes the notes of folders that no longer exist on the disk mounted at point. It leaves other disks alone, because they may hang.
func (m mounts) forgetDeleted(point string) {
	list, _ := os.ReadDir(m.dir)
	for _, e := range list {
		if !strings.HasPrefix(e.Name(), mountPrefix) {
			continue
		}
		file := filepath.Join(m.dir, e.Name())
		other, _ := readMountNote(file)
		if other.point == point && !exists(other.folder) {
			_ = fileop.Remove(file)
		}
	}
}

// isEmpty reports whether a folder has nothing in it, or does not exist.
func isEmpty(dir string) bool {
	file, err := os.Open(dir)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	defer file.Close()
	names, _ := file.Readdirnames(1)
	return len(names) == 0
}

// mountCheck stops a run whose sources or results are on a disk that is not mounted.
type mountCheck struct {
	cfg    *Config
	paths  *pathResolver
	mounts mounts
}

func newMountCheck(cfg *Config, paths *pathResolver) *mountCheck {
	return &mountCheck{cfg: cfg, paths: paths, mounts: newMounts(cfg)}
}

func newMounts(cfg *Config) mounts {
	m := mounts{dir: cfg.MountsDir, mountOf: share.MountOf}
	if cfg.mountOf != nil {
		m.mountOf = cfg.mountOf
	}
	return m
}

// blameMount returns a clearer error than err, the failure to write the manifest, if the result disk has been unmounted during the run. Otherwise it
// returns err.
func blameMount(cfg *Config, err error) error {
	if err == nil {
		return nil
	}
	point := newMounts(cfg).missingMount(cfg.Dir)
	if point == "" {
		return err
	}
	return fmt.Errorf("cannot write the record of --sync: %s is no longer mounted. Mount it again, and repeat the command", task.ShowFile(point))
}

// checkResultDisk returns an error if the results were on a disk that is not mounted now.
func (c *mountCheck) checkResultDisk() error {
	point := c.mounts.missingMount(c.cfg.Dir)
	if point == "" {
		return nil
	}
	return task.NewProblem(task.ErrNotFound,
		"the results in "+task.ShowFile(c.cfg.Dir)+" were on a disk at "+task.ShowFile(point)+", which is not mounted. Nothing was started.",
		"Mount the disk. To make all results again without it, create "+task.ShowFile(filepath.Join(c.cfg.Dir, ManifestDir)))
}

// rememberDisk stores the mount point of dir, except in a dry run. A failure is only printed as a note.
func (c *mountCheck) rememberDisk(dir string) {
	if c.cfg.DryRun {
		return
	}
	if err := c.mounts.remember(dir); err != nil {
		c.cfg.Say("lanjobs: note: a later run may not notice if the disk of %s is not mounted: %v", task.ShowFile(dir), err)
	}
}

// checkSourceDisk returns an error if the source folder dir cannot be opened, or looks like an unmounted disk: empty, and not the folder that had the
// files. Otherwise it records the folder's inode and mount point for later runs, unless the folder is both empty and new.
func (c *mountCheck) checkSourceDisk(dir string, m *manifest) error {
	file, err := os.Open(dir)
	if err != nil {
		return err
	}
	_ = file.Close()
	now := entry{path: c.paths.rel(dir), state: stateFolder, note: inodeText(dir), cacheKey: inodeText(filepath.Dir(dir))}
	old := m.entries[now.key()]
	empty := isEmpty(dir)
	if empty && (c.mounts.missingMount(dir) != "" || c.mounts.wasSwapped(dir, old, &now)) {
		return task.NewProblem(task.ErrNotFound, task.ShowFile(dir)+" is empty, and is not the folder that had the sources. Is its disk mounted?",
			"If you have recreated the folder, put any file into it.")
	}
	if empty && old == nil {
		return nil // it may be a mount point whose disk has not been there yet
	}
	if old == nil || old.note != now.note || old.cacheKey != now.cacheKey {
		m.put(now)
	}
	c.rememberDisk(dir)
	return nil
}

func inodeText(dir string) string { return strconv.FormatUint(inodeOf(dir), 10) }

// unstableInodeSystems lists the file systems that give a folder another inode each time they are mounted.
var unstableInodeSystems = []string{"vfat", "msdos", "exfat", "fuseblk"}

// wasSwapped reports whether dir has another inode than in the entry old while its parent has the same, as the bare mount point has after an unmount.
// It returns false where a new inode proves nothing: in a copied library, on a mounted disk's root, and on file systems without stable inodes.
func (m mounts) wasSwapped(dir string, old, now *entry) bool {
	if old == nil || old.note == now.note {
		return false
	}
	sameParent := cmp.Or(old.cacheKey, now.cacheKey) == now.cacheKey // manifests of 0.6.0 lack it
	system := m.mountOf(dir).System
	keepsInodes := !slices.Contains(unstableInodeSystems, system) && !share.IsNetwork(system)
	return sameParent && keepsInodes && !m.isMountPoint(dir)
}
