package loader

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/files/syncer"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/folders/share"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// Library is a folder of videos on this machine, which the recipe video converts. It implements series.Collection.
type Library struct {
	*recipe.Library
	dir, into string // the folders in which the names of videos and of results start
	names     []string
	videos    map[string]recipe.Video
	closed    []string // see recipe.Findings
	oneJob    bool
}

// LibraryDir returns the folder that a line gives to the recipe video, or "".
func (o *Operands) LibraryDir(c *command.Call) string {
	values := maps.Clone(o.values)
	ExpandHomes(c, o.params(), values)
	if len(o.Files) != 1 || !recipe.TakesFolder(o.Files[0].Text) || values[recipe.Input] == "" {
		return ""
	}
	dir, _ := absolute(c.Input.Dir, values[recipe.Input]) // loading the recipe reports a path that leads nowhere
	dir = share.Spelling("", dir)
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return ""
	}
	return dir
}

// ReadLibrary checks the values of a line with a folder of videos, and lists them.
func (l *Loader) ReadLibrary(given *Operands) (*Library, error) {
	c := l.Call
	source, values := given.LibraryDir(c), given.values
	ExpandHomes(c, given.params(), values)
	if output := values[recipe.Output]; output != "" && l.Fetches && filepath.Clean(c.Input.Path(output)) == c.Input.Dir {
		return nil, c.Usage("output must be a folder of its own, not the current one. Write output=Small")
	}
	into, err := l.placeResults(given.params(), values)
	if err != nil {
		return nil, err
	}
	lib := &Library{dir: filepath.Dir(source), into: cmp.Or(into, l.intoDir()), videos: map[string]recipe.Video{}, oneJob: l.Upload}
	name, _ := filepath.Rel(lib.dir, source) // it is "." for a whole drive
	var diags []task.Diagnostic
	lib.Library, diags = recipe.NewLibrary(name, values, l.Set)
	if diags != nil {
		return nil, BadJobFile(RenderDiagnostics(c, &given.Files[0], diags))
	}
	if _, err := os.Stat(into); into != "" && err != nil {
		return nil, c.Usage("there is no folder %s for the results. Is its disk mounted?", task.ShowFile(into))
	}
	if lib.isOutput(name) {
		return nil, c.Usage("output is the folder with the videos, so results could replace their originals. Write output=%s", task.ShowFile(filepath.Join(values[recipe.Input], "Small")))
	}
	return lib, lib.list(c)
}

func (l *Library) isOutput(dir string) bool {
	return syncer.SameFile(filepath.Join(l.dir, dir), l.Dir())
}

// hasConverted reports whether a folder has the results of another command. Two commands would otherwise convert each other's results for ever.
func (l *Library) hasConverted(dir string) bool {
	return syncer.HasManifest(filepath.Join(l.dir, dir), l.ManifestKey())
}

func (l *Library) list(c *command.Call) error {
	found, err := l.FindVideos(os.DirFS(l.dir), func(dir string) bool {
		if l.isOutput(dir) {
			return true
		}
		converted := l.hasConverted(dir)
		if converted {
			c.Report.LeftOut([]string{dir}, "lanjobs: left out, because it has converted videos: "+task.ShowFile(dir))
		}
		return converted
	})
	for _, note := range found.Notes {
		c.Report.LeftOutOfList(l.dir, found.NamesIn[note], "lanjobs: "+note)
	}
	for _, v := range found.Videos {
		l.names = append(l.names, v.Name)
		l.videos[v.Name] = v
	}
	l.closed = found.Closed
	return err
}

func (l *Library) find(names []string) []recipe.Video {
	return task.Map(names, func(name string) recipe.Video { return l.videos[name] })
}

func (l *Library) job(videos []recipe.Video) *task.Spec {
	spec := l.Job(videos)
	spec.Dir = l.dir
	return spec
}

// excluding returns the operand that leaves a name out of a library. In its value, commas and braces make lists of patterns.
func excluding(name string) string {
	pattern := strings.NewReplacer(",", `\,`, "{", `\{`).Replace(glob.Escape(name))
	return recipe.Exclude + "=" + paste.Quote(pattern)
}

// libraryJob returns one job for all videos, for a command that does not fetch the results.
func (l *Loader) libraryJob(given *Operands) (*task.Spec, error) {
	c := l.Call
	lib, err := l.ReadLibrary(given)
	if err != nil {
		return nil, err
	}
	if len(lib.closed) > 0 { // nobody reads the summary of this job
		return nil, c.Usage("%s cannot be read, and may have videos. Give this user access, or add %s", task.ShowFile(lib.closed[0]),
			excluding(filepath.Base(lib.closed[0])))
	}
	if len(lib.names) == 0 {
		return nil, c.Usage("%s has no videos.", task.ShowFile(lib.Input))
	}
	c.Report.Explain()
	c.Report.Note("lanjobs: note: this job converts all videos. Only a run that waits for its results skips those that are done.")
	videos := lib.find(lib.names)
	lib.MarkLong(os.DirFS(lib.dir), videos)
	return lib.job(videos), nil
}

// Into returns the folder in which the names of the results start.
func (l *Library) Into() string { return l.into }

// Survey returns the videos, as the matches of a pattern.
func (l *Library) Survey() jobfile.Survey {
	return jobfile.Survey{Patterns: []string{glob.Escape(l.Input) + "/**"}, Files: l.names, Closed: l.closed, Again: l.surveyAgain}
}

// surveyAgain implements jobfile.Survey.Again.
func (l *Library) surveyAgain() jobfile.Survey {
	found, err := l.FindVideos(os.DirFS(l.dir), func(dir string) bool { return l.isOutput(dir) || l.hasConverted(dir) })
	if err != nil {
		return jobfile.Survey{Closed: []string{l.Input}}
	}
	return jobfile.Survey{Files: task.Map(found.Videos, func(v recipe.Video) string { return v.Name }), Closed: found.Closed}
}

// Outline returns the job with a stand-in for the videos.
func (l *Library) Outline() *task.Spec {
	return l.job([]recipe.Video{{Name: jobfile.StandIn}})
}

// Load returns the job for some of the videos.
func (l *Library) Load(names []string) (*task.Spec, error) {
	videos := l.find(names)
	for i, v := range videos { // a copy may have ended since the list was made
		info, err := os.Stat(filepath.Join(l.dir, v.Name))
		if err != nil {
			return nil, err
		}
		videos[i].Size = info.Size()
	}
	spec := l.job(videos)
	spec.Into = l.into
	return spec, nil
}

// Dir implements series.Collection.
func (l *Library) Dir() string { return filepath.Join(l.into, l.Output) }

// ManifestKey implements series.Collection.
func (l *Library) ManifestKey() string { return recipe.VideoName }

// CacheKey implements series.Collection.
func (l *Library) CacheKey() string { return syncer.Digest(l.Look()) }

// Results implements series.Collection.
func (l *Library) Results(name string) (paths []string, complete bool) {
	paths = task.Map(l.ResultNames(l.videos[name]), func(result string) string { return filepath.Join(l.into, result) })
	for _, path := range paths {
		if _, err := os.Stat(path); err == nil {
			return []string{path}, true
		}
	}
	return paths[:1], false
}

// ResultName implements series.Collection.
func (l *Library) ResultName(job *task.Spec, name string) string {
	return path.Join(l.Output, strings.TrimPrefix(name, recipe.OutputOf(job)+"/"))
}

// Partition implements series.Collection.
func (l *Library) Partition(names []string) (jobs [][]string) {
	videos := l.find(names)
	l.MarkLong(os.DirFS(l.dir), videos)
	for _, v := range videos {
		l.videos[v.Name] = v
	}
	if l.oneJob { // this machine may go to sleep
		return [][]string{names}
	}
	for _, round := range recipe.Rounds(videos) {
		jobs = append(jobs, task.Map(round, func(v recipe.Video) string { return v.Name }))
	}
	return jobs
}

// Summary implements series.Collection.
func (l *Library) Summary(sum syncer.Summary, grown int) string {
	doneBefore := sum.Done - (sum.Made - sum.MadeInDoubt)
	rest := screen.Optional(", %d failed", sum.Failed) + screen.Optional(", %d waiting", sum.Waiting) +
		screen.Optional(", %d in doubt", sum.Doubtful) + screen.Optional(", %d up to date", doneBefore)
	switch {
	case len(l.names)+len(l.closed) == 0:
		return "nothing to do: " + task.ShowFile(l.Input) + " has no videos" + rest
	case sum.Made == 0:
		return "no video was converted" + rest
	}
	return fmt.Sprintf("%s, %s became %s%s%s", wording.Count(sum.Made, "video"), task.Bytes(sum.SourceBytes), task.Bytes(sum.ResultBytes),
		screen.Optional(", %d larger than before", grown), rest)
}
