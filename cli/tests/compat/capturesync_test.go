//go:build e2e && linux

package compat

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/harness"
)

// The scripts of the captured lines. Each notes its item in ranFile.
const (
	noteItem = `echo "$1" >> "$HOME/` + ranFile + `"; `
	toUpper  = noteItem + `! grep -q damaged "$1" || exit 3; mkdir -p text; tr a-z A-Z < "$1" > "$2"`
	optimize = noteItem + `{ cat "$1"; echo optimized; } > "$1.tmp"; mv "$1.tmp" "$1"`
)

// scanLine returns a line that makes a text of each scan.
func scanLine(folder string, flags ...string) syncLine {
	work := []string{"--sync", "--each", "scans/*.png", "--results", "text/{/.}.txt", "--", "sh", "-c", toUpper, "sh", "{}", "text/{/.}.txt"}
	return syncLine{
		Folder:    folder,
		Args:      slices.Concat([]string{"run"}, flags, work),
		Made:      []string{"text/a.txt", "text/b c.txt"},
		NewSource: "scans/new.png",
		NewResult: "text/new.txt",
		NewText:   "NEW\n",
	}
}

// syncFolders lets the release keep some folders up to date, and stores them with the data folder that has their schedules.
func (f *capturer) syncFolders() {
	if !slices.Contains(releasesFrom(f.t, firstWithSync), f.commit) {
		return
	}
	root := claimPlace(f.t, f.commit)
	f.check(os.Mkdir(root, 0o755))
	d := harness.NewDesk(f.t, f.old.Exe)
	stop := d.Serve("init", "--name", "home", "--node-name", "mini", "--foreground")
	s := &syncCapturer{capturer: f, desk: d, root: root}
	lines := []syncLine{
		s.mixed(),
		s.inPlace(),
		s.named(),
		s.videos("videos"),
		s.scheduled("hourly"),
		s.scheduled("hourly-named", "--name", "letters"),
	}
	if slices.Contains(releasesFrom(f.t, firstWithReplaced), f.commit) {
		lines = append(lines, s.replaced(), s.replacedVideos())
		lines = append(lines, s.replacedByTwoLines()...)
	}
	if slices.Contains(releasesFrom(f.t, firstWithRows), f.commit) {
		lines = append(lines, s.orderedSweep(), s.tableSweep(), s.rowsWithFiles(), s.reported(), s.emptyResult(), s.cutVideo())
	}
	stop()
	text, err := json.MarshalIndent(lines, "", " ")
	f.check(err)
	f.write("sync.json", string(text))
	f.packWithDates(root, "sync.tar.gz")
	f.pack(d.Path("data"), "schedules.zip")
}

// syncCapturer fills one folder for each line, and runs the line there.
type syncCapturer struct {
	*capturer
	desk *harness.Desk
	root string
}

// enter makes the folder of a line the current one.
func (s *syncCapturer) enter(line syncLine) {
	s.desk.Cwd = filepath.Join(s.root, line.Folder)
	s.check(os.Mkdir(s.desk.Cwd, 0o755))
}

// create returns the path of a new file in the current folder, after making its parents.
func (s *syncCapturer) create(name string) string {
	path := filepath.Join(s.desk.Cwd, name)
	s.check(os.MkdirAll(filepath.Dir(path), 0o755))
	return path
}

// put writes a file that was last changed so long ago.
func (s *syncCapturer) put(name, text string, age time.Duration) {
	path := s.create(name)
	date := time.Now().Add(-age).Truncate(time.Second) // every disk that the tests may run on can store it
	s.check(os.WriteFile(path, []byte(text), 0o644))
	s.check(os.Chtimes(path, date, date))
}

func (s *syncCapturer) putScans() {
	s.put("scans/a.png", "first scan\n", time.Hour)
	s.put("scans/b c.png", "second scan\n", time.Hour)
	s.put(spareSource, "new\n", time.Hour)
}

// run runs a command, and checks its exit code and the items that it has processed.
func (s *syncCapturer) run(args []string, wantCode int, wantItems ...string) {
	_, diag, code := s.desk.Try(args...)
	items := takeRanItems(s.desk)
	if code != wantCode || !slices.Equal(items, wantItems) {
		s.t.Fatalf("lanjobs %q: exit %d after running %q\n%s", args, code, items, diag)
	}
}

// adopting returns the arguments for the one run that adopts the existing results of a line.
func adopting(line syncLine) []string {
	return slices.Insert(slices.Clone(line.Args), 1, "--skip-existing")
}

// mixed has results that the line has made, one that it has adopted, and an item that has failed.
func (s *syncCapturer) mixed() syncLine {
	line := scanLine("mixed")
	line.Failed = []string{"scans/damaged.png"}
	s.enter(line)
	s.putScans()
	s.put("scans/damaged.png", "damaged\n", time.Hour)
	s.put("scans/adopted.png", "third scan\n", time.Hour)
	s.put("text/adopted.txt", "typed by hand\n", time.Minute)
	s.run(adopting(line), exit.Bad, "scans/a.png", "scans/b c.png", "scans/damaged.png")
	return line
}

func (s *syncCapturer) inPlace() syncLine {
	line := syncLine{
		Folder:    "in-place",
		Args:      []string{"run", "--sync", "--force", "--each", "scans/*.png", "--results", "{}", "--", "sh", "-c", optimize, "sh", "{}"},
		NewSource: "scans/new.png",
		NewResult: "scans/new.png",
		NewText:   "new\noptimized\n",
	}
	s.enter(line)
	s.putScans()
	s.run(line.Args, exit.Done, "scans/a.png", "scans/b c.png")
	return line
}

func (s *syncCapturer) named() syncLine {
	line := scanLine("named", "--name", "invoices")
	s.enter(line)
	s.putScans()
	s.run(line.Args, exit.Done, "scans/a.png", "scans/b c.png")
	return line
}

func (s *syncCapturer) videos(folder string) syncLine {
	line := syncLine{
		Folder:    folder,
		Args:      []string{"run", "video", "Videos", "output=Small"},
		Made:      []string{"Small/a.mp4", "Small/2019/b.mp4"},
		NewSource: "Videos/new.mkv",
		NewResult: "Small/new.mp4",
		IsVideo:   true,
	}
	s.enter(line)
	s.putClip("Videos/a.mov", "red")
	s.putClip("Videos/2019/b.mkv", "green")
	s.putClip(spareSource, "blue")
	s.run(line.Args, exit.Done)
	return line
}

// putClip writes a tiny video in one colour.
func (s *syncCapturer) putClip(name, colour string) {
	format := "matroska"
	if filepath.Ext(name) == ".mov" {
		format = "mov"
	}
	ffmpeg := exec.Command("ffmpeg", "-v", "error", "-y", "-f", "lavfi", "-i", "color="+colour+":size=64x48:rate=10:duration=1", "-c:v", "mpeg4", "-f", format, s.create(name))
	out, err := ffmpeg.CombinedOutput()
	if err != nil {
		s.t.Fatalf("ffmpeg: %v\n%s", err, out)
	}
}

// scheduled lets a schedule run once. It is paused, because a node that opens it later would at once make up the missed run.
func (s *syncCapturer) scheduled(folder string, flags ...string) syncLine {
	line := scanLine(folder, append([]string{"--schedule", "1h"}, flags...)...)
	s.enter(line)
	s.putScans()
	before := strings.Fields(s.desk.Must("schedule", "ls", "-o", "name"))
	s.desk.Must(line.Args...)
	for name := range strings.FieldsSeq(s.desk.Must("schedule", "ls", "-o", "name")) {
		if !slices.Contains(before, name) {
			line.Schedule = name
		}
	}
	s.desk.Must("schedule", "pause", line.Schedule)
	s.run(line.command(), exit.Done, "scans/a.png", "scans/b c.png")
	return line
}

// packWithDates writes the files of a folder into an archive. Records have dates in nanoseconds, which a zip file would round. The archive
// also has the folders, because the notes in .lanjobs-replaced are empty ones.
func (f *capturer) packWithDates(dir, name string) {
	file, err := os.Create(filepath.Join(f.out, name))
	f.check(err)
	compressed := gzip.NewWriter(file)
	archive := tar.NewWriter(compressed)
	f.check(fs.WalkDir(os.DirFS(dir), ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if e.IsDir() {
			return archive.WriteHeader(&tar.Header{Name: path + "/", Typeflag: tar.TypeDir, Mode: 0o755})
		}
		info, err := e.Info()
		f.check(err)
		content, err := os.ReadFile(filepath.Join(dir, path))
		f.check(err)
		f.check(archive.WriteHeader(&tar.Header{Name: path, Size: info.Size(), Mode: 0o644, ModTime: info.ModTime(), Format: tar.FormatPAX}))
		_, err = archive.Write(content)
		return err
	}))
	f.check(errors.Join(archive.Close(), compressed.Close(), file.Close()))
}
