package validate

import "lanjobs/task"

// The ways out for a job that is too large.
const (
	splitTheList  = "split the list among several jobs"
	splitTheTasks = "split the tasks among several jobs"
	sendAnArchive = "send the files as one archive that the command unpacks, or leave them in a folder that the machines share"
)

// WayToSplit advises to split the list of a stage. --sync divides by the number of items, so it helps only if those are too many.
func WayToSplit(s *task.StageSpec) string {
	if len(s.Items) > task.MaxFiles {
		return splitTheList + " (if the job has results, add --sync, which does that)"
	}
	return splitTheList
}

// wayToSendFewer is for a job with too many files. A shorter list helps only if most of them belong to single items.
func wayToSendFewer(spec *task.Spec) string {
	all := len(spec.AllFiles())
	for i := range spec.Stages {
		s := &spec.Stages[i]
		if len(s.Items) > 1 && len(s.ItemFiles)+len(s.OwnFiles.Files) > all/2 {
			return WayToSplit(s)
		}
	}
	return sendAnArchive
}

// wayToKeepFewer is for a stage that keeps the files of too many patterns or tasks.
func wayToKeepFewer(s *task.StageSpec, patterns []string) string {
	switch {
	case len(patterns) > maxPatterns:
		return "write fewer patterns, with wildcards"
	case len(s.Items) > 0:
		return WayToSplit(s)
	}
	return splitTheTasks
}
