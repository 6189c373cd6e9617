package recipe

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/glob"
	"lanjobs/task/text/wording"
	"lanjobs/task/video"
)

// The recipe that also takes a folder, and its parameters for the two folders.
const (
	VideoName = "video"
	Input     = "input"
	Output    = "output"
)

// TakesFolder reports whether the parameter Input of a job file may be a folder of videos.
func TakesFolder(text []byte) bool {
	own, _ := Text(VideoName)
	return bytes.Equal(text, own)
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

// FindVideos returns the videos in and below a folder, and notes about the other files. It ignores the folders that have results.
func FindVideos(fsys fs.FS, dir string, hasResults func(dir string) bool) (videos []Video, notes []string, err error) {
	found, err := glob.Find(fsys, path.Join(glob.Escape(dir), "**"), new(0))
	if err != nil {
		return nil, nil, err
	}
	ignored := map[string]bool{}
	isIgnored := func(name string) bool {
		for above := path.Dir(name); above != dir && above != "."; above = path.Dir(above) {
			if _, known := ignored[above]; !known {
				ignored[above] = slices.Contains(systemFolders, path.Base(above)) || hasResults(above)
			}
			if ignored[above] {
				return true
			}
		}
		return strings.HasPrefix(path.Base(name), "._")
	}
	var others, hidden []string
	slices.Sort(found.Files)
	for _, name := range slices.DeleteFunc(found.Files, isIgnored) {
		if !slices.Contains(videoExtensions, strings.ToLower(path.Ext(name))) {
			others = append(others, name)
		} else if bad := task.BadFileName(name); bad != "" {
			notes = append(notes, fmt.Sprintf("left out: the name %s %s; rename it", task.ShowFile(name), bad))
		} else if info, err := fs.Stat(fsys, name); err != nil {
			notes = append(notes, "left out: "+err.Error())
		} else { // a task would get a large read-only file as a link, without its date
			videos = append(videos, Video{File: task.File{Name: name, Mode: uint32(info.Mode().Perm()) | 0o200, Size: info.Size()}})
		}
	}
	var omitted []task.Omission
	for _, o := range task.StillOmitted(found.LeftOut, nil) {
		switch {
		case isIgnored(o.Name), o.Why == task.OmitFolder, strings.HasPrefix(path.Base(o.Name), ".lanjobs"):
		case o.Why == task.OmitHidden:
			hidden = append(hidden, task.ShowFile(o.Name))
		default:
			omitted = append(omitted, o)
		}
	}
	if len(others) > 0 {
		notes = append(notes, "left out, not videos: "+showByKind(others))
	}
	if len(hidden) > 0 {
		notes = append(notes, "left out, because they are hidden: "+wording.FirstFew(hidden, 3, ", "))
	}
	for _, text := range task.ShowOmissions(omitted) {
		notes = append(notes, "left out: "+text)
	}
	markNamesakes(videos)
	return videos, notes, nil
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
			seconds[i] = video.GuessSeconds(content, v.Size)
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
