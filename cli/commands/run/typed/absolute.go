package typed

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// An absolute item is not sent, so its task works on the original. A result that is named after its path, as {} or {.}.flac is, never comes
// back, and each run would change the original again. This file makes such items relative, or refuses them.

// needsRelativeItems reports whether the results of a line with --each can come back only if its items are relative.
func needsRelativeItems(req *request.Request) bool {
	if req.List.Repeat != request.EachFile || req.Folder() != "" {
		return false
	}
	syncsInPlace := req.Results.Sync && slices.Contains(req.Results.Optional, "{}")
	return syncsInPlace || requiresResultAtItem(req)
}

// requiresResultAtItem reports whether the task of an absolute item would fail, because a required result would be absolute too.
func requiresResultAtItem(req *request.Request) bool {
	sample := &list{Items: []string{"/folder/file"}}
	required, _ := (&filler{list: sample}).replace(req.Results.Required) // newFile reports what is wrong
	f := &file{Results: required}
	return jobfile.FindAbsoluteResult(f.stage(sample), required, sample.Items) != nil
}

// settleItems makes the values of --each relative, if the line needs that and all of them are below the current folder.
func settleItems(c *command.Call, req *request.Request) *request.Request {
	if !slices.ContainsFunc(req.List.Sources, filepath.IsAbs) || !needsRelativeItems(req) {
		return req
	}
	relative := task.Map(req.List.Sources, func(word string) string { return relativeTo(req.Dir, word) })
	if slices.ContainsFunc(relative, filepath.IsAbs) {
		return req
	}
	c.Report.Note("lanjobs: note: a result cannot have an absolute path, so the files of --each are sent, and get relative paths. " +
		"If the command reads a file beside them, send it too, as in: --files '{.}.xmp'")
	settled := *req
	settled.List.Sources = relative
	return &settled
}

// relativeTo returns a path or pattern without its start, if that leads to a folder, perhaps through links. Otherwise it returns all of it.
func relativeTo(dir, word string) string {
	wanted, err := os.Stat(dir)
	if err != nil || !filepath.IsAbs(word) {
		return word
	}
	slashed := filepath.ToSlash(word)
	for _, start := range startsOf(slashed) {
		info, err := os.Stat(start)
		if err != nil && !glob.HasWildcard(start) { // it may have escapes
			info, err = os.Stat(glob.Dir(start))
		}
		rest := strings.TrimLeft(slashed[len(start):], "/")
		isInside := rest != "" && !slices.Contains(strings.Split(rest, "/"), "..")
		if err != nil || !os.SameFile(info, wanted) || !isInside {
			continue
		}
		if rest == request.Stdin {
			return "./" + rest
		}
		return rest
	}
	return word
}

// startsOf returns the beginnings of a path that end in a slash, the longest first.
func startsOf(path string) (starts []string) {
	for i := len(path) - 1; i >= 0; i-- {
		if path[i] == '/' {
			starts = append(starts, path[:i+1])
		}
	}
	return starts
}

// checkItemsAreRelative refuses the values of --each that settleItems has had to leave absolute. If the line can succeed with
// them, it only warns.
func checkItemsAreRelative(c *command.Call, req *request.Request) error {
	if !slices.ContainsFunc(req.List.Sources, filepath.IsAbs) || !needsRelativeItems(req) {
		return nil
	}
	outside := slices.IndexFunc(req.List.Sources, func(word string) bool { return filepath.IsAbs(relativeTo(req.Dir, word)) })
	if !requiresResultAtItem(req) {
		c.Report.Warn("lanjobs: warning: --each %s starts outside the current folder, so the tasks change the originals, and the next run takes that for an edit. "+
			"To change each file once, run the command in a folder that contains them all.", names.Quote(req.List.Sources[outside]))
		return nil
	}
	detail := fmt.Sprintf("--each %s starts outside the current folder, so its files cannot be sent, and no result that is named after their paths can come back. "+
		"Nothing was submitted.", names.Quote(req.List.Sources[outside]))
	hint := stepToFolder(c, req).String()
	if hint == "" {
		hint = "Run the command in a folder that contains all these files."
	}
	return &exit.Error{Code: exit.BadUsage, Detail: detail, Hint: hint}
}

// stepToFolder returns the line that runs in the deepest folder with all values of --each, or no step if none can be given.
func stepToFolder(c *command.Call, req *request.Request) report.Step {
	words := task.Map(req.List.Sources, filepath.ToSlash)
	starts := startsOf(words[0])
	common := slices.IndexFunc(starts, func(start string) bool {
		return isFolder(start) && !slices.ContainsFunc(words, func(word string) bool { return !strings.HasPrefix(word, start) })
	})
	if common < 0 || len(words) > request.MaxRetyped || request.IsLauncher(c) {
		return report.Step{}
	}
	var fix request.Correction
	if req.Results.Into != "" { // it must keep its meaning there
		fix = request.Correction{Without: []string{"into"}, With: []string{"--into", req.ResultDir()}}
	}
	step := report.Typing(report.RunBesideItems, paste.Here().InFolder(filepath.Clean(starts[common]), paste.Join(fix.Words(c))))
	if len(req.Files.Patterns)+len(req.Needs.SetupFiles) > 0 {
		step.Use = ", copy the files that the line sends into it, and type"
	}
	return step
}

// checkAbsoluteResults refuses the lines or rows that name files of this machine, if their required results would be absolute.
func (f *file) checkAbsoluteResults(l *list) error {
	result := jobfile.FindResultAtOriginal(os.DirFS, f.stage(l), f.Results, l.Items)
	if result == nil {
		return nil
	}
	return fmt.Errorf("%s: %s. List relative paths and send them with --files, or begin the result with a folder, such as out/", l.name, result)
}
