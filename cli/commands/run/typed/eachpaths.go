package typed

import (
	"os"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/paste"
)

// rejectUNCPatterns rejects an --each value that is a UNC path (\\host\share\…), on Windows only. It ignores a folder that findFiles will
// skip anyway.
func rejectUNCPatterns(c *command.Call, req *request.Request) error {
	for _, word := range req.List.Sources {
		share, rest := splitUNC(word)
		if c.Machine.GOOS != "windows" || share == "" {
			continue
		}
		isLeftOut := len(req.List.Sources) > 1 && isFolder(word) && !glob.TakesFolders(word)
		if !isLeftOut {
			return errUNCPattern(c, req, share, rest)
		}
	}
	return nil
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// splitUNC splits //nas/media/in/* into \\nas\media and in/*. It returns "" for any other kind of path.
func splitUNC(pattern string) (share, rest string) {
	below, isOnNetwork := strings.CutPrefix(pattern, "//")
	host, below, _ := strings.Cut(below, "/")
	name, rest, _ := strings.Cut(below, "/")
	isDevice := host == "." || host == "?"
	if !isOnNetwork || isDevice || host == "" || name == "" {
		return "", ""
	}
	return `\\` + host + `\` + name, rest
}

// errUNCPattern returns the usage error for an --each value that splitUNC has split. It suggests --workdir where that would work.
func errUNCPattern(c *command.Call, req *request.Request, share, rest string) error {
	what := "a pattern of --each cannot begin with a share. It must start in the folder in which the command runs."
	if !req.InCurrentFolder() || req.Place.Here || len(req.List.Sources) > 1 {
		return c.Usage("%s\n%sChange to %s, and name the files from there.", what, exit.Indent, share)
	}
	if rest == "" {
		rest = "**"
	}
	step := report.Typing(report.RunInShare, paste.Words("--workdir", share, "--each", rest))
	return c.Usage("%s\n%s%s", what, exit.Indent, step)
}
