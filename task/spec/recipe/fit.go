package recipe

import (
	"regexp"
	"slices"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
)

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

// FitForUpdate lets today's film or blender update a stored job from before the keys on_slow and weights, which an update cannot add. It
// removes these keys, which only make a job faster. It changes neither other jobs nor one that got such a key by --set.
func FitForUpdate(spec, stored *task.Spec) {
	hasKeys := func(st task.StageSpec) bool { return st.OnSlow != "" || st.WeightColumn != "" }
	if !spec.BuiltIn || slices.ContainsFunc(stored.Stages, hasKeys) {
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
