package recipe

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/wording"
	"lanjobs/task/video/measure"
)

// The recipe that also takes a folder, and its parameters for the two folders.
const (
	VideoName = "video"
	Input     = "input"
	Output    = "output"
)

// releasedVideo has the SHA-256 of the recipe video of each earlier release. People have copies of these, and stored jobs have their text.
var releasedVideo = []string{
	"69e580d27419eba218f4b81a9be2ba50d135ce363a0f974039554bccc4005b0b", // 0.6.0
	"90b3ad579f081ac208f2a3ea2d0f93e4e75cba630133333e35d4fc09d5c7cffa", // 0.7.0
}

// TakesFolder reports whether the parameter Input of a job file may be a folder of videos.
func TakesFolder(text []byte) bool {
	own, _ := Text(VideoName)
	return bytes.Equal(text, own) || slices.Contains(releasedVideo, fmt.Sprintf("%x", sha256.Sum256(text)))
}

// IsLibrary reports whether a job converts a folder of videos.
func IsLibrary(spec *task.Spec) bool {
	return callsVideo(spec) && slices.ContainsFunc(spec.Params, func(p task.Param) bool { return p.Name == Input && p.Type == task.ParamFolder })
}

// Video is a file of a library.
type Video struct {
	task.File
	Namesake bool // its result keeps the extension in its name, because another video's would have the same name
	Long     bool // it is cut into parts
}

// ResultName returns the name of the MP4 for a video in the folder input.
func ResultName(input, output, name string, namesake bool) string {
	name = strings.TrimPrefix(path.Clean(name), path.Clean(input)+"/")
	if !namesake {
		name = strings.TrimSuffix(name, path.Ext(name))
	}
	return path.Join(output, name+".mp4")
}

var (
	videoExtensions = strings.Fields(".3g2 .3gp .asf .avi .divx .dv .dvr-ms .f4v .flv .m1v .m2t .m2ts .m2v .m4v .mjpeg .mkv .mod .mov .mp4 .mpe .mpeg " +
		".mpg .mts .mxf .nut .ogm .ogv .qt .rm .rmvb .tod .trp .ts .vob .vro .webm .wmv .wtv .y4m")
	// systemFolders have the previews and the deleted files of a NAS or of Windows.
	systemFolders = []string{"@eaDir", "@Recycle", "@Recently-Snapshot", "#recycle", "#snapshot", "$RECYCLE.BIN"}
)

// Findings are the videos of a library, and what else its folder has.
type Findings struct {
	Videos  []Video
	Closed  []string            // the files and folders that cannot be read
	Notes   []string            // about the other files
	NamesIn map[string][]string // the files that a note is about, if they are left out by design
}

// FindVideos returns the videos in and below the folder Input. It ignores the folders that have results.
func (l *Library) FindVideos(fsys fs.FS, hasResults func(dir string) bool) (Findings, error) {
	excluded := readExclusions(l.Input, l.exclude)
	var system []string
	skips := func(dir string) bool {
		if slices.Contains(systemFolders, path.Base(dir)) {
			system = append(system, dir)
			return true
		}
		return excluded.has(dir) || hasResults(dir)
	}
	matches, err := glob.Search{Skip: skips}.Find(fsys, path.Join(glob.Escape(l.Input), "**"), new(0))
	if err != nil {
		return Findings{}, err
	}
	isIgnored := func(name string) bool { return strings.HasPrefix(path.Base(name), "._") || excluded.has(name) }
	omitted := slices.DeleteFunc(matches.LeftOut, func(o task.Omission) bool { return isIgnored(o.Name) })
	var found Findings
	found.Closed, omitted = task.CutClosed(omitted)
	slices.Sort(matches.Files)
	found.addFiles(fsys, slices.DeleteFunc(matches.Files, isIgnored))
	found.noteOmissions(omitted)
	if len(system) > 0 {
		found.leaveOut(system, "left out, because they belong to the system or a NAS: "+wording.FirstFew(task.Map(system, task.ShowFile), 3, ", "))
	}
	found.Notes = slices.Concat(found.Notes, excluded.notes(), bundleNotes(l.Input, found.Videos))
	markNamesakes(found.Videos)
	return found, nil
}

func (f *Findings) leaveOut(names []string, note string) {
	if f.NamesIn == nil {
		f.NamesIn = map[string][]string{}
	}
	f.Notes = append(f.Notes, note)
	f.NamesIn[note] = names
}

func (f *Findings) addFiles(fsys fs.FS, names []string) {
	var others []string
	for _, name := range names {
		if !slices.Contains(videoExtensions, strings.ToLower(path.Ext(name))) {
			others = append(others, name)
			continue
		}
		if bad := task.BadFileName(name); bad != "" {
			f.Notes = append(f.Notes, fmt.Sprintf("left out: the name %s %s; rename it", task.ShowFile(name), bad))
			continue
		}
		switch info, err := fs.Stat(fsys, name); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			f.Closed = append(f.Closed, name)
		default: // a task would get a large read-only file as a link, without its date
			f.Videos = append(f.Videos, Video{Name: name, Mode: uint32(info.Mode().Perm()) | 0o200, Size: info.Size()})
		}
	}
	if len(others) > 0 {
		f.leaveOut(others, "left out, not videos: "+showByKind(others))
	}
}

func (f *Findings) noteOmissions(all []task.Omission) {
	var hidden []string
	var others []task.Omission
	for _, o := range task.StillOmitted(all, nil) {
		switch {
		case o.Why == task.OmitFolder, strings.HasPrefix(path.Base(o.Name), ".lanjobs"):
		case o.Why == task.OmitHidden:
			hidden = append(hidden, o.Name)
		default:
			others = append(others, o)
		}
	}
	if len(hidden) > 0 {
		f.leaveOut(hidden, "left out, because they are hidden: "+wording.FirstFew(task.Map(hidden, task.ShowFile), 3, ", "))
	}
	for _, text := range task.ShowOmissions(others) {
		f.Notes = append(f.Notes, "left out: "+text)
	}
}

// showByKind names a few files of each extension, so that thousands of photos do not hide a video of an unknown kind.
func showByKind(names []string) string {
	var kinds []string
	byKind := map[string][]string{}
	for _, name := range names {
		kind := strings.ToLower(path.Ext(name))
		if byKind[kind] == nil {
			kinds = append(kinds, kind)
		}
		byKind[kind] = append(byKind[kind], task.ShowFile(name))
	}
	return wording.FirstFew(task.Map(kinds, func(kind string) string { return wording.FirstFew(byKind[kind], 2, ", ") }), 20, "; ")
}

// markNamesakes finds a.mov beside a.mp4 or a.mov.mp4. It ignores case, as many disks do.
func markNamesakes(videos []Video) {
	stem := func(v Video) string { return strings.ToLower(strings.TrimSuffix(v.Name, path.Ext(v.Name))) }
	uses := map[string]int{}
	for _, v := range videos {
		uses[stem(v)]++
		uses[strings.ToLower(v.Name)]++
	}
	for i, v := range videos {
		videos[i].Namesake = uses[stem(v)] > 1
	}
}

// A video of longSeconds is cut, because a slow or lost machine would cost too much. One of shortSeconds is cut if it has more than
// largeShare of the work, because the other machines would wait for it.
const (
	longSeconds  = 600
	shortSeconds = 60
	largeShare   = 0.1
)

// markLong chooses the videos to cut. If the user has asked for parts of some seconds, those are all longer ones.
func markLong(fsys fs.FS, videos []Video, part float64) {
	seconds, total := make([]float64, len(videos)), 0.0
	for i, v := range videos {
		f, err := fsys.Open(v.Name)
		if err != nil {
			continue // its task reports that
		}
		if content, can := f.(io.ReaderAt); can {
			seconds[i] = measure.New(content, v.Size).GuessSeconds()
		}
		total += seconds[i]
		_ = f.Close()
	}
	for i, s := range seconds {
		if part > 0 {
			videos[i].Long = s > part
		} else {
			videos[i].Long = s >= longSeconds || s >= shortSeconds && s > total*largeShare
		}
	}
}
