package typed

import (
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/task/spec/jobfile"
)

// addCompared adds the files of --sync --here --files to r.Names, so that they are checked for changes without being sent. To get exactly
// the files that --files would send, it loads sending, a job that does send them (sendingCompared). That also fills load.Survey with each
// row's files, and prints which files are left out.
func (r *Rows) addCompared(c *command.Call, req *request.Request, sending jobFile, load jobfile.Options) error {
	job, err := loadFile(c, &sending, load)
	if err != nil {
		return err
	}
	reportLeftOut(c, "", job.LeftOut, job.NamesIn)
	isCovered := func(name string) bool {
		return slices.ContainsFunc(req.Files.Compared, func(pattern string) bool { return filepath.Clean(pattern) == filepath.Clean(name) })
	}
	r.Names = slices.DeleteFunc(r.Names, isCovered) // a folder among them would be reported as not compared
	for _, file := range slices.Concat(job.Spec.Files, job.Spec.Stages[0].Files) {
		isList := filepath.Clean(file.Name) == filepath.Clean(r.List) // a new row must not outdate the others
		isRecord := strings.Contains("/"+file.Name, "/.lanjobs-")
		isCache := IsBytecode(file.Name) && !isCovered(file.Name)
		if !isList && !isRecord && !isCache && !job.Spec.Incidental[file.Name] && !slices.Contains(r.Names, file.Name) {
			r.Names = append(r.Names, file.Name)
		}
	}
	return nil
}

// IsBytecode reports whether a file is in a __pycache__ folder, which Python fills whenever it imports a module.
func IsBytecode(name string) bool { return strings.Contains("/"+name, "/__pycache__/") }

// sendingCompared returns a copy of the job file that sends the files which --here --files only compares. Loading it lists them.
func (f *jobFile) sendingCompared(req *request.Request) jobFile {
	sending := *f
	sending.Files = req.Files.Compared
	sending.Workdir = ""
	sending.MissingWorkdir = ""
	return sending
}
