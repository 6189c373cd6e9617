package loader

import (
	"path/filepath"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
)

// ProjectOf returns task.Home.Project for a folder. A shell and cron may reach the same folder through different links.
func ProjectOf(dir string) task.Sum {
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		dir = resolved
	}
	return filestore.SumOfText(dir)
}
