package request

import (
	"slices"
	"strings"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// RefuseFolder returns the error for a flag that takes files, but has got a folder with the slash that the Tab key adds.
func RefuseFolder(flag, folder string) error {
	step := report.Typing(report.FilesOfFolder, paste.Words(flag, strings.TrimPrefix(folder, "./")+"**"))
	return usage("%s takes files, but %s is a folder.\n%s%s", flag, names.Quote(folder), exit.Indent, step)
}

func (r *Request) checkResultFolders() error {
	return checkNoFolder("--reports", r.Results.Reports)
}

func checkNoFolder(flag string, patterns []string) error {
	i := slices.IndexFunc(patterns, func(pattern string) bool { return strings.HasSuffix(pattern, "/") && !names.IsAbsolute(pattern) })
	if i < 0 {
		return nil
	}
	return RefuseFolder(flag, patterns[i])
}
