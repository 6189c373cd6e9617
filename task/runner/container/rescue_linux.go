package container

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/text/names"
)

// survey is what init knows of the files before the command. It tells afterwards which of them would vanish with the container.
type survey struct {
	folders   unmountedFolders
	originals originals
	workdir   string
	private   string // a folder of the node's user
	began     time.Time

	// These serve findOverwritten.
	files originals // the regular files among the originals, all with their info
	// farFiles are those of the job's other folders. They never cause a copy or a warning, because other jobs often remove files there.
	farFiles originals
	writes   *writeWatch
	root     string // of the image
	home     string // of the command
	mounted  mountPoints
	lasting  []string // the job's folders that outlive the attempt
}

// fileClockLag is how far the dates of new files may be behind the clock, because the kernel takes them from its last tick.
const fileClockLag = 20 * time.Millisecond

var kernelFolders = mountPoints{"/proc", "/sys", "/dev"}

// takeSurvey returns nil if nothing is to be watched, or if mounts cannot be told from the container's own folders.
func takeSurvey(c *Command, program *preflight.Program, now time.Time) *survey {
	mounted, err := readMountPoints()
	if err != nil || len(c.JobFolders) == 0 {
		return nil
	}
	mounted = append(mounted, c.JobFolders...) // the kernel lists them without the image's links
	lasts := func(path string) bool {
		return mounted.cover(path) && !mountPoints(c.Private).cover(path) && !kernelFolders.cover(path)
	}
	words := slices.Concat([]string{program.Item, c.Request.Item}, c.Request.Items)
	if c.Request.Script == "" {
		words = append(words, program.Args[1:]...)
	}
	workdir := filepath.Clean(program.Dir)
	s := &survey{
		folders:   listUnmounted(append([]string{os.Getenv("HOME"), "/home", "/mnt", "/media", "/srv"}, c.JobFolders...), mounted),
		originals: listOriginals(workdir, words, lasts),
		workdir:   workdir,
		private:   c.Private[0],
		began:     now.Add(-fileClockLag),
		root:      "/",
		home:      os.Getenv("HOME"),
		mounted:   mounted,
		lasting:   slices.DeleteFunc(slices.Clone(c.JobFolders), func(dir string) bool { return !lasts(dir) }),
	}
	s.watch()
	return s
}

// watch notes what findOverwritten needs. It must precede the command.
func (s *survey) watch() {
	s.files = s.originals.regularFiles()
	s.farFiles = s.listFarFiles()
	if len(s.files) > 0 {
		s.writes = watchWrites(s.folders)
	}
}

// listFarFiles fills the room that the originals have left in the listing.
func (s *survey) listFarFiles() originals {
	room := maxListedNames - len(s.originals)
	if room <= 0 {
		return nil
	}
	isWorkdir := func(dir string) bool { return dir == s.workdir }
	entries := nearestEntries(slices.DeleteFunc(slices.Clone(s.lasting), isWorkdir))
	isNear := s.originals.paths()
	entries = entries.where(func(o original) bool { return !isNear[o.path] })
	return entries[:min(room, len(entries))].regularFiles()
}

// losses is what a command has left outside the mounts.
type losses struct {
	unmounted   string // see task.Dropped
	rescued     string
	kept        map[string]leftFile // the files of which a copy was kept, by path
	failure     error               // of the first original that could not be kept
	overwritten *Overwritten
	doubt       string // names originals that are gone, and a new file that may be scratch or may have taken them
}

// add notes the result of survey.keep.
func (l *losses) add(f leftFile, kept string, err error) {
	if err == nil {
		l.rescued = cmp.Or(l.rescued, kept)
		l.kept[f.path] = f
	} else if l.failure == nil {
		l.unmounted = f.path
		l.failure = fmt.Errorf("%s is deleted with the container, because it cannot be kept: %w", task.ShowFile(f.path), err)
	}
}

func (l *losses) hasKept(f leftFile) bool {
	_, isKept := l.kept[f.path]
	return isKept
}

// note returns the lines for the task's log.
func (l *losses) note() (text string) {
	if l.rescued != "" {
		text = "lanjobs: note: the task moved files out of the mounted folders; lanjobs has kept a copy of those that it found, such as " + task.ShowFile(l.rescued) + "\n"
	}
	if l.failure != nil {
		text += "lanjobs: " + l.failure.Error() + "\n"
	}
	return text
}

// rescue keeps what it can after the command has ended, and then looks for what is lost.
func (s *survey) rescue() losses {
	defer s.writes.close()
	l := s.keepMoved()
	l.overwritten = s.findOverwritten(&l)
	return l
}

// keepMoved keeps the originals that the command has moved out of the mounts. If an original has vanished, those are the files that have
// its size or name, are archives, or are older than the command, because mv keeps a file's date.
// A new copy of an original that lives on is scratch.
func (s *survey) keepMoved() losses {
	l := losses{kept: map[string]leftFile{}}
	vanished := sync.OnceValue(func() originals { return s.originals.where(original.hasVanished) })
	lost := sync.OnceValue(func() originals { return vanished().withoutSurvivors(s.workdir, s.began) })
	for f := range s.folders.newFiles() {
		wasMoved := len(vanished()) > 0 && f.ModTime().Before(s.began)
		isOriginal := wasMoved || len(lost().sourcesOf(f)) > 0 || slices.ContainsFunc(lost(), f.isNamedLike)
		switch {
		case isOriginal, len(lost()) > 0 && !f.isHidden() && f.isArchive():
			kept, err := s.keep(f, vanished().sourcesOf(f), vanished()[0])
			l.add(f, kept, err)
		case f.isHidden():
		case len(vanished()) == 0:
			l.unmounted = f.path
			return l
		default:
			l.unmounted = cmp.Or(l.unmounted, f.path)
		}
	}
	return l
}

// keep copies a file to the machine, and returns its path there. It gets the name of its source if it has exactly one. Otherwise it is kept
// under its own name, near another original.
func (s *survey) keep(f leftFile, sources originals, other original) (string, error) {
	dir := s.folderFor(other)
	name := f.relative
	if len(sources) == 1 {
		dir = s.folderFor(sources[0])
		name, _ = filepath.Rel(dir, sources[0].path) // both are absolute
	}
	from, err := os.Open(f.path)
	if err != nil {
		return "", err
	}
	defer from.Close()
	root, err := os.OpenRoot(dir)
	if err != nil {
		return "", err
	}
	defer root.Close()
	var kept replaced.Kept
	write := func() { kept, err = replaced.Workdir{Root: root, Now: s.began}.Rescue(from, name) }
	asOwnerOf(s.private, write)
	if errors.Is(err, fs.ErrPermission) { // only root may write there
		write()
	}
	if err != nil {
		return "", err
	}
	return filepath.Join(dir, kept.Path), nil
}

// folderFor returns the folder whose replaced.DirName keeps an original.
func (s *survey) folderFor(o original) string {
	if names.IsWithin(o.path, s.workdir) {
		return s.workdir
	}
	above := original{path: filepath.Dir(o.path)}
	if above.hasVanished() {
		return s.folderFor(above)
	}
	return above.path
}

// asOwnerOf lets the files that write makes belong to the owner of a folder. If they were root's, the node's user could keep no further ones.
func asOwnerOf(dir string, write func()) {
	var owner unix.Stat_t
	if os.Getuid() == 0 && unix.Stat(dir, &owner) == nil {
		runtime.LockOSThread() // these ids belong to the thread
		defer runtime.UnlockOSThread()
		setFileIDs(int(owner.Uid), int(owner.Gid))
		defer setFileIDs(0, os.Getgid())
	}
	write()
}

func setFileIDs(uid, gid int) {
	_ = unix.Setfsgid(gid) // these calls report no errors
	_ = unix.Setfsuid(uid)
}
