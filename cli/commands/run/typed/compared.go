package typed

import (
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/task/spec/jobfile"
)

// addCompared treats the files of --here --files as if the command named them. To find the same files that --files would send, it loads
// a job that sends them. That also gives load.Survey the files of each row.
func (r *Rows) addCompared(c *command.Call, req *request.Request, sending file, load jobfile.Options) error {
	sending.Files = req.Files.Compared
	sending.Workdir = ""
	sending.MissingWorkdir = ""
	job, err := loadFile(c, &sending, load)
	if err != nil {
		return err
	}
	sayLeftOut(c, "", job.LeftOut, job.NamesIn)
	isCovered := func(name string) bool {
		return slices.ContainsFunc(req.Files.Compared, func(pattern string) bool { return filepath.Clean(pattern) == filepath.Clean(name) })
	}
	r.Names = slices.DeleteFunc(r.Names, isCovered) // a folder among them would be reported as not compared
	for _, file := range slices.Concat(job.Spec.Files, job.Spec.Stages[0].Files) {
		isList := filepath.Clean(file.Name) == filepath.Clean(r.List) // a new row must not outdate the others
		isRecord := strings.Contains("/"+file.Name, "/.lanjobs-")
		if !isList && !isRecord && !job.Spec.Incidental[file.Name] && !slices.Contains(r.Names, file.Name) {
			r.Names = append(r.Names, file.Name)
		}
	}
	return nil
}
