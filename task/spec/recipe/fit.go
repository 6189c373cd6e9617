package recipe

import (
	"regexp"
	"slices"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
)

// videoFeature came with level 7, and film with level 6. It is no row of task.Features: a leader of level 6 accepts any command, so
// Apply must accept it too.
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

// isFilm goes by the parameters, because --set can change the name.
func isFilm(spec *task.Spec) bool {
	return spec.BuiltIn && callsVideo(spec) && !slices.ContainsFunc(spec.Params, func(p task.Param) bool { return p.Name == "compatible" })
}

// Fit lets film and blender run in a cluster that a member with 0.5.0 holds at level 6, so that its schedules go on during an upgrade. It
// removes the keys on_slow and weights, which only make a job faster. It changes neither other jobs nor one that got such a key by --set:
// the cluster refuses those, and says what to upgrade.
//
// The commands of film need no level: the old member gets no work (task.TooOld), and every other one has them.
func Fit(spec *task.Spec, level int) {
	if !spec.BuiltIn || level >= task.Speeds.Level || Needs(spec).Key == videoFeature.Key {
		return
	}
	from := origin.Of(spec)
	hint := regexp.MustCompile(`(^|\.)(on_slow|weights)$`)
	for key, value := range from.SetKeys() {
		if hint.MatchString(key) && value != string(task.OnSlowKeep) {
			return
		}
	}
	for i := range spec.Stages {
		spec.Stages[i].OnSlow = ""
		spec.Stages[i].WeightColumn = ""
	}
	// Nodes read the file too, to run the job again with other values.
	spec.Source = regexp.MustCompile(`(?m)^ *on_slow: move\r?\n|, weights: frames\b`).ReplaceAllString(from.File(), "")
}

// TextForUpdate returns the job file with which a recipe updates a stored job. That is today's, except for the film of 0.5.0. Its stages pass
// other files and rows to each other, so such a job can only go on with the file that it has stored.
func TextForUpdate(name string, stored *task.Spec) []byte {
	isFirstFilm := slices.Contains(stored.Stages[0].Results, "_film/original")
	if name == "film" && isFirstFilm {
		return []byte(jobfile.WithoutRecord(origin.Of(stored).File()))
	}
	text, _ := Text(name)
	return text
}
