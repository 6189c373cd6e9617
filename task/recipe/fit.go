package recipe

import (
	"regexp"

	"lanjobs/task"
	"lanjobs/task/jobfile"
)

// Fit removes on_slow and shards.weights from a recipe's job if the cluster's level is too low for them. They only make the job faster.
// Fit changes neither other jobs nor one that got such a key by --set: the cluster refuses those, and says what to upgrade.
func Fit(spec *task.Spec, level int) {
	if !spec.BuiltIn || level >= task.Speeds.Level {
		return
	}
	hint := regexp.MustCompile(`(^|\.)(on_slow|weights)$`)
	for key, value := range jobfile.SetKeys(spec.Source) {
		if hint.MatchString(key) && value != string(task.OnSlowKeep) {
			return
		}
	}
	for i := range spec.Stages {
		spec.Stages[i].OnSlow, spec.Stages[i].WeightColumn = "", ""
	}
	// Older nodes read the file too, to run the job again with other values.
	spec.Source = regexp.MustCompile(`(?m)^ *(on_slow: move|weights: \w+)\r?\n`).ReplaceAllString(spec.Source, "")
}
