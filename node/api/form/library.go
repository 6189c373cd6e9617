package form

import (
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/recipe"
)

// isLibrary reports whether the recipe video has got a folder, or keeps that of the earlier job.
func (f *Form) isLibrary() bool {
	inFolder := func(name string) bool { return strings.Contains(name, "/") }
	return f.keepsLibrary() || recipe.TakesFolder(f.job) && slices.ContainsFunc(f.posted[recipe.Input], inFolder)
}

func (f *Form) keepsLibrary() bool {
	_, isNamed := f.values[recipe.Input]
	hasOtherInput := isNamed || f.posted[recipe.Input] != nil || slices.Contains(f.cleared, recipe.Input)
	return f.earlier != nil && recipe.IsLibrary(f.earlier) && !hasOtherInput
}

// loadLibrary returns the job for a folder of videos.
func (f *Form) loadLibrary(values map[string]string) (jobfile.Job, []task.Diagnostic) {
	if f.earlier != nil {
		for _, p := range f.earlier.Params {
			if _, again := values[p.Name]; p.Given && !again && !slices.Contains(f.cleared, p.Name) {
				values[p.Name] = p.Value
			}
		}
	}
	dir := values[recipe.Input]
	library, diags := recipe.NewLibrary(dir, values, nil)
	if library == nil {
		return jobfile.Job{}, diags
	}
	if f.keepsLibrary() {
		spec, diags := library.Again(f.earlier)
		if spec != nil {
			spec.Origins = map[string]string{dir: ""}
		}
		return jobfile.Job{Spec: spec}, diags
	}
	found, err := library.FindVideos(f.given, func(dir string) bool { return dir == library.Output })
	videos, notes := found.Videos, found.Notes
	if err != nil {
		notes = []string{err.Error()}
	}
	if len(videos) == 0 {
		return jobfile.Job{}, []task.Diagnostic{{Path: task.ParamField + recipe.Input, Message: task.ShowFile(dir) + " has no videos", Suggestion: strings.Join(notes, "; ")}}
	}
	library.MarkLong(f.given, videos)
	spec := library.Job(videos)
	spec.Origins = map[string]string{dir: givenDir + "/" + dir}
	return jobfile.Job{Spec: spec, LeftOut: notes}, nil
}
