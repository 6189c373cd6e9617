//go:build unix

package compat

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

const (
	firstWithSync = "5d7da71e"
	firstWithRows = "d7e021e3" // also the first with reports, doubts, leave_running and notes in .lanjobs-replaced
	ranFile       = "ran"      // in the home folder; the commands of the captured lines add their item to it
	spareSource   = "spare"    // in the folder of each line; no line takes it for a source
)

// syncLine is a line that has kept a captured folder up to date. sync.json lists them, so fields may only be added.
type syncLine struct {
	Folder   string   `json:"folder"`
	Args     []string `json:"args"`
	Schedule string   `json:"schedule,omitempty"` // the schedule that Args have created
	IsVideo  bool     `json:"is_video,omitempty"` // its work needs ffmpeg, and notes nothing in ranFile
	Made     []string `json:"made,omitempty"`     // the results that are neither adopted nor their own source
	Failed   []string `json:"failed,omitempty"`   // the items that fail every time
	Doubtful []string `json:"doubtful,omitempty"` // the results that every run names as in doubt
	Prints   []string `json:"prints,omitempty"`   // parts of standard output that come from the record

	// If spareSource gets the name NewSource, the line makes NewResult of it, unless it has no results. Except for a video, its content is NewText.
	NewSource string `json:"new_source"`
	NewItem   string `json:"new_item,omitempty"` // the row that is new, if NewSource is a list
	NewReport string `json:"new_report,omitempty"`
	NewResult string `json:"new_result"`
	NewText   string `json:"new_text,omitempty"`

	// If a source has had another content before, the line has kept the earlier ReusedResult in .lanjobs-replaced.
	ReusedSource string `json:"reused_source,omitempty"`
	ReusedResult string `json:"reused_result,omitempty"`
}

// placeFlags are the flags by which the captured lines say which files they read.
var placeFlags = []string{"--files", "--results", "--here"}

// command returns the arguments that run the line once more.
func (l syncLine) command() []string {
	if l.Schedule != "" {
		return []string{"schedule", "trigger", l.Schedule, "--wait"}
	}
	namesNoPlace := slices.Contains(l.Args, "--") && !slices.ContainsFunc(l.Args, func(arg string) bool { return slices.Contains(placeFlags, arg) })
	if namesNoPlace { // the upgrade step, which must run no row again
		return slices.Insert(slices.Clone(l.Args), 1, "--here")
	}
	return l.Args
}

// accepting returns a typed line with --accept for each of its doubts.
func (l syncLine) accepting() syncLine {
	for _, result := range l.Doubtful {
		l.Args = slices.Insert(slices.Clone(l.Args), 1, "--accept", result)
	}
	l.Doubtful = nil
	return l
}

// releasesFrom returns a release and all later ones.
func releasesFrom(t *testing.T, first string) []string {
	all := harness.Releases(t)
	return all[slices.Index(all, first):]
}

// The lines of a release that were typed with --sync find their work done, in a folder that has moved since.
func TestSyncedFoldersOfReleasesStayDone(t *testing.T) {
	tier.Slow(t)
	harness.EachCommit(t, releasesFrom(t, firstWithSync), func(t *testing.T, commit string) {
		for _, line := range capturedSyncLines(t, commit) {
			if line.Schedule != "" {
				continue // TestScheduledLinesOfReleasesStayDone has it
			}
			t.Run(line.Folder, func(t *testing.T) {
				t.Parallel()
				d := harness.NewDesk(t, "lanjobs")
				d.Serve("init", "--foreground")
				d.Cwd = filepath.Join(unpackSyncFolders(t, commit), line.Folder)
				checkStaysDone(t, d, line)
			})
		}
	})
}

// The schedules that a release has stored find their work done. 0.6.0 left --name out of what it stored, so the record of a named
// schedule has the name of the program.
func TestScheduledLinesOfReleasesStayDone(t *testing.T) {
	tier.Slow(t)
	harness.EachCommit(t, releasesFrom(t, firstWithSync), func(t *testing.T, commit string) {
		root := unpackSyncFolders(t, commit)
		systemtest.Symlink(t, root, claimPlace(t, commit)) // a schedule stores the path of its folder
		for _, line := range capturedSyncLines(t, commit) {
			if line.Schedule == "" {
				continue // TestSyncedFoldersOfReleasesStayDone has it
			}
			t.Run(line.Folder, func(t *testing.T) {
				d := harness.NewDesk(t, "lanjobs")
				unpack(d, commit, "schedules.zip", "data")
				d.Serve("serve")
				d.Cwd = filepath.Join(root, line.Folder)
				checkFileHasLineAndPause(d, line)
				checkStaysDone(t, d, line)
			})
		}
	})
}

// checkFileHasLineAndPause checks that the printed job file of a captured schedule is enough to make it again.
func checkFileHasLineAndPause(d *harness.Desk, line syncLine) {
	file := d.Must("schedule", "show", line.Schedule, "--file")
	spec, diags := jobfile.Load("job.yaml", []byte(file), jobfile.Options{})
	if len(diags) > 0 || !spec.Schedule.Paused || !slices.Contains(origin.Of(spec).Arguments(), line.Args[len(line.Args)-1]) {
		d.T.Errorf("%v in:\n%s", diags, file)
	}
}

// checkStaysDone runs a line in the current folder of a desk. It must repeat only its failed items, and process a new source.
func checkStaysDone(t *testing.T, d *harness.Desk, line syncLine) {
	// A result that is newer than its source would be adopted, and so hide that the record was not found.
	backdateResults(t, d.Cwd, line)
	before := userFiles(t, d.Cwd)
	runAgain(t, d, line)
	checkUntouched(t, before, userFiles(t, d.Cwd))
	if line.IsVideo {
		if jobs := d.Must("ls", "-o", "name"); jobs != "" {
			t.Errorf("the line has submitted %s", jobs)
		}
	}

	if len(line.Doubtful) > 0 {
		runAgain(t, d, line.accepting())
		line.Doubtful = nil
		runAgain(t, d, line)
	}

	t.Run("new-source", func(t *testing.T) {
		var items []string
		if line.IsVideo {
			systemtest.NeedPrograms(t, "ffmpeg", "ffprobe")
		} else {
			items = append(items, cmp.Or(line.NewItem, line.NewSource))
		}
		if err := os.Rename(filepath.Join(d.Cwd, spareSource), filepath.Join(d.Cwd, line.NewSource)); err != nil {
			t.Fatal(err)
		}
		runAgain(t, d, line, items...)
		after := userFiles(t, d.Cwd)
		if result := after[line.NewResult].content; !line.IsVideo && result != line.NewText {
			t.Errorf("%s has %q, want %q", line.NewResult, result, line.NewText)
		}
		for _, name := range []string{line.NewSource, line.NewResult, line.NewReport} {
			if name != "" && after[name].content == "" {
				t.Errorf("%s is missing or empty", name)
			}
		}
		if line.NewResult == line.NewSource { // work in place keeps the original
			maps.DeleteFunc(after, func(name string, file userFile) bool {
				return strings.HasPrefix(name, ".lanjobs-replaced/") && file.content == before[spareSource].content
			})
		}
		delete(after, line.NewSource)
		delete(after, line.NewResult)
		delete(after, line.NewReport)
		delete(before, spareSource)
		delete(before, line.NewSource)
		checkUntouched(t, before, after)
	})
}

func backdateResults(t *testing.T, dir string, line syncLine) {
	longAgo := time.Date(2001, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, result := range line.Made {
		if err := os.Chtimes(filepath.Join(dir, result), longAgo, longAgo); err != nil {
			t.Fatal(err)
		}
	}
}

// runAgain runs a line, which must process its failed items and the new ones, and no others. It must still know its answers and doubts.
func runAgain(t *testing.T, d *harness.Desk, line syncLine, newItems ...string) {
	t.Helper()
	wantCode := exit.Done
	if len(line.Failed)+len(line.Doubtful) > 0 {
		wantCode = exit.Bad
	}
	wantItems := slices.Concat(line.Failed, newItems)
	slices.Sort(wantItems)
	out, diag, code := d.Try(line.command()...)
	items := takeRanItems(d)
	if code != wantCode || !slices.Equal(items, wantItems) {
		t.Errorf("exit %d after running %q, want exit %d after running %q\n%s%s", code, items, wantCode, wantItems, out, diag)
	}
	for _, part := range line.Prints {
		if !strings.Contains(out, part) {
			t.Errorf("the output lacks %q: %q", part, out)
		}
	}
	if hasDoubts := strings.Contains(diag, "in doubt"); hasDoubts != (len(line.Doubtful) > 0) {
		t.Errorf("want %q in doubt:\n%s", line.Doubtful, diag)
	}
	for _, result := range line.Doubtful {
		if !strings.Contains(diag, result) {
			t.Errorf("%s is in doubt, but not named:\n%s", result, diag)
		}
	}
}

// takeRanItems returns the items whose commands have run since the previous call, sorted.
func takeRanItems(d *harness.Desk) (items []string) {
	text, err := os.ReadFile(d.Path(ranFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := errors.Join(err, os.Remove(d.Path(ranFile))); err != nil {
		d.T.Fatal(err)
	}
	for item := range strings.Lines(string(text)) {
		items = append(items, strings.TrimSuffix(item, "\n"))
	}
	slices.Sort(items)
	return items
}

// userFile is what shows that a file was changed or replaced.
type userFile struct {
	content  string
	modified int64
}

// userFiles returns the files of a folder, without the records of --sync.
func userFiles(t *testing.T, dir string) map[string]userFile {
	files := map[string]userFile{}
	for name, content := range filesIn(t, dir) {
		if strings.Contains(name, ".lanjobs-sync/") {
			continue
		}
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		files[name] = userFile{content: content, modified: info.ModTime().UnixNano()}
	}
	return files
}

func checkUntouched(t *testing.T, before, after map[string]userFile) {
	t.Helper()
	for name, file := range before {
		if after[name] != file {
			t.Errorf("%s was changed or removed", name)
		}
	}
	for name := range after {
		if _, existed := before[name]; !existed {
			t.Errorf("%s is new", name)
		}
	}
}

func capturedSyncLines(t *testing.T, commit string) (lines []syncLine) {
	if err := json.Unmarshal([]byte(repo.ReadText(t, harness.CompatDir, commit, "sync.json")), &lines); err != nil {
		t.Fatal(err)
	}
	return lines
}

// unpackSyncFolders returns a new folder that has the folder of each line. The files have their captured dates.
func unpackSyncFolders(t *testing.T, commit string) (root string) {
	return unpackWithDates(t, commit, "sync.tar.gz")
}

// unpackWithDates returns a new folder that has the files of a captured archive.
func unpackWithDates(t *testing.T, commit, name string) (root string) {
	root = t.TempDir()
	unpackWithDatesInto(t, commit, name, root)
	return root
}

func unpackWithDatesInto(t *testing.T, commit, name, root string) {
	compressed, err := gzip.NewReader(strings.NewReader(repo.ReadText(t, harness.CompatDir, commit, name)))
	if err != nil {
		t.Fatal(err)
	}
	archive := tar.NewReader(compressed)
	for {
		header, err := archive.Next()
		if err == io.EOF {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(root, header.Name)
		if header.Typeflag == tar.TypeDir {
			err = os.MkdirAll(path, 0o755)
		} else {
			err = writeWithDate(path, archive, header.ModTime)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func writeWithDate(path string, from io.Reader, date time.Time) error {
	content, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(path, content, 0o644); err != nil {
		return err
	}
	return os.Chtimes(path, date, date)
}

// claimPlace returns the path at which captured schedules and jobs look for their folders. Nothing is there at first, and the test has the
// path until it ends. It waits while the tests of another checkout use it.
func claimPlace(t *testing.T, name string) (place string) {
	place = "/tmp/lanjobs-frozen-" + name
	lock, err := os.Open(place + ".lock") // Linux refuses O_CREAT for a file in /tmp that another user has made
	if errors.Is(err, fs.ErrNotExist) {
		lock, err = os.OpenFile(place+".lock", os.O_CREATE|os.O_RDONLY, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = lock.Close() })
	_ = lock.Chmod(0o644) // other users must open it despite the umask; only its owner can do this
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(place); err != nil { // a test that was killed has left it
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(place) })
	return place
}
