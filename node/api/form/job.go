package form

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"slices"

	"lanjobs/task"
	"lanjobs/task/jobfile"
	"lanjobs/task/text/names"
)

// postedDir stands for the folder of the job file. Errors name it, as in "looked in the posted files".
const postedDir = "the posted files"

// Load parses and checks the job file. The files of the spec that are too large to be embedded get their checksums.
func (f *Form) Load() (jobfile.Job, []task.Fault) {
	job, faults := jobfile.LoadJob("job.yaml", f.job, jobfile.Options{Dir: postedDir, Posted: true, FS: func(dir string) fs.FS {
		if dir == postedDir {
			return f.files
		}
		return outside{}
	}})
	if job.Spec == nil {
		return job, faults
	}
	// Inputs of shards need a checksum even if they are empty. Without one, machines would ask for the original.
	sum := func(files []task.File, always bool) {
		for i := range files {
			e := f.files.entries[files[i].Name]
			if e.used = true; always || files[i].Size > 0 {
				files[i].Sum = e.staged.Content().Sum
			}
		}
	}
	sum(job.Spec.Files, false)
	for _, st := range job.Spec.Stages {
		sum(st.Files, false)
		sum(st.ItemFiles, true)
	}
	return job, nil
}

// Unused says which posted files the loaded job does not use. For a file with a field of its own that is an error. For the files of an
// archive it is a note, because a folder usually has more than a job needs.
func (f *Form) Unused() (note string, err error) {
	if files := f.files.unused(true); len(files) > 0 {
		return "", invalid(fmt.Sprintf("the form has %s, which the job file does not name; nothing was submitted.", task.ShowFiles(files)),
			fmt.Sprintf("Leave it out, or add to the job file: files: [%s]", names.Quote(files[0].Name)))
	}
	if files := slices.DeleteFunc(f.files.unused(false), f.isJobFile); len(files) > 0 {
		note = "the job does not use " + task.ShowFiles(files) + " of the archive"
	}
	return note, nil
}

// isJobFile reports whether a posted file is a copy of the job file, which usually lies in the folder that was packed.
func (f *Form) isJobFile(file task.File) bool {
	if f.files.entries[file.Name].Size() != int64(len(f.job)) {
		return false
	}
	text, err := fs.ReadFile(f.files, file.Name)
	return err == nil && bytes.Equal(text, f.job)
}

// Store adds those files to the file store that the loaded spec names by their checksums.
func (f *Form) Store(ctx context.Context, spec *task.Spec) error {
	for _, file := range spec.StoredFiles() {
		if err := f.files.entries[file.Name].staged.Keep(ctx); err != nil {
			return fmt.Errorf("store %s: %w", task.ShowFile(file.Name), err)
		}
	}
	return nil
}
