package container

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// This file finds the originals that the rescue has not saved, and the files that may have taken them.

// maxPathBytes limits each list of an Overwritten, so that the Fate stays below maxFate also if JSON escapes every byte.
const maxPathBytes = 4 << 10

// regularFiles returns those originals that are regular files, each once and with its info.
func (all originals) regularFiles() (files originals) {
	seen := map[string]bool{}
	for _, o := range all {
		if seen[o.path] {
			continue
		}
		seen[o.path] = true
		info, err := os.Lstat(o.path)
		if err == nil && info.Mode().IsRegular() {
			files = append(files, original{o.path, info})
		}
	}
	return files
}

// paths returns the set of their paths.
func (all originals) paths() map[string]bool {
	paths := map[string]bool{}
	for _, o := range all {
		paths[o.path] = true
	}
	return paths
}

// goneFiles returns the files that have vanished, and that live on nowhere in the job's folders.
func (s *survey) goneFiles() originals {
	vanished := slices.Concat(s.files, s.farFiles).where(original.hasVanished)
	if len(vanished) == 0 {
		return nil
	}
	existed := s.files.paths() // without farFiles, because a move may have replaced one of them
	var arrived originals
	for _, dir := range s.lasting {
		isNew := func(entry original) bool { return !existed[entry.path] }
		arrived = append(arrived, nearestEntries([]string{dir}).where(isNew).regularFiles()...)
	}
	return vanished.where(func(o original) bool {
		return !o.isPacked(s.began) && !slices.ContainsFunc(arrived, o.wasMovedTo)
	})
}

// isPacked reports whether a vanished file was compressed in place.
func (o original) isPacked(began time.Time) bool {
	return slices.ContainsFunc(packedSuffixes, func(suffix string) bool { return o.livesOnAs(original{path: o.path + suffix}, began) })
}

// wasMovedTo reports whether a new file of the machine is a vanished one. A move to another mount keeps only its name.
func (o original) wasMovedTo(entry original) bool {
	looksAlike := o.info.Size() == entry.info.Size() && o.hasDateOf(entry.info)
	return looksAlike && (os.SameFile(o.info, entry.info) || filepath.Base(o.path) == filepath.Base(entry.path))
}

// findOverwritten returns nil unless files are gone without a copy, and the command has moved an original to a path that may have taken them
// too. Any other new file may be scratch, so it only sets l.doubt. It first keeps those new files that it can prove to be originals.
func (s *survey) findOverwritten(l *losses) *Overwritten {
	if len(s.files) == 0 && len(s.farFiles) == 0 {
		return nil
	}
	targets := slices.Concat(slices.Collect(s.folders.newFiles()), s.folders.newDotFiles())
	inImage := s.changedFiles(s.root, imageDepth)
	if len(targets) == 0 && len(inImage) == 0 { // most tasks are spared a look at each original, which is slow on a share
		return nil
	}
	gone := s.goneFiles()
	if len(gone) == 0 {
		return nil
	}
	isNear := s.files.paths()
	near := gone.where(func(o original) bool { return isNear[o.path] })
	mayBeGoneFile := func(f leftFile) bool { return len(gone.sourcesOf(f)) > 0 }
	if !slices.ContainsFunc(slices.Concat(targets, inImage), mayBeGoneFile) { // nothing ties the far files to this task
		gone = near
	}
	withoutCopy, _ := near.withoutCopies(l.kept)
	for _, f := range targets {
		s.keepIfGone(f, withoutCopy, l)
	}
	l.updateUnmounted(targets)
	isNamed := s.originals.where(func(o original) bool { return o.info != nil }).paths()
	own := gone.where(func(o original) bool { return isNamed[o.path] })
	targets = append(s.withoutHarmless(targets, own, l), overwrittenInImage(inImage, gone, own, l)...)
	moved := slices.DeleteFunc(slices.Clone(targets), func(f leftFile) bool { return !s.isMovedOriginal(f, gone) })
	gone, unnamed := gone.withoutCopies(l.kept)
	if len(gone) <= unnamed {
		return nil
	}
	if len(moved) == 0 {
		l.doubt = s.doubtAbout(targets, gone)
		return nil
	}
	return s.describe(moved, gone, unnamed)
}

// isMovedOriginal reports whether a new file has the size and the date of a gone one. mv keeps both, and a file that the command has
// written is younger than the command.
func (s *survey) isMovedOriginal(f leftFile, gone originals) bool {
	looksAlike := func(o original) bool { return o.info.Size() == f.Size() && o.hasDateOf(f) }
	return f.ModTime().Before(s.began) && slices.ContainsFunc(gone, looksAlike)
}

// doubtAbout returns the value of losses.doubt. It leaves out the entries of the home folder, where many programs write their settings.
func (s *survey) doubtAbout(targets []leftFile, gone originals) string {
	at := slices.IndexFunc(targets, func(f leftFile) bool { return filepath.Dir(f.path) != s.home })
	if at < 0 {
		return ""
	}
	names := task.Map(gone, func(o original) string { return task.ShowFile(strings.TrimPrefix(o.path, s.workdir+"/")) })
	slices.Sort(names)
	return fmt.Sprintf("%s exists only in the container. If the task has put files there, they are lost. Gone since it began: %s",
		task.ShowFile(targets[at].path), wording.FirstFew(names, 5, ", "))
}

// withoutHarmless removes the kept files that show no sign of having overwritten anything. What else is gone was then removed on purpose,
// or by another task in this folder. own are the gone items and arguments.
func (s *survey) withoutHarmless(targets []leftFile, own originals, l *losses) []leftFile {
	isWrittenOnce := s.writes.writtenOnce()
	ownWithoutCopy, unnamed := own.withoutCopies(l.kept)
	hasLostOwn := len(ownWithoutCopy) > unnamed
	return slices.DeleteFunc(targets, func(f leftFile) bool {
		if !l.hasKept(f) {
			return false
		}
		isWatched := f.relative == f.Name() // a folder that the command has made is not
		if isWatched {
			return isWrittenOnce[f.path]
		}
		return !hasLostOwn
	})
}

// overwrittenInImage returns those files in the image's own folders that may have taken several originals. A task may move a single one
// to /tmp on purpose. If items or arguments are gone, only they count, because other tasks take the rest.
func overwrittenInImage(changed []leftFile, gone, own originals, l *losses) []leftFile {
	taken := gone
	if len(own) > 0 {
		taken = own
	}
	if len(taken) < 2 {
		return nil
	}
	return slices.DeleteFunc(changed, func(f leftFile) bool { return l.hasKept(f) || len(gone.sourcesOf(f)) == 0 })
}

// keepIfGone keeps a new entry of an unmounted folder that has the size of a gone file. One with a dot also needs its date, because many
// programs write such files.
func (s *survey) keepIfGone(f leftFile, gone originals, l *losses) {
	if f.relative != f.Name() || l.hasKept(f) || l.failure != nil {
		return
	}
	sources := gone.sourcesOf(f)
	if strings.HasPrefix(f.Name(), ".") {
		sources = sources.where(func(o original) bool { return o.hasDateOf(f) && f.ModTime().Before(s.began) })
	}
	if len(sources) == 0 {
		return
	}
	kept, err := s.keep(f, sources, sources[0])
	l.add(f, kept, err)
}

// updateUnmounted names another deleted file if the one that was named has been kept since.
func (l *losses) updateUnmounted(left []leftFile) {
	if _, isKept := l.kept[l.unmounted]; !isKept {
		return
	}
	l.unmounted = ""
	for _, f := range left {
		if !l.hasKept(f) && !f.isHidden() && f.Name()[0] != '.' {
			l.unmounted = f.path
			return
		}
	}
}

// withoutCopies removes the files of which a copy was kept. unnamed counts the copies that fit several of the rest.
func (all originals) withoutCopies(kept map[string]leftFile) (rest originals, unnamed int) {
	hasCopy := map[string]bool{}
	for _, f := range kept {
		switch sources := all.sourcesOf(f); len(sources) {
		case 0:
		case 1:
			hasCopy[sources[0].path] = true
		default:
			unnamed++
		}
	}
	return all.where(func(o original) bool { return !hasCopy[o.path] }), unnamed
}

func (s *survey) describe(targets []leftFile, gone originals, unnamed int) *Overwritten {
	depth := func(f leftFile) int { return strings.Count(f.relative, "/") }
	slices.SortStableFunc(targets, func(f, g leftFile) int { return cmp.Compare(depth(f), depth(g)) })
	var paths, names []string
	for _, f := range targets {
		paths = append(paths, f.path)
	}
	for _, o := range gone {
		names = append(names, strings.TrimPrefix(o.path, s.workdir+"/"))
	}
	slices.Sort(names)
	return &Overwritten{Targets: firstPaths(paths), Mounts: firstPaths(s.lasting), Gone: firstPaths(names), Count: len(gone), Unnamed: unnamed}
}

// firstPaths returns as many paths as fit into maxPathBytes.
func firstPaths(paths []string) []string {
	size := 0
	for i, path := range paths {
		size += len(path)
		if size > maxPathBytes {
			return paths[:i]
		}
	}
	return paths
}

// newDotFiles returns the regular files with a dot that the folders have gained, which newFiles leaves out.
func (u unmountedFolders) newDotFiles() (found []leftFile) {
	for dir, before := range u {
		for _, name := range namesIn(dir) {
			_, isOld := slices.BinarySearch(before, name)
			if !isOld && name[0] == '.' {
				found = appendIfRegular(found, dir, name)
			}
		}
	}
	slices.SortFunc(found, func(f, g leftFile) int { return cmp.Compare(f.path, g.path) })
	return found
}

func appendIfRegular(files []leftFile, dir, name string) []leftFile {
	path := filepath.Join(dir, name)
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() {
		return files
	}
	return append(files, leftFile{FileInfo: info, path: path, relative: name})
}

// imageDepth is how far below its root the image's own folders are searched, as in /tmp and /usr/local. A whole image would take too long.
const imageDepth = 2

// changedFiles returns the files that the command has written in a folder, and in some levels below it. It leaves out mounts, and the
// entries of s.folders.
func (s *survey) changedFiles(dir string, levels int) (found []leftFile) {
	info, err := os.Lstat(dir)
	if err != nil || s.mounted.cover(dir) {
		return nil
	}
	_, isListed := s.folders[dir]
	hasNews := !isListed && s.hasChanged(info)
	if !hasNews && levels == 0 {
		return nil
	}
	entries, _ := os.ReadDir(dir) // the command has had no more rights
	var files []leftFile
	for _, e := range entries {
		if e.IsDir() && levels > 0 {
			found = append(found, s.changedFiles(filepath.Join(dir, e.Name()), levels-1)...)
		} else if hasNews {
			files = appendIfRegular(files, dir, e.Name())
		}
	}
	isOld := func(f leftFile) bool { return !s.hasChanged(f.FileInfo) }
	return append(found, slices.DeleteFunc(files, isOld)...)
}

// hasChanged goes by the time of the last change of status, which mv cannot set back.
func (s *survey) hasChanged(info os.FileInfo) bool {
	changed := info.Sys().(*syscall.Stat_t).Ctim
	return time.Unix(changed.Unix()).After(s.began)
}
