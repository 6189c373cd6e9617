package form

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/names"
	"lanjobs/task/text/wording"
)

// postedDir stands for the folder of the job file, and givenDir for that of the files which were posted as values. Errors name them, as in
// "looked in the posted files".
const (
	postedDir = "the posted files"
	givenDir  = "the posted values"
)

func (f *Form) open(dir string) fs.FS {
	switch dir {
	case postedDir:
		return f.files
	case givenDir:
		return f.given
	}
	return outside{}
}

// resolve implements jobfile.Options.Resolve.
func (f *Form) resolve(_, value string) (root, name string, err error) {
	name = path.Clean(value)
	if name != "." && f.given.entries[name] != nil {
		return givenDir, name, nil
	}
	return postedDir, name, nil
}

// entryOf returns the posted file that is an input file of the loaded job. It returns nil for a file of the earlier job.
func (f *Form) entryOf(spec *task.Spec, name string) *entry {
	origin, elsewhere := spec.Origin(name)
	if !elsewhere {
		return f.files.entries[name]
	}
	switch root, name, _ := strings.Cut(origin, "/"); root {
	case postedDir:
		return f.files.entries[path.Clean(name)]
	case givenDir:
		return f.given.entries[path.Clean(name)]
	}
	return nil
}

// Load parses and checks the job file. The files of the spec that are too large to be embedded get their checksums.
func (f *Form) Load() (jobfile.Job, []task.Diagnostic) {
	if f.changesNothing() {
		return jobfile.Job{Spec: f.earlier}, nil
	}
	values, diags := f.allValues()
	if len(diags) > 0 {
		return jobfile.Job{}, diags
	}
	job, diags := f.loadWith(values)
	if job.Spec == nil {
		return job, diags
	}
	job.Spec.BuiltIn = f.source == FieldRecipe
	// Inputs of shards need a checksum even if they are empty. Without one, machines would ask for the original.
	sum := func(files []task.File, always bool) {
		for i := range files {
			e := f.entryOf(job.Spec, files[i].Name)
			if e == nil {
				continue
			}
			e.used = true
			if always || files[i].Size > 0 {
				files[i].Sum = e.staged.Content().Sum
			}
		}
	}
	sum(job.Spec.Files, false)
	for _, st := range job.Spec.Stages {
		sum(st.Files, false)
		for _, files := range st.FilesOfItems() {
			sum(files, true)
		}
	}
	if f.earlier != nil { // submit --notify is not in the job file
		job.Spec.Notify = cmp.Or(job.Spec.Notify, f.earlier.Notify)
	}
	return job, nil
}

func (f *Form) loadWith(values map[string]string) (jobfile.Job, []task.Diagnostic) {
	if f.isLibrary() {
		return f.loadLibrary(values)
	}
	options := jobfile.Options{Dir: postedDir, Posted: true, FS: f.open, Resolve: f.resolve, Values: values}
	if f.earlier != nil {
		f.followEarlier(&options)
	}
	return jobfile.LoadJob("job.yaml", f.job, options)
}

// Stored divides the files that the loaded spec names by their checksums into the posted ones and those of the earlier job.
func (f *Form) Stored(spec *task.Spec) (posted, earlier []task.File) {
	for _, file := range spec.StoredFiles() {
		if f.entryOf(spec, file.Name) != nil {
			posted = append(posted, file)
		} else {
			earlier = append(earlier, file)
		}
	}
	return posted, earlier
}

// Unused says which posted files the loaded job does not use. For a file with a field of its own that is an error. For the files of an
// archive or of the dashboard it is a note, because a folder usually has more than a job needs.
func (f *Form) Unused() (note string, err error) {
	if files := f.files.unused(true); len(files) > 0 {
		return "", invalid(fmt.Sprintf("the form has %s, which the job file does not name; nothing was submitted.", task.ShowFiles(files)),
			fmt.Sprintf("Leave it out, or add to the job file: files: [%s]", names.Quote(files[0].Name)))
	}
	if files := slices.DeleteFunc(f.files.unused(false), f.isJobFile); len(files) > 0 {
		shown := task.Map(files, func(f task.File) string { return task.ShowFile(f.Name) })
		note = "left out, because the job file does not name them: " + wording.FirstFew(shown, 5, ", ")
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

// Store adds those posted files to the file store that the loaded spec names by their checksums.
func (f *Form) Store(ctx context.Context, spec *task.Spec) error {
	posted, _ := f.Stored(spec)
	for _, file := range posted {
		if err := f.entryOf(spec, file.Name).staged.Keep(ctx); err != nil {
			return fmt.Errorf("store %s: %w", task.ShowFile(file.Name), err)
		}
	}
	return nil
}
