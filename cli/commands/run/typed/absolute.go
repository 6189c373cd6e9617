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

// An item with an absolute path is not sent, so its task works on the original. A result named after that path, such as {} or {.}.flac, is
// never fetched, and every run would modify the original again. This file makes such items relative, or rejects them.

// needsRelativeItems reports whether the results of an --each request can be fetched only if its items are relative paths.
func needsRelativeItems(req *request.Request) bool {
	if req.List.Repeat != request.EachFile || req.Folder() != "" {
		return false
	}
	syncsInPlace := req.Results.Sync && slices.Contains(req.Results.Optional, "{}")
	return syncsInPlace || requiresResultAtItemPath(req)
}

// requiresResultAtItemPath reports whether a required result begins with the item's path. An absolute item would make that result absolute
// too, and its task would fail.
func requiresResultAtItemPath(req *request.Request) bool {
	sample := &list{Items: []string{"/folder/file"}}
	required, _ := (&translator{list: sample}).replace(req.Results.Required) // newJobFile reports what is wrong
	f := &jobFile{Results: required}
	return jobfile.FindAbsoluteResult(f.partialStage(sample), required, sample.Items) != nil
}

// makeItemsRelative returns a copy of req with relative --each values, if needsRelativeItems holds and all values are below the current
// folder. The files are then sent, so it prints a note. Otherwise it returns req unchanged.
func makeItemsRelative(c *command.Call, req *request.Request) *request.Request {
	if !slices.ContainsFunc(req.List.Sources, filepath.IsAbs) || !needsRelativeItems(req) {
		return req
	}
	relative := task.Map(req.List.Sources, func(word string) string { return relativeTo(req.Dir, word) })
	if slices.ContainsFunc(relative, filepath.IsAbs) {
		return req
	}
	c.Report.Note("lanjobs: note: a result cannot have an absolute path, so the files of --each are sent, and get relative paths. " +
		"If the command reads a file beside them, send it too, as in: --files '{.}.xmp'")
	changed := *req
	changed.List.Sources = relative
	return &changed
}

// relativeTo strips from an absolute path or pattern the prefix that resolves to dir, following symlinks. It returns word unchanged if
// there is no such prefix.
func relativeTo(dir, word string) string {
	wanted, err := os.Stat(dir)
	if err != nil || !filepath.IsAbs(word) {
		return word
	}
	slashed := filepath.ToSlash(word)
	for _, start := range dirPrefixes(slashed) {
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

// dirPrefixes returns the prefixes of path that end in a slash, longest first.
func dirPrefixes(path string) (starts []string) {
	for i := len(path) - 1; i >= 0; i-- {
		if path[i] == '/' {
			starts = append(starts, path[:i+1])
		}
	}
	return starts
}

// checkItemsAreRelative rejects the --each values that makeItemsRelative had to leave absolute. It only warns if the job can still
// succeed.
func checkItemsAreRelative(c *command.Call, req *request.Request) error {
	if !slices.ContainsFunc(req.List.Sources, filepath.IsAbs) || !needsRelativeItems(req) {
		return nil
	}
	outside := slices.IndexFunc(req.List.Sources, func(word string) bool { return filepath.IsAbs(relativeTo(req.Dir, word)) })
	if !requiresResultAtItemPath(req) {
		c.Report.Warn("lanjobs: warning: --each %s starts outside the current folder, so the tasks change the originals, and the next run takes that for an edit. "+
			"To change each file once, run the command in a folder that contains them all.", names.Quote(req.List.Sources[outside]))
		return nil
	}
	detail := fmt.Sprintf("--each %s starts outside the current folder, so its files cannot be sent, and no result that is named after their paths can come back. "+
		"Nothing was submitted.", names.Quote(req.List.Sources[outside]))
	hint := commonFolderHint(c, req).String()
	if hint == "" {
		hint = "Run the command in a folder that contains all these files."
	}
	return &exit.Error{Code: exit.BadUsage, Detail: detail, Hint: hint}
}

// commonFolderHint suggests running the command in the deepest folder that contains all --each values. The hint is empty if there is no
// such command to suggest.
func commonFolderHint(c *command.Call, req *request.Request) report.Step {
	words := task.Map(req.List.Sources, filepath.ToSlash)
	starts := dirPrefixes(words[0])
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

// checkAbsoluteResults rejects a list whose lines or rows name local files by absolute path, if that would make a required result
// absolute.
func (f *jobFile) checkAbsoluteResults(l *list) error {
	result := jobfile.FindResultAtOriginal(os.DirFS, f.partialStage(l), f.Results, l.Items)
	if result == nil {
		return nil
	}
	return fmt.Errorf("%s: %s. List relative paths and send them with --files, or begin the result with a folder, such as out/", l.name, result)
}
