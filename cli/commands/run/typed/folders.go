package typed

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task/text/paste"
)

// This file is for people who give folders to --each, which takes only files.

// asLines returns the correction that takes the names in a list as text. In a private folder, each task also gets what its name means.
func asLines(req *request.Request) request.Correction {
	fix := request.Correction{Without: []string{"each"}, With: []string{"--lines", request.Stdin}}
	if req.Folder() == "" && !req.Sets("files") {
		fix.With = append(fix.With, "--files", "{}")
	}
	return fix
}

// withFolderStep adds to the refusal of --each the line that runs once for each folder, if the patterns match some.
func withFolderStep(c *command.Call, req *request.Request, refusal error) error {
	refused, isExplained := errors.AsType[*exit.Error](refusal)
	if !isExplained {
		return refusal
	}
	canPipe := req.Schedule == nil && !request.IsLauncher(c) && c.Machine.GOOS != "windows" && startOf(req, ".") == req.Dir
	folders := foldersOf(req)
	if !canPipe || len(folders) == 0 || slices.ContainsFunc(folders, request.IsNoLine) {
		return refusal
	}
	step := report.Step{Kind: report.EachFolder}
	line := asLines(req).Words(c)
	if len(folders) > request.MaxRetyped {
		step.Use = report.BehindNames
		step.Command = paste.Words(line...)
	} else {
		step.Command = paste.Command("printf %s %s | %s", `%s\n`, folders, line)
	}
	refused.Hint = step.String()
	return refused
}

// foldersOf returns the folders that the values of --each name or match. It returns nil if one of the values leads to none.
func foldersOf(req *request.Request) (folders []string) {
	dir := os.DirFS(req.Dir)
	isOther := func(name string) bool {
		info, err := fs.Stat(dir, name)
		return err != nil || !info.IsDir()
	}
	for _, word := range req.List.Sources {
		found := []string{path.Clean(word)}
		if isOther(found[0]) {
			found, _ = fs.Glob(dir, found[0]) // a bad pattern matches nothing
			found = slices.DeleteFunc(found, func(name string) bool { return isOther(name) || path.Base(name)[0] == '.' })
		}
		if len(found) == 0 {
			return nil
		}
		folders = append(folders, found...)
	}
	return folders
}

// hasOnlyFolders distinguishes a list of folders from the output of find, which has files too.
func (l *list) hasOnlyFolders(in *command.Input) bool {
	return !slices.ContainsFunc(l.Items, func(name string) bool {
		info, err := os.Stat(in.Path(name))
		return err != nil || !info.IsDir()
	})
}
