package transfer

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/files/receipts"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/glob"
)

// A result that is a folder arrives file by file, so it may exist and yet lack most of its files. It therefore gets a receipt of its own once
// all have arrived.

// foldersAbove returns the folders on the path of a file that a pattern without wildcards may name for some item.
func foldersAbove(pattern, name string) (folders []string) {
	if HasOwnWildcard(pattern) {
		return nil
	}
	flat := strings.NewReplacer("*/", "*", "/", "\x00") // the value of a variable may have slashes, or be the folder .
	filled := flat.Replace(fillPattern(pattern, nil))
	for dir := path.Dir(name); dir != "." && dir != "/"; dir = path.Dir(dir) {
		if glob.Match(filled, strings.ReplaceAll(dir, "/", "\x00")) {
			folders = append(folders, dir)
		}
	}
	return folders
}

// noteWholeFolders adds a receipt for each folder among the results of which all files have been copied.
func (r *Results) noteWholeFolders(results []apitype.ResultView) {
	spec := r.Sources.Spec()
	if spec == nil || r.History == nil || r.Aside != "" {
		return
	}
	delivered, lacksFile := map[string][]string{}, map[string]bool{} // by folder
	for _, v := range results {
		stage := spec.Stage(v.Stage)
		if stage < 0 {
			continue
		}
		sum, _ := r.copied.Load(r.NameOf(v))
		for _, pattern := range spec.Stages[stage].Results {
			for _, dir := range foldersAbove(pattern, r.NameOf(v)) {
				delivered[dir] = append(delivered[dir], filepath.Join(r.Into, r.NameOf(v)))
				lacksFile[dir] = lacksFile[dir] || sum != v.Sum
			}
		}
	}
	for dir, paths := range delivered {
		at := filepath.Join(r.Into, dir)
		receipt := receipts.Folder{IsWhole: !lacksFile[dir], Files: r.History.countReceipts(paths)}
		if earlier, _ := r.History.book.Find(at); earlier.Folder != receipt {
			r.History.book.Add(at, receipts.Receipt{Folder: receipt})
		}
	}
}

// HasWholeFolder reports whether this machine has delivered a folder whole, and it has lost no file since. found has the names in into of the
// files that are there now, and may have others.
func (h *History) HasWholeFolder(into, dir string, found []string) bool {
	if h == nil {
		return false
	}
	inside := slices.DeleteFunc(slices.Clone(found), func(name string) bool { return !strings.HasPrefix(name, dir+"/") })
	paths := task.Map(inside, func(name string) string { return filepath.Join(into, name) })
	receipt, _ := h.book.Find(filepath.Join(into, dir))
	return receipt.Folder.IsWhole && len(paths) > 0 && h.countReceipts(paths) >= receipt.Folder.Files
}

// countReceipts returns how many different paths have a receipt.
func (h *History) countReceipts(paths []string) (n int) {
	for _, path := range slices.Compact(slices.Sorted(slices.Values(paths))) {
		if h.HasDelivered(path) {
			n++
		}
	}
	return n
}

// HasDelivered reports whether this machine has ever delivered a file to a path.
func (h *History) HasDelivered(path string) bool {
	if h == nil {
		return false
	}
	_, isKnown := h.book.Find(path)
	return isKnown
}
