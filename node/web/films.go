package web

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/wording"
)

// filmTypes has the content type of each extension of videos. Only the browser knows which of them it can play.
var filmTypes = map[string]string{
	".mp4": "video/mp4", ".m4v": "video/mp4", ".mov": "video/quicktime", ".mkv": "video/x-matroska", ".webm": "video/webm", ".ogv": "video/ogg",
	".avi": "video/x-msvideo", ".mpg": "video/mpeg", ".mpeg": "video/mpeg", ".ts": "video/mp2t", ".mts": "video/mp2t", ".m2ts": "video/mp2t",
}

// filmType returns the content type of a video, or "" for the name of another file.
func filmType(name string) string { return filmTypes[strings.ToLower(path.Ext(name))] }

// minBroadcast is the size from which a file with the extension ts counts as a video, and not as TypeScript.
const minBroadcast = 1 << 20

// IsFilm reports whether the file is worth a player.
func (r *result) IsFilm() bool {
	return filmType(r.Name) != "" && (r.Size >= minBroadcast || !strings.HasSuffix(r.Name, "ts"))
}

// Player returns the URL of the page that plays the file.
func (r *result) Player() string { return r.link("/film") }

// Film returns the URL from which a player reads. It has a part of the file's sum, so the player restarts if a retry replaces the file.
func (r *result) Film() string { return r.Download() + fmt.Sprintf("&v=%.12s", r.Sum) }

// onlyFilm returns the video among some results, or nil unless there is exactly one.
func onlyFilm(all []*result) *result {
	if films, _ := partition(all, (*result).IsFilm); len(films) == 1 {
		return films[0]
	}
	return nil
}

// oneFilm loads the page that plays a result.
func oneFilm(v *visit) any {
	d := pictureData{Job: v.askedJob()}
	query, name := v.resultsQuery(), v.query.Get("name")
	query.Set("stage", v.r.PathValue("stage"))
	query.Set("shards", v.r.PathValue("shard"))
	all := listResults(v, d.Job.ID, query)
	i := slices.IndexFunc(all, func(r *result) bool { return r.Name == name && r.IsFilm() })
	if i < 0 {
		v.err = cmp.Or[error](v.err, task.NewProblem(task.ErrNotFound, d.Job.Name+" has no video "+task.ShowFile(name)+".", ""))
		return nil
	}
	d.File, v.Title = all[i], all[i].Base()
	return d
}

// saving says how much smaller the videos of a job have become.
type saving struct{ Headline, Details string }

// savingOf returns nil until a video is converted.
func savingOf(v *apitype.VideoView) *saving {
	if v.Compared == 0 {
		return nil
	}
	s := &saving{Headline: "No space saved.", Details: task.Bytes(v.OriginalBytes) + " became " + task.Bytes(v.ResultBytes)}
	if saved := v.OriginalBytes - v.ResultBytes; saved > 0 {
		percent := int(100 * float64(saved) / float64(v.OriginalBytes)) // rounded down, so it never promises too much
		s.Headline = fmt.Sprintf("%s saved (%d%%).", task.Bytes(saved), percent)
	} else if saved < 0 {
		s.Details += ", which is " + task.Bytes(-saved) + " more"
	}
	switch {
	case v.Compared < v.Videos:
		s.Details += fmt.Sprintf(", for %d of %d videos", v.Compared, v.Videos)
	case v.Videos > 1:
		s.Details += fmt.Sprintf(", for all %d videos", v.Videos)
	}
	s.Details += "."
	if v.Larger > 0 && v.Videos > 1 {
		s.Details += " " + wording.Count(v.Larger, "video") + " became larger."
	}
	return s
}
