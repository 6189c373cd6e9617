package syncer

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task/folders/share"
)

// layout is where the results of a story go.
type layout int

const (
	apart   layout = iota // two for each source, in a folder of their own
	beside                // the pattern of the sources matches them too
	inPlace               // they replace their sources
	layouts
)

// story is a user who does what people do with a library, also in the middle of runs.
type story struct {
	*world
	rand         *rand.Rand
	layout       layout
	top          string // has all disks
	ignoresCase  bool
	folders      int             // how many it has made
	hasOldCopies bool            // of the sources, without their results
	mounted      bool            // the disk of the results
	delivered    map[string]bool // the texts that runs have written
	broken       map[string]bool // the texts that are half written or half copied
	runBegins    int             // where the messages of the latest calm run begin
	existing     map[string]bool // all texts on the disks, when they were last looked at
}

func newStory(t *testing.T, seed int, dir string) *story {
	top, err := os.MkdirTemp(WithoutLinks(dir), "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(top) })
	kind := layout(seed) % layouts
	results := map[layout][]string{apart: {"%.out", "%.log"}, beside: {"%-small.src"}, inPlace: {"%.src"}}[kind]
	s := &story{world: newWorld(t, results...), rand: rand.New(rand.NewPCG(uint64(seed), 0)), layout: kind, top: top, mounted: true,
		delivered: map[string]bool{}, broken: map[string]bool{}}
	s.in = s.newFolder()
	s.cfg.Dir = s.in
	s.must(os.Mkdir(s.in, 0o777))
	s.ignoresCase = exists(filepath.Join(filepath.Dir(s.in), strings.ToUpper(filepath.Base(s.in))))
	if kind == apart {
		s.cfg.Dir = s.newFolder()
	}
	s.must(os.MkdirAll(s.cfg.Dir, 0o777))
	s.cfg.Force = kind == inPlace
	s.cfg.mountOf = func(dir string) share.Mount {
		if s.mounted && dir == s.cfg.Dir || s.mounted && dir == WithoutLinks(s.cfg.Dir) {
			return share.Mount{Point: WithoutLinks(dir)}
		}
		return share.Mount{Point: "/"}
	}
	s.placed = func(name, text string) {
		s.delivered[text] = true
		if strings.HasPrefix(s.read(name), "edit") {
			t.Fatalf("%q replaces the edited %s\n%s", text, name, &s.said)
		}
	}
	return s
}

// newFolder returns a path for a folder, on a new disk and at some depth.
func (s *story) newFolder() string {
	s.folders++
	disk := filepath.Join(s.top, fmt.Sprint("disk", s.folders), strings.Repeat("deep/", s.rand.IntN(2)))
	s.must(os.MkdirAll(disk, 0o777))
	return filepath.Join(disk, "library")
}

func (s *story) tell(format string, args ...any) { s.cfg.Say("user: "+format, args...) }

// anyName returns one of a few names, so that they are used again. On a disk that ignores case, two of them have the same result.
func (s *story) anyName() string {
	return []string{"a.src", "b.src", "c.src", "Scan.1.src", "scan.2.src"}[s.rand.IntN(5)]
}

// sources returns the names of the sources that are no results.
func (s *story) sources() []string {
	paths, _ := filepath.Glob(s.path("*.src"))
	var names []string
	for _, path := range paths {
		if !strings.HasSuffix(path, "-small.src") {
			names = append(names, filepath.Base(path))
		}
	}
	return names
}

// event changes a source or a result.
func (s *story) event() {
	name := s.anyName()
	if s.layout == inPlace {
		name = name[:1] + ".src"
	}
	result := s.resultsOf(name)[s.rand.IntN(len(s.results))]
	s.writes++
	text := fmt.Sprintf("%05d", s.writes)
	put := func(name, text string) { // the clock is wrong by years, in either direction
		s.tell("writes %s to %s", text, name)
		s.writeAt(name, text, time.Unix(4e8+s.rand.Int64N(20)*1e8+2*s.writes, 0))
	}
	switch n := s.rand.IntN(15); {
	case n < 4: // an edit, or the camera uses the name again
		put(name, text)
	case n < 6: // a copy begins or continues
		put(name, s.read(name)+text)
	case n == 6:
		put(name, "bad"+text)
	case n < 9:
		s.tell("deletes the original %s", name)
		s.remove(name)
	case n == 9:
		clear(s.jobs)
	case n == 10:
		s.touch(name)
	case s.layout == inPlace:
	case s.read(result) == "" && s.read(name) != "" && n > 12:
		s.bringHalfWritten(result, text)
	case s.read(result) == "" && s.read(name) != "": // a run may adopt it
		put(result, "mine"+text)
	case s.read(result) == "":
	case n < 13:
		put(result, "edit"+text)
	default:
		s.tell("deletes the result %s", result)
		s.remove(result)
	}
}

// touch changes the mode of a file, and gives it a further name. Disks without modes or links refuse that.
func (s *story) touch(name string) {
	s.tell("touches %s", name)
	_ = os.Chmod(s.path(name), []fs.FileMode{0o644, 0o600}[s.rand.IntN(2)])
	link := filepath.Join(s.top, "link")
	if os.Link(s.path(name), link) == nil {
		s.must(os.Remove(link))
	}
}

// relocate changes where files are, and none of their contents.
func (s *story) relocate() {
	switch n := s.rand.IntN(6); {
	case n == 0:
		for _, name := range s.sources() {
			s.touch(name)
			s.touch(s.resultsOf(name)[0])
		}
	case n == 1:
		s.bringResultsAlong()
	case s.layout != apart:
		s.in = s.elsewhere(s.in)
		s.cfg.Dir = s.in
	case n == 2:
		s.cfg.Dir = s.elsewhere(s.cfg.Dir)
	case n == 3:
		s.in = s.elsewhere(s.in)
	case n == 4:
		s.in, s.cfg.Dir = s.elsewhere(s.in), s.elsewhere(s.cfg.Dir)
	default:
		s.runWithoutTheDisk()
	}
}

// elsewhere returns the path under which a folder is used from now on.
func (s *story) elsewhere(dir string) string {
	next := s.newFolder()
	real := WithoutLinks(dir)
	switch way := s.rand.IntN(5); {
	case way == 0:
		s.tell("moves %s to %s", dir, next)
		s.must(os.Rename(real, next))
	case way == 1 && os.Symlink(real, next) == nil && SameFile(real, next):
		s.tell("links %s as %s", dir, next)
	case way == 2 && real == dir:
		s.tell("swaps the disk of %s for a copy", dir)
		old := filepath.Dir(next) + "-old"
		s.must(os.Rename(filepath.Dir(dir), old))
		s.copyTree(old, filepath.Dir(dir), s.rand.IntN(2) == 0)
		return dir
	default:
		next = s.newFolder()
		s.tell("copies %s to %s", dir, next)
		s.hasOldCopies = s.hasOldCopies || s.layout == apart && dir == s.in
		s.copyTree(real, next, s.rand.IntN(2) == 0)
	}
	return next
}

// copyTree is cp -a or cp -r. Each new date is another one, in no order.
func (s *story) copyTree(from, to string, keepDates bool) {
	s.must(os.CopyFS(to, os.DirFS(from)))
	s.must(fs.WalkDir(os.DirFS(from), ".", func(name string, e fs.DirEntry, err error) error {
		info, statErr := os.Stat(filepath.Join(from, name))
		if err != nil || statErr != nil || e.IsDir() {
			return cmp.Or(err, statErr)
		}
		date := info.ModTime()
		if !keepDates {
			s.writes++
			date = time.Unix(4e8+s.rand.Int64N(20)*1e8+2*s.writes, 0)
		}
		return os.Chtimes(filepath.Join(to, name), date, date)
	}))
}

// bringResultsAlong renames a source that has its results, and these with it.
func (s *story) bringResultsAlong() {
	from, to := []string{"a.src", "b.src", "c.src"}[s.rand.IntN(3)], []string{"a.src", "b.src", "c.src", "d.src"}[s.rand.IntN(4)]
	old, next := slices.Compact(append([]string{from}, s.resultsOf(from)...)), slices.Compact(append([]string{to}, s.resultsOf(to)...))
	isMissing := func(name string) bool { return s.read(name) == "" }
	isThere := func(name string) bool { return s.read(name) != "" }
	if slices.ContainsFunc(old, isMissing) || slices.ContainsFunc(next, isThere) || strings.Contains(s.read(from), "bad") {
		return
	}
	s.tell("renames %s to %s, with its results", from, to)
	for i := range old {
		s.must(os.Rename(s.path(old[i]), s.path(next[i])))
		s.afterChange()
	}
}

// runWithoutTheDisk starts a run while an empty mount point is in place of the results.
func (s *story) runWithoutTheDisk() {
	if _, known := readMountNote(mounts{dir: s.cfg.MountsDir}.fileOf(s.cfg.Dir)); !known { // no run has seen the results here
		return
	}
	real, away := WithoutLinks(s.cfg.Dir), s.newFolder()
	s.must(errors.Join(os.Rename(real, away), os.Mkdir(real, 0o777)))
	s.mounted = false
	if _, err := s.sync(); err == nil || !isEmpty(real) {
		s.t.Fatalf("a run without the disk of its results has not stopped: %v", err)
	}
	s.mounted = true
	s.must(errors.Join(os.Remove(real), os.Rename(away, real)))
}
