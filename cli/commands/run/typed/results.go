package typed

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/files/transfer"
	"lanjobs/cli/jobwork/loader"
	"lanjobs/task"
	"lanjobs/task/folders/folderitem"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/mentions"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
	"lanjobs/task/text/wording"
)

// This file works out which result files belong to which item.

// partialStage returns a StageSpec with just the fields needed to expand an item's variables.
func (f *jobFile) partialStage(l *list) *task.StageSpec {
	st := &task.StageSpec{Items: l.Items, Columns: l.Columns, Size: f.Shards.Size, Command: f.Command, Results: slices.Concat(f.Results, f.OptionalResults)}
	st.NewVars = st.PartVarsIn(st.Texts()...)
	return st
}

// perItemPatterns turns a result pattern into patterns with item variables, which match the results of a single item. If pattern has no
// such variable, as in out/*.mkv, it returns the command's arguments that have one and match it, such as out/{/.}.mkv. There may be none.
func (f *jobFile) perItemPatterns(l *list, pattern string) (out []string) {
	known := task.Lookup(f.partialStage(l).ItemVars(l.Items[0], "/"))
	namesItem := func(text string) bool {
		vars := task.VarsIn(text)
		return len(vars) > 0 && !slices.ContainsFunc(vars, func(name string) bool { _, ok := known(name); return !ok })
	}
	if namesItem(pattern) {
		return []string{pattern}
	}
	unquoted := strings.NewReplacer(`"`, "", "'", "").Replace(strings.Join(f.Command, " "))
	for _, arg := range slices.Concat(f.Command, mentions.Tokens(unquoted)) {
		name, _ := task.ExpandVars(arg, task.MaxFileName, known)
		matches := func(p string) bool {
			isInFolder := !glob.HasWildcard(p) && strings.HasPrefix(path.Clean(name), path.Clean(p)+"/")
			return isInFolder || glob.Match(path.Clean(p), path.Clean(name))
		}
		isInput := slices.ContainsFunc(l.cells(l.Items[0]), func(cell string) bool { return path.Clean(cell) == path.Clean(name) })
		if namesItem(arg) && !isInput && !strings.ContainsAny(arg, "<>|") && slices.ContainsFunc(glob.Alternatives(pattern), matches) {
			out = append(out, glob.Escape(arg))
		}
	}
	return out
}

var unbracedItemVar = lazy.Regexp(`\$(LANJOBS_ITEM\w*)`)

// ResultsOfItem returns the per-item patterns for a result pattern of any stage (see perItemPatterns). sample is any item of the stage.
func ResultsOfItem(st *task.StageSpec, sample, pattern string) []string {
	script := strings.ReplaceAll(unbracedItemVar().ReplaceAllString(st.Run, "$${$1}"), `"`, "")
	f := &jobFile{Command: slices.Concat(shell.AsWritten(st.Command), mentions.Tokens(script))}
	return f.perItemPatterns(&list{Items: []string{sample}}, pattern)
}

// fillPattern expands the item variables in a pattern from perItemPatterns, and escapes their values.
func fillPattern(st *task.StageSpec, pattern, item string) string {
	value := task.Lookup(st.ItemVars(item, "/"))
	pattern, _ = task.ExpandVars(pattern, 4*task.MaxFileName, func(name string) (string, bool) {
		text, known := value(name)
		return glob.Escape(text), known
	})
	return path.Clean(pattern)
}

// dropResultFolders removes from l the folders that have the results of other items, and says so. It fails if no item remains.
func dropResultFolders(c *command.Call, req *request.Request, f *jobFile, l *list) error {
	if len(l.folders) == 0 && !slices.ContainsFunc(l.patterns, glob.TakesFolders) {
		return nil
	}
	pathOf := func(item string) string { return filepath.Join(baseDir(req, item), item) }
	isFolder := func(item string) bool {
		info, err := os.Stat(pathOf(item))
		return err == nil && info.IsDir()
	}
	st := f.partialStage(l)
	st.Workdir, st.Reports = f.Workdir, f.Reports
	listing := folderitem.Listing{Items: l.Items, IsFolder: isFolder, Dir: req.Dir, Into: req.ResultDir()}
	items, note := listing.WithoutResults(*st)
	if note == "" {
		return nil
	}
	if len(items) == 0 {
		return c.Usage("--each got only folders of results.")
	}
	transfer.NewHistory(c).ReportResultFolders(c, note, l.Items, items, pathOf)
	l.Items = items
	return nil
}

// skipExisting implements --skip-existing. It removes from l the items whose results all exist in the folder into, and the items that are
// themselves results of other items. It returns loader.ErrNothingLeft if no item remains. It prints notes on what it has skipped or kept.
func skipExisting(ctx context.Context, c *command.Call, f *jobFile, l *list, into string) error {
	if len(l.Items) == 0 {
		return c.Usage("--skip-existing cannot look for results, because only a machine of the cluster can list the files in %s.", f.Workdir)
	}
	required := f.Results
	if len(required) == 0 {
		required = f.OptionalResults
	}
	var patterns []string
	for _, pattern := range required {
		own := f.perItemPatterns(l, pattern)
		if len(own) == 0 {
			return c.Usage("--skip-existing cannot tell which item makes which file of %s. Put the item into the pattern, as in: --results 'out/{/.}.txt'", names.Quote(pattern))
		}
		patterns = append(patterns, own...)
	}
	var left, stale, partial []string
	pathOf := func(name string) string { return filepath.Clean(c.Input.Path(name)) }
	finder, isResult := NewFinder(into, f.partialStage(l), patterns, l.Items, pathOf), map[string]bool{}
	history, st := transfer.NewHistory(c), f.partialStage(l)
	finder.HasMade = func(item, rival, result string) bool {
		evidenceFor := func(item string) transfer.Evidence {
			return history.EvidenceOf(ctx, result, pathOf(item), transfer.RowHash(st, item))
		}
		return evidenceFor(item) > evidenceFor(rival)
	}
	for _, item := range l.Items {
		found, _ := finder.Find(item)
		if len(slices.Concat(found...)) == 0 {
			left = append(left, item)
			continue
		}
		made, done := oldestResult(into, pathOf(item), found, isResult)
		if done && finder.HasPartialFolder(history, item, found) {
			partial = append(partial, task.ShowFile(item))
			done = false
		}
		if !done {
			left = append(left, item)
			continue
		}
		for _, name := range l.cells(item) {
			if info, err := os.Stat(c.Input.Path(name)); err == nil && info.Mode().IsRegular() && info.ModTime().After(made) {
				stale = append(stale, task.ShowFile(name))
			}
		}
	}
	var results []string
	left = slices.DeleteFunc(left, func(item string) bool {
		isLeftOut := len(isResult) > 0 && isResult[pathOf(item)]
		if isLeftOut {
			results = append(results, task.ShowFile(item))
		}
		return isLeftOut
	})
	if len(results) > 0 {
		c.Report.Note("lanjobs: note: left out, as results of other items: %s.", wording.FirstFew(results, 5, ", "))
	}
	if skipped := len(l.Items) - len(results) - len(left); skipped > 0 {
		c.Report.Note("lanjobs: skipping %d of %s: their results exist.", skipped, wording.Count(len(l.Items)-len(results), "item"))
	}
	outranked := slices.DeleteFunc(slices.Clone(left), func(item string) bool { return !finder.outranked[item] })
	if len(outranked) > 0 {
		c.Report.Note("lanjobs: note: not skipped, because the files that match them fit items with longer names: %s.", wording.FirstFew(task.Map(outranked, task.ShowFile), 5, ", "))
	}
	if len(partial) > 0 {
		c.Report.Note("lanjobs: note: not skipped, because their folders may lack files: %s.", wording.FirstFew(partial, 5, ", "))
	}
	if len(stale) > 0 {
		c.Report.Note("lanjobs: note: skipped, although newer than their results: %s. To run them again, delete those results.", wording.FirstFew(stale, 10, ", "))
	}
	l.Items = left
	if len(left) == 0 {
		return loader.ErrNothingLeft
	}
	return nil
}

// oldestResult returns the earliest modification time of the found files, and whether every pattern has matched a file other than the item
// itself. It adds those files to isResult.
func oldestResult(dir, item string, found [][]string, isResult map[string]bool) (oldest time.Time, done bool) {
	done = true
	for _, names := range found {
		exists := false
		for _, name := range names {
			result := filepath.Join(dir, name)
			info, err := os.Stat(result)
			if err != nil || result == item {
				continue
			}
			exists, isResult[result] = true, true
			if oldest.IsZero() || info.ModTime().Before(oldest) {
				oldest = info.ModTime()
			}
		}
		done = done && exists
	}
	return oldest, done
}

// toPlaceholders turns the variables of a pattern back into placeholders.
var toPlaceholders = strings.NewReplacer(itemVar, "{}", shardVar, "{#}", "${LANJOBS_ITEM_DIR}/${LANJOBS_ITEM_STEM}", "{.}", "${LANJOBS_ITEM_ROOT}", "{.}",
	"${LANJOBS_ITEM_STEM}", "{/.}", "${LANJOBS_ITEM_NAME}", "{/}", "${LANJOBS_ITEM_DIR}", "{//}")

// checkResults returns an error if two items would make a result of the same name.
func (f *jobFile) checkResults(dir fs.FS, l *list) error {
	if len(l.Items) == 0 {
		return nil
	}
	st := f.partialStage(l)
	for _, pattern := range f.Results {
		for _, own := range f.perItemPatterns(l, pattern) {
			if clash := jobfile.FindClash(dir, st, own); clash != nil {
				return fmt.Errorf("%s and %s would both make the result %s. In the command and in --results, write %s instead of %s",
					task.ShowFile(clash.First), task.ShowFile(clash.Second), task.ShowFile(clash.Name), toPlaceholders.Replace(clash.Fix), toPlaceholders.Replace(own))
			}
		}
	}
	return nil
}
