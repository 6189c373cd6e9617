package recipe

import (
	"cmp"
	"embed"
	"io/fs"
	"regexp"
	"slices"

	"lanjobs/task"
	"lanjobs/task/jobfile"
	"lanjobs/task/origin"
)

// videoFeature is no row of task.Features: a leader of level 6 accepts any command, so Apply must accept it too.
var videoFeature = task.Feature{Key: "the recipe video (unlike film)", Level: 7}

// Needs returns the feature with the highest level that a job uses. Unlike Spec.Newest, it knows what the commands of recipes need.
func Needs(spec *task.Spec) task.Feature {
	if newest := spec.Newest(); !callsVideo(spec) || isFilm(spec) || newest.Level > videoFeature.Level {
		return newest
	}
	return videoFeature
}

func callsVideo(spec *task.Spec) bool {
	return slices.ContainsFunc(spec.Stages, func(st task.StageSpec) bool { return videoStep(&st) != "" })
}

// videoStep returns which part of the recipe video a stage runs, such as "encode". It returns "" for any other stage.
func videoStep(st *task.StageSpec) string {
	if len(st.Command) > 3 && slices.Equal(st.Command[:3], []string{"lanjobs", "task", "video"}) {
		return st.Command[3]
	}
	return ""
}

// RefusesDamage reports whether a job fails for a video that lacks a part. film converts it.
func RefusesDamage(spec *task.Spec) bool {
	return callsVideo(spec) && slices.ContainsFunc(spec.Params, func(p task.Param) bool { return p.Name == "allow_incomplete" && p.Value == "false" })
}

// isFilm goes by the parameters, because --set can change the name.
func isFilm(spec *task.Spec) bool {
	return spec.BuiltIn && callsVideo(spec) && !slices.ContainsFunc(spec.Params, func(p task.Param) bool { return p.Name == "compatible" })
}

// Fit lets the recipes that level 6 has released run in a cluster of that level. It changes neither other jobs nor one that got a newer
// key by --set: the cluster refuses those, and says what to upgrade.
func Fit(spec *task.Spec, level int) {
	if !spec.BuiltIn || level >= task.Speeds.Level || Needs(spec).Key == videoFeature.Key {
		return
	}
	set, hint := origin.Of(spec).SetKeys(), regexp.MustCompile(`(^|\.)(on_slow|weights)$`)
	for key, value := range set {
		if hint.MatchString(key) && value != string(task.OnSlowKeep) {
			return
		}
	}
	if isFilm(spec) {
		useReleasedFilm(spec, set)
		return
	}
	for i := range spec.Stages {
		spec.Stages[i].OnSlow = "" // it only makes the job faster
	}
	// Older nodes read the file too, to run the job again with other values.
	spec.Source = regexp.MustCompile(`(?m)^ *on_slow: move\r?\n`).ReplaceAllString(origin.Of(spec).File, "")
}

// useReleasedFilm gives a job the stages of level6/film.yaml. It keeps its values, its files and what it got from --set.
func useReleasedFilm(spec *task.Spec, set map[string]string) {
	text, _ := files.ReadFile("files/level6/film.yaml") // it is embedded
	for _, kv := range origin.Of(spec).Variables() {
		set["env."+kv.Name] = kv.Value
	}
	earlier := &task.Spec{Params: spec.Params}
	for _, f := range spec.AllFiles() { // only the names matter here, and the files have no checksums before they are sent
		earlier.Files = append(earlier.Files, task.File{Name: f.Name, Mode: f.Mode})
	}
	released, _ := jobfile.Load("film", text, jobfile.Options{Dir: cmp.Or(spec.Dir, "/"), Set: set, Posted: true,
		FS: func(string) fs.FS { return embed.FS{} }, Earlier: func(string) *task.Spec { return earlier }})
	if released == nil || len(released.Stages) != len(spec.Stages) {
		return // the cluster refuses the job as it is
	}
	for i := range released.Stages {
		released.Stages[i].Files = spec.Stages[i].Files
	}
	spec.Stages, spec.Source = released.Stages, origin.Of(released).File
}
