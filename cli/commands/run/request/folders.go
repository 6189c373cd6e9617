package request

import (
	"slices"
	"strings"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// checkResultFolders refuses a folder among the reports, with the slash that the Tab key adds.
func (r *Request) checkResultFolders() error {
	i := slices.IndexFunc(r.Results.Reports, func(pattern string) bool { return strings.HasSuffix(pattern, "/") && !names.IsAbsolute(pattern) })
	if i < 0 {
		return nil
	}
	folder := r.Results.Reports[i]
	step := report.Typing(report.FilesOfFolder, paste.Words("--reports", strings.TrimPrefix(folder, "./")+"**"))
	return usage("--reports takes files, but %s is a folder.\n%s%s", names.Quote(folder), exit.Indent, step)
}
