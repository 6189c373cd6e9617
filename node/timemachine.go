package node

import (
	"errors"
	"path/filepath"

	"lanjobs/task/runner/files"
	"lanjobs/task/system/reading"
)

// excludeFromBackups keeps the large folders whose content can be fetched or made again out of a Mac's Time Machine. They must exist.
// The doctor shows a failure.
func excludeFromBackups(dataDir, runnerDir string, exclude func(dir string) error, failures *reading.Reader) {
	var errs []error
	for _, dir := range []string{storeDir(dataDir), filepath.Join(runnerDir, files.Attempts), filepath.Join(runnerDir, files.Setups)} {
		errs = append(errs, exclude(dir))
	}
	failures.Note("excluding the cache from Time Machine", errors.Join(errs...))
}
