package syncer

import (
	"cmp"
	"errors"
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

// mounts remembers which disk a folder was on. A record cannot do that, because it goes away with the disk.
type mounts struct {
	dir     string // has one file for each folder
	mountOf func(dir string) share.Mount
}

// mountPrefix begins the names of the files in mounts.dir.
const mountPrefix = "mount-"

// mounted is what mounts remembers.
type mounted struct{ folder, point string }

func readMounted(file string) (m mounted, found bool) {
	text, _ := os.ReadFile(file) // without the file, nothing is remembered
	m.folder, m.point, found = strings.Cut(string(text), "\x00")
	return m, found
}

func (m mounts) fileOf(folder string) string { return filepath.Join(m.dir, mountPrefix+Digest(folder)) }

func (m mounts) isPoint(dir string) bool { return m.mountOf(dir).Point == WithoutLinks(dir) }

// missing returns where the disk of a folder used to be mounted, if it is not now and the folder is empty or gone. Otherwise it returns "".
func (m mounts) missing(folder string) string {
	was, found := readMounted(m.fileOf(folder))
	if !found || !isEmpty(folder) {
		return ""
	}
	below, err := filepath.Rel(was.point, WithoutLinks(folder))
	stillLeadsThere := err == nil && filepath.IsLocal(below)
	if !stillLeadsThere || m.isPoint(was.point) {
		return ""
	}
	return was.point
}

// remember notes the disk of a folder. When that is news, it forgets the folders that were deleted from their disks.
func (m mounts) remember(folder string) error {
	now := mounted{folder, m.mountOf(folder).Point}
	was, known := readMounted(m.fileOf(folder))
	cannotGoAway := now.point == "" || now.point == "/"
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

// forgetDeleted looks at only one disk, which is known to answer.
func (m mounts) forgetDeleted(point string) {
	list, _ := os.ReadDir(m.dir)
	for _, e := range list {
		if !strings.HasPrefix(e.Name(), mountPrefix) {
			continue
		}
		file := filepath.Join(m.dir, e.Name())
		other, _ := readMounted(file)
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
	paths  *locator
	mounts mounts
}

func newMountCheck(cfg *Config, paths *locator) *mountCheck {
	c := &mountCheck{cfg: cfg, paths: paths, mounts: mounts{dir: cfg.Memory, mountOf: share.MountOf}}
	if cfg.mountOf != nil {
		c.mounts.mountOf = cfg.mountOf
	}
	return c
}

// checkResultDisk returns an error if the results were on a disk that is not mounted now.
func (c *mountCheck) checkResultDisk() error {
	point := c.mounts.missing(c.cfg.Dir)
	if point == "" {
		return nil
	}
	return task.NewProblem(task.ErrNotFound,
		"the results in "+task.ShowFile(c.cfg.Dir)+" were on a disk at "+task.ShowFile(point)+", which is not mounted. Nothing was started.",
		"Mount the disk. To make all results again without it, create "+task.ShowFile(filepath.Join(c.cfg.Dir, RecordDir)))
}

func (c *mountCheck) rememberDisk(dir string) {
	if c.cfg.DryRun {
		return
	}
	if err := c.mounts.remember(dir); err != nil {
		c.cfg.Say("lanjobs: note: a later run may not notice if the disk of %s is not mounted: %v", task.ShowFile(dir), err)
	}
}

// checkSourceDisk returns an error if a folder of sources is empty, and is not the folder that had files before.
func (c *mountCheck) checkSourceDisk(dir string, record *record) error {
	file, err := os.Open(dir)
	if err != nil {
		return err
	}
	_ = file.Close()
	now := entry{content: content{path: c.paths.rel(dir)}, state: stateFolder, note: inodeText(dir), work: inodeText(filepath.Dir(dir))}
	old := record.entries[now.key()]
	empty := isEmpty(dir)
	if empty && (c.mounts.missing(dir) != "" || c.mounts.wasSwapped(dir, old, &now)) {
		return task.NewProblem(task.ErrNotFound, task.ShowFile(dir)+" is empty, and is not the folder that had the sources. Is its disk mounted?",
			"If you have recreated the folder, put any file into it.")
	}
	if empty && old == nil {
		return nil // it may be a mount point whose disk has not been there yet
	}
	if old == nil || old.note != now.note || old.work != now.work {
		record.put(now)
	}
	c.rememberDisk(dir)
	return nil
}

func inodeText(dir string) string { return strconv.FormatUint(inodeOf(dir), 10) }

// renumbering lists the file systems that give a folder another inode each time they are mounted.
var renumbering = []string{"vfat", "msdos", "exfat", "fuseblk"}

// wasSwapped reports whether another folder has taken the place of one in the record, while all around it has stayed. A library that was
// copied, or whose disk was mounted again, has other inodes too.
func (m mounts) wasSwapped(dir string, old, now *entry) bool {
	if old == nil || old.note == now.note {
		return false
	}
	sameParent := cmp.Or(old.work, now.work) == now.work // records of 0.6.0 lack it
	system := m.mountOf(dir).System
	keepsInodes := !slices.Contains(renumbering, system) && !share.IsNetwork(system)
	return sameParent && keepsInodes && !m.isPoint(dir)
}
