package request

import (
	"slices"
	"strings"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// checkReportPatterns refuses a --reports pattern that ends with a slash, as tab completion leaves it: reports must be files.
func (r *Request) checkReportPatterns() error {
	i := slices.IndexFunc(r.Results.Reports, func(pattern string) bool { return strings.HasSuffix(pattern, "/") && !names.IsAbsolute(pattern) })
	if i < 0 {
		return nil
	}
	folder := r.Results.Reports[i]
	step := report.Typing(report.FilesOfFolder, paste.Words("--reports", strings.TrimPrefix(folder, "./")+"**"))
	return usage("--reports takes files, but %s is a folder.\n%s%s", names.Quote(folder), exit.Indent, step)
}
