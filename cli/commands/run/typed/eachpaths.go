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

// checkShares refuses a value of --each that begins with a share of Windows. A folder without a final slash among several values is only left out.
func checkShares(c *command.Call, req *request.Request) error {
	for _, word := range req.List.Sources {
		share, rest := cutShare(word)
		if c.Machine.GOOS != "windows" || share == "" {
			continue
		}
		isLeftOut := len(req.List.Sources) > 1 && isFolder(word) && !glob.TakesFolders(word)
		if !isLeftOut {
			return refuseShare(c, req, share, rest)
		}
	}
	return nil
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// cutShare splits //nas/media/in/* into \\nas\media and in/*. It returns "" for any other kind of path.
func cutShare(pattern string) (share, rest string) {
	below, isOnNetwork := strings.CutPrefix(pattern, "//")
	host, below, _ := strings.Cut(below, "/")
	name, rest, _ := strings.Cut(below, "/")
	isDevice := host == "." || host == "?"
	if !isOnNetwork || isDevice || host == "" || name == "" {
		return "", ""
	}
	return `\\` + host + `\` + name, rest
}

func refuseShare(c *command.Call, req *request.Request, share, rest string) error {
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
