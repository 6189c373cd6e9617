package transfer

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/files/syncer"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/spec/glob"
)

// CheckWritable returns an error if the required results of a job certainly cannot be written into a folder, so that the job need not
// start. It creates and removes a probe file in each result folder.
func CheckWritable(spec *task.Spec, into string) error {
	for i, st := range spec.Stages {
		for _, pattern := range st.Results {
			if spec.FeedsLaterStage(i) || slices.Contains(st.OptionalResults, pattern) {
				continue
			}
			fixed, _, hasVariable := strings.Cut(pattern, "$")
			dir := filepath.Join(into, glob.Dir(fixed))
			err := syncer.TryWriting(dir)
			mayGoDeeper := hasVariable || strings.Contains(pattern, "**") || filepath.Join(into, filepath.Dir(pattern)) != dir
			if err != nil && !(mayGoDeeper && mayHaveSubfolder(dir)) {
				return &exit.Error{Code: exit.Code(err), Detail: fmt.Sprintf("cannot write the results into %s: %v. Nothing was started.", dir, files.Reason(err)),
					Hint: "Make the folder writable, or name another one: --into DIR"}
			}
		}
	}
	return nil
}

// mayHaveSubfolder reports whether dir has an entry that is no regular file. A link may lead to a folder.
func mayHaveSubfolder(dir string) bool {
	entries, _ := os.ReadDir(dir)
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return !e.Type().IsRegular() })
}
