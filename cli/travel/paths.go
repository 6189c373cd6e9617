package travel

import (
	"path/filepath"

	"lanjobs/task"
)

// PathOf returns where this command finds an input file of a job, or "" if only the cluster has it.
func PathOf(spec *task.Spec, name string) string {
	if from, found := spec.Origin(name); found {
		return from
	}
	return filepath.Join(spec.Dir, name)
}
